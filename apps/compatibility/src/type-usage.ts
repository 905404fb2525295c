/**
 * Determines the direction in which each named type crosses a library's boundary. Programs construct
 * `input` types, so these must not gain required members. Programs receive `output` types, so these must not
 * lose guarantees. A type can be both.
 */
import ts from 'typescript';
import { resolveAlias } from './entry-points.ts';

export type Direction = 'input' | 'output';

/** The directions of all symbols that the exported values reach. A type that no value reaches is absent. */
export function findTypeUsage(
  checker: ts.TypeChecker,
  exported: readonly ts.Symbol[],
): Map<ts.Symbol, Set<Direction>> {
  const usage = new Map<ts.Symbol, Set<Direction>>();
  const mark = (symbol: ts.Symbol, direction: Direction): void => {
    const directions = usage.get(symbol) ?? new Set();
    if (directions.has(direction)) return;
    usage.set(symbol, directions.add(direction));
    // Programs get an instance of a class from its constructor; they do not implement the class.
    if (direction === 'input' && symbol.flags & ts.SymbolFlags.Class) return;
    for (const declaration of symbol.declarations ?? []) {
      if (!declaration.getSourceFile().fileName.includes('/node_modules/')) visit(declaration, direction);
    }
  };
  const visit = (node: ts.Node, direction: Direction): void => {
    const name = referencedName(node);
    const symbol = name === undefined ? undefined : checker.getSymbolAtLocation(name);
    if (symbol !== undefined) mark(resolveAlias(checker, symbol), direction);
    const opposite = direction === 'input' ? 'output' : 'input';
    node.forEachChild((child) => visit(child, ts.isParameter(child) ? opposite : direction));
  };
  for (const symbol of exported) if (symbol.flags & ts.SymbolFlags.Value) mark(symbol, 'output');
  return usage;
}

/** The leftmost identifier of the name that `node` refers to: `z` in `z.ZodString`. */
export function referencedName(node: ts.Node): ts.Identifier | undefined {
  let name: ts.Node | undefined;
  if (ts.isTypeReferenceNode(node)) name = node.typeName;
  else if (ts.isTypeQueryNode(node)) name = node.exprName;
  else if (ts.isExpressionWithTypeArguments(node) || ts.isComputedPropertyName(node)) name = node.expression;
  while (name !== undefined && !ts.isIdentifier(name)) name = name.getChildAt(0);
  return name;
}
