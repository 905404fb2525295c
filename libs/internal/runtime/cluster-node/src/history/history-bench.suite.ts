/** Brokers with real embedded stores and history movers, over a model of one partition's log. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { HistoryPage, type HistoryRequest } from '@ringwatch/contracts';
import { Fault, Semaphore, type Clock } from '@ringwatch/kernel';
import { MemoryLogger } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { summaryOf, type Report, type Summary } from '@ringwatch/metrics';
import {
  EmbeddedPartitions,
  EmbeddedStore,
  targetOf,
  type EmbeddedStoreOptions,
} from '@ringwatch/metrics-store';
import { PartitionState, type DeleteSeries, type HostRecord } from '@ringwatch/partition';
import type { TargetWrite } from '@ringwatch/replica';
import { buildTarget, SealedStore } from '@ringwatch/sealing';
import { HistoryMover, type HistoryMoverOptions } from './history-mover.ts';
import { framesOf } from './history-rpc.ts';
import type { MovedReplica } from './moved-replica.ts';

export const PARTITION = 1;
export const RETENTION_MS = 30 * 86_400_000;
/** The start of a day in the past, in Unix seconds. */
export const DAY = Math.floor(systemClock.nowMs() / 86_400_000 - 3) * 86_400;

/** `step` is a deletion of series, together with its only step. */
export type Entry =
  | { readonly reports: readonly Report[] }
  | { readonly deleted: string }
  | { readonly step: Pick<DeleteSeries, 'startMs' | 'endMs' | 'series'> };

/** Hosts whose id begins with "other" are in partition 0. */
const partitionOf = (hostId: string): number => (hostId.startsWith('other') ? 0 : PARTITION);

export function writeOptions(): TargetWrite {
  return { retentionMs: () => RETENTION_MS, nowMs: systemClock.nowMs() };
}

export class HistoryBench {
  readonly log: Entry[] = [];
  readonly brokers = new Map<string, BenchBroker>();
  readonly copies = new Map<string, 'copying' | 'complete'>();
  /** The brokers to which the map assigns the partition. */
  assigned: readonly string[] = [];
  /** The time at which each broker went down, in Unix milliseconds. */
  readonly downSinceMs = new Map<string, number>();
  /** Whether the brokers that open from now on have history blocks. */
  hasBlocks = false;
  bytesPerSecond = 0;
  /** The bytes of values that sources have sent. */
  sentBytes = 0;
  /** Runs before each request. It may throw, or return a changed request. */
  onRequest = async (request: HistoryRequest, _address: string): Promise<HistoryRequest> => request;
  onPage = (page: HistoryPage): HistoryPage => page;
  #nowMs = 0;
  /** Each reading advances it, so pages and time slices end after a fixed number of steps. */
  readonly clock: Clock = {
    nowMs: () => systemClock.nowMs(),
    monotonicMs: () => ++this.#nowMs,
    after: (delayMs, run) => {
      const dueMs = this.#nowMs + delayMs;
      return systemClock.after(Math.min(delayMs / 100, 5), () => {
        this.#nowMs = Math.max(this.#nowMs, dueMs);
        run();
      });
    },
  };

  async add(id: string, options: Partial<EmbeddedStoreOptions> = {}): Promise<BenchBroker> {
    const folder = await mkdtemp(join(tmpdir(), 'ringwatch-history-'));
    const broker = new BenchBroker(this, id, { folder, ...options });
    this.brokers.set(id, broker);
    this.copies.set(id, 'complete');
    await broker.open();
    return broker;
  }

  readonly state: HistoryMoverOptions['state'] = () => ({
    copyBytesPerSecond: this.bytesPerSecond,
    copiesOf: () => this.copies,
    map: { epoch: 1, replicas: [[], this.assigned] },
    members: new Map(
      Array.from(this.copies.keys(), (id) => {
        const sinceMs = this.downSinceMs.get(id);
        const state = sinceMs === undefined ? 'active' : 'down';
        return [id, { addresses: { grpc: id }, state, sinceMs } as never];
      }),
    ),
  });

  readonly call: HistoryMoverOptions['call'] = async (address, asked) => {
    const request = await this.onRequest(asked, address);
    const source = this.brokers.get(address);
    if (source === undefined) throw new Fault('unavailable', 'connection refused');
    const frames = Array.from(framesOf(await source.mover.serve(request)), ({ bytes }) => bytes);
    const page = HistoryPage.decode(Buffer.concat(frames));
    for (const { values } of page.pieces) for (const { length } of values) this.sentBytes += length;
    if (request.block?.name) this.sentBytes += request.block.size;
    return this.onPage(page);
  };

  async close(): Promise<void> {
    for (const broker of this.brokers.values()) await broker.mover.stop();
    for (const broker of this.brokers.values()) {
      await broker.store.close();
      await rm(broker.options.folder, { recursive: true });
    }
  }
}

export class BenchBroker {
  readonly logger = new MemoryLogger();
  readonly state = new PartitionState({ newHostsPerHourMax: 1, newSchemasPerHostHourMax: 1 });
  readonly flusher = { flushed: 0, losses: 0, state: 'ok' as const };
  isFull = false;
  applied = 0;
  firstIndex = 1;
  lostUntil: number | undefined;
  spareBytes = Infinity;
  /** Replaces the deletions that the mover sees. */
  forgotten: Map<string, number> = this.state.forgotten;
  store!: EmbeddedStore;
  sealed: SealedStore | undefined;
  partitions!: EmbeddedPartitions;
  target!: ReturnType<typeof targetOf>;
  mover!: HistoryMover;

