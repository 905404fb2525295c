/**
 * The reconciliation loop that every broker runs. The control group's leader manages membership, and each
 * partition's leader moves its Raft group towards the partition map.
 *
 * 1. Each step depends only on the current state, so any broker can resume another's work.
 * 2. Partitions move one at a time. A member that lags in any partition gets neither a vote nor leadership,
 *    because it would add latency.
 * 3. Every member replicates every partition. The members that the map names are its voters.
 * 4. A promotion is recorded in the control group before it happens. Only members without a vote may be
 *    removed, because brokers stop connecting to a removed member.
 * 5. The map's first replica becomes leader once the current leader has led for `holdDownMs`, so a flapping
 *    member moves nothing. A member in maintenance hands over at once and leads again afterwards.
 *
 * Tested by the simulation in libs/testing/src/cluster-simulation.
 */
import type { Clock } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import { versionFor, type ControlEntry, type MemberProfile } from './control-entry.ts';
import type { ControlState } from './control-state.ts';
import { controlVotersOf, dutiesOf, HOLD_DOWN_MS, readiestFirst, type DutyOptions } from './duties.ts';
import { FailureDetector, type DetectorOptions, type LivenessReport } from './failure-detector.ts';
import { isSame, membersBehind, moveGroup, type MovedGroup, type MoveOptions } from './group-moves.ts';

/** This broker's access to the control group. */
export interface ControlPort {
  readonly state: ControlState;
  readonly group: MovedGroup;
  /** Returns the timestamp for entries that this broker proposes, Unix milliseconds. */
  readonly timeMs: () => number;
  /** Proposes an entry through the leader. Rejects if the entry had no effect or its outcome is unknown. */
  readonly propose: (entry: ControlEntry) => Promise<void>;
}

export interface ReconcilerOptions extends DetectorOptions, DutyOptions, MoveOptions {
  /** This broker's current profile. */
  readonly member: MemberProfile;
  readonly control: ControlPort;
  /** The Raft groups, indexed by partition. */
  readonly partitions: readonly MovedGroup[];
  /** Returns the latest liveness report of each member, including this one, by member id. */
  readonly sights: () => ReadonlyMap<string, LivenessReport>;
  readonly clock: Clock;
}

export class ClusterReconciler {
  /** Defined only while this broker leads the control group. */
  #detector: FailureDetector | undefined;
  /** The monotonic time at which this broker became leader, by partition. */
  readonly #leadsSinceMs = new Map<number, number>();

  constructor(private readonly options: ReconcilerOptions) {}

  /** Runs one reconciliation pass. Rejects if a step must wait; the next pass retries it. */
  async turn(): Promise<void> {
    await this.#announceProfile();
    await this.#reconcileMembers();
    await this.#movePartitions();
  }

