/** Runs the queries of the Explore page. */
import { hasHistograms } from '@ringwatch/dashboards';
import { queryEarlier } from '../chart/compared-query.ts';
import { queryInstant, queryRange, type QueryResult, type Steps } from '../chart/prometheus-api.ts';
import type { RangeResults } from '../chart/query-lines.ts';
import { stepsWithin } from '../chart/query-steps.ts';
import { settle, settleAll } from '../chart/settled-queries.ts';
import { Problem } from '../live/rest.ts';
import { secondsOfRange, type ExploreRoute, type TimeSpan } from '../route.ts';
import { shownName } from '../shell/shown-name.ts';
import { hasMacro, type ExploreParams } from './explore-params.ts';

/** The number of series that the page loads per query, for the table and the CSV file. */
export const LOADED_SERIES_MAX = 500;
/** The number of series that the chart draws at first, from all queries. More would repeat a line style. */
export const DRAWN_SERIES_MAX = 20;

export interface ExploreResults extends RangeResults {
  readonly view: ExploreParams['view'];
  readonly span: TimeSpan;
}

/** The gateway rejected the query at `index` as invalid or too large. */
export class RejectedQuery extends Problem {
  constructor(
    readonly index: number,
    /** The query with its macros expanded, to which the error's position refers. */
    readonly expr: string,
    { status, title, detail, traceId }: Problem,
  ) {
    super(status, title, detail, traceId);
  }
}

/** Returns the letter that names a query on the page. */
export function queryName(index: number): string {
  return String.fromCodePoint(0x41 + index);
}

/** A rejected query has an empty result with its error. @throws {Problem} if every query failed. */
export async function runQueries(
  { queries: written, view, compare }: ExploreRoute,
  span: TimeSpan,
  step: number,
  signal: AbortSignal,
): Promise<ExploreResults> {
  const steps = stepsWithin(span, step);
  const macros = written.some(hasMacro) ? await import('./expand-macros.ts') : undefined;
  const queries = (await macros?.expandMacros(written, span, step)) ?? written;
  const run = async (expr: string, index: number): Promise<QueryResult> => {
    try {
      if (view === 'chart') return await queryHighest(expr, steps, signal);
      return await queryInstant(expr, span.end, LOADED_SERIES_MAX, signal);
    } catch (error) {
      const isRejected = error instanceof Problem && [400, 413, 422].includes(error.status);
      throw isRejected ? new RejectedQuery(index, expr, error) : error;
    }
  };
  const shift = view === 'chart' && compare !== undefined ? secondsOfRange(compare) : undefined;
  const runEarlier = (expr: string): Promise<QueryResult> =>
    settle(queryEarlier(steps, shift ?? 0, (at) => queryHighest(expr, at, signal)));
  const [results, earlier] = await Promise.all([
    settleAll(queries.map(run)),
    shift === undefined ? undefined : Promise.all(queries.map(runEarlier)),
  ]);
  const named = queries.map((expr, i) =>
    queries.length > 1 ? { expr, legend: legendOf(i, results[i]) } : { expr },
  );
  return { view, span, steps, queries: named, results, earlier };
}

/** The API truncates a result by label order, so a second query selects the series with the highest peaks. */
async function queryHighest(expr: string, steps: Steps, signal: AbortSignal): Promise<QueryResult> {
  const first = await queryRange(expr, steps, LOADED_SERIES_MAX, signal);
  // `topk` would drop histograms, which have no order.
  if (!first.truncated || first.series.some(hasHistograms)) return first;
  const { start, end, step } = steps;
  const operand = `(${expr}\n)`; // The line break ends a comment.
  const peaks = `max_over_time(${operand}[${end - start + step}s:${step}s] @ ${end})`;
  const highest = `${operand} and topk(${LOADED_SERIES_MAX}, ${peaks})`;
  try {
    const result = await queryRange(highest, steps, LOADED_SERIES_MAX, signal);
    return { ...result, truncated: true };
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    const warning = `Only the first ${LOADED_SERIES_MAX} series by label were ranked: ${error.detail}`;
    return { ...first, warnings: [...first.warnings, warning] };
  }
}

/** With several queries, a line's name starts with the query's letter. */
function legendOf(index: number, result: QueryResult | undefined): string {
  const name = result?.series.length === 1 ? result.series[0]?.metric['__name__'] : undefined;
  return name === undefined ? queryName(index) : `${queryName(index)} ${shownName(name)}`;
}
