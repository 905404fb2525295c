/**
 * The part `moving` of the query benchmark: a dashboard that refreshes a long range query.
 *
 * In each round the range moves forward by one step, and every host sends a report that falls into the new
 * step. The query then runs with the broker's result cache (repeated) and without it (cold), and both must
 * return the same result.
 */
import { send, type ApiRequest } from '../src/prometheus/api-client.ts';
import { findDifference } from '../src/prometheus/compare-responses.ts';
import type { QuerySystem } from '../src/prometheus/query-system.ts';
import type { QueryData } from './query-data.ts';

const STEP_SECONDS = 60;
const INTERVAL_SECONDS = 15;
const WARM_UP_ROUNDS = 3;
const QUERIES = {
  'fleet CPU rate by mode': 'sum by (mode) (rate(cpu_seconds_total[5m]))',
  'idle rate by instance': 'avg by (instance) (rate(cpu_seconds_total{mode="idle"}[5m]))',
};

export interface MovingOptions {
  readonly system: QuerySystem;
  readonly data: QueryData;
  readonly hosts: number;
  readonly hours: number;
  readonly rounds: number;
  /** Returns the latency of a request with the given `Cache-Control`. */
  readonly timeMs: (url: string, request: ApiRequest, cacheControl: string) => Promise<number>;
}

/** Yields the latencies of each query. It adds reports, so other results must be checked before it runs. */
export async function* measureMovingRanges(
  options: MovingOptions,
): AsyncGenerator<{ name: string; coldMs: number[]; repeatedMs: number[] }> {
  const { system, data, hosts, hours, rounds, timeMs } = options;
  const url = await system.api();
  for (const [i, [name, query]] of Object.entries(QUERIES).entries()) {
    const [coldMs, repeatedMs] = [[] as number[], [] as number[]];
    for (let round = -WARM_UP_ROUNDS; round < rounds; round++) {
      const end = data.end - (rounds - 1 - round) * STEP_SECONDS;
      const params = { query, start: end - Math.round(hours * 60) * STEP_SECONDS, end, step: STEP_SECONDS };
      const request = { path: 'query_range', params };
      const newest = data.reports(hosts, end - INTERVAL_SECONDS, end);
      await system.send(Array.from(newest, (report) => ({ ...report, timestamp: report.timestamp + i + 1 })));
      repeatedMs.push(await timeMs(url, request, 'max-age=0'));
      coldMs.push(await timeMs(url, request, 'no-store'));
      if (round < rounds - 1) continue;
      const uncached = await send(url, { ...request, params: { ...params, nocache: 1 } });
      const difference = findDifference(request, await send(url, request), uncached);
      if (difference !== undefined) throw new Error(`the cached result of ${query} is wrong: ${difference}`);
    }
    yield { name, coldMs: coldMs.slice(WARM_UP_ROUNDS), repeatedMs: repeatedMs.slice(WARM_UP_ROUNDS) };
  }
}
