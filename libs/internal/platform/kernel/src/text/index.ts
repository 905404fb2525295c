/** Readers and writers of untrusted text, for ringwatch's own packages, with no compatibility promise. */
export { CSV_FORMULA, spreadsheetCell, textCell } from './csv-cells.ts';
export { BOM_BYTES_MAX, createDecoder, decodeText } from './decode-text.ts';
export { ISO_TIME_EXAMPLE, parseIsoTime } from './iso-time.ts';
export { DEFAULT_JSON_LIMITS, type JsonLimits } from './json-limits.ts';
export { parseJson, parseJsonLines } from './parse-json.ts';
export { parseSize, SIZE_FORMS } from './parse-size.ts';
export { parseTime, TIME_FORMS } from './parse-time.ts';
export {
  BUCKET_BRACKETS,
  formatHistogram,
  labelColumns,
  labelValues,
  listSamples,
  resultCsvLines,
  resultHeader,
  seriesOfResult,
  type QueryBucket,
  type QueryData,
  type QueryHistogram,
  type QuerySeries,
} from './query-table.ts';
export { jsonDiff } from './json-diff.ts';
export { findPasteError } from './paste-errors.ts';
export { quoteShell } from './quote-shell.ts';
export { freeRuleKey, isSameName } from './rule-names.ts';
