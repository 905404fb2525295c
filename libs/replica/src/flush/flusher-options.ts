/** What a flusher works with. */
import type { Clock, Logger, Random } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import type { PartitionState } from '@ringwatch/partition';
import type { OwnReports } from './carry.ts';
import type { FlushMark, StorageTarget } from '../ports.ts';
import type { RefusedReports } from './refused-reports.ts';
import type { RetainedLog } from '../log/retained-log.ts';

export interface FlusherOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly retained: RetainedLog;
  readonly target: StorageTarget;
  readonly state: Pick<PartitionState, 'appliedIndex' | 'forgottenUntil' | 'forgotten'>;
  /** Of several targets: what is this one's own. */
  readonly own: () => OwnReports | undefined;
  /** Takes what the target will never take; the log keeps it as long as it keeps anything. */
  readonly refused: RefusedReports;
  /** The time by which that counts, Unix milliseconds. */
  readonly nowMs: () => number;
  /** Name of the log. */
  readonly logId: string;
  /** What is remembered: by the log, or by a local target itself. */
  readonly recall: () => Promise<FlushMark | undefined>;
  /** True when senders wait for what is behind, or will have to soon. */
  readonly isUrgent: () => boolean;
  /** How far the target itself says to have the log. */
  readonly readWatermark: (log: string) => Promise<number | undefined>;
  readonly keepWatermark: (log: string, index: number) => boolean;
  /** Remembers it, durably when it resolves. */
  readonly remember: (mark: FlushMark) => Promise<void>;
  /** Reports are in the target. */
  readonly onWritten: (reports: readonly Report[]) => void;
  /** The target has more than before. */
  readonly onFlushed: (mark: FlushMark) => void;
}
