/** Presents the windows and the blocks of a partition as one storage target. */
import type { WithBlocks } from '@ringwatch/history-blocks';
import { HOUR_MS } from '@ringwatch/samples/internal';
import type { SealedHistory } from '../sealed-history.ts';
import { sealedEndMs, type PackedTarget } from './host-blocks.ts';
import { withSealedHours } from './sealed-hours.ts';
import { SealedReports } from './sealed-reports.ts';
import { SealedSamples } from './sealed-samples.ts';

/** With a shorter retention, samples may expire before their blocks are rolled up. */
const ROLLED_UP_RETENTION_MS_MIN = 12 * HOUR_MS;
/** The store builds rollups itself for the windows that are still unsealed after this time. */
const OWN_ROLLUPS_AFTER_MS = 4 * HOUR_MS;

export interface SealedTargetOptions extends WithBlocks {
  readonly history: SealedHistory;
  readonly partition: number;
  readonly isSealing: () => boolean;
}

export function withBlocks(windows: PackedTarget, options: SealedTargetOptions): PackedTarget & WithBlocks {
  const { history, partition, isSealing, viewBlocks } = options;
  const reports = new SealedReports(history, windows);
  const samples = new SealedSamples(history, windows);
  return {
    ...windows,
    viewBlocks,
    write: (...request) => history.writing(() => reports.write(partition, ...request)),
    writeSamples: (...request) => history.writing(() => samples.write(partition, ...request)),
    forget: (hostIds, ...rest) =>
      history.delete(partition, [{ hostIds }], () => windows.forget(hostIds, ...rest)),
    point: (...request) => reports.point(...request),
    range: (...request) => reports.range(...request),
    chunks: (...request) => reports.chunks(...request),
    pages: (...request) => samples.pages(...request),
    summaries: withSealedHours(history, windows.summaries),
    sampleRollups: {
      ...windows.sampleRollups,
      pages: (...request) => samples.rollupPages(...request),
      firstMs: (...request) => samples.firstRollupMs(...request),
      unbuiltDays: (...request) => samples.unbuiltDays(...request),
      // A stamp covers only the windows.
      exactHours: async (...request) => {
        const hours = await windows.sampleRollups.exactHours(...request);
        const endMs = sealedEndMs(history.blocksOf(partition));
        return hours.filter((hourMs) => hourMs >= endMs);
      },
      postponedMs: (retentionMs) =>
        isSealing() && retentionMs >= ROLLED_UP_RETENTION_MS_MIN ? OWN_ROLLUPS_AFTER_MS : 0,
    },
  };
}
