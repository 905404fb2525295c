/** The configured store as the target that one partition is flushed to. */
import { Semaphore } from '@ringwatch/kernel';
import { EmbeddedStore, type Summaries } from '../index.ts';
import { ConfiguredStore } from './configured-store.ts';
import type { FormerCluster, PartitionTarget, RetentionSettings, StoredMark } from './ports.ts';
import type { OpenTier } from './storage-clusters.ts';

/**
 * Writes to the embedded store that run at once, all partitions together: more would take the time in which
 * reports come in.
 */
export const WRITES_MAX = 2;
/** As {@link WRITES_MAX}, to a Redis, which works while this process does: with fewer both wait in turn. */
export const REDIS_WRITES_MAX = 8;

/**
 * Packed reports are written together when their window ends, or when so much of a partition's part of the
 * log's limit waits: the more of a host there are, the less each takes. What is not in the store yet is found
 * in the log. From a quarter on senders are slowed down. Redis takes a third of the reports that the embedded
 * store does, so that a part of the same size would wait three times as long.
 */
const PACKED_PART = { local: 3 / 16, shared: 1 / 16 };

/**
 * Of the log, in one write of raw reports: what waits is written together by host, which halves its cost.
 */
const RAW_BYTES = 8 * 1024 * 1024;

/** The partition whose reports a target gets. */
export interface TargetScope {
  readonly partition: number;
  readonly partitions: number;
  readonly clusterId: string;
  /** Of all partitions together. */
  readonly logBytesMax: number;
  readonly settings: RetentionSettings;
  /** The cluster whose snapshot this one began with, while it is known. */
  readonly before?: FormerCluster | undefined;
}

type SummarisedStore = EmbeddedStore | ConfiguredStore;

/** Summaries are made one after the other, that of all partitions: each reads what hundreds of hosts have. */
const summarySlots = new Semaphore(1);

/** What is written removes the summaries that it makes untrue. */
function summarised(
  store: SummarisedStore,
  { partition, partitions, clusterId }: TargetScope,
): Required<Pick<PartitionTarget, 'write' | 'summaries'>> {
  const summaries = (): Summaries => store.summariesOf(partition, `${clusterId}/${partitions}`);
  return {
    write: async (reports, options) => {
      const outcomes = await store.write(reports, options);
      await summaries().changed(reports.filter((_, i) => outcomes[i] !== 'expired'));
      return outcomes;
    },
    summaries: {
      windowSeconds: store.windowSeconds,
      missing: (windows) => summaries().missing(windows),
      missingHours: (hours) => summaries().missingHours(hours),
      make: (made) => summarySlots.run(() => summaries().make(made)),
      makeHour: (made) => summarySlots.run(() => summaries().makeHour(made)),
      read: (windows, select) => summaries().read(windows, select),
      hours: (...asked) => summaries().hours(...asked),
      readRollups: (...asked) => summaries().readRollups(...asked),
      mergeRollups: (...asked) => summaries().mergeRollups(...asked),
    },
  };
}

/** Redis is shared by all brokers; the embedded store is this broker's own, and remembers how far it got. */
export function targetOf({ store, slots }: OpenTier, scope: TargetScope): PartitionTarget {
  const { partition, partitions, logBytesMax, settings, before } = scope;
  const packed = (store: SummarisedStore): Partial<PartitionTarget> => ({
    ...summarised(store, scope),
    chunks: (hostId, range) => store.chunks(hostId, range),
    writeBytes: (logBytesMax / partitions) * PACKED_PART[store instanceof EmbeddedStore ? 'local' : 'shared'],
    gatherMs: store.windowSeconds * 1_000,
    retentionMs: (hostId: string) => settings.historyRetentionMsOf(hostId),
  });
  const shared: PartitionTarget = {
    id: store instanceof ConfiguredStore ? store.name : store.kind,
    scope: 'shared',
    writeBytes: RAW_BYTES,
    retentionMs: (hostId) => settings.rawRetentionMsOf(hostId),
    turn: (work) => slots.run(work),
    write: (reports, options) => store.write(reports, options),
    forget: (hostIds, deleted, to) => store.forget(hostIds, deleted, to),
    identity: (isFresh) => store.identity(isFresh),
    point: (hostId, timestamp) => store.point(hostId, timestamp),
    range: (...asked) => store.range(...asked),
  };
  if (store instanceof ConfiguredStore) {
    return {
      ...shared,
      ...(store.isPacked && packed(store)),
      readWatermark: async (logId) => {
        const own = await store.readWatermark(partition, logId);
        if (own !== 0 || before === undefined) return own;
        const former = await store.readWatermark(partition, before.clusterId);
        return former && Math.min(former, before.lastIndexes[partition] ?? 0);
      },
      keepWatermark: (logId, index) => store.keepWatermark(partition, logId, index),
    };
  }
  if (!(store instanceof EmbeddedStore)) return shared;
  return {
    ...shared,
    ...packed(store),
    scope: 'local',
    recall: async (logId) => {
      const note = store.recall(keyOf(logId, partition));
      return note === '' ? undefined : (JSON.parse(note) as StoredMark);
    },
    remember: (logId, mark) => store.remember(keyOf(logId, partition), JSON.stringify(mark)),
  };
}

/** The store of a snapshot has what that cluster's log had, and perhaps more than was saved of the log. */
export function adoptMarks(store: EmbeddedStore, before: FormerCluster, clusterId: string): void {
  for (const [partition, lastIndex] of before.lastIndexes.entries()) {
    const note = store.recall(keyOf(before.clusterId, partition));
    if (note === '') continue;
    const mark = JSON.parse(note) as StoredMark;
    const [flushed, believed] = [mark.flushed, mark.believed].map((index) => Math.min(index, lastIndex));
    store.remember(keyOf(clusterId, partition), JSON.stringify({ ...mark, flushed, believed }));
  }
}

function keyOf(logId: string, partition: number): string {
  return `flushed/${logId}/${partition}`;
}
