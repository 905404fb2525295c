/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export { formatDuration, sortTexts } from './text.ts';
export { derivedOf, intern, markReused } from './reused-labels.ts';
export { acceptsAbsent, compileRegex, excludingMatcher, needsRegex } from './matcher.ts';
export { withLabels } from './labels.ts';
export {
  evaluateDistributed,
  type FragmentResults,
  type RunFragment,
} from './distributed/evaluate-distributed.ts';
export { evaluateFragment, type Fragment, type FragmentSink } from './distributed/evaluate-fragment.ts';
export { OrderDependent } from './distributed/order-dependent.ts';
export type { FragmentRow } from './distributed/partial-groups.ts';
export {
  extrapolate,
  findResets,
  firstAbove,
  isCounterReset,
  WINDOW_FUNCTIONS,
  type WindowFunction,
} from './functions/window-functions.ts';
export type { RangeReduction } from './series-source.ts';
export { withoutMarkers } from './engine/select.ts';
export { expandTemplate } from './regex-template.ts';
export { treeJsonOf } from './syntax/tree-json.ts';
export { listSelectors, parseBounded, parseBoundedSelectors } from './syntax/bounded-parse.ts';
export { parseMatchers } from './syntax/parse.ts';
export { RegexBudget } from './regex-budget.ts';
export { childrenOf, isComparison, typeOf, unwrap } from './syntax/ast.ts';
