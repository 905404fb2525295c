/**
 * Sums the recent runs of each query that this broker coordinates, for the ranking of the load. Unlike the
 * slow-query log, it also reveals a fast query that runs very often.
 */
import type { QueryLoad } from '@ringwatch/contracts/internal/load';
import { RecentCounts, type Clock } from '@ringwatch/kernel';
import { describeQuery, type FinishedQuery } from './slow-query-log.ts';

export const METERED_QUERIES_MAX = 2_000;
const DURATION_MS = 0;
const RUNS = 1;
const FAILURES = 2;
const SAMPLES = 3;
/** Separates the client, the kind and the text in a key. Only the text may contain it. */
const SEPARATOR = '\n';

export interface QueryCounts {
  readonly hasEvicted: boolean;
  readonly queries: readonly QueryLoad[];
}

export class QueryMeter {
  readonly #counts: RecentCounts;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#counts = new RecentCounts({ clock, rowsMax: METERED_QUERIES_MAX, measures: 4 });
  }

  record(finished: FinishedQuery): void {
    const counts = this.#counts;
    const { client, kind, query } = describeQuery(finished);
    const key = [client.replaceAll(SEPARATOR, ' '), kind.replaceAll(SEPARATOR, ' '), query].join(SEPARATOR);
    counts.advance();
    const row = counts.find(key) ?? counts.insert(key, undefined);
    counts.add(row, finished.durationMs, DURATION_MS);
    counts.add(row, 1, RUNS);
    counts.add(row, finished.cost?.samples ?? 0, SAMPLES);
    if (finished.fault !== undefined) counts.add(row, 1, FAILURES);
  }

  read(): QueryCounts {
    const counts = this.#counts;
    counts.advance();
    const queries = Array.from(counts.rows(), (row): QueryLoad => {
      const [client = '', kind = ''] = row.key.split(SEPARATOR, 2);
      return {
        client,
        kind,
        text: row.key.slice(client.length + kind.length + 2 * SEPARATOR.length),
        runs: counts.sum(row, RUNS),
        failures: counts.sum(row, FAILURES),
        durationMs: counts.sum(row, DURATION_MS),
        samples: counts.sum(row, SAMPLES),
      };
    });
    return { hasEvicted: counts.hasEvicted, queries };
  }
}
