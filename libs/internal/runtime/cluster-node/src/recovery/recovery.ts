/**
 * Recovers from quorum loss by permanently removing the lost brokers. Data that only they held is lost.
 *
 * 1. Groups that have a quorum are not touched. If all groups have one, there is nothing to recover.
 * 2. A removed broker is rejected if it comes back.
 * 3. One broker recovers the groups of all survivors.
 * 4. A partition without a surviving replica restarts empty only if the operator names it.
 * 5. Every step follows from the survivors' logs, so an interrupted recovery can be run again.
 */
import type { ClusterMember } from '@ringwatch/cluster';
import type { InspectGroupsReply, InspectGroupsRequest, RecoverGroupRequest } from '@ringwatch/contracts';
import { Fault, sleep, toFault } from '@ringwatch/kernel';
import type { ThreadGroup } from '@ringwatch/raft-node';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import type { ControlGroup } from '../membership/control-group.ts';
import type { OtherBrokers } from '../membership/other-brokers.ts';
import { callPeer } from '../routing/call-peer.ts';
import type { PeerChannels } from '../routing/peer-channels.ts';
import { forceQuorum, type IsLost, type LocalNode } from './force-quorum.ts';
import { planGroups, type GroupRecovery, type Survivor } from './recovery-plan.ts';
import { removeLostMembers } from './remove-members.ts';

export interface RecoveryOptions extends LocalNode {
  readonly control: ControlGroup;
  readonly partitions: Pick<ReplicaSet, 'clusterId' | 'count' | 'local' | 'replica'>;
  readonly channels: PeerChannels;
  readonly others: Pick<OtherBrokers, 'silentMs' | 'addressOf'>;
  /** A member without a heartbeat for this long counts as lost. */
  readonly offlineMs: number;
}

/** The response of the recovery routes, whose schema describes the fields. */
export interface RecoveryPlan {
  gone: string[];
  isOpen: boolean;
  isClusterStuck: boolean;
  partitions: { partition: number; term: number; lastIndex: number; lastMs: number; broker?: string }[];
  withoutReplica?: number[];
  unreachable?: string[];
}

interface Survey {
  readonly plan: RecoveryPlan;
  readonly recoveries: readonly GroupRecovery[];
}

const INSPECT_TIMEOUT_MS = 4_000;
const RECOVER_TIMEOUT_MS = 25_000;
/** The wait for a replica to open, and for this broker to learn the control group's new leader. */
const WAIT_MS = 10_000;
const POLL_EVERY_MS = 50;

export class Recovery {
  readonly #startedMs: number;

  constructor(private readonly options: RecoveryOptions) {
    this.#startedMs = options.clock.monotonicMs();
  }

