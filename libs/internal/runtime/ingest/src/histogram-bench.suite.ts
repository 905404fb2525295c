/** The write path over one in-memory partition with limits, which checks each log entry for torn samples. */
import { Fault, silentLogger } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import {
  gatherSeries,
  PartitionState,
  readEntry,
  type SampleGroup,
  type SeriesTable,
} from '@ringwatch/partition';
import { NO_BUCKETS, type Histogram } from '@ringwatch/promql/internal/histograms';
import { EntryCache, PartitionReplica, SeriesBudget } from '@ringwatch/replica';
import { DISCARDED_SAMPLES, FakeTarget, MemoryLog } from '@ringwatch/replica/fake';
import {
  DEFAULT_HISTOGRAM_LIMITS,
  HistogramWriter,
  joinParts,
  parsePartKey,
  SampleBatch,
  type SampleRequest,
} from '@ringwatch/samples';
import { createIngest, type CreateIngestOptions } from './create-ingest.ts';
import type { FairIngest } from './fair-ingest.ts';
import type { SampleOrigin } from './ingest.ts';
import { submitSamplesChecked } from './leader-checks.ts';
import { QUOTAS, SETTINGS } from './memory-ingest.suite.ts';
import { unrestrictedReporter } from './reporter-limits.ts';
import type { SampleResult } from './sample-writer.ts';

/** The code under test, in which a test may plant a bug. */
export const PRODUCT = { createIngest, PartitionReplica, SeriesBudget };

export interface BenchOptions extends Partial<Pick<CreateIngestOptions, 'dropRules' | 'drops'>> {
  readonly product?: typeof PRODUCT;
  readonly seriesPerHostMax?: number;
  readonly seriesPerPartitionMax?: number;
  readonly budgetBytes?: number;
}

export type Sent = readonly [hostId: string, key: string, value: number | Histogram | 'stale histogram'];

const RETAINED_MS = 60_000;

/** Has `buckets` + 3 cells. */
export function histogramOf(buckets: number, firstIndex = 0, each = 1): Histogram {
  const indexes = Array.from({ length: buckets }, (_, i) => firstIndex + i);
  const positive = { indexes, counts: indexes.map(() => each) };
  const zero = { zeroThreshold: 0, zeroCount: 0 };
  return {
    schema: 3,
    count: buckets * each,
    sum: each,
    ...zero,
    positive,
    negative: NO_BUCKETS,
    resetHint: 'unknown',
  };
}

export function requestOf(samples: readonly Sent[], timeMs: number): SampleRequest {
  const batch = new SampleBatch();
  const writer = new HistogramWriter(DEFAULT_HISTOGRAM_LIMITS);
  for (const [hostId, key, value] of samples) {
    if (typeof value === 'number') batch.of(hostId).add(key, timeMs, value);
    else if (value === 'stale histogram') writer.addStale(hostId, key, timeMs);
    else writer.add(hostId, key, timeMs, value);
  }
  return { batch, metadata: [], invalid: undefined, histograms: writer.finish() };
}

export class HistogramBench {
  readonly clock = new FakeClock();
  readonly replica: PartitionReplica;
  readonly budget: SeriesBudget;
  readonly ingest: FairIngest;
  /** The first logged value of each sample, by its host, key and time. */
  readonly logged = new Map<string, number | Histogram>();
  /** The samples that an entry has only in part. A crash after that entry would leave them so. */
  readonly torn: string[] = [];
  readonly conflicts: string[] = [];
  /** Decides the outcome of each proposal. A lost response follows a commit. */
  onProposal = (_bytes: number): 'committed' | 'too large' | 'dropped' | 'lost response' => 'committed';

