/** Runs a broker's two reconciliation loops: one for the groups that it leads, and one for its replicas. */
import { ClusterReconciler, type MovedGroup, type ReconcilerOptions } from '@ringwatch/cluster';
import { toFault, type Logger } from '@ringwatch/kernel';
import type { LinkMonitor } from '../membership/link-monitor.ts';
import type { ProgressMonitor } from '../membership/progress-monitor.ts';
import type { PartitionHistory } from './partition-history.ts';
import { ReplicaReconciler, type PlacedReplica, type ReplicaHost } from './replica-reconciler.ts';
import { RestingLoop } from './resting-loop.ts';

const GROUPS_EVERY_MS = 500;
const REPLICAS_EVERY_MS = 250;
/** The loops do not rest while a member's last heartbeat is older than this. */
const LATE_MS = 2_000;

export interface ReconciliationOptions extends Omit<ReconcilerOptions, 'member' | 'partitions'> {
  /** Returns this broker's current profile. */
  readonly member: () => ReconcilerOptions['member'];
  readonly host: ReplicaHost & {
    readonly local: ReadonlyMap<number, PlacedReplica & { readonly group: MovedGroup }>;
  };
  readonly history: PartitionHistory;
  readonly links?: Pick<LinkMonitor, 'poorlyConnected'>;
  readonly progress?: Pick<ProgressMonitor, 'unfit'>;
  /** See `ReplicaReconcilerOptions.mayDrop`. */
  readonly mayDrop?: () => boolean;
  /** See `ReplicaReconcilerOptions.hasImported`. */
  readonly hasImported?: () => boolean;
  /** See `ReplicaReconcilerOptions.freeBytes`. */
  readonly freeBytes?: () => Promise<number>;
  /** Registers a listener for applied control entries, without which the loops never rest. */
  readonly onControlChange?: (listener: () => void) => void;
  readonly logger: Logger;
}

export interface Reconciliation {
  /** Returns why moves onto this broker have stopped, if they have. */
  problem(): string | undefined;
  /** Starts no further pass, and resolves when no replica is being opened or dropped. */
  stop(): Promise<void>;
}

export function startReconciliation(options: ReconciliationOptions): Reconciliation {
  const { member, host, clock, logger } = options;
  const local = (): ReadonlyMap<number, { readonly group: MovedGroup }> => host.local;
  const groups = new ClusterReconciler({
    ...options,
    get member() {
      return member();
    },
    get busy() {
      return new Set([...(options.links?.poorlyConnected ?? []), ...(options.progress?.unfit ?? [])]);
    },
    get partitions() {
      return new Map(Array.from(local(), ([partition, { group }]) => [partition, group]));
    },
  });
  const replicas = new ReplicaReconciler({ ...options, self: member().id });
  // Separate loops, so that a slow group never delays the opening of a replica.
  const onError = (error: unknown): void =>
    logger.debug({ fault: toFault(error).message }, 'cluster reconciliation failed');
  const mayRest = (): boolean =>
    options.onControlChange !== undefined &&
    [...options.sights().values()].every(({ atMs }) => clock.monotonicMs() - atMs < LATE_MS);
  const loops = [
    new RestingLoop({ clock, everyMs: GROUPS_EVERY_MS, mayRest, onError, pass: () => groups.turn() }),
    new RestingLoop({ clock, everyMs: REPLICAS_EVERY_MS, mayRest, onError, pass: () => replicas.turn() }),
  ];
  options.onControlChange?.(() => {
    for (const loop of loops) loop.wake();
  });
  return {
    problem: () => replicas.problem,
    stop: () => {
      for (const loop of loops) loop.stop();
      return replicas.stop();
    },
  };
}
