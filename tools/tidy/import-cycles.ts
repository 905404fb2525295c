/** No file may import itself through other files. Imports of types and dynamic imports count too. */
import { ImportGraph } from './imports.ts';
import { isGenerated, type Finding, type Workspace } from './workspace.ts';

const REMEDY = 'move the shared declaration to its owner, or depend on a narrower interface';

/** Searches depth first, and reports each import that leads back to a file on the current path. */
export function* importCycles(workspace: Workspace): Generator<Finding> {
  const graph = new ImportGraph(workspace);
  const visited = new Set<string>();
  const stack: string[] = [];

  function* visit(path: string): Generator<Finding> {
    if (visited.has(path) || isGenerated(path)) return;
    visited.add(path);
    stack.push(path);
    for (const { target, line } of graph.importsOf(path)) {
      const start = stack.indexOf(target);
      if (start === -1) {
        yield* visit(target);
        continue;
      }
      const cycle = [path, ...stack.slice(start)].join(' → ');
      yield { rule: 'import-cycle', path, line, message: `${cycle}; ${REMEDY}` };
    }
    stack.pop();
  }

  for (const path of workspace.code) yield* visit(path);
}
