/** A seeded run of writes and range queries, in which the caches' results must equal uncached results. */
import { isDeepStrictEqual } from 'node:util';
import { QueryRequest } from '@ringwatch/contracts';
import { SeededRandom } from '@ringwatch/kernel/fake';
import type { Report } from '@ringwatch/metrics';
import { ChunkCache } from '../../port/local/chunk-cache.ts';
import type { PartitionReader } from '../../port/partition-reader.ts';
import { PARTITIONS, QueryBench, reportOf, type StoreKind } from '../../query-bench.suite.ts';
import { submitSamples } from '../../sample-bench.suite.ts';
import { runPrometheusQuery } from '../prometheus/prometheus-query.ts';
import { ResultCache } from './result-cache.ts';

const HOSTS = ['a-1', 'a-2', 'b-1', 'b-2'];
const SCOPES = [undefined, undefined, ['a-*'], ['b-*']];
const HISTORY_SECONDS = 3 * 3_600;
/** The values are integers, so that no result depends on the order of a sum. */
const EXPRESSIONS = [
  'load',
  'sum by (role) (load)',
  'increase(hits_total[25m])',
  'max_over_time(load{instance=~"a-1|b-2"}[40m] offset 35m)',
  'load offset -20m - load',
  'sum_over_time(count_over_time(load[12m] offset 7m)[30m:4m] offset 9m)',
  'topk(1, last_over_time(load[15m]))',
  'absent(load{role="r1"})',
  'scalar(count(load)) + time()',
  'load @ end()',
  'count_over_time(load[range()])',
  'up',
  'delta(load[20m]) + increase(load[20m])',
];

export class CacheModel {
  readonly bench: QueryBench;
  readonly results: ResultCache;
  readonly chunks: ChunkCache;
  /** The reader of the cached queries. A test may wrap it. */
  reader: PartitionReader;
  readonly #hasPages: boolean;
  readonly #random: SeededRandom;
  readonly #queries: Partial<QueryRequest>[];
  readonly #roles = new Map<string, string>();
  /** The reports that a replaced store has lost, by partition. */
  readonly #lost = new Map<number, Report[]>();

