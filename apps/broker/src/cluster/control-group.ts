/**
 * The control group on this broker: who belongs to the cluster, and which of them decide for which partition.
 *
 * 1. Any broker takes a change and hands it to the one that leads, once.
 * 2. Nothing that this broker does for reports waits for it.
 */
import {
  controlVotersOf,
  ControlMachine,
  encodeControl,
  membersAtFirst,
  versionFor,
  type ControlEntry,
  type ControlPort,
  type ControlState,
} from '@ringwatch/cluster';
import { Fault, type Clock, type Logger } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import type { RaftThread, ThreadGroup } from '@ringwatch/raft-node';
import type { Check } from '@ringwatch/service';
import type { Asker, Proposal } from './greetings.ts';
import type { Membership } from './membership.ts';

export interface ControlGroupOptions {
  readonly membership: Membership;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Far above the partitions' numbers, which begin at 1. */
const GROUP_ID = 1_000_000;

export class ControlGroup implements ControlPort {
  readonly #options: ControlGroupOptions;
  readonly #machine: ControlMachine;
  #group!: ThreadGroup;
  #failed: Fault | undefined;
  readonly #leaving = new AbortController();
  /** Aborted once this broker has to leave the cluster: from then on it may lack what is new. */
  readonly leaving: AbortSignal;
  /** When this broker began to lead, by both clocks. */
  #ledSince: { readonly wallMs: number; readonly monotonicMs: number } | undefined;

  private constructor(options: ControlGroupOptions) {
    this.#options = options;
    const { founding, others } = options.membership;
    const { member } = options.membership;
    const onChange = (): void => {
      const { members, nextNodeId } = this.state;
      others.know(members, nextNodeId);
      if (members.get(member.id)?.state === 'leaving') this.#leaving.abort();
    };
    this.leaving = AbortSignal.any([this.#leaving.signal, others.forgotten]);
    this.#machine = new ControlMachine(founding, onChange, this.#fail);
  }

  static async open(raft: RaftThread, options: ControlGroupOptions): Promise<ControlGroup> {
    const control = new ControlGroup(options);
    const { founding, nodeId, attach } = options.membership;
    const members = membersAtFirst(founding, nodeId, controlVotersOf(control.state));
    control.#group = await raft.open({
      id: GROUP_ID,
      machine: control.#machine,
      ...(members && { members }),
      onRole: (group) => control.#roleChanged(group.lead === nodeId),
      onFailed: control.#fail,
    });
    attach(control);
    return control;
  }

  get state(): ControlState {
    return this.#machine.state;
  }

  get group(): ThreadGroup {
    return this.#group;
  }

  /** Goes on from the wall clock's by the monotonic one: a leap forgets no member. */
  readonly timeMs = (): number => {
    const { clock } = this.#options;
    if (this.#ledSince === undefined) return clock.nowMs();
    const { wallMs, monotonicMs } = this.#ledSince;
    return Math.round(wallMs + clock.monotonicMs() - monotonicMs);
  };

  /** For `/readyz`. */
  check(): Check {
    if (this.#options.membership.others.forgotten.aborted)
      return { state: 'failed', detail: 'this broker has left the cluster, and can be stopped' };
    if (this.leaving.aborted) return { state: 'failed', detail: 'this broker is leaving the cluster' };
    if (this.#failed !== undefined)
      return { state: 'degraded', detail: `the control group has stopped here: ${this.#failed.detail}` };
    if (this.#group.lead === 0) return { state: 'degraded', detail: 'no broker leads the control group' };
    return { state: 'ok' };
  }

  readonly numberOf = ({ member, nodeId }: Asker): NodeId | undefined => {
    const { members, nextNodeId } = this.state;
    const known = members.get(member.id)?.nodeId;
    return known ?? (nodeId !== undefined && nodeId < nextNodeId ? 0 : undefined);
  };

  /** @throws {Fault} why nothing has changed; `deadline_exceeded` when that is open. */
  readonly propose = async (entry: ControlEntry): Promise<void> => {
    this.#checkVersion(entry);
    const { founding, nodeId, others, greeter } = this.#options.membership;
    const { lead } = this.#group;
    if (lead === nodeId) return this.#proposeHere(entry);
    const address = others.addressOf(lead, 'cluster');
    if (address === undefined) throw noLeader();
    await greeter.propose(address, { clusterId: founding.clusterId, entry, isHandedOn: true });
  };

  /** Another broker has handed a change to this one. */
  readonly proposed = async ({ clusterId, entry, isHandedOn }: Proposal): Promise<void> => {
    const own = this.#options.membership.founding.clusterId;
    if (clusterId !== own)
      throw new Fault('failed_precondition', `this broker is of ${own}`, { reason: 'other_cluster' });
    await (isHandedOn ? this.#proposeHere(entry) : this.propose(entry));
  };

  async #proposeHere(entry: ControlEntry): Promise<void> {
    this.#checkVersion(entry);
    const { index } = await this.#group.propose(encodeControl(entry, this.timeMs()));
    const refusal = this.#machine.refusalOf(index);
    if (refusal !== undefined) throw refusal;
  }

  /** Here and by the leader: either may know less than the other. */
  #checkVersion(entry: ControlEntry): void {
    const { clusterVersion } = this.state;
    if (versionFor(entry) <= clusterVersion) return;
    const detail = `the cluster has version ${clusterVersion}, and this needs a later one`;
    throw new Fault('failed_precondition', detail, { reason: 'old_cluster_version' });
  }

  #roleChanged(isLeading: boolean): void {
    const { clock } = this.#options;
    if (!isLeading) this.#ledSince = undefined;
    else this.#ledSince ??= { wallMs: clock.nowMs(), monotonicMs: clock.monotonicMs() };
  }

  readonly #fail = (fault: Fault): void => {
    this.#failed = fault;
    this.#options.logger.error({ fault: fault.message }, 'the control group has stopped here');
  };
}

function noLeader(): Fault {
  const detail = 'no broker leads the control group now';
  return new Fault('unavailable', detail, { reason: 'no_leader', retryAfterMs: 1_000 });
}
