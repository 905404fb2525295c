/**
 * The control group's state: the cluster's members, the desired and actual replicas of each partition, and
 * the alerts. It is deterministic and changes only by applying log entries.
 *
 * 1. The log assigns each member a Raft node id, which is never reused.
 * 2. Each epoch has one map, and epochs increase by one.
 * 3. A member is removed only if it neither holds nor is assigned a partition.
 * 4. The cluster version rises only when every member supports it, and never falls.
 * 5. The last CHANGES_MAX requested changes are kept, with the requester's name.
 *
 * An entry whose precondition no longer holds has no effect, and `apply` returns the reason.
 *
 * Tested by control-state.spec.ts and by the simulation in libs/testing/src/cluster-simulation.
 */
import { Fault } from '@ringwatch/kernel';
import { emptyMap, type PartitionMap, type RingMember } from '@ringwatch/hash-ring';
import { AlertTable, type RuleAlerts, type RuleAlertsSnapshot } from './alert-table.ts';
import { readControl, type ControlEntry, type MemberProfile } from './control-entry.ts';
import { SettingsTable, type SettingsSnapshot } from './settings-table.ts';

export interface ClusterMember extends MemberProfile {
  /** The Raft node id, starting at 1. */
  readonly nodeId: number;
  readonly state: NonNullable<RingMember['state']>;
  /** The time of the entry that set `state`, Unix milliseconds. */
  readonly sinceMs: number;
  /** If true, the member should not lead any group. */
  readonly inMaintenance?: boolean;
}

/** The actual replicas of a partition, as reported by its leader. */
export interface PartitionPlacement {
  readonly replicas: readonly string[];
  /** The members about to be promoted to voters. */
  readonly rising?: readonly string[] | undefined;
  /** The reporting leader's term. Reports from earlier terms are refused. */
  readonly term: number;
}

/** The complete state, in snapshot form. */
export interface ControlSnapshot {
  readonly version: 1;
  readonly clusterId: string;
  readonly clusterVersion: number;
  readonly appliedIndex: number;
  readonly nextNodeId: number;
  readonly members: readonly ClusterMember[];
  readonly map: PartitionMap;
  readonly places: readonly PartitionPlacement[];
  readonly arePaused?: boolean;
  readonly copyBytesPerSecond?: number;
  readonly changes?: readonly NamedChange[];
  /** Absent while there are no alerts, and therefore before cluster version 7. */
  readonly alerts?: readonly RuleAlertsSnapshot[];
  /** Absent until settings are committed. */
  readonly settings?: SettingsSnapshot;
}

/** An audit record: a log entry that a named client requested. */
export type NamedChange = ControlEntry & {
  readonly by: string;
  /** The leader's time, Unix milliseconds. */
  readonly timeMs: number;
  /** The reason code, if the entry was refused. */
  readonly refusal?: string;
};

/** The initial configuration of a cluster, agreed at bootstrap. */
export interface InitialCluster {
  readonly clusterId: string;
  readonly partitions: number;
  /** Ordered by node id, starting at 1. */
  readonly members: readonly MemberProfile[];
  readonly replicas: PartitionMap['replicas'];
}

const CHANGES_MAX = 10_000;

export class ControlState {
  readonly clusterId: string;
  readonly #members = new Map<string, ClusterMember>();
  readonly #placements: PartitionPlacement[];
  readonly #alerts: AlertTable;
  readonly #settings: SettingsTable;
  #map: PartitionMap;
  #nextNodeId: number;
  #appliedIndex: number;
  #clusterVersion: number;
  #arePaused: boolean;
  #copyBytesPerSecond: number;
  #changes: NamedChange[];

  constructor(snapshot: ControlSnapshot) {
    this.clusterId = snapshot.clusterId;
    this.#appliedIndex = snapshot.appliedIndex;
    this.#clusterVersion = snapshot.clusterVersion;
    this.#arePaused = snapshot.arePaused ?? false;
    this.#copyBytesPerSecond = snapshot.copyBytesPerSecond ?? 0;
    this.#changes = [...(snapshot.changes ?? [])];
    this.#nextNodeId = snapshot.nextNodeId;
    this.#map = snapshot.map;
    this.#alerts = new AlertTable(snapshot.alerts);
    this.#settings = new SettingsTable(snapshot.settings);
    this.#placements = [...snapshot.places];
    for (const member of snapshot.members) this.#members.set(member.id, member);
  }

