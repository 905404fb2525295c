/** Queries the period that the charts are compared with. */
import { omitFuture, type QueryResult, type Steps } from './prometheus-api.ts';

/** Runs `query` over steps that are `seconds` earlier, and moves its samples to `steps`. */
export async function queryEarlier(
  steps: Steps,
  seconds: number,
  query: (steps: Steps) => Promise<QueryResult>,
): Promise<QueryResult> {
  return moveForward(await query(earlierSteps(steps, seconds)), seconds);
}

export function earlierSteps(steps: Steps, seconds: number): Steps {
  return { ...steps, start: steps.start - seconds, end: steps.end - seconds };
}

/** Moves the samples of the compared period to the displayed period. */
export function moveForward(result: QueryResult, seconds: number): QueryResult {
  const series = result.series.map(({ metric, values, histograms }) => ({
    metric,
    values: values.map(([time, value]) => [time + seconds, value] as const),
    ...(histograms && { histograms: histograms.map(([time, value]) => [time + seconds, value] as const) }),
  }));
  return omitFuture({ ...result, series });
}
