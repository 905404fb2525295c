/** Previous names of renamed exports. */
import { COMBINERS, type Combiner, combineSeries, mergeTotals } from '../aggregations/series-totals.ts';
import { packResponse, unpackResponse, type PackedResponse } from '../chunk/packed-response.ts';
import { queriedSeriesKey } from '../series-key.ts';
import { increaseOf, increaseFrom } from '../summary/counter-stats.ts';
import type { SeriesLocation } from '../summary/summary-table.ts';
import { reportsOfResponse } from '../wire.ts';

/** @deprecated Use {@link queriedSeriesKey}. */
export const askedSeriesKey = queriedSeriesKey;
/** @deprecated Use {@link reportsOfResponse}. */
export const answeredReports = reportsOfResponse;
/** @deprecated Use {@link packResponse}. */
export const packAnswer = packResponse;
/** @deprecated Use {@link unpackResponse}. */
export const unpackAnswer = unpackResponse;
/** @deprecated Use {@link PackedResponse}. */
export type PackedAnswer = PackedResponse;
/** @deprecated Use {@link COMBINERS}. */
export const TOGETHER = COMBINERS;
/** @deprecated Use {@link Combiner}. */
export type Together = Combiner;
/** @deprecated Use {@link combineSeries}. */
export const togetherOf = combineSeries;
/** @deprecated Use {@link mergeTotals}. */
export const joinTotals = mergeTotals;
/** @deprecated Use {@link increaseOf}. */
export const countedOf = increaseOf;
/** @deprecated Use {@link increaseFrom}. */
export const countedFrom = increaseFrom;
/** @deprecated Use {@link SeriesLocation}. */
export type SeriesPlace = SeriesLocation;
