// Finds the projects of a checkout. Folders are relative to its root. Checkouts of release 0.3.0 and earlier,
// which have every library directly in `libs`, are supported too.
import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';

const INTERNAL = 'libs/internal';

/** The domain `testing` is a single library, so it has no further level. */
export const LIBRARY_FOLDER = /libs\/(?:internal\/(?:testing|[^/]+\/[^/]+)|[^/]+)/;
const PROJECT_FOLDER = new RegExp(`^(?:apps/[^/]+|${LIBRARY_FOLDER.source})(?=/|$)`);

export function listLibraries(root) {
  const domains = listFolders(root, INTERNAL);
  const parents = ['libs', INTERNAL, ...domains.filter((folder) => !isPackage(root, folder))];
  return parents.flatMap((parent) => listPackages(root, parent));
}

export function listProjects(root) {
  return [...listLibraries(root), ...listPackages(root, 'apps')];
}

export function findLibrary(root, name) {
  const folder = listLibraries(root).find((library) => basename(library) === name);
  if (folder === undefined) throw new Error(`cannot find the library "${name}" in ${join(root, 'libs')}`);
  return folder;
}

export function projectOf(path) {
  return PROJECT_FOLDER.exec(path)?.[0];
}

export function projectNameOf(path) {
  return basename(projectOf(path) ?? '');
}

function listPackages(root, parent) {
  return listFolders(root, parent).filter((folder) => isPackage(root, folder));
}

/** Git leaves the folder of a moved or deleted project behind if it holds ignored files. */
function isPackage(root, folder) {
  return existsSync(join(root, folder, 'package.json'));
}

function listFolders(root, parent) {
  if (!existsSync(join(root, parent))) return [];
  const entries = readdirSync(join(root, parent), { withFileTypes: true });
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => `${parent}/${name}`);
}
