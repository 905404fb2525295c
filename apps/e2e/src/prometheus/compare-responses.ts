/**
 * Compares a response of ringwatch with the response of Prometheus to the same request.
 *
 * 1. Status codes, error types, result types, labels and timestamps must be equal, and so must the presence
 *    of warnings and of infos. The text of errors and annotations may differ. A sorted range query must have
 *    the warning that Prometheus has added since 3.5.
 * 2. Sample values may differ by {@link RELATIVE_TOLERANCE}. NaN equals NaN.
 * 3. Order matters, except where the API leaves it open: in `series`, and in instant vectors without `sort`.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ApiRequest, ApiResponse } from './api-client.ts';

const RELATIVE_TOLERANCE = 1e-9;
/** For results that are zero except for rounding, such as the deviation of equal values. */
const ABSOLUTE_TOLERANCE = 1e-14;
const EXCERPT_CHARS = 400;

type Point = readonly [seconds: number, value: string];

type HistogramPoint = readonly [
  seconds: number,
  {
    readonly count: string;
    readonly sum: string;
    readonly buckets?: readonly (readonly (number | string)[])[];
  },
];

export interface ResultSeries {
  readonly metric: Readonly<Record<string, string>>;
  readonly value?: Point;
  readonly values?: readonly Point[];
  readonly histogram?: HistogramPoint;
  readonly histograms?: readonly HistogramPoint[];
}

type QueryData =
  | { readonly resultType: 'scalar' | 'string'; readonly result: Point }
  | { readonly resultType: 'vector' | 'matrix'; readonly result: readonly ResultSeries[] };

/** The series of a vector or a matrix. A failed query has none. */
export function resultOf({ body }: ApiResponse): readonly ResultSeries[] {
  return (body.data as { result?: ResultSeries[] } | undefined)?.result ?? [];
}

/** @returns a description of the first difference, or undefined if there is none. */
export function findDifference(
  request: ApiRequest,
  ours: ApiResponse,
  theirs: ApiResponse,
): string | undefined {
  const isSortedRange =
    request.path === 'query_range' && String(request.params?.['query']).startsWith('sort');
  if (!isDeepStrictEqual(outcomeOf(ours), outcomeOf(theirs, isSortedRange)))
    return mismatch('outcome', { ...ours.body, data: undefined }, { ...theirs.body, data: undefined });
  const [a, b] = [ours.body.data, theirs.body.data];
  if (b === undefined) return undefined;
  if (request.path === 'query' || request.path === 'query_range')
    return resultDifference(a as QueryData, b as QueryData, String(request.params?.['query']));
  const normalize = (data: unknown): unknown =>
    request.path === 'series' ? (data as ResultSeries['metric'][]).map(labelsKey).sort() : data;
  return isDeepStrictEqual(normalize(a), normalize(b)) ? undefined : mismatch('data', a, b);
}

function outcomeOf({ status, body }: ApiResponse, mustWarn = false): unknown[] {
  const warns = mustWarn || body.warnings !== undefined;
  return [status, body.status, body.errorType, warns, body.infos !== undefined];
}

function resultDifference(ours: QueryData, theirs: QueryData, expression: string): string | undefined {
  if (ours.resultType !== theirs.resultType) return mismatch('type', ours.resultType, theirs.resultType);
  if (theirs.resultType === 'string')
    return isDeepStrictEqual(ours, theirs) ? undefined : mismatch('string', ours.result, theirs.result);
  const isOrdered = expression.startsWith('sort') || theirs.resultType === 'matrix';
  const [a, b] = [seriesOf(ours, isOrdered), seriesOf(theirs, isOrdered)];
  for (let i = 0; i < Math.max(a.length, b.length); i++) {
    const [mine, other] = [a[i], b[i]];
    if (mine === undefined || mine.key !== other?.key)
      return mismatch(`series ${i} of ${a.length} (Prometheus: ${b.length})`, mine?.key, other?.key);
    for (let row = 0; row < Math.max(mine.points.length, other.points.length); row++)
      if (!isSamePoint(mine.points[row], other.points[row]))
        return mismatch(`point ${row} of ${mine.key}`, mine.points[row], other.points[row]);
  }
  return undefined;
}

function seriesOf(data: QueryData, isOrdered: boolean): { key: string; points: readonly Point[] }[] {
  if (data.resultType === 'scalar') return [{ key: 'the scalar', points: [data.result] }];
  const series = (data.result as readonly ResultSeries[]).map((one) => ({
    key: labelsKey(one.metric),
    points: pointsOf(one),
  }));
  return isOrdered ? series : series.sort((a, b) => (a.key < b.key ? -1 : 1));
}

/** A histogram has a point for each of its numbers. */
function pointsOf({ value, values = [], histogram, histograms = [] }: ResultSeries): readonly Point[] {
  const numbers = (histogram === undefined ? histograms : [histogram]).flatMap(
    ([seconds, { count, sum, buckets = [] }]) =>
      [count, sum, ...buckets.flat()].map((number): Point => [seconds, String(number)]),
  );
  return [...(value === undefined ? values : [value]), ...numbers];
}

function labelsKey(labels: ResultSeries['metric']): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  return `{${pairs.sort().join(',')}}`;
}

function isSamePoint(a: Point | undefined, b: Point | undefined): boolean {
  if (a === undefined || b === undefined || a[0] !== b[0]) return false;
  if (a[1] === b[1]) return true;
  const [x, y] = [Number(a[1]), Number(b[1])];
  const tolerance = Math.max(ABSOLUTE_TOLERANCE, RELATIVE_TOLERANCE * Math.abs(y));
  // Equal numbers must have equal text, apart from the sign of zero.
  return Math.abs(x - y) <= tolerance && (x !== y || x === 0);
}

function mismatch(subject: string, ours: unknown, theirs: unknown): string {
  const excerpt = (value: unknown): string => JSON.stringify(value ?? null).slice(0, EXCERPT_CHARS);
  return `${subject}: ringwatch has ${excerpt(ours)}, Prometheus has ${excerpt(theirs)}`;
}