  /** Returns the state before the first entry, which is identical on all initial members. */
  static founded({ clusterId, partitions, members, replicas }: InitialCluster): ControlState {
    return new ControlState({
      version: 1,
      clusterId,
      clusterVersion: Math.min(...members.map(({ version }) => version)),
      appliedIndex: 0,
      nextNodeId: members.length + 1,
      members: members.map((member, i) => ({ ...member, nodeId: i + 1, state: 'active', sinceMs: 0 })),
      map: { ...emptyMap(partitions), replicas },
      places: replicas.map((ids) => ({ replicas: ids, term: 0 })),
    });
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** The newest version whose entries may be written. */
  get clusterVersion(): number {
    return this.#clusterVersion;
  }

  /** Whether replica moves are paused, regardless of the map. */
  get arePaused(): boolean {
    return this.#arePaused;
  }

  /** The limit on each member's rate of copying history. With 0, copying uses at most half its time. */
  get copyBytesPerSecond(): number {
    return this.#copyBytesPerSecond;
  }

  /** The members by id, in join order. */
  get members(): ReadonlyMap<string, ClusterMember> {
    return this.#members;
  }

  /** The node id for the next member. All lower ids have been used. */
  get nextNodeId(): number {
    return this.#nextNodeId;
  }

  /** The desired replicas of each partition. */
  get map(): PartitionMap {
    return this.#map;
  }

  /** The actual replicas, indexed by partition. */
  get placements(): readonly PartitionPlacement[] {
    return this.#placements;
  }

  /** @deprecated Use {@link placements}. */
  get places(): readonly PartitionPlacement[] {
    return this.placements;
  }

  /** The changes that named clients requested, oldest first. */
  get changes(): readonly NamedChange[] {
    return this.#changes;
  }

  /** The committed alerts, by rule key. */
  get alerts(): ReadonlyMap<string, RuleAlerts> {
    return this.#alerts.rules;
  }

  /** The committed configuration documents. */
  get settings(): SettingsSnapshot {
    return this.#settings.current;
  }

  /** The members that hold a copy of a partition, by member id. Below cluster version 7, every member. */
  copiesOf(partition: number): ReadonlyMap<string, 'copying' | 'complete'> {
    const ids = partition < this.#placements.length ? this.#members.keys() : [];
    return new Map(Array.from(ids, (id) => [id, 'complete']));
  }

  /** The members that are current, desired or pending voters of any partition. */
  get holders(): ReadonlySet<string> {
    const reported = this.#placements.flatMap(({ replicas, rising = [] }) => [...replicas, ...rising]);
    return new Set([...this.#map.replicas.flat(), ...reported]);
  }

  /** @returns the reason, if the entry was refused. @throws {Fault} as {@link readControl}. */
  apply(index: number, data: Uint8Array): Fault | undefined {
    const entry = readControl(data);
    this.#appliedIndex = index;
    const fault = this.#apply(entry, entry.timeMs);
    const { by } = entry;
    if (by !== undefined)
      this.#changes = [
        ...this.#changes.slice(1 - CHANGES_MAX),
        { ...entry, by, ...(fault && { refusal: fault.reason }) },
      ];
    return fault;
  }

  snapshot(): ControlSnapshot {
    return {
      version: 1,
      clusterId: this.clusterId,
      clusterVersion: this.#clusterVersion,
      appliedIndex: this.#appliedIndex,
      nextNodeId: this.#nextNodeId,
      members: [...this.#members.values()],
      map: this.#map,
      places: [...this.#placements],
      arePaused: this.#arePaused,
      copyBytesPerSecond: this.#copyBytesPerSecond,
      changes: this.#changes,
      ...(this.alerts.size > 0 && { alerts: this.#alerts.snapshot() }),
      ...(this.settings.revision > 0 && { settings: this.settings }),
    };
  }

  #apply(entry: ControlEntry, timeMs: number): Fault | undefined {
    switch (entry.kind) {
      case 'join': {
        const { member } = entry;
        const version = this.#clusterVersion;
        if (member.version < version)
          return refusal('old_release', `the cluster has version ${version}: upgrade the broker`);
        const known = this.#members.get(member.id);
        const previous = known ?? { nodeId: this.#nextNodeId++, weight: member.weight, inMaintenance: false };
        // A rejoin neither cancels a leave nor resets a weight that the operator set.
        const state = known?.state === 'leaving' ? 'leaving' : 'active';
        const sinceMs = known?.state === state ? known.sinceMs : timeMs;
        const { nodeId, weight, inMaintenance = false } = previous;
        this.#members.set(member.id, { ...member, weight, nodeId, state, sinceMs, inMaintenance });
        return undefined;
      }
      case 'state':
        if (entry.state === 'leaving') {
          if (this.#isLast(entry.id)) return refusal('last_member', 'the last broker cannot leave');
          if (this.#isNeededForQuorum(entry.id)) {
            const detail = 'leaving would break the quorum: remove the brokers that are down first';
            return refusal('majority_needed', detail);
          }
        }
        return this.#change(entry.id, ({ state, sinceMs }) => ({
          state: entry.state,
          sinceMs: state === entry.state ? sinceMs : timeMs,
        }));
      case 'weight':
        return this.#change(entry.id, () => ({ weight: entry.weight }));
      case 'maintenance':
        if (entry.isOn && !this.#hasOtherEligibleLeader(entry.id))
          return refusal('last_member', 'no other broker could lead');
        return this.#change(entry.id, () => ({ inMaintenance: entry.isOn }));
      case 'forget':
        return this.#removeMember(entry.id);
      case 'map':
        return this.#replaceMap(entry);
      case 'moved': {
        const placement = this.#placements[entry.partition];
        if (placement === undefined) return refusal('unknown_partition', `no partition ${entry.partition}`);
        const { term, replicas, rising } = entry;
        if (term < placement.term)
          return refusal('stale_term', 'a leader with a newer term has reported this partition');
        this.#placements[entry.partition] = { term, replicas, ...(rising && { rising }) };
        return undefined;
      }
      case 'moves':
        this.#arePaused = entry.arePaused;
        return undefined;
      case 'copying':
        this.#copyBytesPerSecond = entry.bytesPerSecond;
        return undefined;
      case 'alerts':
        return this.#alerts.apply(this.#appliedIndex, entry);
      case 'settings':
        return this.#settings.apply(this.#appliedIndex, entry);
      case 'version':
        return this.#raiseVersion(entry.version);
    }
  }

  #raiseVersion(version: number): Fault | undefined {
    const old = Array.from(this.#members.values()).find((member) => member.version < version);
    if (old !== undefined)
      return refusal('old_release', `${old.id} has version ${old.version}: upgrade all brokers first`);
    this.#clusterVersion = Math.max(this.#clusterVersion, version);
    return undefined;
  }

  #isLast(id: string): boolean {
    const others = Array.from(this.#members.values()).filter((member) => member.id !== id);
    return others.every(({ state }) => state === 'leaving');
  }

  /** Whether the remaining members would lack a quorum without this one. False for a member that is down. */
  #isNeededForQuorum(id: string): boolean {
    const others = Array.from(this.#members.values()).filter((member) => {
      return member.id !== id && member.state !== 'leaving';
    });
    const down = others.filter(({ state }) => state === 'down').length;
    return this.#members.get(id)?.state === 'active' && down >= others.length / 2;
  }

  #hasOtherEligibleLeader(id: string): boolean {
    const others = Array.from(this.#members.values()).filter((member) => member.id !== id);
    return others.some(({ state, weight, inMaintenance }) => {
      return state === 'active' && weight > 0 && inMaintenance !== true;
    });
  }

  #change(id: string, change: (member: ClusterMember) => Partial<ClusterMember>): Fault | undefined {
    const member = this.#members.get(id);
    if (member === undefined) return unknownMember(id);
    this.#members.set(id, { ...member, ...change(member) });
    return undefined;
  }

  #removeMember(id: string): Fault | undefined {
    if (!this.#members.has(id)) return unknownMember(id);
    if (this.holders.has(id)) return refusal('member_holds_partitions', `${id} still holds partitions`);
    this.#members.delete(id);
    return undefined;
  }

  #replaceMap({ epoch, replicas }: ControlEntry & { kind: 'map' }): Fault | undefined {
    if (epoch !== this.#map.epoch + 1)
      return refusal('stale_epoch', `the next epoch is ${this.#map.epoch + 1}`);
    const unknownId = replicas.flat().find((id) => !this.#members.has(id));
    if (unknownId !== undefined) return unknownMember(unknownId);
    this.#map = { epoch, replicas };
    return undefined;
  }
}

function unknownMember(id: string): Fault {
  return new Fault('not_found', `no member ${id}`, { reason: 'unknown_member' });
}

function refusal(reason: string, detail: string): Fault {
  return new Fault('failed_precondition', detail, { reason });
}