  constructor(options: BenchOptions = {}) {
    const { product = PRODUCT, seriesPerHostMax = 1e6, seriesPerPartitionMax = 1e6 } = options;
    const { budgetBytes = Infinity, dropRules, drops } = options;
    const { clock } = this;
    const log = this.#openLog();
    this.budget = new product.SeriesBudget({
      clock,
      budgetBytes,
      replicas: () => [this.replica],
      peers: () => [],
    });
    const replica = new product.PartitionReplica({
      seriesBudget: this.budget,
      seriesLimits: () => ({ seriesPerHostMax, seriesPerPartitionMax }),
      onSampleConflict: (key) => this.conflicts.push(key),
      clock,
      random: new SeededRandom(1),
      logger: silentLogger,
      state: new PartitionState(QUOTAS),
      log,
      target: Object.assign(new FakeTarget(), { samples: DISCARDED_SAMPLES }),
      cache: new EntryCache(),
      defer: (run) => void clock.after(0, run),
      settings: () => QUOTAS,
      retainedMs: RETAINED_MS,
    });
    this.replica = replica;
    log.replica = replica;
    replica.start();
    replica.lead();
    this.ingest = product.createIngest({
      partitions: {
        count: 1,
        seriesBudget: this.budget,
        partitionOfBytes: () => 0,
        writes: {
          stateOf: () => replica.state,
          submit: (_, selection) => replica.writer.submit(selection),
          submitSamples: (_, write, checks) => submitSamplesChecked(replica.writer, write, checks),
        },
      },
      settings: SETTINGS,
      clock,
      brokers: () => 1,
      onResult: () => undefined,
      ...(dropRules && { dropRules }),
      ...(drops && { drops }),
    }).ingest;
  }

  /** Stores samples with the current time, and then advances the clock. */
  send(samples: readonly Sent[], reporter = unrestrictedReporter('a')): Promise<SampleResult> {
    return this.store(requestOf(samples, this.clock.nowMs()), reporter);
  }

  async store(
    request: SampleRequest,
    reporter = unrestrictedReporter('a'),
    origin?: SampleOrigin,
  ): Promise<SampleResult> {
    const stored = this.ingest.storeSamples(request, reporter, origin);
    await Promise.allSettled([stored, this.clock.advance(10)]);
    return stored;
  }

  /** Lets time pass, in which the log is flushed and trimmed. */
  async wait(ms: number): Promise<void> {
    for (let leftMs = ms; leftMs > 0; leftMs -= 5_000)
      await Promise.all([this.replica.maintain(2 ** 30), this.clock.advance(5_000)]);
  }

  async close(): Promise<void> {
    await Promise.all([this.replica.stop(0), this.clock.advance(5_000)]);
  }

  #openLog(): MemoryLog {
    const log = new MemoryLog();
    const propose = log.propose.bind(log);
    log.propose = (data) => {
      const entry = readEntry(data);
      if (entry.kind !== 'samples') return propose(data);
      const outcome = this.onProposal(data.length);
      if (outcome === 'too large')
        return Promise.reject(new Fault('invalid_argument', outcome, { reason: 'entry_too_large' }));
      if (outcome === 'dropped')
        return Promise.reject(new Fault('unavailable', outcome, { reason: 'stopped' }));
      // The memory log applies an entry at once.
      const index = propose(data);
      for (const group of entry.block.groups()) this.#readGroup(group);
      return outcome === 'committed'
        ? index
        : Promise.reject(new Fault('unavailable', outcome, { reason: 'stopped' }));
    };
    return log;
  }

  #readGroup(group: SampleGroup): void {
    const { series, hosts } = this.replica.state;
    const all = gatherSeries([group], series.tableOf(hosts.get(group.hostId)) as SeriesTable);
    for (const key of new Set(all.map((one) => parsePartKey(one.key)?.anchor ?? one.key))) {
      const anchor = all.find((one) => one.key === key);
      const parts = all.flatMap((one) => {
        const parsed = parsePartKey(one.key);
        return parsed?.anchor === key ? { ...one, part: parsed.part } : [];
      });
      const joined = anchor && joinParts(anchor, parts);
      const hasOrphans = parts.some(({ timestamps }) =>
        timestamps.some((ms) => !anchor?.timestamps.includes(ms)),
      );
      if (joined === undefined || joined.tornMs.length > 0 || hasOrphans) this.torn.push(key);
      for (const [i, timeMs] of joined?.timestamps.entries() ?? []) {
        const id = `${group.hostId} ${key} ${timeMs}`;
        if (!this.logged.has(id))
          this.logged.set(id, joined?.histograms?.[i] ?? (joined?.values[i] as number));
      }
    }
  }
}
