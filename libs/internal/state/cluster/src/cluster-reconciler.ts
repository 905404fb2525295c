/**
 * The reconciliation loop that every broker runs. The control group's leader manages membership, and each
 * partition's leader moves its Raft group towards the partition map.
 *
 * 1. Each step depends only on the current state, so any broker can resume another's work.
 * 2. Groups follow the recorded copies: see partition-mover.ts. Nothing moves before the migration.
 * 3. While every member holds every partition, partitions move one at a time, and a member that lags in any
 *    partition gets neither a vote nor leadership, because it would add latency.
 * 4. A promotion is recorded in the control group before it happens. Only members without a vote may be
 *    removed, because brokers stop connecting to a removed member.
 * 5. The map's first replica becomes leader once the current leader has led for `holdDownMs`, so a flapping
 *    member moves nothing. A member in maintenance hands over at once and leads again afterwards.
 *
 * Tested by the simulation in libs/internal/testing/src/cluster-simulation.
 */
import type { Clock } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import { keepsHold, migrateCluster, needsMigration } from './cluster-version.ts';
import type { MemberProfile } from './control-entry.ts';
import type { ControlPort } from './control-port.ts';
import { controlVotersOf, dutiesOf, HOLD_DOWN_MS, type DutyOptions } from './duties.ts';
import { FailureDetector, type DetectorOptions, type LivenessReport } from './failure-detector.ts';
import { membersBehind, moveGroup, type MovedGroup, type MoveOptions } from './group-moves.ts';
import { PartitionMover } from './partition-mover.ts';

export interface ReconcilerOptions extends DetectorOptions, DutyOptions, MoveOptions {
  /** This broker's current profile. */
  readonly member: MemberProfile;
  readonly control: ControlPort;
  /** The open Raft groups by partition, read on each pass. */
  readonly partitions: ReadonlyMap<number, MovedGroup>;
  /** Returns the latest liveness report of each member, including this one, by member id. */
  readonly sights: () => ReadonlyMap<string, LivenessReport>;
  readonly clock: Clock;
}

export class ClusterReconciler {
  /** Defined only while this broker leads the control group. */
  #detector: FailureDetector | undefined;
  /** The monotonic time at which this broker became leader, by partition. */
  readonly #leadsSinceMs = new Map<number, number>();
  /** The partitions with a step in flight. */
  readonly #moving = new Set<number>();

  constructor(private readonly options: ReconcilerOptions) {}

  /** Runs one reconciliation pass. Rejects if a step must wait; the next pass retries it. */
  async turn(): Promise<void> {
    await this.#announceProfile();
    if (needsMigration(this.options.control.state)) return migrateCluster(this.options.control);
    try {
      await this.#reconcileMembers();
    } finally {
      await this.#movePartitions();
    }
  }

  /** Proposes a `join` entry if this member is marked down or its profile has changed. */
  async #announceProfile(): Promise<void> {
    const { control } = this.options;
    const holdsVersion = keepsHold(control.state, this.options.member) || undefined;
    const member = { ...this.options.member, holdsVersion };
    const known = control.state.members.get(member.id);
    if (known === undefined || control.group.lead === 0) return;
    const isSame = JSON.stringify(known.addresses) === JSON.stringify(member.addresses);
    const isKnown =
      known.zone === member.zone && known.version === member.version && known.name === member.name;
    const isMigrationKnown = (known.isMigrating ?? false) === (member.isMigrating ?? false);
    const isHoldKnown = known.holdsVersion === holdsVersion;
    if (known.state !== 'down' && isSame && isKnown && isMigrationKnown && isHoldKnown) return;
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
    const { partitions, control } = this.options;
    const groups = [...partitions.entries()];
    const open = new Set(partitions.keys());
    for (const partition of this.#leadsSinceMs.keys())
      if (!open.has(partition)) this.#leadsSinceMs.delete(partition);
    if (control.state.copies?.isFullyReplicated === false || control.state.hasRestoredBlocks)
      return this.#moveConcurrently(groups);
    const readLagging = async (): Promise<NodeId[]> => {
      // An unresponsive group must not block the others.
      const behind = groups.map(([, group]) => membersBehind(group, this.options).catch(() => []));
      return (await Promise.all(behind)).flat();
    };
    let lagging: Promise<NodeId[]> | undefined;
    for (const [partition, group] of groups) {
      const step = await this.#move(partition, group, { findLagging: () => (lagging ??= readLagging()) });
      // The next partition waits until this partition's new member has caught up.
      if (step === 'wait' || step === 'lead') return;
    }
  }

  /** Starts a move for each group that has none in flight. The next pass retries a step that failed. */
  #moveConcurrently(groups: readonly (readonly [number, MovedGroup])[]): void {
    for (const [partition, group] of groups) {
      if (this.#moving.has(partition)) continue;
      this.#moving.add(partition);
      const done = (): void => void this.#moving.delete(partition);
      this.#move(partition, group, {}).then(done, done);
    }
  }

  /** Performs a group's steps until it has converged or must wait. */
  async #move(partition: number, group: MovedGroup, extra: MoveOptions): ReturnType<typeof moveGroup> {
    const mover = new PartitionMover(this.options.control, partition, group);
    for (;;) {
      const keepsLeader = !this.#hasLedForHoldDown(partition, group) && !this.#isInMaintenance;
      const options = { ...this.options, ...extra, keepsLeader };
      const step = await mover.step(options);
      if (step === undefined && group.isLeader) await mover.report();
      if (step === undefined || step === 'wait' || step === 'lead') return step;
    }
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
}
