/** Combines the control state with the brokers' reports into the list of moves, and sizes a plan. */
import { FULL_COPY_MEMBERS_MAX, type ClusterPlan, type ControlState } from '@ringwatch/cluster';
import type { BrokerLoad, PartitionMove } from '@ringwatch/contracts';
import { MOVES_MAX } from '../hosting/replica-reconciler.ts';

type MoveState = Pick<ControlState, 'map' | 'placements' | 'copiesOf' | 'arePaused' | 'copyBytesPerSecond'>;

/**
 * Returns each replica that is assigned but not yet a voter, or that fills a gap. Stopped moves are first.
 */
export function listMoves(state: MoveState, brokers: readonly BrokerLoad[]): PartitionMove[] {
  const moves = state.map.replicas.flatMap((wanted, partition) => {
    const voters = state.placements[partition]?.replicas ?? [];
    const sources = voters.filter((id) => !wanted.includes(id));
    const copying = brokers.filter((broker) => broker.moves.some((move) => move.partition === partition));
    const arriving = wanted.filter((id) => !voters.includes(id));
    const targets = [...new Set([...arriving, ...copying.map(({ id }) => id)])];
    return targets.map((target, i): PartitionMove => {
      const load = brokers.find(({ id }) => id === target);
      const progress = load?.moves.find((move) => move.partition === partition);
      const isComplete = state.copiesOf(partition).get(target) === 'complete';
      const idle = {
        phase: isComplete ? 'promoting' : idlePhaseOf(load, partition),
        bytesDone: 0,
        bytesTotal: 0,
      };
      return {
        ...(progress ?? idle),
        ...(load?.problem !== undefined && { phase: 'stopped', problem: load.problem }),
        partition,
        target,
        source: i < arriving.length ? sources[i] : undefined,
      };
    });
  });
  const rank = ({ phase }: PartitionMove): number => (phase === 'stopped' ? 0 : phase === 'waiting' ? 2 : 1);
  const explained = moves.map((move) =>
    move.phase === 'waiting' ? { ...move, waitReason: waitReasonOf(move, state) } : move,
  );
  return explained.sort((a, b) => rank(a) - rank(b));
}

/** Follows the conditions under which `ReplicaReconciler` starts a move. */
function waitReasonOf({ partition, target }: PartitionMove, state: MoveState): string {
  if (state.copiesOf(partition).has(target)) return 'the target is opening the replica';
  if (state.arePaused) return 'moves are paused; run ringwatch moves resume';
  const running = state.placements.filter((_, other) => state.copiesOf(other).get(target) === 'copying');
  if (running.length >= MOVES_MAX)
    return `the target is receiving ${running.length} partitions (limit ${MOVES_MAX})`;
  if (state.copyBytesPerSecond > 0)
    return `moves are limited to ${state.copyBytesPerSecond} bytes/s; see ringwatch moves rate`;
  return 'the control group has not committed the start of the move yet';
}

/** The phase of an incomplete copy whose target reports no progress. */
function idlePhaseOf(load: BrokerLoad | undefined, partition: number): string {
  if (load === undefined) return 'unknown';
  return load.replicas.some((replica) => replica.partition === partition) ? 'log' : 'waiting';
}

export interface SizedPlan extends ClusterPlan {
  readonly changes: readonly (ClusterPlan['changes'][number] & { readonly bytes: number })[];
  /** The estimated bytes of log, snapshots and embedded history that brokers would copy. */
  readonly bytes: number;
  /** The partitions that would be copied, but whose size no broker has reported. `bytes` omits them. */
  readonly unmeasured: readonly number[];
}

/** @param isJoin true if the plan adds a broker, which copies every partition in a small cluster. */
export function sizePlan(
  plan: ClusterPlan,
  state: Pick<ControlState, 'members' | 'map' | 'copiesOf'>,
  brokers: readonly BrokerLoad[],
  isJoin: boolean,
): SizedPlan {
  const sizes = new Map<number, number>();
  // A replica that is still being copied is smaller than the partition.
  for (const { partition, logBytes, snapshotBytes, historyBytes } of brokers.flatMap((one) => one.replicas))
    sizes.set(partition, Math.max(sizes.get(partition) ?? 0, logBytes + snapshotBytes + historyBytes));
  const copies = state.map.replicas.map((_, partition) => {
    if (isJoin && state.members.size < FULL_COPY_MEMBERS_MAX) return 1;
    const added = plan.changes.find((change) => change.partition === partition)?.add ?? [];
    return added.filter((id) => state.copiesOf(partition).get(id) !== 'complete').length;
  });
  const bytes = copies.map((count, partition) => count * (sizes.get(partition) ?? 0));
  return {
    ...plan,
    changes: plan.changes.map((change) => ({ ...change, bytes: bytes[change.partition] ?? 0 })),
    bytes: bytes.reduce((sum, one) => sum + one, 0),
    unmeasured: copies.flatMap((count, partition) => (count > 0 && !sizes.has(partition) ? [partition] : [])),
  };
}