  /** Returns the groups without a quorum, and the last log position from which each would continue. */
  async plan(): Promise<RecoveryPlan> {
    return (await this.#survey()).plan;
  }

  /**
   * Removes the lost brokers.
   * @param restartEmpty the partitions that may restart empty if they have no surviving replica.
   * @throws {Fault} `failed_precondition`, before any change, if every group has a quorum or a partition is
   *   missing in `restartEmpty`; `unavailable` if a group did not recover.
   */
  async perform(restartEmpty: readonly number[] = []): Promise<RecoveryPlan> {
    const { plan, recoveries } = await this.#survey();
    checkPlan(plan, restartEmpty);
    await this.#recoverAll(recoveries, this.#isAmong(plan.gone));
    return plan;
  }

  /** Describes this broker's replicas to the broker that plans a recovery. A stopped group is left out. */
  async inspect({ clusterId }: InspectGroupsRequest): Promise<InspectGroupsReply> {
    this.#checkCluster(clusterId);
    const { control, partitions } = this.options;
    const describe = async (group: ThreadGroup, partition?: number, timeMs = 0) => {
      const { confState, lastIndex, lastTerm } = await group.status();
      return {
        partition,
        lastIndex,
        lastTerm,
        timeMs,
        voters: [...confState.voters],
        isLeader: group.isLeader,
      };
    };
    const running = [...partitions.local].filter(([, { failed }]) => failed === undefined);
    const replicas = running.map(([id, { group, replica }]) => describe(group, id, replica.state.timeMs));
    return { replicas: await Promise.all([describe(control.group), ...replicas]) };
  }

  /** Recovers one group on this broker, unless it has a quorum. */
  async recoverGroup({ clusterId, partition, holders }: RecoverGroupRequest): Promise<void> {
    this.#checkCluster(clusterId);
    const { control, partitions, nodeId } = this.options;
    // A partition that restarts empty is opened once this broker applies the control entry.
    const hosted =
      partition === undefined
        ? undefined
        : await this.#retry(async () => {
            partitions.replica(partition);
            return partitions.local.get(partition);
          });
    const group = hosted?.group ?? control.group;
    if ((await group.readIndex().catch(() => undefined)) !== undefined) return;
    await forceQuorum(group, (node) => node !== nodeId && !holders.includes(node), this.options);
    hosted?.replica.lostEnd();
  }

  /** Plans from the logs of all members that are not lost. Nothing is planned while one does not respond. */
  async #survey(): Promise<Survey> {
    const { control, partitions } = this.options;
    const gone = this.#gone();
    const members = [...control.state.members.values()].filter(({ id }) => !gone.includes(id));
    const outcomes = await Promise.allSettled(members.map((member) => this.#inspectMember(member)));
    const survivors = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []));
    const unreachable = members.filter((_, i) => outcomes[i]?.status === 'rejected').map(({ id }) => id);
    if (unreachable.length > 0 || survivors.length === 0)
      return {
        plan: { gone, isOpen: true, isClusterStuck: false, partitions: [], unreachable },
        recoveries: [],
      };
    const { recoveries, isElecting } = planGroups(survivors, partitions.count);
    const withoutReplica = recoveries.flatMap(({ partition, replica }) => (replica ? [] : (partition ?? [])));
    const plan: RecoveryPlan = {
      gone,
      isOpen: isElecting,
      isClusterStuck: recoveries.some(({ partition }) => partition === undefined),
      partitions: recoveries.flatMap(({ partition, broker, replica }) => {
        if (partition === undefined || replica === undefined) return [];
        const { lastTerm: term, lastIndex, timeMs: lastMs } = replica;
        return [{ partition, term, lastIndex, lastMs, broker: broker.id }];
      }),
      ...(withoutReplica.length > 0 && { withoutReplica }),
    };
    return { plan, recoveries };
  }

  async #inspectMember({ id, nodeId, state, weight }: ClusterMember): Promise<Survivor> {
    const request = { clusterId: this.options.partitions.clusterId };
    const { replicas } =
      nodeId === this.options.nodeId
        ? await this.inspect(request)
        : await callPeer<InspectGroupsReply>(this.#peer(nodeId), INSPECT_TIMEOUT_MS, (peer, ...rest) =>
            peer.inspectGroups(request, ...rest),
          );
    return { id, nodeId, takesPartitions: state !== 'leaving' && weight > 0, replicas };
  }

  async #recoverAll(recoveries: readonly GroupRecovery[], isLost: IsLost): Promise<void> {
    const { control } = this.options;
    await this.#recoverGroups(recoveries.filter(({ partition }) => partition === undefined));
    const copies = recoveries.flatMap(({ partition, broker: { id }, replica }) =>
      partition === undefined ? [] : [{ partition, id, ...(replica === undefined && { isEmpty: true }) }],
    );
    await this.#retry(async () => {
      await control.group.readIndex();
      await removeLostMembers(control, isLost, this.options, copies);
    });
    await this.#recoverGroups(recoveries.filter(({ partition }) => partition !== undefined));
  }

  async #recoverGroups(recoveries: readonly GroupRecovery[]): Promise<void> {
    const { clusterId } = this.options.partitions;
    const tried = recoveries.map(async ({ partition, broker, holders }) => {
      const request = { clusterId, partition, holders: [...holders] };
      try {
        if (broker.nodeId === this.options.nodeId) await this.recoverGroup(request);
        else
          await callPeer(this.#peer(broker.nodeId), RECOVER_TIMEOUT_MS, (peer, ...rest) =>
            peer.recoverGroup(request, ...rest),
          );
        return [];
      } catch (error) {
        const group = partition === undefined ? 'the control group' : `partition ${partition}`;
        return [`${group} on ${broker.id}: ${toFault(error).detail}`];
      }
    });
    const problems = (await Promise.all(tried)).flat();
    if (problems.length === 0) return;
    const detail = `cannot recover ${problems.join('; ')}; run the recovery again`;
    throw new Fault('unavailable', detail, { reason: 'not_recovered' });
  }

  #peer(nodeId: number): Parameters<typeof callPeer>[0] {
    const { channels, others } = this.options;
    const address = others.addressOf(nodeId, 'grpc');
    if (address === undefined) throw new Fault('unavailable', `node ${nodeId} has no known address`);
    return { channels, address };
  }

  async #retry<T>(attempt: () => Promise<T>): Promise<T> {
    const { clock } = this.options;
    const untilMs = clock.monotonicMs() + WAIT_MS;
    for (; ; await sleep(clock, POLL_EVERY_MS)) {
      try {
        return await attempt();
      } catch (error) {
        if (clock.monotonicMs() > untilMs) throw error;
      }
    }
  }

  /** Returns the ids of the lost members. */
  #gone(): string[] {
    const { control, others, offlineMs, clock, nodeId } = this.options;
    const { silentMs } = others;
    // The silence of a founder is not measured until a control entry is applied, which may need a quorum.
    const runningMs = clock.monotonicMs() - this.#startedMs;
    const peers = [...control.state.members.values()].filter((member) => member.nodeId !== nodeId);
    return peers.map(({ id }) => id).filter((id) => (silentMs[id] ?? runningMs) >= offlineMs);
  }

  #isAmong(ids: readonly string[]): IsLost {
    const nodes = new Set(ids.map((id) => this.options.control.state.members.get(id)?.nodeId));
    return (node) => nodes.has(node);
  }

  #checkCluster(clusterId: string): void {
    const own = this.options.partitions.clusterId;
    if (clusterId !== own) throw new Fault('invalid_argument', `this broker belongs to cluster ${own}`);
  }
}

function checkPlan(plan: RecoveryPlan, restartEmpty: readonly number[]): void {
  const { isClusterStuck, isOpen, partitions, withoutReplica = [] } = plan;
  if (!isClusterStuck && partitions.length === 0 && withoutReplica.length === 0) {
    const detail = isOpen
      ? 'it is too early to tell which brokers are lost; retry later'
      : 'every group has a quorum: nothing to recover';
    throw new Fault('failed_precondition', detail, { reason: 'nothing_to_recover' });
  }
  if (withoutReplica.every((partition) => restartEmpty.includes(partition))) return;
  const list = withoutReplica.join(',');
  const remedy = `restart a lost broker, or accept the loss of their data with --restart-empty ${list}`;
  const detail = `cannot recover: partitions ${list} have no surviving replica; ${remedy}`;
  throw new Fault('failed_precondition', detail, { reason: 'no_surviving_replica' });
}
