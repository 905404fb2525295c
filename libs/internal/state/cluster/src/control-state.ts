/**
 * The control group's state: the cluster's members, the desired and actual replicas of each partition, and
 * the alerts. It is deterministic and changes only by applying log entries.
 *
 * 1. The log assigns each member a Raft node id, which is never reused.
 * 2. Each epoch has one map, and epochs increase by one.
 * 3. A member is removed only if it is neither a voter of a partition nor assigned one, and does not hold
 *    the last complete copy of one.
 * 4. The cluster version rises only when every member supports it, and never falls.
 * 5. The last CHANGES_MAX requested changes are kept, with the requester's name.
 *
 * An entry whose precondition no longer holds has no effect, and `apply` returns the reason.
 *
 * Tested by control-state.spec.ts and by the simulation in libs/internal/testing/src/cluster-simulation.
 */
import { Fault } from '@ringwatch/kernel';
import { emptyMap, type PartitionMap } from '@ringwatch/hash-ring';
import { AlertTable, type RuleAlerts, type RuleAlertsSnapshot } from './alert-table.ts';
import { changeSchedules, toSavedSchedule, type BackupSchedule } from './backup-schedules.ts';
import type { ClusterMember, PartitionPlacement } from './cluster-topology.ts';
import { SINCE_VERSION } from './cluster-version.ts';
import { DeliveryTable, type DeliveriesSnapshot } from './delivery-table.ts';
import { HaTable, type HaElection } from './ha-table.ts';
import { mergeLosses, type Loss } from './loss-table.ts';
import { SettingsTable, type SettingsSnapshot } from './settings-table.ts';
import { readControl, type AnyControlEntry, type ControlEntry, type MemberProfile } from './control-entry.ts';
import { copiesOn, CopyTable, FULL_COPY_MEMBERS_MAX, refusal, type CopiesSnapshot } from './copy-table.ts';
import {
  joinRefusal,
  lastCopyRefusal,
  leaveRefusal,
  maintenanceRefusal,
  recoveryRefusal,
} from './member-refusals.ts';
import { SilenceTable, type Silence } from './silence-table.ts';
import { advanceStorePhase, type MovedGap, type StoreEntry, type StorePhase } from './store-phase.ts';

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
  /** Absent while there are no alerts. */
  readonly alerts?: readonly RuleAlertsSnapshot[];
  /** Absent while there are no silences. */
  readonly silences?: readonly Silence[];
  /** Absent while there are no HA pairs. */
  readonly elections?: readonly HaElection[];
  /** Absent until a loss is accepted. */
  readonly acceptedLosses?: readonly Loss[];
  /** Absent before cluster version 9. */
  readonly deliveries?: DeliveriesSnapshot;
  /** Absent while no backup is scheduled. */
  readonly backups?: readonly BackupSchedule[];
  /** Absent until blocks are restored. */
  readonly hasRestoredBlocks?: boolean;
  /** Absent until settings are committed. */
  readonly settings?: SettingsSnapshot;
  /** Absent before cluster version 7. */
  readonly copies?: CopiesSnapshot;
  /** Absent until the switch from the embedded store to Redis. */
  readonly storePhase?: StorePhase;
  readonly movedGaps?: readonly MovedGap[];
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
/** The entries that may change which members should hold a partition. */
const ASSIGNING_KINDS: ReadonlySet<string> = new Set(['join', 'state', 'forget', 'map']);

