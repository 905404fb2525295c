/** Adapts the embedded store and Redis to the storage target that one partition flushes to. */
import { assert, Semaphore } from '@ringwatch/kernel';
import type { Tombstone } from '@ringwatch/partition';
import type { FlushMark, LocalMarks, SampleRollupStore, SharedMarks, Target } from '@ringwatch/replica';
import type { RollupStore } from '@ringwatch/samples';
import { deleteEmbeddedSeries } from '../deletion/embedded-step.ts';
import { MARKS } from '../embedded/partition-drops.ts';
import type { PartitionFence } from '../embedded/partition-fences.ts';
import { EmbeddedStore } from '../embedded/embedded-store.ts';
import type { MetricsStore } from '../metrics-store.ts';
import { Summaries } from '../summaries/summaries.ts';
import { ConfiguredStore } from './configured-store.ts';
import type { FormerCluster, RetentionSettings } from './ports.ts';
import type { OpenTier } from './storage-clusters.ts';
import { rawTarget, windowTarget } from './window-target.ts';

/** Limit on concurrent writes to the embedded store, across partitions. More would take CPU from ingest. */
export const WRITES_MAX = 2;

/** The partition that a target serves. */
export interface TargetScope {
  readonly partition: number;
  readonly partitions: number;
  readonly clusterId: string;
  /** The log limit of all partitions together. */
  readonly logBytesMax: number;
  readonly settings: RetentionSettings;
  /** Runs `deleteWindows`, and deletes the same data from the history that is no longer in the store. */
  readonly deleteSealed?: (
    tombstones: readonly Tombstone[],
    deleteWindows: () => Promise<void>,
  ) => Promise<void>;
  /** Present during the first start after a restore from a snapshot. */
  readonly before?: FormerCluster | undefined;
}

export type SummarisedStore = EmbeddedStore | ConfiguredStore;

/** Summaries are built one at a time across all partitions, because each reads hundreds of hosts. */
const summarySlots = new Semaphore(1);
/** The same for the rollups of imported series, whose backlog must not delay summaries. */
const rollupSlots = new Semaphore(1);

/** A partition is never dropped from Redis. */
const NO_FENCE: PartitionFence = { isDropped: false, run: (work) => work() };

function fenceOf(store: SummarisedStore, { partition }: TargetScope): PartitionFence {
  return store instanceof EmbeddedStore ? store.parts.tables.fences.of(partition) : NO_FENCE;
}

/**
 * Adds the summary operations, and a `write` that invalidates the summaries of the written windows.
 * @param history the reports from which summaries are built, if the store has only some of them.
 */
export function withSummaries(
  windows: Target,
  store: SummarisedStore,
  scope: TargetScope,
  history?: Pick<MetricsStore, 'range'>,
): Target {
  const { partition, partitions, clusterId } = scope;
  const fence = fenceOf(store, scope);
  const summaries = (): Summaries => {
    const own = store.summariesOf(partition, `${clusterId}/${partitions}`);
    return history === undefined ? own : new Summaries({ ...own.options, store: history });
  };
  return {
    ...windows,
    write: (reports, options) =>
      fence.run(async () => {
        const outcomes = await windows.write(reports, options);
        await summaries().changed(reports.filter((_, i) => outcomes[i] !== 'expired'));
        return outcomes;
      }),
    summaries: {
      windowSeconds: store.windowSeconds,
      missing: (windows) => summaries().missing(windows),
      missingHours: (hours) => summaries().missingHours(hours),
      invalidate: (windows) => fence.run(() => summaries().changedAt(windows)),
      make: (made) => summarySlots.run(() => fence.run(() => summaries().make(made))),
      makeHour: (made) => summarySlots.run(() => fence.run(() => summaries().makeHour(made))),
      read: (windows, select) => summaries().read(windows, select),
      hours: (hostId, start, end, select) => summaries().hours(hostId, start, end, select),
      hourSchemas: (hostId, start, end) => summaries().hourSchemas(hostId, start, end),
      readRollups: (...request) => summaries().readRollups(...request),
      mergeRollups: (...request) => fence.run(() => summaries().mergeRollups(...request)),
    },
  };
}

/** Returns the series deletion of packed history. No summary is built while it rewrites reports. */
function seriesDeletionOf(
  store: SummarisedStore,
  scope: TargetScope,
  fence: PartitionFence,
): Target['deleteSeries'] {
  const { partition, partitions, clusterId, deleteSealed = (_, deleteWindows) => deleteWindows() } = scope;
  const invalidate = (windows: readonly number[]): Promise<void> =>
    store.summariesOf(partition, `${clusterId}/${partitions}`).changedAt(windows);
  return (tombstones, options) => {
    const step = { tombstones, options, invalidate };
    const deleteWindows = (): Promise<void> =>
      store instanceof EmbeddedStore
        ? deleteEmbeddedSeries(store.parts.tables, partition, step)
        : store.deleteSeries(step);
    const run = (): Promise<void> => fence.run(() => deleteSealed(tombstones, deleteWindows));
    return tombstones.every(({ origin }) => origin === 'imported') ? run() : summarySlots.run(run);
  };
}

