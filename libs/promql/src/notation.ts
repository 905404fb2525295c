/** PromQL's literals without the evaluator, for ringwatch's page. This entry point carries no promise. */
export { compileRegex } from './matcher.ts';
export { formatDuration, parseDuration, parseSampleValue, quote } from './text.ts';
