/** Queries the data of cluster version 11, in the same way for the writer and for the tests. */
import type { BrokerQueries } from '@ringwatch/broker-client';
import type { ResultSeries } from '../prometheus/compare-responses.ts';
import type { FixtureId } from './fixture.ts';
import { BLOCK_RANGE, FREQUENT_HOST } from './version-11-series.ts';

export interface ExplainedResult {
  readonly result: readonly ResultSeries[];
  readonly warnings: readonly string[];
  /** The blocks that the query read, and the rollups that it took from minute blocks. */
  readonly tiers: { readonly blocks: number; readonly rollupMinutes: number };
}

export async function explain(
  broker: BrokerQueries,
  expression: string,
  timeMs: number,
): Promise<ExplainedResult> {
  const query = { expression, startMs: timeMs, endMs: timeMs, explain: true, noCache: true };
  const response = await broker.query(query);
  const { result } = response.json() as Pick<ExplainedResult, 'result'>;
  const { tiers } = JSON.parse(response.explanation ?? '{}') as Pick<ExplainedResult, 'tiers'>;
  return { result, warnings: response.warnings, tiers };
}

/**
 * Queries use a minute block only before the oldest unsealed data of its partition. The Redis fixtures have
 * older data of hosts without a bucket.
 */
export function readsMinuteBlocks(store: FixtureId['store']): boolean {
  return store === 'embedded';
}

/** Applies a range function to the last `minutes` of the frequent reports. */
export function reduceMinutes(
  broker: BrokerQueries,
  name: string,
  minutes: number,
): Promise<ExplainedResult> {
  const expression = `${name}(inlet_celsius{instance="${FREQUENT_HOST}"}[${minutes}m])`;
  return explain(broker, expression, BLOCK_RANGE.end * 1_000);
}
