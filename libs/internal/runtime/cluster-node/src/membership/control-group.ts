/**
 * This broker's replica of the control group, which holds the membership and the voters of each partition.
 *
 * 1. Any broker accepts a change and forwards it to the leader. A change is forwarded at most once.
 * 2. Ingest never waits for the control group.
 */
import {
  ControlMachine,
  controlVotersOf,
  encodeControl,
  initialGroupMembers,
  needsMigration,
  type AnyControlEntry,
  type ClusterMember,
  type ControlPort,
  type ControlState,
} from '@ringwatch/cluster';
import { Fault, sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import type { RaftThread, ThreadGroup } from '@ringwatch/raft-node';
import type { GreetingRequest, Proposal } from './greeting-protocol.ts';
import type { Membership } from './membership.ts';
import type { RollbackGuard } from './rollback-guard.ts';

export interface ControlGroupOptions {
  readonly membership: Pick<
    Membership,
    'founding' | 'nodeId' | 'member' | 'others' | 'greeter' | 'attach'
  > & {
    readonly guard: Pick<RollbackGuard, 'checkFault'>;
  };
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Far above the partitions' group ids, which start at 1. */
export const CONTROL_GROUP_ID = 1_000_000;
const REPLAY_POLL_MS = 5;
/** The only member needs one write to commit its log. A failing disk must not block the start. */
const CATCH_UP_ALONE_MS_MAX = 2_000;

export class ControlGroup implements ControlPort {
  readonly #options: ControlGroupOptions;
  readonly #machine: ControlMachine;
  #group!: ThreadGroup;
  #failed: Fault | undefined;
  readonly #listeners: (() => void)[] = [];
  readonly #leaving = new AbortController();
  /** Aborted when this broker starts to leave the cluster. Its data may be stale from then on. */
  readonly leaving: AbortSignal;
  /** The wall and monotonic times at which this broker became the leader. */
  #ledSince: { readonly wallMs: number; readonly monotonicMs: number } | undefined;
  #roleChangedMs = 0;

  private constructor(options: ControlGroupOptions) {
    this.#options = options;
    const { founding, others } = options.membership;
    const { member } = options.membership;
    const onChange = (): void => {
      const { members, nextNodeId } = this.state;
      others.know(members, nextNodeId);
      if (members.get(member.id)?.state === 'leaving') this.#leaving.abort();
      for (const listener of this.#listeners) listener();
    };
    this.leaving = AbortSignal.any([this.#leaving.signal, others.forgotten]);
    this.#machine = new ControlMachine(founding, onChange, this.#fail);
  }

  static async open(raft: Pick<RaftThread, 'open'>, options: ControlGroupOptions): Promise<ControlGroup> {
    const control = new ControlGroup(options);
    const { founding, nodeId, attach } = options.membership;
    const members = initialGroupMembers(founding, nodeId, controlVotersOf(control.state));
    control.#group = await raft.open({
      id: CONTROL_GROUP_ID,
      machine: control.#machine,
      ...(members && { members }),
      onRole: (group) => control.#roleChanged(group.lead === nodeId),
      onFailed: control.#fail,
    });
    // The commit index is flushed no later than any replica change that followed from its entries, so the
    // replayed state accounts for every replica on disk.
    await control.replayed();
    attach(control);
    return control;
  }

  get state(): ControlState {
    return this.#machine.state;
  }

  /** Calls `listener` after entries or a snapshot have been applied. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Resolves once the entries that this broker knows to be committed are applied. It needs no quorum. */
  async replayed(): Promise<void> {
    while (this.#failed === undefined) {
      const status = await this.#group.status().catch((error: unknown) => {
        if (this.#failed === undefined && toFault(error).reason !== 'raft_stuck') throw error;
      });
      if (status !== undefined && status.applied >= status.hardState.commit) return;
      await sleep(this.#options.clock, REPLAY_POLL_MS);
    }
  }

  /** Applies the entries beyond the stored commit index, if this broker is the only member. */
  async catchUpAlone(): Promise<void> {
    const { clock } = this.#options;
    if (this.state.members.size > 1) return;
    const untilMs = clock.monotonicMs() + CATCH_UP_ALONE_MS_MAX;
    while (this.#failed === undefined && clock.monotonicMs() < untilMs) {
      const status = await this.#group.status().catch(() => undefined);
      if (status === undefined || status.applied >= status.lastIndex) return;
      await sleep(clock, REPLAY_POLL_MS);
    }
  }

  /** Whether the group has stopped on this broker, so that {@link state} no longer advances. */
  get hasFailed(): boolean {
    return this.#failed !== undefined;
  }

  get group(): ThreadGroup {
    return this.#group;
  }

  /** The Raft term in which this broker leads, or undefined if it does not lead. */
  get leaderTerm(): number | undefined {
    const isLeading = this.#group.lead === this.#options.membership.nodeId && this.#failed === undefined;
    return isLeading ? this.#group.term : undefined;
  }

  /** How long this broker has known the current leader, or 0 without a leader. */
  get stableForMs(): number {
    return this.#group.lead === 0 ? 0 : this.#options.clock.monotonicMs() - this.#roleChangedMs;
  }

  /** The leader, or undefined if this broker leads or no leader is known. */
  get remoteLeader(): ClusterMember | undefined {
    const { lead } = this.#group;
    if (lead === this.#options.membership.nodeId) return undefined;
    return [...this.state.members.values()].find(({ nodeId }) => nodeId === lead);
  }

  /** The leader's time. It advances by the monotonic clock, so a wall clock jump cannot expire a member. */
  readonly timeMs = (): number => {
    const { clock } = this.#options;
    if (this.#ledSince === undefined) return clock.nowMs();
    const { wallMs, monotonicMs } = this.#ledSince;
    return Math.round(wallMs + clock.monotonicMs() - monotonicMs);
  };

  /** The readiness check. */
  check(): { readonly state: 'ok' | 'degraded' | 'failed'; readonly detail?: string } {
    if (this.#options.membership.others.forgotten.aborted)
      return { state: 'failed', detail: 'this broker has left the cluster, and can be stopped' };
    if (this.leaving.aborted) return { state: 'failed', detail: 'this broker is leaving the cluster' };
    if (needsMigration(this.state))
      return { state: 'failed', detail: 'the cluster must migrate, which needs a majority of its brokers' };
    if (this.#failed !== undefined)
      return {
        state: 'degraded',
        detail: `the control group has stopped on this broker: ${this.#failed.detail}`,
      };
    if (this.#group.lead === 0) return { state: 'degraded', detail: 'the control group has no leader' };
    return { state: 'ok' };
  }

  readonly numberOf = ({ member, nodeId }: GreetingRequest): NodeId | undefined => {
    const { members, nextNodeId } = this.state;
    const known = members.get(member.id)?.nodeId;
    return known ?? (nodeId !== undefined && nodeId < nextNodeId ? 0 : undefined);
  };

  /** @throws {Fault} if the change is rejected; `deadline_exceeded` if the outcome is unknown. */
  readonly propose = async (entry: AnyControlEntry): Promise<void> => {
    const { founding, nodeId, others, greeter } = this.#options.membership;
    const { lead } = this.#group;
    if (lead === nodeId) return this.proposeHere(entry);
    const address = others.addressOf(lead, 'cluster');
    if (address === undefined) throw noLeader();
    await greeter.propose(address, { clusterId: founding.clusterId, entry, isHandedOn: true });
  };

  /** Handles a proposal from another broker. */
  readonly proposed = async ({ clusterId, entry, isHandedOn }: Proposal): Promise<void> => {
    const own = this.#options.membership.founding.clusterId;
    if (clusterId !== own)
      throw new Fault('failed_precondition', `this broker belongs to cluster ${own}`, {
        reason: 'other_cluster',
      });
    await (isHandedOn ? this.proposeHere(entry) : this.propose(entry));
  };

  /** As {@link propose}, but fails on a follower instead of forwarding the entry. */
  async proposeHere(entry: AnyControlEntry): Promise<void> {
    const { index } = await this.#group.propose(encodeControl(entry, this.timeMs()));
    const refusal = this.#machine.refusalOf(index);
    if (refusal !== undefined) throw refusal;
  }

  #roleChanged(isLeading: boolean): void {
    const { clock } = this.#options;
    this.#roleChangedMs = clock.monotonicMs();
    if (!isLeading) this.#ledSince = undefined;
    else this.#ledSince ??= { wallMs: clock.nowMs(), monotonicMs: clock.monotonicMs() };
  }

  readonly #fail = (fault: Fault): void => {
    this.#failed = fault;
    this.#options.membership.guard.checkFault(fault);
    this.#options.logger.error({ fault: fault.message }, 'the control group has stopped on this broker');
  };
}

function noLeader(): Fault {
  const detail = 'the control group has no leader';
  return new Fault('unavailable', detail, { reason: 'no_leader', retryAfterMs: 1_000 });
}
