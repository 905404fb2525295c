/**
 * A broker whose main thread and Raft thread can stall separately. It runs the real heartbeats and monitor.
 */
import type { ClusterMember, MemberProfile, MovedGroup } from '@ringwatch/cluster';
import { OtherBrokers, ProgressMonitor, type GreetingClient } from '@ringwatch/cluster-node';
import { silentLogger } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import type { GroupId, RaftGroup } from '@ringwatch/raft-node';
import type { SimulatedNode } from '../raft-simulation/simulated-node.ts';
import { ProcessLife, SimulatedClock } from '../raft-simulation/simulated-process.ts';
import type { VirtualTime } from '../raft-simulation/virtual-time.ts';

export interface SlowWorld {
  readonly time: VirtualTime;
  readonly brokers: readonly StallingBroker[];
  readonly groups: readonly GroupId[];
  readonly preferredOf: (group: GroupId) => NodeId;
}

type Group = Pick<MovedGroup, 'lead' | 'members' | 'transferLeadership'> & { readonly id: GroupId };

/** The pulse precedes each sync, which is modelled by a short interval. */
const PULSE_MS = 50;
const GREETING_TIMEOUT_MS = 1_000;
const PROBE_TIMEOUT_MS = 2_000;
const RECONCILE_MS = 500;
/** Shorter than the default, so that only the recovery time keeps a slow broker from leading again. */
const HOLD_DOWN_MS = 10_000;

export class StallingBroker {
  readonly main = new ProcessLife();
  readonly others: OtherBrokers;
  readonly monitor: ProgressMonitor;
  /** The ports on which a firewall drops its traffic in both directions. */
  blockedPorts: readonly ('cluster' | 'grpc')[] = [];
  readonly #clock: SimulatedClock;
  readonly #leadsSinceMs = new Map<GroupId, number>();
  #raftRanMs = 0;

  constructor(
    readonly node: SimulatedNode,
    private readonly world: SlowWorld,
  ) {
    const clock = new SimulatedClock(world.time, this.main, 1, () => undefined);
    const nodeId = node.id;
    this.#clock = clock;
    this.others = new OtherBrokers({
      clusterId: 'cluster',
      self: { nodeId, member: profileOf(nodeId) },
      greeter: {
        ask: (asker) => this.#greet(asker),
        propose: () => Promise.resolve(),
        close: () => undefined,
      },
      peers: () => [],
      guard: { generation: 1, isRolledBack: false, checkGeneration: () => undefined },
      clock,
    });
    const readSilenceMs = (): number => world.time.nowMs - this.#raftRanMs - PULSE_MS;
    this.monitor = new ProgressMonitor({
      nodeId,
      raft: {
        get silentMs() {
          return readSilenceMs();
        },
      },
      others: this.others,
      peers: { probe: (peer) => this.#probe(world.brokers[peer - 1] as StallingBroker) },
      raftSilences: () => world.brokers.map((peer) => [peer.node.id, world.time.nowMs - peer.#raftRanMs]),
      groups: () => world.groups.map((id) => this.#groupOf(id)),
      clock,
      logger: silentLogger,
    });
  }

  get ledGroups(): GroupId[] {
    return this.world.groups.filter((id) => this.node.group(id)?.isLeader === true);
  }

  start(): void {
    const { others, monitor, world } = this;
    const members = world.brokers.map(
      ({ node: { id } }) => ({ ...profileOf(id), nodeId: id }) as ClusterMember,
    );
    this.node.start();
    others.know(new Map(members.map((member) => [member.id, member])), members.length + 1);
    others.setConditionSource(() => ({ ...monitor.condition }) as never);
    monitor.isCold = () => false;
    others.watch(() => undefined);
    others.announceStart();
    void monitor.run();
    this.#pulse();
    this.#returnLeaders();
  }

  #pulse(): void {
    const { time } = this.world;
    this.#raftRanMs = time.nowMs;
    time.after(PULSE_MS, () => this.node.enter(() => this.#pulse()));
  }

  /** The part of the reconciler that hands a group back to its preferred leader. */
  #returnLeaders(): void {
    const { time, groups, preferredOf } = this.world;
    for (const id of groups) {
      const sinceMs = this.ledGroups.includes(id) ? (this.#leadsSinceMs.get(id) ?? time.nowMs) : undefined;
      if (sinceMs === undefined) this.#leadsSinceMs.delete(id);
      else this.#leadsSinceMs.set(id, sinceMs);
      const isDue = time.nowMs - (sinceMs ?? Infinity) >= HOLD_DOWN_MS;
      if (isDue && !this.monitor.unfit.includes(preferredOf(id)))
        void this.#groupOf(id).transferLeadership(preferredOf(id));
    }
    this.#clock.after(RECONCILE_MS, () => this.#returnLeaders());
  }

  #groupOf(id: GroupId): Group {
    const group = this.node.group(id) as RaftGroup;
    const transferLeadership = async (to: NodeId): Promise<void> =>
      this.node.enter(() => group.transferLeadership(to));
    return { id, lead: group.lead, members: group.status().confState, transferLeadership };
  }

  #reaches(peer: StallingBroker, port: 'cluster' | 'grpc'): boolean {
    return !this.blockedPorts.includes(port) && !peer.blockedPorts.includes(port);
  }

  #probe(peer: StallingBroker): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#clock.after(PROBE_TIMEOUT_MS, () => reject(new Error('the probe timed out')));
      if (this.#reaches(peer, 'grpc')) peer.main.enter(() => this.#clock.after(1, resolve));
    });
  }

  /** Only requests count as heartbeats here, which is the slower case. */
  #greet(asker: Parameters<GreetingClient['ask']>[0]): ReturnType<GreetingClient['ask']> {
    const peers = this.world.brokers.filter((peer) => peer !== this);
    const reached = peers.filter((peer) => this.#reaches(peer, 'cluster'));
    for (const peer of reached)
      this.world.time.after(1, () => peer.main.enter(() => peer.others.asked(asker)));
    const isAnswered = reached.length === peers.length && reached.every(({ main }) => !main.isPaused);
    return new Promise((resolve) =>
      this.#clock.after(isAnswered ? 2 : GREETING_TIMEOUT_MS, () => resolve(new Map())),
    );
  }
}

function profileOf(nodeId: NodeId): MemberProfile {
  const address = `broker-${nodeId}:1`;
  return {
    id: `broker-${nodeId}`,
    addresses: { http: address, grpc: address, cluster: address, raft: address },
  } as MemberProfile;
}
