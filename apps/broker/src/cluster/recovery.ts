/**
 * Recovers from quorum loss by permanently removing the lost brokers. Data that only they held is lost.
 *
 * 1. Groups that have a quorum are not touched. If all groups have one, there is nothing to recover.
 * 2. A removed broker is rejected if it comes back.
 */
import type { ControlGroup, OtherBrokers, Partitions } from '@ringwatch/cluster-node';
import { Fault, sleep, toFault, type Clock } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import { changesWithout, type ThreadGroup } from '@ringwatch/raft-node';
import type { RecoveryAnswer } from '../rest-schemas.ts';

const ELECTION_WAIT_MS = 10_000;
const POLL_EVERY_MS = 50;

type IsGone = (node: NodeId) => boolean;

export interface RecoveryOptions {
  /** This broker's Raft node id. */
  readonly nodeId: NodeId;
  readonly control: ControlGroup;
  readonly partitions: Partitions;
  readonly others: OtherBrokers;
  readonly clock: Clock;
  /** A member without a heartbeat for this long counts as lost. */
  readonly offlineMs: number;
}

export class Recovery {
  constructor(private readonly options: RecoveryOptions) {}

  /** Returns the groups without a quorum, and the last position of this broker's replica of each. */
  plan(): RecoveryAnswer {
    const { control, partitions } = this.options;
    const gone = this.#gone();
    const isGone: IsGone = (node) => [...gone.values()].includes(node);
    const groups = [control.group, ...partitions.hosted.map(({ group }) => group)];
    return {
      gone: [...gone.keys()],
      isOpen: groups.some((group) => group.lead === 0 && !hasLostQuorum(group, isGone)),
      isClusterStuck: hasLostQuorum(control.group, isGone),
      partitions: partitions.hosted.flatMap(({ group, replica: { state } }, partition) => {
        const place = { partition, term: group.term, lastIndex: state.appliedIndex, lastMs: state.timeMs };
        return hasLostQuorum(group, isGone) ? [place] : [];
      }),
    };
  }

  /**
   * Removes the lost brokers.
   * @throws {Fault} `failed_precondition` if every group has a quorum; `unavailable` if another surviving
   *   broker has a longer log and must run the recovery too.
   */
  async perform(): Promise<RecoveryAnswer> {
    const plan = this.plan();
    const gone = this.#gone();
    if (!plan.isClusterStuck && plan.partitions.length === 0) {
      const detail = plan.isOpen
        ? 'it is too early to tell which brokers are lost; retry later'
        : 'every group has a quorum: nothing to recover';
      throw new Fault('failed_precondition', detail, { reason: 'nothing_to_recover' });
    }
    await this.#removeMembers((node) => [...gone.values()].includes(node));
    return plan;
  }

  /** Removes all other members, whether they are reachable or not. */
  async removeOtherMembers(): Promise<void> {
    await this.#removeMembers((node) => node !== this.options.nodeId);
  }

  async #removeMembers(isGone: IsGone): Promise<void> {
    const { control, partitions } = this.options;
    await this.#removeVoters(control.group, isGone);
    await this.#updateMembership(isGone);
    const tried = partitions.hosted.map(async ({ group, replica }) => {
      if (await this.#removeVoters(group, isGone)) replica.lostEnd();
    });
    const open = (await Promise.allSettled(tried)).flatMap((outcome, partition) =>
      outcome.status === 'rejected' ? [partition] : [],
    );
    if (open.length === 0) return;
    const which = `they have longer logs for partitions ${open.join(', ')}`;
    const detail = `run the recovery on the other surviving brokers too: ${which}`;
    throw new Fault('unavailable', detail, { reason: 'not_recovered' });
  }

  /** Marks lost members as leaving. Keeps this broker active, with a weight if no survivor has one. */
  async #updateMembership(isGone: IsGone): Promise<void> {
    const { control, nodeId } = this.options;
    const members = [...control.state.members.values()];
    const staying = members.filter((member) => !isGone(member.nodeId));
    const self = staying.find((member) => member.nodeId === nodeId);
    if (self?.state === 'leaving') await control.propose({ kind: 'state', id: self.id, state: 'active' });
    if (self !== undefined && staying.every(({ weight }) => weight === 0))
      await control.propose({ kind: 'weight', id: self.id, weight: 1 });
    // Start with the members that are marked down, because the cluster does not wait for them.
    const gone = members.filter((member) => isGone(member.nodeId));
    for (const { id } of gone.toSorted((a, b) => Number(b.state === 'down') - Number(a.state === 'down')))
      await control.propose({ kind: 'state', id, state: 'leaving', force: true });
  }

  /** Returns the node ids of the lost members, by broker id. */
  #gone(): ReadonlyMap<string, NodeId> {
    const { control, others, offlineMs } = this.options;
    const { silentMs } = others;
    const gone = new Map<string, NodeId>();
    for (const { id, nodeId } of control.state.members.values())
      if ((silentMs[id] ?? 0) >= offlineMs) gone.set(id, nodeId);
    return gone;
  }

  /**
   * Removes lost voters from a group without a quorum.
   * @returns false if the group has a quorum.
   */
  async #removeVoters(group: ThreadGroup, isGone: IsGone): Promise<boolean> {
    if (!hasLostQuorum(group, isGone) || group.members === undefined) return false;
    const { clock, nodeId } = this.options;
    const lost = group.members.voters.filter(isGone);
    const changes = changesWithout(group.members, nodeId, lost);
    await group.campaign(lost);
    const untilMs = clock.monotonicMs() + ELECTION_WAIT_MS;
    for (; ; await sleep(clock, POLL_EVERY_MS)) {
      try {
        // Commit the change to the log too, so that it is replicated and survives a restart.
        for (const change of changes) await group.changeMembers(change);
        await group.takeSnapshot();
        return true;
      } catch (error) {
        // This broker must first become the leader and apply any pending membership change.
        if (clock.monotonicMs() <= untilMs) continue;
        const detail = `run the recovery on the other surviving brokers too: ${toFault(error).detail}`;
        throw new Fault('unavailable', detail, { reason: 'not_recovered', cause: error });
      }
    }
  }
}

/** Returns true if the group has lost its quorum. */
function hasLostQuorum({ members }: ThreadGroup, isGone: IsGone): boolean {
  const voters = members?.voters ?? [];
  return voters.length > 0 && voters.filter(isGone).length >= voters.length / 2;
}
