/** Series deletion, for ringwatch's own packages. This entry point carries no compatibility promise. */
export { isFirstDeleted } from './deletion/delete-series.ts';
export { toKeySelectors } from './deletion/key-selectors.ts';
export { Mask, toInstant } from './deletion/mask.ts';
export { maskChunk, maskHours, maskPage, maskRollupPage, type MaskedChunk } from './deletion/mask-encoded.ts';
export {
  SERIES_DELETIONS_MAX,
  type DeletedSeries,
  type DeleteSeries,
  type SeriesDeletionRecord,
  type SeriesDeletions,
} from './deletion/series-deletions.ts';
export {
  coveredColumns,
  coversHost,
  coversKey,
  coversSpan,
  touchesSpan,
  widenToHours,
  type KeySelectors,
  type SeriesOrigin,
  type SpanMs,
  type Tombstone,
} from './deletion/tombstone.ts';
export { dataIndexOf, refillEntry } from './entry.ts';
