/** Finds the fragments of an expression: the subtrees that can be evaluated over disjoint sets of series. */
import { ordersByValue } from '../engine/evaluate.ts';
import { mayMixNames } from '../engine/select.ts';
import { HISTOGRAM_VALUES } from '../functions/histogram-values.ts';
import { VALUE_FUNCTIONS } from '../functions/value-functions.ts';
import { WINDOW_FUNCTIONS } from '../functions/window-functions.ts';
import { childrenOf, selectorsOf, typeOf, type Aggregation, type Expression } from '../syntax/ast.ts';
import { isMergeable } from './partial-groups.ts';

/** The index of the child at each level, from the root to a node. */
export type NodePath = readonly number[];

/** These sort their input by labels. */
const SORTING = new Set(['sort', 'sort_desc', 'topk', 'bottomk', 'quantile']);
/** The rounding of these depends on the order of their input. */
const ORDER_DEPENDENT = new Set(['stddev', 'stdvar']);

/** The largest fragments. A fragment changes the order of series, so none lies where that order matters. */
export function planFragments(root: Expression, isInstant: boolean): ReadonlyMap<Expression, NodePath> {
  const fragments = new Map<Expression, NodePath>();
  const visit = (node: Expression, path: NodePath, needsOrder: boolean): void => {
    const name = nameOf(node);
    const needsInputOrder = ORDER_DEPENDENT.has(name) || (needsOrder && !SORTING.has(name));
    if (!needsInputOrder && isFragment(node)) fragments.set(node, path);
    else for (const [i, child] of childrenOf(node).entries()) visit(child, [...path, i], needsInputOrder);
  };
  visit(root, [], isInstant && ordersByValue(root));
  return fragments;
}

/** Undefined if the path leads to no fragment. */
export function fragmentAt(root: Expression, path: NodePath): Expression | undefined {
  let node: Expression | undefined = root;
  for (const index of path) node = node && childrenOf(node)[index];
  return node !== undefined && isFragment(node) ? node : undefined;
}

function isFragment(node: Expression): boolean {
  if (node.kind !== 'aggregation') return isPerSeriesVector(node);
  return (isMergeable(node) || isGlobalRanking(node)) && isPerSeriesVector(node.operand);
}

/** With a grouping, the order of the groups would also depend on the series that lose. */
function isGlobalRanking({ operator, grouping, parameter }: Aggregation): boolean {
  if (operator !== 'topk' && operator !== 'bottomk') return false;
  return grouping === undefined && isConstant(parameter as Expression);
}

/** Series with different names can collide when a function removes the names. */
function isPerSeriesVector(node: Expression): boolean {
  if (node.kind === 'selector') return true;
  return typeOf(node) === 'vector' && isPerSeries(node) && !mayMixNames(node);
}

/** True if the node has one selector, and each series of its result depends on only one selected series. */
function isPerSeries(node: Expression): boolean {
  if (node.kind === 'selector' || node.kind === 'range') return true;
  if (node.kind === 'aggregation' || (node.kind === 'call' && !isPerSeriesFunction(node.name))) return false;
  const inputs = childrenOf(node).filter((child) => !isConstant(child));
  return inputs.length === 1 && inputs.every(isPerSeries);
}

function isPerSeriesFunction(name: string): boolean {
  return (
    name === 'timestamp' || name in WINDOW_FUNCTIONS || name in VALUE_FUNCTIONS || name in HISTOGRAM_VALUES
  );
}

/** A scalar that reads no series. It may depend on the time. */
function isConstant(node: Expression): boolean {
  return typeOf(node) === 'scalar' && selectorsOf(node).length === 0;
}

function nameOf(node: Expression): string {
  if (node.kind === 'call') return node.name;
  return node.kind === 'aggregation' ? node.operator : '';
}
