/** Runs a broker's two reconciliation loops: one for the groups that it leads, and one for its replicas. */
import { ClusterReconciler, type MovedGroup, type ReconcilerOptions } from '@ringwatch/cluster';
import { toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { PartitionHistory } from './partition-history.ts';
import { ReplicaReconciler, type PlacedReplica, type ReplicaHost } from './replica-reconciler.ts';

const GROUPS_EVERY_MS = 500;
const REPLICAS_EVERY_MS = 250;

export interface ReconciliationOptions extends Omit<ReconcilerOptions, 'member' | 'partitions'> {
  /** Returns this broker's current profile. */
  readonly member: () => ReconcilerOptions['member'];
  readonly host: ReplicaHost & {
    readonly local: ReadonlyMap<number, PlacedReplica & { readonly group: MovedGroup }>;
  };
  readonly history: PartitionHistory;
  /** See `ReplicaReconcilerOptions.mayDrop`. */
  readonly mayDrop?: () => boolean;
  /** See `ReplicaReconcilerOptions.hasImported`. */
  readonly hasImported?: () => boolean;
  /** See `ReplicaReconcilerOptions.freeBytes`. */
  readonly freeBytes?: () => Promise<number>;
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
    get partitions() {
      return new Map(Array.from(local(), ([partition, { group }]) => [partition, group]));
    },
  });
  const replicas = new ReplicaReconciler({ ...options, self: member().id });
  // Separate loops, so that a slow group never delays the opening of a replica.
  const stops = [
    repeat(clock, GROUPS_EVERY_MS, logger, () => groups.turn()),
    repeat(clock, REPLICAS_EVERY_MS, logger, () => replicas.turn()),
  ];
  return {
    problem: () => replicas.problem,
    stop: () => {
      for (const stop of stops) stop();
      return replicas.stop();
    },
  };
}

/** Runs `pass` with pauses of `everyMs`. Returns a function that stops the loop. */
function repeat(clock: Clock, everyMs: number, logger: Logger, pass: () => Promise<void>): () => void {
  let isStopped = false;
  const run = (): void => {
    void pass()
      .catch((error: unknown) =>
        logger.debug({ fault: toFault(error).message }, 'cluster reconciliation failed'),
      )
      .then(() => {
        if (!isStopped) cancel = clock.after(everyMs, run);
      });
  };
  let cancel = clock.after(everyMs, run);
  return () => {
    isStopped = true;
    cancel();
  };
}
