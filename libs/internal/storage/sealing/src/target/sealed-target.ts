/** Presents the windows and the blocks of a partition as one storage target. */
import type { WithBlocks } from '@ringwatch/history-blocks';
import { wallMsOf } from '@ringwatch/kernel';
import type { PackedTarget, TargetWrite } from '@ringwatch/replica';
import { HOUR_MS } from '@ringwatch/samples';
import type { SealedHistory } from '../sealed-history.ts';
import { sealedEndMs } from './host-blocks.ts';
import { withSealedHours } from './sealed-hours.ts';
import { SealedReports } from './sealed-reports.ts';
import { SealedSamples } from './sealed-samples.ts';

/** With a shorter retention, samples may expire before their blocks are rolled up. */
const ROLLED_UP_RETENTION_MS_MIN = 12 * HOUR_MS;
/** The store builds rollups itself for the windows that are still unsealed after this time. */
const OWN_ROLLUPS_AFTER_MS = 4 * HOUR_MS;
/** A younger row cannot be sealed, so the store builds its rollups. */
const SETTLED_AGE_MS_MIN = HOUR_MS;

export interface SealedTargetOptions extends WithBlocks {
  readonly history: SealedHistory;
  readonly partition: number;
  readonly isSealing: (hostId: string) => boolean;
}

export function withBlocks(windows: PackedTarget, options: SealedTargetOptions): PackedTarget & WithBlocks {
  const { history, partition, isSealing, viewBlocks } = options;
  const reports = new SealedReports(history, windows);
  const samples = new SealedSamples(history, windows);
  const noteIfExpired = (hostId: string, timeMs: number, { retentionMs }: TargetWrite): void => {
    const nowMs = wallMsOf(history.clock);
    if (nowMs - timeMs <= SETTLED_AGE_MS_MIN || !isSealing(hostId)) return;
    const expired = { start: timeMs / 1_000, end: (nowMs - retentionMs(hostId)) / 1_000 };
    if (expired.start < expired.end) history.expiredWrites.add(partition, expired);
  };
  return {
    ...windows,
    viewBlocks,
    withoutBlocks: windows,
    sealedUntil: () => sealedEndMs(history.readableOf(partition)) / 1_000,
    async write(written, write) {
      const outcomes = await history.writing(() => reports.write(partition, written, write));
      for (const { hostId, timestamp } of written) noteIfExpired(hostId, timestamp * 1_000, write);
      return outcomes;
    },
    samples: {
      async write(hosts, write) {
        const counts = await history.writing(() => samples.write(partition, hosts, write));
        for (const { hostId, series } of hosts) {
          const oldestMs = series.reduce((ms, { timestamps }) => Math.min(ms, timestamps[0] ?? ms), Infinity);
          noteIfExpired(hostId, oldestMs, write);
        }
        return counts;
      },
      pages: (...request) => samples.pages(...request),
    },
    forget: (hostIds, ...rest) =>
      history.delete(partition, [{ hostIds }], () => windows.forget(hostIds, ...rest)),
    point: (...request) => reports.point(...request),
    range: (...request) => reports.range(...request),
    packed: { chunks: (...request) => reports.chunks(...request) },
    summaries: withSealedHours(history, windows.summaries),
    sampleRollups: {
      ...windows.sampleRollups,
      pages: (...request) => samples.rollupPages(...request),
      firstMs: (...request) => samples.firstRollupMs(...request),
      unbuiltDays: (...request) => samples.unbuiltDays(...request),
      // A stamp covers only the windows.
      exactHours: async (...request) => {
        const hours = await windows.sampleRollups.exactHours(...request);
        const endMs = sealedEndMs(history.readableOf(partition));
        return hours.filter((hourMs) => hourMs >= endMs);
      },
      postponedMs: (retentionMs, hostId) =>
        isSealing(hostId) && retentionMs >= ROLLED_UP_RETENTION_MS_MIN ? OWN_ROLLUPS_AFTER_MS : 0,
    },
  };
}
