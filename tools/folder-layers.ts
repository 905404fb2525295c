/** Checks that imports between the folders of a library point one way. */
import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';

export interface FolderRules {
  /** The top-level folders, lowest first. A file may import only its own layer and lower layers. */
  readonly layers: readonly string[];
  /** By layer: the lower layers whose subfolders it must not import, because they are implementations. */
  readonly opaque: Readonly<Record<string, readonly string[]>>;
}

export const FOLDER_RULES: Readonly<Record<string, FolderRules>> = {
  'libs/internal/query/query/src': {
    layers: [
      'runtime',
      'model',
      'port',
      'sources',
      'select',
      'consumers',
      'thread',
      'subscription',
      'service',
    ],
    opaque: { select: ['port'], consumers: ['port', 'sources'] },
  },
};

/** Returns the text of each product file in a subfolder of `root`, by its path within `root`. */
export function readSources(root: string): Map<string, string> {
  const paths = readdirSync(root, { recursive: true, encoding: 'utf8' })
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => path.includes('/') && path.endsWith('.ts') && !/\.(spec|suite)\.ts$/.test(path));
  return new Map(paths.map((path) => [path, readFileSync(`${root}/${path}`, 'utf8')]));
}

/** Imports of types count too. @returns a message for each violation. */
export function checkFolders(files: ReadonlyMap<string, string>, rules: FolderRules): string[] {
  const messages: string[] = [];
  const imports = new Map<string, Set<string>>();
  for (const [path, text] of files) {
    const from = posix.dirname(path);
    const targets = imports.get(from) ?? new Set<string>();
    imports.set(from, targets);
    for (const [, specifier = ''] of text.matchAll(/(?:from |import\(|import )'(\.[^']*)'/g)) {
      const to = posix.dirname(posix.join(from, specifier));
      if (to === from) continue;
      targets.add(to);
      if (!mayImport(from, to, rules)) messages.push(`${path} must not import the folder ${to}`);
    }
  }
  const cyclic = [...imports.keys()].filter((folder) => reachableFrom(folder, imports).has(folder));
  if (cyclic.length > 0) messages.push(`these folders are in an import cycle: ${cyclic.sort().join(', ')}`);
  return messages;
}

function mayImport(from: string, to: string, { layers, opaque }: FolderRules): boolean {
  const [fromLayer = ''] = from.split('/');
  const [toLayer = '', subfolder] = to.split('/');
  const isOpaque = opaque[fromLayer]?.includes(toLayer) ?? false;
  if (isOpaque && subfolder !== undefined) return false;
  return layers.includes(toLayer) && layers.indexOf(toLayer) <= layers.indexOf(fromLayer);
}

function reachableFrom(start: string, imports: ReadonlyMap<string, ReadonlySet<string>>): Set<string> {
  const reached = new Set(imports.get(start));
  for (const folder of reached) for (const next of imports.get(folder) ?? []) reached.add(next);
  return reached;
}
