/**
 * The way back when too few brokers are left to decide: those that are gone are left out, for good. What only
 * they had is lost.
 *
 * 1. Groups that have their majority are left alone; while all have it there is nothing to recover.
 * 2. A broker that is left out is forgotten: should it come back, it is refused.
 */
import { Fault, sleep, toFault, type Clock } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import { changesWithout, type ThreadGroup } from '@ringwatch/raft-node';
import type { ControlGroup } from './control-group.ts';
import type { OtherBrokers } from './other-brokers.ts';
import type { Partitions } from '../storage/partitions.ts';
import type { RecoveryAnswer } from '../rest-schemas.ts';

const LED_WITHIN_MS = 10_000;
const LOOK_EVERY_MS = 50;

type IsGone = (node: NodeId) => boolean;

export interface RecoveryOptions {
  /** This broker's number in Raft. */
  readonly nodeId: NodeId;
  readonly control: ControlGroup;
  readonly partitions: Partitions;
  readonly others: OtherBrokers;
  readonly clock: Clock;
  /** Members that were not heard for so long count as gone. */
  readonly offlineMs: number;
}

export class Recovery {
  constructor(private readonly options: RecoveryOptions) {}

  /** What cannot decide any more, and how far this broker's copy of it goes. */
  plan(): RecoveryAnswer {
    const { control, partitions } = this.options;
    const gone = this.#gone();
    const isGone: IsGone = (node) => [...gone.values()].includes(node);
    const groups = [control.group, ...partitions.hosted.map(({ group }) => group)];
    return {
      gone: [...gone.keys()],
      isOpen: groups.some((group) => group.lead === 0 && !isStuck(group, isGone)),
      isClusterStuck: isStuck(control.group, isGone),
      partitions: partitions.hosted.flatMap(({ group, replica: { state } }, partition) => {
        const place = { partition, term: group.term, lastIndex: state.appliedIndex, lastMs: state.timeMs };
        return isStuck(group, isGone) ? [place] : [];
      }),
    };
  }

  /**
   * Goes on without the brokers that are gone.
   * @throws {Fault} `failed_precondition` when every group has its majority; `unavailable` when another
   *   broker that is left has to be asked, too, for it has more.
   */
  async perform(): Promise<RecoveryAnswer> {
    const plan = this.plan();
    const gone = this.#gone();
    if (!plan.isClusterStuck && plan.partitions.length === 0) {
      const detail = plan.isOpen
        ? 'it is too early to say who is gone'
        : 'a majority is there: nothing to recover';
      throw new Fault('failed_precondition', detail, { reason: 'nothing_to_recover' });
    }
    await this.#goOnWithout((node) => [...gone.values()].includes(node));
    return plan;
  }

  /** Goes on without all others, whether they are there or not. */
  async goOnAlone(): Promise<void> {
    await this.#goOnWithout((node) => node !== this.options.nodeId);
  }

  async #goOnWithout(isGone: IsGone): Promise<void> {
    const { control, partitions } = this.options;
    await this.#leaveOut(control.group, isGone);
    await this.#stay(isGone);
    const tried = partitions.hosted.map(async ({ group, replica }) => {
      if (await this.#leaveOut(group, isGone)) replica.lostEnd();
    });
    const open = (await Promise.allSettled(tried)).flatMap((outcome, partition) =>
      outcome.status === 'rejected' ? [partition] : [],
    );
    if (open.length === 0) return;
    const which = `they have more of the partitions ${open.join(', ')}`;
    const detail = `now run it on the other brokers that are left: ${which}`;
    throw new Fault('unavailable', detail, { reason: 'not_recovered' });
  }

  /** Those that are gone leave, and this broker holds what they did, whatever it was to become of it. */
  async #stay(isGone: IsGone): Promise<void> {
    const { control, nodeId } = this.options;
    const members = [...control.state.members.values()];
    const staying = members.filter((member) => !isGone(member.nodeId));
    const self = staying.find((member) => member.nodeId === nodeId);
    if (self?.state === 'leaving') await control.propose({ kind: 'state', id: self.id, state: 'active' });
    if (self !== undefined && staying.every(({ weight }) => weight === 0))
      await control.propose({ kind: 'weight', id: self.id, weight: 1 });
    // Those that were found to be down first: they are not waited for.
    const gone = members.filter((member) => isGone(member.nodeId));
    for (const { id } of gone.toSorted((a, b) => Number(b.state === 'down') - Number(a.state === 'down')))
      await control.propose({ kind: 'state', id, state: 'leaving' });
  }

  /** Members that nothing is heard of, and their nodes. */
  #gone(): ReadonlyMap<string, NodeId> {
    const { control, others, offlineMs } = this.options;
    const { silentMs } = others;
    const gone = new Map<string, NodeId>();
    for (const { id, nodeId } of control.state.members.values())
      if ((silentMs[id] ?? 0) >= offlineMs) gone.set(id, nodeId);
    return gone;
  }

  /** @returns whether that was needed. */
  async #leaveOut(group: ThreadGroup, isGone: IsGone): Promise<boolean> {
    if (!isStuck(group, isGone) || group.members === undefined) return false;
    const { clock, nodeId } = this.options;
    const lost = group.members.voters.filter(isGone);
    const changes = changesWithout(group.members, nodeId, lost);
    await group.campaign(lost);
    const untilMs = clock.monotonicMs() + LED_WITHIN_MS;
    for (; ; await sleep(clock, LOOK_EVERY_MS)) {
      try {
        // By the log, this time: the others learn of it, and it outlives this process.
        for (const change of changes) await group.changeMembers(change);
        await group.takeSnapshot();
        return true;
      } catch (error) {
        // It has to lead first, and to apply a change that was under way.
        if (clock.monotonicMs() <= untilMs) continue;
        const detail = `now run it on the other brokers that are left: ${toFault(error).detail}`;
        throw new Fault('unavailable', detail, { reason: 'not_recovered', cause: error });
      }
    }
  }
}

/** Too few are left to decide. */
function isStuck({ members }: ThreadGroup, isGone: IsGone): boolean {
  const voters = members?.voters ?? [];
  return voters.length > 0 && voters.filter(isGone).length >= voters.length / 2;
}
