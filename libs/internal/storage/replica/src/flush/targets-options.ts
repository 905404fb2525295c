/** The dependencies of a partition's storage targets. */
import type { Clock, Logger, Random } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import type { HostRecord, PartitionState, Tombstone, Watermark } from '@ringwatch/partition';
import type { RetainedLog } from '../log/retained-log.ts';
import type { FormerRetention } from './accepted-retention.ts';
import type { CarrierOptions } from './carry.ts';
import type { RefusedReports } from './refused-reports.ts';
import type { StoreOutages } from './store-outages.ts';
import type { Target, HistoryTarget } from '../target.ts';
import type { MaskSource } from '../deletion/masked-target.ts';

export interface TargetsOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly outages?: StoreOutages | undefined;
  readonly state: PartitionState;
  readonly logId: string;
  readonly main: Target;
  /** Returns the target of any other tier. Absent if there are no others. */
  readonly others?: ((tier: string) => Target) | undefined;
  /** Hides pending series deletions in the reads of a target. Default: `maskTarget`. */
  readonly maskTarget?: ((target: Target, source: MaskSource) => HistoryTarget) | undefined;
  readonly retained: RetainedLog;
  readonly refused: RefusedReports;
  /** The time by which stored reports expire, Unix milliseconds. */
  readonly nowMs: () => number;
  /** The time by which writes are scheduled, which a hold on deletion does not delay. Default: `nowMs`. */
  readonly batchTimeMs?: () => number;
  /** Applies only to packed history. */
  readonly formerRetentionAt?: (acceptedMs: number) => FormerRetention | undefined;
  readonly onWritten: (target: Target, reports: readonly Report[]) => void;
  readonly onSamplesWritten?: (target: Target, host: HostRecord, firstMs: number) => void;
  readonly onSeriesDeleted?: (target: Target, tombstones: readonly Tombstone[]) => void;
}

/** The leader operations that shared targets need. */
export interface TargetLeader {
  propose(kind: 'watermark', body: Watermark): Promise<number>;
  carry: CarrierOptions['log'];
  carrySamples: CarrierOptions['logSamples'];
}
