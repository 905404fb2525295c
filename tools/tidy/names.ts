/**
 * Naming rules: directories are named by subject and not by kind, file names are kebab-case, and no directory
 * has a single entry.
 */
import { posix } from 'node:path';
import { projectOf, type Finding, type Workspace } from './workspace.ts';

const KIND_NAMES = new Set([
  'utils',
  'util',
  'helpers',
  'helper',
  'common',
  'shared',
  'types',
  'interfaces',
  'dto',
  'misc',
]);
const KEBAB = /^[a-z0-9]+(-[a-z0-9]+)*(\.[a-z0-9]+(-[a-z0-9]+)*)*$/;
/** Directories whose name or content is dictated by a tool. */
const FOREIGN = /^(\.github|\.ci|\.nx)(\/|$)|\/(gen|testdata|proto|releases)(\/|$)/;
const DOMAIN_FOLDER = /^libs\/internal\/[^/]+$/;

export function* names(workspace: Workspace): Generator<Finding> {
  const children = new Map<string, Set<string>>();
  for (const path of workspace.files.keys()) {
    for (let at = path; at !== '.'; at = posix.dirname(at)) {
      const parent = posix.dirname(at);
      children.set(parent, (children.get(parent) ?? new Set()).add(at));
    }
  }
  for (const [folder, entries] of children) {
    if (folder === '.' || FOREIGN.test(folder)) continue;
    if (KIND_NAMES.has(posix.basename(folder))) {
      yield { rule: 'folder-by-kind', path: folder, line: 0, message: 'name the folder after its subject' };
    }
    if (
      entries.size === 1 &&
      !isProjectFolder(folder) &&
      !isLegacyFolder(folder) &&
      !DOMAIN_FOLDER.test(folder)
    ) {
      yield { rule: 'single-file-folder', path: folder, line: 0, message: 'a folder with one entry' };
    }
  }
  for (const path of workspace.code) {
    const name = posix.basename(path).replace(/\.(ts|tsx|mjs)$/, '');
    if (!KEBAB.test(name)) yield { rule: 'file-name', path, line: 0, message: 'file names are kebab-case' };
    if (KIND_NAMES.has(name))
      yield { rule: 'folder-by-kind', path, line: 0, message: 'name the file after its subject' };
  }
}

/** A project's own directories, `src` and `bench`, may hold a single file. */
function isProjectFolder(folder: string): boolean {
  return folder.replace(/\/(src|bench)$/, '') === projectOf(folder);
}

/** Code for older releases belongs in `legacy`, even if it is a single file. */
function isLegacyFolder(folder: string): boolean {
  return posix.basename(folder) === 'legacy';
}