  constructor(
    private readonly bench: HistoryBench,
    readonly id: string,
    public options: EmbeddedStoreOptions,
  ) {}

  async open(): Promise<void> {
    const { state, call, clock } = this.bench;
    this.store = await EmbeddedStore.open(this.options);
    if (this.bench.hasBlocks) {
      this.sealed = await SealedStore.open({
        store: this.store,
        partitionCount: 2,
        guards: {
          isAllowed: () => true,
          unflushedFrom: () => Infinity,
          knowsRoutes: () => true,
        },
      });
      this.sealed.history.partitionOf = partitionOf;
    }
    this.partitions = new EmbeddedPartitions(this.store, {
      partitionOf,
      spareBytes: async () => this.spareBytes,
    });
    this.target = this.targetOf(PARTITION);
    const { logger, sealed, id: self } = this;
    this.mover = new HistoryMover({ store: this.partitions, sealed, self, state, call, clock, logger });
  }

  targetOf(partition: number): ReturnType<typeof targetOf> {
    const settings = { rawRetentionMsOf: () => RETENTION_MS, historyRetentionMsOf: () => RETENTION_MS };
    const scope = { partition, partitions: 2, clusterId: 'c', logBytesMax: 1e6, settings };
    const slots = new Semaphore(2);
    const { store } = this;
    const parts = this.sealed?.targetParts(slots, scope);
    return buildTarget(parts ?? { windows: targetOf({ store, slots }, scope), summaries: { store, scope } });
  }

  start(): void {
    const { state, flusher, firstIndex, forgotten } = this;
    const lostUntil = (): number | undefined => this.lostUntil;
    const isTargetBehind = (): boolean => flusher.flushed + 1 < this.firstIndex;
    const isFull = (): boolean => this.isFull;
    const replica: MovedReplica = {
      state: { hosts: state.hosts, forgotten, firstIndex, seriesDeletions: state.seriesDeletions },
      reader: { revisions: { backfilled: () => undefined }, retentionMsOf: () => RETENTION_MS },
      backfill: { filled: async (_, stillUntil) => void (this.lostUntil = stillUntil) },
      flush: {
        flusher,
        knowsTarget: true,
        get isTargetBehind() {
          return isTargetBehind();
        },
        get isFull() {
          return isFull();
        },
        get lostUntil() {
          return lostUntil();
        },
      },
    };
    this.mover.start({ local: new Map([[PARTITION, { replica }]]), onChange: () => () => undefined });
  }

  /** Interrupts all work, and opens the store with a new mover. */
  async restart(): Promise<void> {
    await this.mover.stop();
    await this.store.close();
    await this.open();
  }

  /** Starts as a new replica does: from a snapshot of the whole log so far, with an empty store. */
  restoreSnapshot(): void {
    this.apply(Infinity);
    this.flusher.flushed = this.applied;
    this.firstIndex = this.applied + 1;
    const reports = this.bench.log.flatMap((entry) => ('reports' in entry ? entry.reports : []));
    this.lostUntil = Math.max(...reports.map(({ timestamp }) => timestamp));
  }

  apply(count: number): void {
    const { hosts, forgotten, seriesDeletions } = this.state;
    for (const entry of this.bench.log.slice(this.applied, this.applied + count)) {
      const sinceIndex = ++this.applied;
      if ('deleted' in entry) {
        hosts.remove(entry.deleted);
        forgotten.set(entry.deleted, sinceIndex);
      } else if ('step' in entry) {
        seriesDeletions.add(sinceIndex, entry.step);
        seriesDeletions.startStep(sinceIndex, Infinity);
      } else
        for (const { hostId } of entry.reports)
          if (hosts.get(hostId) === undefined) hosts.add({ hostId, sinceIndex } as HostRecord);
    }
  }

  /** Applies all entries, and flushes `count` of them. */
  async flush(count = Infinity): Promise<void> {
    this.apply(Infinity);
    const { flushed } = this.flusher;
    for (const entry of this.bench.log.slice(flushed, flushed + count)) {
      const position = { log: 'log', index: this.flusher.flushed + 1 };
      if ('deleted' in entry)
        await this.target.forget([entry.deleted], position, await this.target.identity());
      else if ('step' in entry) {
        const tombstones = entry.step.series.map((some) => ({ ...entry.step, ...some }));
        await this.target.deleteSeries(tombstones, writeOptions());
      } else await this.target.write(entry.reports, writeOptions());
      this.flusher.flushed++;
    }
  }

  /** Stores a rollup of the first hour of a day, as a restore from a backup does. */
  async addRollup(report: Report, day: number): Promise<void> {
    await this.target.summaries?.mergeRollups(
      report.hostId,
      day,
      new Map([[0, summaryOf([report]) as Summary]]),
    );
  }

  async reportsOf(hostId: string): Promise<readonly Report[]> {
    return (await this.target.range(hostId, 0, Infinity, Infinity)).reports;
  }

  get isComplete(): boolean {
    return this.mover.isComplete(PARTITION);
  }
}

export async function until(isTrue: () => boolean): Promise<void> {
  const endMs = systemClock.monotonicMs() + 60_000;
  while (!isTrue()) {
    if (systemClock.monotonicMs() > endMs)
      throw new Fault('deadline_exceeded', `not true: ${String(isTrue)}`);
    await delay(2);
  }
}
