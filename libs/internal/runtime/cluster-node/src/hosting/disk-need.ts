/** Estimates the part of its disk that an embedded store needs at the full age of history and rollups. */
import { statfs } from 'node:fs/promises';
import { totalBytes, type BlockInfo } from '@ringwatch/history-blocks';
import { EmbeddedStore, estimateRetention, type MetricsStore } from '@ringwatch/metrics-store';
import { DAY_MS } from '@ringwatch/samples';
import type { SealedStore } from '@ringwatch/sealing';
import type { SettingsHolder } from '../settings/settings-holder.ts';

export interface DiskUse {
  readonly hourlyBlocks: readonly BlockInfo[];
  readonly rollupRetentionMs: number;
  /** The raw history now, and at its retention or its size limit. */
  readonly history: { readonly bytes: number; readonly neededBytes: number };
  readonly logBytes: number;
  readonly availableBytes: number;
}

/** Other files on the disk reduce the space, but are not part of the need. Undefined without rollups. */
export function estimateDiskNeed(use: DiskUse): number | undefined {
  const { hourlyBlocks, rollupRetentionMs, history, logBytes, availableBytes } = use;
  const days = new Set<number>();
  for (const { startMs, endMs } of hourlyBlocks)
    for (let day = Math.floor(startMs / DAY_MS); day * DAY_MS < endMs; day++) days.add(day);
  if (days.size === 0) return undefined;
  const rollupBytes = totalBytes(hourlyBlocks);
  const neededRollupBytes = (rollupBytes / days.size) * (rollupRetentionMs / DAY_MS);
  const spaceBytes = rollupBytes + history.bytes + logBytes + availableBytes;
  return (neededRollupBytes + history.neededBytes + logBytes) / spaceBytes;
}

export interface DiskSources {
  readonly dataDir: string;
  /** `sealed` is undefined with Redis. */
  readonly stores: { readonly store: MetricsStore; readonly sealed: SealedStore | undefined };
  readonly settings: Pick<SettingsHolder, 'current' | 'rollupRetentionMs'>;
  readonly logSpace: { readonly logBytes: number };
}

/** Returns a reader that uses the free space of its previous call, so that a slow disk cannot block it. */
export function watchDiskNeed({
  dataDir,
  stores,
  settings,
  logSpace,
}: DiskSources): () => number | undefined {
  let availableBytes = Number.NaN;
  let isMeasuring = false;
  const measure = async (): Promise<void> => {
    if (isMeasuring) return;
    isMeasuring = true;
    const stats = await statfs(dataDir).catch(() => undefined);
    availableBytes = stats === undefined ? Number.NaN : stats.bavail * stats.bsize;
    isMeasuring = false;
  };
  void measure();
  return () => {
    const { store, sealed } = stores;
    if (sealed === undefined || !(store instanceof EmbeddedStore)) return undefined;
    void measure();
    const blocks = sealed.history.partitions.flatMap((partition) => sealed.history.blocksOf(partition));
    const { historyBytes, bytesMax } = store.parts.retention;
    const { neededFraction } = estimateRetention(store.parts, settings.current.historyRetentionMs);
    const neededBytes = neededFraction === undefined ? historyBytes : Math.min(1, neededFraction) * bytesMax;
    return estimateDiskNeed({
      hourlyBlocks: blocks.filter(({ resolution }) => resolution === 'hourly'),
      rollupRetentionMs: settings.rollupRetentionMs,
      history: { bytes: historyBytes, neededBytes },
      logBytes: logSpace.logBytes,
      availableBytes,
    });
  };
}
