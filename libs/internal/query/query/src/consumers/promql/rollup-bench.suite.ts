/** A {@link TypedBench} over a real store, whose replicas build the rollups of reports and samples. */
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { Semaphore } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { deleteEmbeddedSeries, EmbeddedStore, RedisHistory } from '@ringwatch/metrics-store';
import { MAIN_CLUSTER } from '@ringwatch/partition';
import { formatLabels, type Series } from '@ringwatch/promql';
import type { Target } from '@ringwatch/replica';
import { buildTarget, SealedStore } from '@ringwatch/sealing';
import { onTestFinished } from 'vitest';
import { testServer } from '../../../../../../../tools/services/index.mjs';
import type { PartitionReader } from '../../port/partition-reader.ts';
import type { StepRange } from '../cache/range-plan.ts';
import { toSummaryStore, TypedBench } from '../typed/typed-bench.suite.ts';
import { evaluateStored, LOOKBACK_MS } from './evaluate-stored.ts';

/** The replicas are idle when no write has been in flight for this many of their maintenance ticks. */
const IDLE_TICKS = 4;

/** Only a contract spec has a Redis. */
export function listStores(): { name: string; url: string | undefined }[] {
  const redis = testServer('redis');
  return [
    { name: 'the embedded store', url: undefined },
    ...(redis.available ? [{ name: 'Redis', url: redis.url }] : []),
  ];
}

export class RollupBench extends TypedBench {
  /** Drops the request for rollups, so that a result comes from samples alone. */
  readonly withoutRollups: PartitionReader = {
    read: (read, context) =>
      this.local.read({ ...read, request: { ...read.request, rollups: undefined } }, context),
  };
  /** While set, writes of samples wait for it. */
  flushGate: Promise<void> | undefined;
  /** While set, the steps of series deletions wait for it. */
  deletionGate: Promise<void> | undefined;
  /** While false, builds of the rollups of imported series fail. */
  hasSampleRollups = true;
  history: EmbeddedStore | RedisHistory | undefined;
  #sealed: SealedStore | undefined;
  #inFlight = 0;
  #calls = 0;

