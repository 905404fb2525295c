/** The dependencies and settings of a replica. */
import type { Clock, Logger, Random } from '@ringwatch/kernel';
import type { PartitionSettings, PartitionState } from '@ringwatch/partition';
import type { StoreOutages } from './flush/store-outages.ts';
import type { EntryCache } from './log/entry-cache.ts';
import type { OnConflict } from './log/conflict-detector.ts';
import type { SeriesBudget } from './quota/series-budget.ts';
import type { SeriesLimits } from './quota/series-limits.ts';
import type { ReplicaLog } from './ports.ts';
import type { Target } from './target.ts';
import type { TargetsOptions } from './flush/targets-options.ts';

export interface ReplicaOptions {
  readonly clock: Clock;
  /** Nothing is deleted by a later time than this clock's. */
  readonly guardedClock?: Pick<Clock, 'nowMs'> | undefined;
  readonly random: Random;
  readonly logger: Logger;
  /** Shared by the replicas of a process, so that they log a store's outage once. */
  readonly outages?: StoreOutages;
  /** The state restored from a snapshot, or a new state. */
  readonly state: PartitionState;
  readonly log: ReplicaLog;
  /** The target of the main storage cluster. */
  readonly target: Target;
  /** Returns the target of another cluster that the routes name. Used only if the main target is shared. */
  readonly otherTarget?: (cluster: string) => Target;
  readonly maskTarget?: TargetsOptions['maskTarget'];
  /** Shared by the partitions of a process. */
  readonly cache: EntryCache;
  /** Calls `run` at the end of the event-loop tick, like `setImmediate`. */
  readonly defer: (run: () => void) => void;
  readonly settings: (logged: PartitionSettings) => PartitionSettings;
  /** Returns the current limits on active series. Default: `DEFAULT_LIMITS`. */
  readonly seriesLimits?: (() => SeriesLimits) | undefined;
  /** Shared by the partitions of a process. It carries no compatibility promise. Default: no budget. */
  readonly seriesBudget?: SeriesBudget | undefined;
  /** Called on the leader for a second, different value at the newest timestamp of a series. */
  readonly onSampleConflict?: OnConflict | undefined;
  /** The retention of the log, in milliseconds. Default 15 min. */
  readonly retainedMs?: number;
  /**
   * Milliseconds of silence after which a host is deleted. By default, a host leaves the listings after 15
   * days and is deleted when all its data has expired.
   */
  readonly hostRetentionMs?: number | undefined;
  /** The number of short-lived hosts that stay for their rollups alone. Default 10,000. */
  readonly shortLivedHostsMax?: number | undefined;
  /** The earlier retentions of a host, and the times at which they ended. All are milliseconds. */
  readonly pastRetentionsOf?:
    | ((hostId: string) => readonly { untilMs: number; retentionMs: number }[])
    | undefined;
}