  /** Proposes a `join` entry if this member is marked down or its profile has changed. */
  async #announceProfile(): Promise<void> {
    const { member, control } = this.options;
    const known = control.state.members.get(member.id);
    if (known === undefined || control.group.lead === 0) return;
    const isSame = JSON.stringify(known.addresses) === JSON.stringify(member.addresses);
    const isKnown = known.zone === member.zone && known.version === member.version;
    const isMigrationKnown = (known.isMigrating ?? false) === (member.isMigrating ?? false);
    if (known.state !== 'down' && isSame && isKnown && isMigrationKnown) return;
    await control.propose({ kind: 'join', member });
  }

  async #reconcileMembers(): Promise<void> {
    const { control, sights, clock } = this.options;
    if (!control.group.isLeader) {
      this.#detector = undefined;
      return;
    }
    const detector = (this.#detector ??= new FailureDetector(this.options));
    const silent = (): readonly string[] => {
      for (const [id, report] of sights()) detector.report(id, report);
      return detector.silent([...control.state.members.keys()], clock.monotonicMs());
    };
    for (const duty of dutiesOf(control.state, silent(), control.timeMs(), this.options)) {
      if (duty.kind === 'forget' && this.#isLeavingVoter(duty.id)) continue;
      // A member may have returned while an earlier proposal was in flight.
      if (duty.kind === 'state' && !silent().includes(duty.id)) continue;
      await control.propose(duty);
    }
    const voters = controlVotersOf(control.state);
    const keepsLeader = !this.#isInMaintenance;
    // A leaving member must keep receiving the control log until it is removed.
    const all = Array.from(control.state.members.values(), ({ nodeId }) => nodeId);
    await moveGroup(control.group, voters, all, { ...this.options, keepsLeader });
  }

  /** Whether a leaving member is still a voter of the control group. A down member is never needed. */
  #isLeavingVoter(id: string): boolean {
    const { state, group } = this.options.control;
    const member = state.members.get(id);
    return member?.state === 'leaving' && group.members?.voters.includes(member.nodeId) === true;
  }

  async #movePartitions(): Promise<void> {
    const { partitions } = this.options;
    // An unresponsive group must not block the others.
    const behind = partitions.map((group) => membersBehind(group, this.options).catch(() => []));
    const busy = new Set((await Promise.all(behind)).flat());
    for (const [partition, group] of partitions.entries()) {
      let step = await this.#step(partition, group, busy);
      while (step === 'add' || step === 'promote' || step === 'demote' || step === 'remove')
        step = await this.#step(partition, group, busy);
      // The next partition waits until this partition's new member has caught up.
      if (step === 'wait' || step === 'lead') return;
      if (step === undefined && group.isLeader) await this.#reportPlacement(partition, group);
    }
  }

  async #step(partition: number, group: MovedGroup, busy: ReadonlySet<NodeId>): ReturnType<typeof moveGroup> {
    const { state } = this.options.control;
    const keepsLeader = !this.#hasLedForHoldDown(partition, group) && !this.#isInMaintenance;
    const options = { ...this.options, busy, keepsLeader };
    const wanted = votersOf(state, partition);
    const { voters, learners } = group.members ?? { voters: wanted, learners: [] };
    if (!state.arePaused) {
      const rising = wanted.filter((id) => !voters.includes(id));
      if (group.isLeader && rising.length > 0) await this.#reportPlacement(partition, group, rising);
      return moveGroup(group, wanted, remainingNodes(state), options);
    }
    const staying = [...wanted.filter((id) => voters.includes(id)), ...voters];
    return moveGroup(group, [...new Set(staying)], [...voters, ...learners], options);
  }

  get #isInMaintenance(): boolean {
    const { member, control } = this.options;
    return control.state.members.get(member.id)?.inMaintenance === true;
  }

  #hasLedForHoldDown(partition: number, { isLeader }: MovedGroup): boolean {
    const { clock, holdDownMs = HOLD_DOWN_MS } = this.options;
    const nowMs = clock.monotonicMs();
    if (!isLeader) this.#leadsSinceMs.delete(partition);
    else if (!this.#leadsSinceMs.has(partition)) this.#leadsSinceMs.set(partition, nowMs);
    return nowMs - (this.#leadsSinceMs.get(partition) ?? nowMs) >= holdDownMs;
  }

  /** Reports a partition's voters, and the members about to be promoted, to the control group. */
  async #reportPlacement(
    partition: number,
    { members, term }: MovedGroup,
    next: readonly NodeId[] = [],
  ): Promise<void> {
    const { state, propose } = this.options.control;
    const known = state.placements[partition];
    const replicas = idsOf(state, members?.voters ?? []);
    const rising = idsOf(state, next);
    // A delayed entry of an earlier leader could overwrite the record, so a promotion needs one of this term.
    const isKnown = isSame(replicas, known?.replicas) && isSame(rising, known?.rising);
    if (isKnown && (rising.length === 0 || known?.term === term)) return;
    const placement = { kind: 'moved', partition, term, replicas } as const;
    const entry = rising.length === 0 ? placement : { ...placement, rising };
    if (versionFor(entry) <= state.clusterVersion) await propose(entry);
  }
}

function idsOf({ members }: ControlState, nodes: readonly NodeId[]): readonly string[] {
  const found = Array.from(members.values()).filter(({ nodeId }) => nodes.includes(nodeId));
  return found.map(({ id }) => id);
}

/** Returns the nodes that should be voters of a partition, the preferred leader first. */
function votersOf({ map, members }: ControlState, partition: number): readonly number[] {
  const wanted = (map.replicas[partition] ?? []).flatMap((id) => members.get(id) ?? []);
  return readiestFirst(wanted).map(({ nodeId }) => nodeId);
}

/** Returns the nodes of all members that are not leaving. */
function remainingNodes({ members }: ControlState): readonly number[] {
  return Array.from(members.values()).flatMap(({ state, nodeId }) => (state === 'leaving' ? [] : [nodeId]));
}
