/** PromQL's literals without the evaluator, for ringwatch's page. This entry point carries no promise. */
export { compileRegex, probeRegex } from './matcher.ts';
export { RegexBudget } from './regex-budget.ts';
export { formatDuration, parseDuration, parseSampleValue, quote } from './text.ts';
