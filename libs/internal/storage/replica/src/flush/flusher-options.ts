/** The dependencies of a flusher. */
import type { Clock, Logger, Random } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import type { HostRecord, PartitionState, Tombstone } from '@ringwatch/partition';
import type { DeletionState } from '../deletion/mask-log.ts';
import type { FormerRetention } from './accepted-retention.ts';
import type { OwnReports } from './carry.ts';
import type { RefusedReports } from './refused-reports.ts';
import type { StoreOutages } from './store-outages.ts';
import type { RetainedLog, TakesHost } from '../log/retained-log.ts';
import type { FlushTarget } from '../target.ts';
import type { MarkStore } from './mark-store.ts';

export interface FlusherOptions extends MarkStore {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly outages?: StoreOutages | undefined;
  readonly retained: RetainedLog;
  readonly target: FlushTarget;
  readonly state: Pick<PartitionState, 'appliedIndex' | 'forgottenUntil' | 'forgotten'> & DeletionState;
  /** Required to flush samples: the state that names their series, and this target's share of them. */
  readonly samples?: {
    readonly state: Pick<PartitionState, 'firstIndex' | 'hosts' | 'series'>;
    readonly takes: TakesHost;
    /** Called after a write, with the oldest timestamp of each host in Unix milliseconds. */
    readonly onWritten?: (host: HostRecord, firstMs: number) => void;
  };
  /** Returns this target's share of the reports, or undefined if it is the only target. */
  readonly own: () => OwnReports | undefined;
  /** Returns the log index of the last change of routes. */
  readonly reroutedIndex?: () => number;
  /** True while neither the current nor a former route can give the target a host. */
  readonly isVacant?: () => boolean;
  /** Records the reports that the target permanently rejects. They stay in the log until it is trimmed. */
  readonly refused: RefusedReports;
  /** The current time for retention, in Unix milliseconds. */
  readonly nowMs: () => number;
  /** The time by which writes are scheduled, which a hold on deletion does not delay. Default: `nowMs`. */
  readonly batchTimeMs?: () => number;
  readonly formerRetentionAt?: ((acceptedMs: number) => FormerRetention | undefined) | undefined;
  /** The ID of the log. */
  readonly logId: string;
  /** True if senders are being slowed by the backlog, or soon will be. */
  readonly isUrgent: () => boolean;
  /** The backlog that is due even if the target prefers larger writes, because backpressure is near. */
  readonly urgentBytes: () => number;
  /** Called after reports were written to the target. */
  readonly onWritten: (reports: readonly Report[]) => void;
  /** Called after the target has applied a step of a series deletion. */
  readonly onSeriesDeleted?: (tombstones: readonly Tombstone[]) => void;
}