/** Returns the rollups of imported series, or undefined for a store that has none. */
export function rollupStoreOf(store: object): RollupStore | undefined {
  if (store instanceof EmbeddedStore) return store.parts.tables.sampleRollups;
  return 'sampleRollups' in store ? (store.sampleRollups as RollupStore) : undefined;
}

function sampleRollupsOf(store: SummarisedStore, fence: PartitionFence): SampleRollupStore {
  const rollups = (): RollupStore => rollupStoreOf(store) as RollupStore;
  return {
    windowSeconds: store.windowSeconds,
    build: (...request) => rollupSlots.run(() => fence.run(() => rollups().build(...request))),
    merge: (...request) => fence.run(() => rollups().merge(...request)),
    pages: (...request) => rollups().pages(...request),
    firstMs: (...request) => rollups().firstMs(...request),
    unbuiltDays: async (...request) => rollups().unbuiltDays(...request),
    exactHours: (...request) => rollups().exactHours(...request),
    postponedMs: () => 0,
  };
}

/**
 * Returns a partition's windows as a target without summaries. Redis is shared by all brokers and stores a
 * watermark. The embedded store is local to this broker and stores its flush marks.
 */
export function targetOf({ store, slots }: OpenTier, scope: TargetScope): Target {
  const isEmbedded = store instanceof EmbeddedStore;
  assert(isEmbedded || store instanceof ConfiguredStore, 'any other store uses windowTarget or rawTarget');
  const fence = fenceOf(store, scope);
  const marks = isEmbedded ? embeddedMarks(store, scope, fence) : redisMarks(store, scope);
  const tier = { ...scope, slots, marks, id: isEmbedded ? store.kind : store.name };
  if (!isEmbedded && !store.isPacked) {
    return rawTarget(store, {
      ...tier,
      deleteSeries: (tombstones, options) =>
        store.deleteSeries({ tombstones, options, invalidate: async () => undefined }),
    });
  }
  return {
    ...windowTarget(store, { ...tier, deleteSeries: seriesDeletionOf(store, scope, fence) }),
    write: (reports, options) => fence.run(() => store.write(reports, options)),
    samples: {
      write: (hosts, options) => fence.run(() => store.writeSamples(hosts, options)),
      pages: (hostId, range) => store.pages(hostId, range),
    },
    sampleRollups: sampleRollupsOf(store, fence),
  };
}

function redisMarks(store: ConfiguredStore, { partition, before }: TargetScope): SharedMarks {
  return {
    scope: 'shared',
    readWatermark: async (logId) => {
      const own = await store.readWatermark(partition, logId);
      if (own !== 0 || before === undefined) return own;
      const former = await store.readWatermark(partition, before.clusterId);
      return former && Math.min(former, before.lastIndexes[partition] ?? 0);
    },
    keepWatermark: (logId, index) => store.keepWatermark(partition, logId, index),
  };
}

function embeddedMarks(store: EmbeddedStore, { partition }: TargetScope, fence: PartitionFence): LocalMarks {
  return {
    scope: 'local',
    recall: (logId) =>
      fence.run(async () => {
        const note = store.recall(keyOf(logId, partition));
        return note === '' ? undefined : (JSON.parse(note) as FlushMark);
      }),
    remember: (logId, mark) => {
      if (!fence.isDropped) store.remember(keyOf(logId, partition), JSON.stringify(mark));
    },
  };
}

/**
 * Copies the flush marks of the cluster that a snapshot was taken from to the restored cluster. The store is
 * copied after the log and may be ahead of it, so each mark is capped at the snapshot's last log index.
 */
export function adoptMarks(store: EmbeddedStore, before: FormerCluster, clusterId: string): void {
  for (const [partition, lastIndex] of before.lastIndexes.entries()) {
    const note = store.recall(keyOf(before.clusterId, partition));
    if (note === '') continue;
    const mark = JSON.parse(note) as FlushMark;
    const [flushed, believed] = [mark.flushed, mark.believed].map((index) => Math.min(index, lastIndex));
    store.remember(keyOf(clusterId, partition), JSON.stringify({ ...mark, flushed, believed }));
  }
}

function keyOf(logId: string, partition: number): string {
  return `${MARKS}${logId}/${partition}`;
}