  /** @param redisUrl undefined for the embedded store. */
  static async open(redisUrl: string | undefined): Promise<RollupBench> {
    const folder = await mkdtemp(join(tmpdir(), 'ringwatch-rollups-'));
    const bench = new RollupBench(false, redisUrl === undefined ? 'local' : 'shared');
    const clock = { ...systemClock, nowMs: () => bench.now * 1_000 };
    const store =
      redisUrl === undefined
        ? await EmbeddedStore.open({ folder, clock })
        : RedisHistory.open({ url: redisUrl, prefix: randomUUID(), clock });
    onTestFinished(() => store.close().then(() => rm(folder, { recursive: true })));
    await store.identity();
    bench.history = store;
    for (const [partition, { replica }] of bench.benches.entries())
      Object.assign(replica.targets.targetOf(MAIN_CLUSTER), bench.#methodsOf(store, partition));
    return bench;
  }

  /** Moves the settled history of the embedded store into blocks. */
  async seal(passes = 2): Promise<SealedStore> {
    this.#sealed ??= await this.#openBlocks();
    // A pass that seals does not compact.
    for (let pass = 0; pass < passes; pass++) await this.#sealed.maintain();
    if (this.#sealed.problem !== undefined) throw this.#sealed.problem;
    return this.#sealed;
  }

  async #openBlocks(): Promise<SealedStore> {
    const partitions = this.benches.length;
    const sealed = await SealedStore.open({
      store: this.history as EmbeddedStore,
      partitionCount: partitions,
      guards: {
        isAllowed: () => true,
        unflushedFrom: () => Infinity,
        knowsRoutes: () => true,
      },
    });
    const settings = { rawRetentionMsOf: () => 0, historyRetentionMsOf: () => this.retentionSeconds * 1_000 };
    const peer = this.thread({}, this.local, { holdBlocks: () => sealed.history.hold() });
    this.runSealed = (query, signal) => peer.run('sealed', query, signal);
    for (const [partition, { replica }] of this.benches.entries()) {
      const own = replica.targets.targetOf(MAIN_CLUSTER);
      const target = buildTarget(
        sealed.targetParts(new Semaphore(1), {
          partition,
          partitions,
          clusterId: 'log',
          logBytesMax: 1e9,
          settings,
        }),
      );
      const { summaries, sampleRollups, packed, samples } = target;
      Object.assign(own, {
        packed,
        viewBlocks: target.viewBlocks,
        summaries: {
          ...summaries,
          make: this.#tracked(summaries.make),
          makeHour: this.#tracked(summaries.makeHour),
        },
        sampleRollups,
        write: this.#tracked((reports, { retentionMs }) =>
          target.write(reports, { retentionMs, nowMs: this.now * 1_000 }),
        ),
        samples: {
          write: this.#tracked((hosts, { retentionMs }) =>
            samples.write(hosts, { retentionMs, nowMs: this.now * 1_000 }),
          ),
          pages: samples.pages,
        },
        forget: this.#tracked(target.forget),
        deleteSeries: this.#gated(async (tombstones, { retentionMs }) =>
          target.deleteSeries(tombstones, { retentionMs, nowMs: this.now * 1_000 }),
        ),
        range: this.#tracked(target.range),
      } satisfies Partial<Target>);
    }
    return sealed;
  }

  /** Waits until everything is flushed and rolled up, and has left the log. */
  async settle(): Promise<void> {
    for (let idle = 0; idle < IDLE_TICKS;) {
      const calls = this.#calls;
      await this.advance(idle === IDLE_TICKS - 2 ? 130 : 1);
      do await delay(5);
      while (this.#inFlight > 0);
      idle = calls === this.#calls ? idle + 1 : 0;
    }
  }

  /** Returns each series as pairs of time and value, by its labels. */
  async query(
    text: string,
    time: number | StepRange,
    reader: PartitionReader = this.local,
    scope?: string[],
  ) {
    const context = this.context(reader, undefined, { hasAliases: true });
    const { value, infos } = await evaluateStored({ text, time, lookbackMs: LOOKBACK_MS, scope }, context);
    const entries = (value as { readonly series: readonly Series[] }).series.map(
      ({ labels, timestamps, values }) =>
        [
          formatLabels(labels),
          Array.from(values, (one, i) => [timestamps[i] as number, one] as const),
        ] as const,
    );
    return {
      result: { series: Object.fromEntries(entries), infos, gaps: context.gaps },
      samples: context.samplesRead,
    };
  }

  #methodsOf(store: EmbeddedStore | RedisHistory, partition: number): Partial<Target> {
    const summaries = store.summariesOf(partition, 'log');
    const { sampleRollups } = store instanceof EmbeddedStore ? store.parts.tables : store;
    const build = this.#tracked(sampleRollups.build.bind(sampleRollups));
    sampleRollups.build = (...request) =>
      this.hasSampleRollups ? build(...request) : Promise.reject(new Error('the build has failed'));
    summaries.make = this.#tracked(summaries.make.bind(summaries));
    summaries.makeHour = this.#tracked(summaries.makeHour.bind(summaries));
    summaries.missing = this.#tracked(summaries.missing.bind(summaries));
    summaries.missingHours = this.#tracked(summaries.missingHours.bind(summaries));
    const writeSamples = this.#tracked(store.writeSamples.bind(store));
    return {
      summaries: toSummaryStore(summaries),
      sampleRollups: Object.assign(sampleRollups, { postponedMs: () => 0 }),
      write: this.#tracked(async (reports, { retentionMs }) => {
        const outcomes = await store.write(reports, { retentionMs });
        await summaries.changed(reports);
        return outcomes;
      }),
      samples: {
        write: async (hosts, { retentionMs }) => {
          await this.flushGate;
          return writeSamples(hosts, { retentionMs });
        },
        pages: store.pages.bind(store),
      },
      forget: this.#tracked((hostIds) => store.forget(hostIds)),
      deleteSeries: this.#gated((tombstones, { retentionMs }) => {
        const invalidate = (windows: readonly number[]) => summaries.changedAt(windows);
        const step = { tombstones, options: { retentionMs }, invalidate };
        return store instanceof EmbeddedStore
          ? deleteEmbeddedSeries(store.parts.tables, partition, step)
          : store.deleteSeries(step);
      }),
      range: this.#tracked(store.range.bind(store)),
      packed: { chunks: store.chunks.bind(store) },
    };
  }

  #gated(step: Target['deleteSeries']): typeof step {
    return async (...request) => {
      await this.deletionGate;
      await this.#tracked(step)(...request);
    };
  }

  #tracked<A extends unknown[], R>(call: (...args: A) => Promise<R>): (...args: A) => Promise<R> {
    return (...args) => {
      this.#calls++;
      this.#inFlight++;
      return call(...args).finally(() => this.#inFlight--);
    };
  }
}
