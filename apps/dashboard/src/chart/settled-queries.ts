/** Lets a chart draw its other queries when one of them fails. */
import { Problem } from '../live/rest.ts';
import type { QueryResult } from './prometheus-api.ts';
import { isTransient } from './use-polled.ts';

export interface SettledResult extends QueryResult {
  /** Why the gateway rejected the query. The result is then empty. */
  readonly problem?: Problem | undefined;
}

/**
 * Turns the rejection of a query into an empty result. A transient error is thrown, because the poll then
 * keeps the previous data and retries.
 */
export async function settle(query: Promise<QueryResult>): Promise<SettledResult> {
  try {
    return await query;
  } catch (error) {
    if (!(error instanceof Problem) || isTransient(error)) throw error;
    return { series: [], truncated: false, warnings: [], problem: error };
  }
}

/** Settles the queries of one chart. @throws {Problem} the first error, if every query failed. */
export async function settleAll(queries: readonly Promise<QueryResult>[]): Promise<SettledResult[]> {
  const results = await Promise.all(queries.map(settle));
  const first = results[0]?.problem;
  if (first !== undefined && results.every(({ problem }) => problem)) throw first;
  return results;
}

/** Returns the warnings of results, and the errors of their failed queries. */
export function warningsOf(
  results: readonly SettledResult[] = [],
  earlier: readonly SettledResult[] = [],
): string[] {
  const describe = ({ warnings, problem }: SettledResult, query: string): readonly string[] =>
    problem ? [`${query} failed: ${problem.detail}`] : warnings;
  return [
    ...results.flatMap((result, index) => describe(result, `query ${index + 1}`)),
    ...earlier.flatMap((result) => describe(result, 'the comparison')),
  ];
}
