/** PromQL's literals and selectors, for ringwatch's page. This entry point carries no promise. */
export { compileMatcher, compileRegex, probeRegex } from './matcher.ts';
export { RegexBudget } from './regex-budget.ts';
export { parseSelector } from './syntax/parse.ts';
export { formatDuration, parseDuration, parseSampleValue, quote } from './text.ts';
