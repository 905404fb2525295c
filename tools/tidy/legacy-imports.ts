/**
 * Code for older releases lives in `legacy` folders. Other legacy code, tests and benchmarks may import it,
 * and entry points may re-export it. Every other importer must be listed in legacy-importers.json, also if
 * it imports the code by name through an entry point.
 *
 * The list maps each legacy file to its importers. Its paths start at the project's own folder, so they do
 * not depend on the project's domain.
 */
import { ImportGraph, type Import } from './imports.ts';
import { isSpec, type Finding, type Workspace } from './workspace.ts';

const RULE = 'legacy-import';
const LIST = 'tools/tidy/legacy-importers.json';
const TEST_PROJECTS = /^(testing|e2e|compatibility)\//;

export function* legacyImports(workspace: Workspace): Generator<Finding> {
  const listed = readListedImports(workspace);
  const unused = new Set(listed);
  const graph = new ImportGraph(workspace);
  const { entryPoints } = graph;
  for (const path of workspace.code.filter(isCurrentProductCode)) {
    for (const imported of graph.importsOf(path)) {
      if (imported.isReexport && entryPoints.has(path)) continue;
      for (const legacyFile of findLegacyFiles(graph, imported)) {
        const edge = describeImport(toListedPath(path), toListedPath(legacyFile));
        unused.delete(edge);
        if (listed.has(edge)) continue;
        const message = `${edge}; use the current code, or add the importer to ${LIST}`;
        yield { rule: RULE, path, line: imported.line, message };
      }
    }
  }
  for (const edge of unused)
    yield { rule: RULE, path: LIST, line: 0, message: `the entry "${edge}" matches no import; remove it` };
}

function readListedImports(workspace: Workspace): Set<string> {
  const list = JSON.parse(workspace.files.get(LIST) ?? '{}') as Record<string, string[]>;
  const edges = Object.entries(list).flatMap(([legacyFile, importers]) =>
    importers.map((importer) => describeImport(importer, legacyFile)),
  );
  return new Set(edges);
}

function findLegacyFiles(graph: ImportGraph, { target, names = [] }: Import): Set<string> {
  const files = new Set([target]);
  for (const { name } of names) files.add(followReexports(graph, target, name));
  return new Set([...files].filter(isLegacy));
}

/** Returns the file that declares an export of `path`, or the first legacy file that re-exports it. */
function followReexports(graph: ImportGraph, path: string, exported: string): string {
  if (isLegacy(path)) return path;
  for (const { target, names } of graph.importsOf(path).filter(({ isReexport }) => isReexport)) {
    const match = names?.find(({ alias }) => alias === exported);
    if (match !== undefined) return followReexports(graph, target, match.name);
  }
  return path;
}

function isCurrentProductCode(path: string): boolean {
  return (
    path.includes('/src/') && !isLegacy(path) && !isSpec(path) && !TEST_PROJECTS.test(toListedPath(path))
  );
}

function isLegacy(path: string): boolean {
  return path.includes('/legacy/');
}

function toListedPath(path: string): string {
  return /[^/]+\/src\/.*/.exec(path)?.[0] ?? path;
}

function describeImport(importer: string, legacyFile: string): string {
  return `${importer} imports ${legacyFile}`;
}
