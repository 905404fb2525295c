/**
 * Checks the layer and domain rules for imports between packages. It uses the Nx graph, so an import in a
 * source file counts like a dependency in package.json.
 */
import { createProjectGraphAsync, type ProjectGraph } from 'nx/src/devkit-exports.js';
import { checkDomains } from './domains.ts';
import { checkFolders, FOLDER_RULES, readSources } from './folder-layers.ts';

export const LAYERS = [
  'core',
  'contract',
  'adapter',
  'edge',
  'test',
  'app',
  'assembly',
  'system-test',
  'tool',
] as const;
export type Layer = (typeof LAYERS)[number];

/** The layers that each layer may import. Only an assembly, which runs several apps, imports an app. */
export const MAY_IMPORT: Readonly<Record<Layer, readonly Layer[]>> = {
  // Specs, benches and build configuration use tools; shipped code cannot, see tools/tidy/own-folder.ts.
  core: ['core', 'tool'],
  contract: ['tool'],
  adapter: ['core', 'contract', 'adapter', 'tool'],
  edge: ['core', 'tool'],
  test: ['core', 'contract', 'adapter', 'edge', 'test', 'tool'],
  app: ['core', 'contract', 'adapter', 'edge', 'tool'],
  assembly: ['app', 'edge', 'tool'],
  'system-test': ['core', 'contract', 'adapter', 'edge', 'test', 'tool'],
  tool: ['tool'],
};

/** A forbidden import, or a project without a layer. */
export interface Violation {
  readonly from: string;
  readonly to: string;
  readonly message: string;
}

/** Returns every violation of {@link MAY_IMPORT} in `graph`, and every cycle between two projects. */
export function violationsOf(graph: Pick<ProjectGraph, 'nodes' | 'dependencies'>): Violation[] {
  const violations: Violation[] = [];
  const layers = new Map<string, Layer>();
  for (const [name, node] of Object.entries(graph.nodes)) {
    const layer = layerOf(node.data.tags ?? []);
    if (layer !== undefined) layers.set(name, layer);
    else violations.push({ from: name, to: '', message: 'has no layer: tag' });
  }
  for (const [from, dependencies] of Object.entries(graph.dependencies)) {
    for (const { target: to, type } of dependencies) {
      if (type === 'implicit') continue; // Only orders tasks; it is not an import.
      const [fromLayer, toLayer] = [layers.get(from), layers.get(to)];
      if (fromLayer === undefined || toLayer === undefined || from === to) continue;
      if (!MAY_IMPORT[fromLayer].includes(toLayer)) {
        violations.push({ from, to, message: `${fromLayer} must not import ${toLayer}` });
      }
      if (graph.dependencies[to]?.some(({ target }) => target === from) && from < to) {
        violations.push({ from, to, message: 'import each other' });
      }
    }
  }
  return violations;
}

function layerOf(tags: readonly string[]): Layer | undefined {
  const tag = tags.find((candidate) => candidate.startsWith('layer:'))?.slice('layer:'.length);
  return LAYERS.find((layer) => layer === tag);
}

if (import.meta.main) {
  const graph = await createProjectGraphAsync({ exitOnError: true });
  const violations = violationsOf(graph);
  for (const message of checkDomains(graph)) violations.push({ from: 'libs', to: 'libs', message });
  for (const [root, rules] of Object.entries(FOLDER_RULES))
    for (const message of checkFolders(readSources(root), rules))
      violations.push({ from: root, to: root, message });
  for (const { from, to, message } of violations) console.error(`boundaries: ${from} → ${to}: ${message}`);
  console.log(`boundaries: ${violations.length} violations`);
  process.exit(violations.length === 0 ? 0 : 1);
}
