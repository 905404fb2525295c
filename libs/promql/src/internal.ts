/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export { derivedOf, markReused } from './reused-labels.ts';
export { compileRegex, excludingMatcher, needsRegex } from './matcher.ts';
export { withLabels } from './labels.ts';