  constructor(seed: number, kind: StoreKind) {
    this.#random = new SeededRandom(seed);
    this.#hasPages = kind !== 'raw';
    this.bench = new QueryBench(kind);
    // With the short retention, reports expire near the start of the queries' ranges as time passes.
    this.bench.retentionSeconds = seed % 3 === 2 ? 7_800 : HISTORY_SECONDS + 3_600;
    this.bench.lifetimeSeconds = this.bench.retentionSeconds;
    const clock = { monotonicMs: () => 0 };
    // One seed in four has caches so small that they evict entries.
    const bytes = seed % 4 === 3 ? 40_000 : 10_000_000;
    [this.results, this.chunks] = [new ResultCache(bytes, clock), new ChunkCache(bytes * 4, clock)];
    const local = this.bench.readerWith(this.chunks);
    this.reader = seed % 2 === 0 ? local : this.bench.routedOver(local);
    this.#queries = [0, 1, 2].map((i) => ({
      expression: EXPRESSIONS[(3 * seed + i) % EXPRESSIONS.length] as string,
      stepMs: this.#pick([60_000, 60_000, 45_000, 420_000]),
    }));
  }

  /** @returns a description of the first wrong result, if there is one. */
  async run(operations: number): Promise<string | undefined> {
    const times = Array.from({ length: 24 }, (_, i) => this.bench.now - HISTORY_SECONDS + 450 * i);
    await this.bench.submit(...times.flatMap((time) => HOSTS.map((host) => this.#report(host, time))));
    await this.bench.advance(90);
    for (let i = 0; i < operations; i++) {
      const change = await this.#change();
      for (const query of this.#queries) {
        const request = this.#vary(query);
        const cached = await this.#ask(request, this.reader, this.results);
        if (!isDeepStrictEqual(cached, await this.#ask(request, this.bench.local)))
          return `after operation ${i} (${change}): ${JSON.stringify(request)}`;
      }
    }
    return undefined;
  }

  async #change(): Promise<string> {
    const { bench } = this;
    const [hostId, partition] = [this.#pick(HOSTS), this.#below(PARTITIONS)];
    const late = (): Promise<void> =>
      bench.submit(this.#report(hostId, Math.floor(bench.now) - this.#below(HISTORY_SECONDS)));
    // With `host_name`, the series belongs to another host than its `instance` suggests.
    const lateSample = (): Promise<void> => {
      const labels = { __name__: 'load', instance: hostId, host_name: this.#pick(['', 'a-9', 'b-1']) };
      const timeMs = Math.floor(bench.now * 1_000) - this.#below(7_000_000);
      return submitSamples(bench, [[labels, timeMs, this.#below(4) === 0 ? 'stale' : this.#below(1_000)]]);
    };
    const changes: Record<string, () => Promise<unknown>> = {
      late,
      lateAgain: late,
      lateAndFlushed: () => late().then(() => bench.advance(3)),
      lateWhileFailing: () => this.#whileFailing(hostId, late),
      report: () => bench.submit(this.#report(hostId, bench.now)),
      ...(this.#hasPages && { lateSample, trimmedSample: () => lateSample().then(() => bench.advance(75)) }),
      wait: () => bench.advance(3),
      trim: () => bench.advance(75),
      relabel: () => {
        this.#roles.set(hostId, `r${this.#below(3)}`);
        return bench.submit(this.#report(hostId, bench.now));
      },
      delete: async () => {
        const { replica } = bench.benchOf(hostId);
        if (replica.state.hosts.get(hostId) !== undefined) await replica.writer.deleteHost(hostId);
      },
      expire: async () => (bench.retentionSeconds = Math.max(7_200, bench.retentionSeconds - 1_500)),
      replaceStore: () => this.#replaceStore(partition),
    };
    // Queries bypass the caches while a store has a gap, so the gap is soon closed.
    if (this.#lost.size > 0 && this.#below(2) === 0) return this.#copyHistory();
    const name = this.#pick(Object.keys(changes));
    await changes[name]?.();
    return name;
  }

  /** The store can be read but not written, so it lags behind the log during the next query. */
  async #whileFailing(hostId: string, write: () => Promise<void>): Promise<void> {
    const store = this.bench.stores[this.bench.benches.indexOf(this.bench.benchOf(hostId))];
    if (store !== undefined) store.isFailing = true;
    await write();
    if (store !== undefined) store.isFailing = false;
  }

  async #replaceStore(partition: number): Promise<void> {
    const store = this.bench.stores[partition];
    if (store === undefined || this.#lost.has(partition)) return;
    this.#lost.set(partition, store.written.splice(0));
    store.data = store.server = `store ${this.#below(1e9)}`;
  }

  /** Copies most of the lost reports back, as from a broker that lacks a few itself. */
  async #copyHistory(): Promise<string> {
    await this.bench.advance(5);
    for (const [partition, reports] of this.#lost) {
      const replica = this.bench.benches[partition]?.replica;
      for (const host of replica?.state.hosts.values() ?? []) {
        const own = reports.filter(({ hostId }) => hostId === host.hostId && this.#below(8) > 0);
        await replica?.backfill.fill(host, own);
      }
      const lostUntil = replica?.flush.flusher.mark?.lostUntil;
      if (lostUntil !== undefined) await replica?.backfill.filled(lostUntil);
    }
    this.#lost.clear();
    return 'copyHistory';
  }

  /** Moves the range, mostly by whole steps, and changes the scope or the lookback now and then. */
  #vary({ expression = '', stepMs = 0 }: Partial<QueryRequest>): QueryRequest {
    const endMs = (Math.floor((this.bench.now * 1_000) / stepMs) - this.#below(4)) * stepMs;
    const startMs = endMs - (Math.floor(7_200_000 / stepMs) + this.#below(5)) * stepMs;
    const [patterns, phaseMs] = [this.#pick(SCOPES), this.#below(12) === 0 ? 7_000 : 0];
    return {
      ...QueryRequest.decode(Buffer.alloc(0)),
      kind: 'query_range',
      expression,
      stepMs,
      startMs: startMs + phaseMs,
      endMs: endMs + phaseMs,
      lookbackMs: this.#below(12) === 0 ? 900_000 : 0,
      onlyHosts: patterns && { patterns },
    };
  }

  async #ask(request: QueryRequest, reader: PartitionReader, resultCache?: ResultCache): Promise<unknown> {
    const context = this.bench.context(reader);
    const { data, end } = await runPrometheusQuery(request, context, resultCache);
    return { data: Buffer.concat(data).toString(), partial: end.completeness?.partial, infos: end.infos };
  }

  #report(hostId: string, timestamp: number): Report {
    const metrics = { load: this.#below(1_000), hits_total: Math.floor(timestamp % 1e6) + this.#below(9) };
    return reportOf(hostId, timestamp, metrics, { role: this.#roles.get(hostId) ?? 'r0' });
  }

  #below(bound: number): number {
    return Math.floor(this.#random.next() * bound);
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#below(items.length)] as T;
  }
}