export class ControlState {
  readonly clusterId: string;
  readonly #members = new Map<string, ClusterMember>();
  readonly #placements: PartitionPlacement[];
  readonly #alerts: AlertTable;
  readonly #silences: SilenceTable;
  readonly #deliveries: DeliveryTable;
  readonly #elections: HaTable;
  readonly #settings: SettingsTable;
  #copies: CopyTable | undefined;
  #acceptedLosses: readonly Loss[];
  #backups: readonly BackupSchedule[];
  #hasRestoredBlocks: boolean;
  #storePhase: StorePhase | undefined;
  #movedGaps: readonly MovedGap[] | undefined;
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
    this.#silences = new SilenceTable(snapshot.silences);
    this.#deliveries = new DeliveryTable(snapshot.deliveries);
    this.#elections = new HaTable(snapshot.elections);
    this.#acceptedLosses = snapshot.acceptedLosses ?? [];
    this.#backups = snapshot.backups ?? [];
    this.#hasRestoredBlocks = snapshot.hasRestoredBlocks ?? false;
    this.#settings = new SettingsTable(snapshot.settings);
    this.#placements = [...snapshot.places];
    for (const member of snapshot.members) this.#members.set(member.id, member);
    this.#trackCopies(snapshot.copies);
    this.#storePhase = snapshot.storePhase;
    this.#movedGaps = snapshot.movedGaps;
  }

  /** Returns the state before the first entry, which is identical on all initial members. */
  static founded({ clusterId, partitions, members, replicas }: InitialCluster): ControlState {
    const ids = members.map(({ id }) => id);
    const holders = ids.length > FULL_COPY_MEMBERS_MAX ? replicas : replicas.map(() => ids);
    return new ControlState({
      version: 1,
      clusterId,
      clusterVersion: Math.min(...members.map(({ version }) => version)),
      appliedIndex: 0,
      nextNodeId: members.length + 1,
      members: members.map((member, i) => ({ ...member, nodeId: i + 1, state: 'active', sinceMs: 0 })),
      map: { ...emptyMap(partitions), replicas },
      places: replicas.map((ids) => ({ replicas: ids, term: 0 })),
      copies: copiesOn(holders, 'complete'),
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

  /** The changes that named clients requested, oldest first. */
  get changes(): readonly NamedChange[] {
    return this.#changes;
  }

  /** The committed alerts, by rule key. */
  get alerts(): ReadonlyMap<string, RuleAlerts> {
    return this.#alerts.rules;
  }

  /** The current and the retained ended silences. A change replaces the array. */
  get silences(): readonly Silence[] {
    return this.#silences.all;
  }

  /** The record of notifications. */
  get deliveries(): Pick<DeliveryTable, 'recent' | 'snapshot'> {
    return this.#deliveries;
  }

  /** The accepted replicas of Prometheus HA pairs, least recently renewed first. */
  get elections(): ReadonlyMap<string, HaElection> {
    return this.#elections.byPair;
  }

  /** The latest accepted loss of each cause and storage. */
  get acceptedLosses(): readonly Loss[] {
    return this.#acceptedLosses;
  }

  /** The scheduled backups. */
  get backups(): readonly BackupSchedule[] {
    return this.#backups;
  }

  /** If true, even a whole log lacks history, so every new replica must copy another. */
  get hasRestoredBlocks(): boolean {
    return this.#hasRestoredBlocks;
  }

  /**
   * The progress from the embedded store to Redis. Undefined until the switch, and in a cluster that uses
   * Redis without a switch.
   */
  get storePhase(): StorePhase | undefined {
    return this.#storePhase;
  }

  movedGapOf(partition: number): MovedGap | undefined {
    return this.#movedGaps?.find((gap) => gap.partition === partition);
  }

  /** The committed configuration documents. */
  get settings(): SettingsSnapshot {
    return this.#settings.current;
  }

  /** The copies of all partitions. Undefined below cluster version 7, where every member holds all. */
  get copies(): CopyTable | undefined {
    return this.#copies;
  }

  /**
   * The members that hold a copy of a partition, by member id. Below cluster version 7, every member. A copy
   * that serves reads counts as `complete` here, even if {@link copies} has it as `unverified`.
   */
  copiesOf(partition: number): ReadonlyMap<string, 'copying' | 'complete'> {
    const copies = this.#copies?.of(partition);
    const ids = partition < this.#placements.length ? (copies ?? this.#members).keys() : [];
    return new Map(Array.from(ids, (id) => [id, copies?.get(id) === 'copying' ? 'copying' : 'complete']));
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
    if (fault === undefined && ASSIGNING_KINDS.has(entry.kind)) this.#copies?.fence();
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
      ...(this.silences.length > 0 && { silences: this.silences }),
      ...(!this.#deliveries.isPristine && { deliveries: this.#deliveries.snapshot() }),
      ...(this.elections.size > 0 && { elections: [...this.elections.values()] }),
      ...(this.acceptedLosses.length > 0 && { acceptedLosses: this.acceptedLosses }),
      ...(this.backups.length > 0 && { backups: this.backups.map(toSavedSchedule) }),
      ...(this.hasRestoredBlocks && { hasRestoredBlocks: true }),
      ...(this.settings.revision > 0 && { settings: this.settings }),
      ...(this.#copies && this.#placements.length > 0 && { copies: this.#copies.snapshot() }),
      ...(this.#storePhase && { storePhase: this.#storePhase }),
      ...(this.#movedGaps && { movedGaps: this.#movedGaps }),
    };
  }

  #apply(entry: AnyControlEntry, timeMs: number): Fault | undefined {
    switch (entry.kind) {
      case 'join':
        return joinRefusal(this, entry.member) ?? this.#join(entry.member, timeMs);
      case 'state':
        return this.#changeState(entry, timeMs);
      case 'weight':
        return this.#change(entry.id, () => ({ weight: entry.weight }));
      case 'maintenance':
        return (
          maintenanceRefusal(this, entry) ?? this.#change(entry.id, () => ({ inMaintenance: entry.isOn }))
        );
      case 'forget':
        return this.#removeMember(entry.id);
      case 'map':
        return this.#replaceMap(entry);
      case 'moved':
        return this.#recordPlacement(entry);
      case 'copy':
      case 'release':
        if (this.#copies === undefined)
          return refusal('old_cluster_version', 'cannot record a copy: the cluster has not migrated yet');
        return entry.kind === 'copy' ? this.#copies.report(entry) : this.#copies.release(entry);
      case 'recover':
        return recoveryRefusal(this, entry) ?? this.#recover(entry, timeMs);
      case 'moves':
        this.#arePaused = entry.arePaused;
        return undefined;
      case 'copying':
        this.#copyBytesPerSecond = entry.bytesPerSecond;
        return undefined;
      case 'alerts':
        return this.#alerts.apply(this.#appliedIndex, entry);
      case 'deliveries':
        return this.#deliveries.apply(entry);
      case 'silence':
        return this.#silences.add(entry.silence, entry.atMs);
      case 'unsilence':
        return this.#silences.expire(entry.id, entry.atMs);
      case 'elect':
      case 'standby':
      case 'failover':
        return this.#elections.apply(this.#appliedIndex, entry, timeMs);
      case 'accept':
        this.#acceptedLosses = mergeLosses([...this.#acceptedLosses, ...entry.losses]);
        return undefined;
      case 'backup':
        return this.#recordBackup(entry);
      case 'restore':
        this.#hasRestoredBlocks = true;
        return undefined;
      case 'settings':
        return this.#settings.apply(this.#appliedIndex, entry);
      case 'store':
        return this.#enterStorePhase(entry);
      case 'version':
        return this.#raiseVersion(entry.version, timeMs);
    }
  }

  #recordBackup(entry: ControlEntry & { kind: 'backup' }): Fault | undefined {
    const changed = changeSchedules(this.#backups, entry);
    if (changed instanceof Fault) return changed;
    this.#backups = changed;
    return undefined;
  }

  #enterStorePhase(entry: StoreEntry): Fault | undefined {
    const phase = advanceStorePhase(this.#storePhase, entry);
    if (phase instanceof Fault) return phase;
    this.#storePhase = phase;
    this.#movedGaps ??= entry.gaps;
    return undefined;
  }

  #raiseVersion(version: number, timeMs: number): Fault | undefined {
    const old = Array.from(this.#members.values()).find((member) => member.version < version);
    if (old !== undefined)
      return refusal('old_release', `${old.id} has version ${old.version}: upgrade all brokers first`);
    if (this.#clusterVersion < SINCE_VERSION.deliveries && version >= SINCE_VERSION.deliveries)
      this.#deliveries.begin(timeMs);
    this.#clusterVersion = Math.max(this.#clusterVersion, version);
    this.#trackCopies();
    return undefined;
  }

  /** Starts the copy table at version 7. Any member of an older cluster may have the only full history. */
  #trackCopies(snapshot?: CopiesSnapshot): void {
    if (this.#clusterVersion < SINCE_VERSION.copies || this.#copies !== undefined) return;
    const everyone = (): readonly string[][] => this.#placements.map(() => [...this.#members.keys()]);
    this.#copies = new CopyTable(this, snapshot ?? copiesOn(everyone(), 'unverified'));
  }

  #join(member: MemberProfile, timeMs: number): undefined {
    const known = this.#members.get(member.id);
    const previous = known ?? { nodeId: this.#nextNodeId++, weight: member.weight, inMaintenance: false };
    // A rejoin neither cancels a leave nor resets a weight that the operator set.
    const state = known?.state === 'leaving' ? 'leaving' : 'active';
    const sinceMs = known?.state === state ? known.sinceMs : timeMs;
    const { nodeId, weight, inMaintenance = false } = previous;
    const forced = known?.isForcedOut === true && { isForcedOut: true };
    this.#members.set(member.id, { ...member, weight, nodeId, state, sinceMs, inMaintenance, ...forced });
  }

  #changeState(entry: ControlEntry & { kind: 'state' }, timeMs: number): Fault | undefined {
    const isLeaving = entry.state === 'leaving';
    const isForced = isLeaving && entry.force === true && this.#copies !== undefined;
    const refused = isLeaving ? leaveRefusal(this, entry.id, isForced) : undefined;
    if (refused !== undefined) return refused;
    return this.#change(entry.id, ({ state, sinceMs, isForcedOut }) => ({
      state: entry.state,
      sinceMs: state === entry.state ? sinceMs : timeMs,
      ...((isForced || isForcedOut === true) && { isForcedOut: isLeaving }),
    }));
  }

  #recover(entry: ControlEntry & { kind: 'recover' }, sinceMs: number): undefined {
    for (const id of entry.lost) this.#change(id, () => ({ state: 'leaving', sinceMs, isForcedOut: true }));
    // The recovered group may continue at a lower term than its last leader reported.
    for (const { partition, id } of entry.copies) this.#placements[partition] = { term: 0, replicas: [id] };
    this.#copies?.recover(entry, sinceMs);
  }

  #recordPlacement(entry: ControlEntry & { kind: 'moved' }): Fault | undefined {
    const { partition, term, replicas, rising, learners } = entry;
    const placement = this.#placements[partition];
    if (placement === undefined) return refusal('unknown_partition', `no partition ${partition}`);
    if (term < placement.term)
      return refusal('stale_term', 'a leader with a newer term has reported this partition');
    const released = learners?.find((id) => this.#copies?.of(partition).has(id) !== true);
    if (released !== undefined)
      return refusal('no_copy', `${released} has no copy of partition ${partition}`);
    this.#placements[partition] = {
      term,
      replicas,
      ...(rising && { rising }),
      ...(learners && { learners }),
    };
    return undefined;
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
    const refused = lastCopyRefusal(this, id);
    if (refused !== undefined) return refused;
    this.#members.delete(id);
    this.#copies?.removeMember(id);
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
