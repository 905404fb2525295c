// Provides the oldest supported Node. npm installs it into the user's cache, which needs no root.
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cache } from './programs.mjs';

/** The lower bound of `engines.node`. */
const VERSION = '20.19.0';
/** The package that also provides the pinned Node. */
const PACKAGE = `node-linux-${process.arch}`;
const INSTALL_TIMEOUT_MS = 300_000;

/** `{ path }` of the oldest supported Node, or `{ reason }`. */
export async function ensureOldestNode() {
  const folder = join(cache, `node-${VERSION}`);
  const path = join(folder, 'bin', 'node');
  try {
    if (!existsSync(path)) await install(folder);
  } catch (error) {
    // A concurrent call may have installed it.
    if (!existsSync(path))
      return { reason: `cannot install Node ${VERSION} (${error.message}): unpack it into ${folder}` };
  }
  return { path };
}

async function install(folder) {
  await mkdir(cache, { recursive: true });
  const work = await mkdtemp(`${folder}.`);
  try {
    const args = ['install', `--prefix=${work}`, '--ignore-scripts', '--no-audit', `${PACKAGE}@${VERSION}`];
    await promisify(execFile)('npm', args, { cwd: work, timeout: INSTALL_TIMEOUT_MS });
    await rename(join(work, 'node_modules', PACKAGE), folder);
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}
