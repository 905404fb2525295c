/**
 * Runs a request on the leader of a partition.
 *
 * 1. A broker that is in the partition's Raft group sends to the leader that the group knows, and follows
 *    redirects. Any other broker also tries each replica in turn.
 * 2. A request goes to each node at most once, and peers never forward, so no loop is possible.
 * 3. The search does not wait for an election. It fails with a retry delay, and the caller retries.
 * 4. The search skips a node that timed out until that node responds to a probe, so a frozen broker delays
 *    only the requests that were in flight.
 */
import { Fault, toFault, type Clock } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import type { PartitionDirectory, PartitionDirectoryOptions } from './partition-directory.ts';

export interface LeaderFinderOptions extends PartitionDirectoryOptions {
  readonly directory: PartitionDirectory;
  /** Resolves if the node responds to a request. */
  readonly probe: (node: NodeId) => Promise<unknown>;
  readonly clock: Clock;
}

/** A replica's refusal that names the leader it knows. */
export class Redirect extends Fault {
  constructor(
    detail: string,
    readonly leader: NodeId,
  ) {
    super('unavailable', detail, { reason: 'not_leader' });
  }
}

/** No attempt starts later. With one more response timeout, a search ends before clients time out (10 s). */
const SEARCH_MS_MAX = 4_500;
const RETRY_AFTER_MS = 100;
/** Refusals by a leader that is in office. Another replica would only redirect to it. */
const LEADER_REASONS = new Set([
  'log_full',
  'log_queue_full',
  'raft_busy',
  'peer_busy',
  'unknown_schema',
  'disk_full',
]);

export class LeaderFinder {
  /** The nodes that timed out, and whether a probe is in flight. */
  readonly #silent = new Map<NodeId, boolean>();

  constructor(private readonly options: LeaderFinderOptions) {}

  /**
   * Calls `send` with one node after another until the leader responds. `send` must be idempotent, and the
   * first call is synchronous, which keeps concurrent requests in order.
   * @throws {Fault} the leader's refusal; or `unavailable` or `deadline_exceeded`, naming the partition.
   */
  async run<T>(partition: number, send: (node: NodeId) => Promise<T>): Promise<T> {
    const { directory, clock, nodeId, localLeaderOf } = this.options;
    const isInGroup = this.#isInGroup(partition);
    const untilMs = clock.monotonicMs() + SEARCH_MS_MAX;
    const faults = new Map<NodeId, Fault>();
    let node = isInGroup
      ? localLeaderOf(partition) || nodeId
      : this.#next(partition, faults, directory.leaderOf(partition)?.nodeId);
    while (node !== undefined) {
      try {
        const response = await send(node);
        directory.recordLeader(partition, node);
        return response;
      } catch (error) {
        const fault = toFault(error);
        if (!isMisrouted(fault)) throw fault;
        faults.set(node, fault);
        directory.dropLeader(partition, node);
        if (fault.code === 'deadline_exceeded' && !isInGroup && node !== nodeId && !this.#silent.has(node))
          this.#silent.set(node, false);
        if (clock.monotonicMs() >= untilMs) break;
        const named = fault instanceof Redirect && !faults.has(fault.leader) ? fault.leader : undefined;
        node = isInGroup ? named : this.#next(partition, faults, named);
      }
    }
    throw isInGroup ? namePartition(partition, faults) : unreachableFault(partition, faults);
  }

  /** Whether the local Raft group learns of every new leader. A removed replica does not. */
  #isInGroup(partition: number): boolean {
    const { state, nodeId, serves } = this.options;
    const { placements, members } = state();
    const voters = placements[partition]?.replicas ?? [];
    return serves(partition) && voters.some((id) => members.get(id)?.nodeId === nodeId);
  }

  /** Returns `likely`, or else the next candidate, omitting nodes that were tried or are silent. */
  #next(partition: number, tried: ReadonlyMap<NodeId, Fault>, likely?: NodeId): NodeId | undefined {
    const isUsable = (node: NodeId): boolean => !tried.has(node) && !this.#probeIfSilent(node);
    if (likely !== undefined && isUsable(likely)) return likely;
    return this.options.directory.candidatesOf(partition).find(({ nodeId }) => isUsable(nodeId))?.nodeId;
  }

  /** @returns whether the node is silent. */
  #probeIfSilent(node: NodeId): boolean {
    const isProbing = this.#silent.get(node);
    if (isProbing !== false) return isProbing === true;
    this.#silent.set(node, true);
    this.options.probe(node).then(
      () => this.#silent.delete(node),
      () => this.#silent.set(node, false),
    );
    return true;
  }
}

/** Whether another node may succeed where this one failed. */
function isMisrouted({ code, reason }: Fault): boolean {
  return (code === 'unavailable' || code === 'deadline_exceeded') && !LEADER_REASONS.has(reason);
}

/** Returns the last fault with its code and reason, and the partition in its message. */
function namePartition(partition: number, faults: ReadonlyMap<NodeId, Fault>): Fault {
  const cause = [...faults.values()].at(-1) as Fault;
  const { code, reason, detail, retryAfterMs } = cause;
  return new Fault(code, `cannot reach the leader of partition ${partition}: ${detail}`, {
    reason,
    ...(retryAfterMs !== undefined && { retryAfterMs }),
    cause,
  });
}

/** Its cause is the fault of the presumed leader: the first node that still has the partition. */
function unreachableFault(partition: number, faults: ReadonlyMap<NodeId, Fault>): Fault {
  const attempts = Array.from(faults, ([node, { detail }]) => `node ${node}: ${detail}`);
  const why = attempts.length > 0 ? attempts.join('; ') : 'no replica responds';
  const detail = `cannot reach the leader of partition ${partition} (${why}); retry, or check its brokers`;
  const cause = [...faults.values()].find(({ reason }) => reason !== 'partition_not_hosted');
  return new Fault('unavailable', detail, {
    reason: 'partition_unavailable',
    retryAfterMs: RETRY_AFTER_MS,
    cause,
  });
}
