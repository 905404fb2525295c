// Makes a checkout runnable: installs the dependencies and builds the bundles if they are out of date.
import './require-node.mjs';
import { fileURLToPath } from 'node:url';
import { APPS, updateBundles } from './bundles.mjs';
import { installIfStale, useWorkspacePrograms } from './install.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));
/** A rebuild is announced only when it takes longer than this. */
const QUIET_BUILD_MS = 2_000;

/** Writes only to standard error. Exits with 1 when the build fails. */
export async function prepareCheckout() {
  installIfStale(root);
  useWorkspacePrograms(root);
  let timer;
  const announce = () => console.error('ringwatch: building the apps; a first build takes a few minutes …');
  try {
    await updateBundles(
      root,
      APPS,
      (isBuilt) => (timer = setTimeout(announce, isBuilt ? QUIET_BUILD_MS : 0)),
    );
  } catch ({ message }) {
    console.error(`ringwatch: the apps could not be built\n${message}`);
    process.exit(1);
  }
  clearTimeout(timer);
}
