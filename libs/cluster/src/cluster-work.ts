/**
 * What each broker does for its cluster, turn by turn. The one that leads the control group looks after the
 * members; those that lead partitions bring them where they should be.
 *
 * 1. Each step follows from what is there: any broker goes on where another one stopped.
 * 2. One partition after the other; and a member that lacks much of any gets no vote yet and leads none: it
 *    would answer late.
 * 3. Every member follows every partition; those that the map names have a vote.
 * 4. The control group hears who gets a vote in a partition before that one has it: only members without one
 *    are forgotten, because the others do not connect to those any more.
 * 5. The first that the map names leads, once the present leader has done so for `holdDownMs`: one that comes
 *    and goes moves nothing. One in maintenance hands over at once, and leads again when it is over.
 *
 * Tested by the simulation in libs/testing/src/cluster-simulation.
 */
import type { Clock } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import { versionFor, type ControlEntry, type MemberProfile } from './control-entry.ts';
import type { ControlState } from './control-state.ts';
import { controlVotersOf, dutiesOf, HOLD_DOWN_MS, readiestFirst, type DutyOptions } from './duties.ts';
import { FailureDetector, type DetectorOptions, type Sight } from './failure-detector.ts';
import { isSame, membersBehind, moveGroup, type MovedGroup, type MoveOptions } from './group-moves.ts';

/** The control group, as this broker reaches it. */
export interface ControlPort {
  readonly state: ControlState;
  readonly group: MovedGroup;
  /** The time of the entries that this broker proposes, Unix milliseconds. */
  readonly timeMs: () => number;
  /** Changes the cluster, by way of its leader. Rejects when nothing has changed, or none knows. */
  readonly propose: (entry: ControlEntry) => Promise<void>;
}

export interface WorkOptions extends DetectorOptions, DutyOptions, MoveOptions {
  /** This broker, as it is now. */
  readonly member: MemberProfile;
  readonly control: ControlPort;
  /** By partition. */
  readonly partitions: readonly MovedGroup[];
  /** What members said last of whom they hear, by their ids; this one included. */
  readonly sights: () => ReadonlyMap<string, Sight>;
  readonly clock: Clock;
}

export class ClusterWork {
  /** While this broker leads the control group. */
  #detector: FailureDetector | undefined;
  /** Since when this broker leads each partition, monotonic; by partition. */
  readonly #leadsSinceMs = new Map<number, number>();

  constructor(private readonly options: WorkOptions) {}

  /** Does what is due. Rejects when something has to wait: the next turn tries again. */
  async turn(): Promise<void> {
    await this.#introduce();
    await this.#lookAfterMembers();
    await this.#movePartitions();
  }

  /** A member that has come back, or moved, says so. */
  async #introduce(): Promise<void> {
    const { member, control } = this.options;
    const known = control.state.members.get(member.id);
    if (known === undefined || control.group.lead === 0) return;
    const isSame = JSON.stringify(known.addresses) === JSON.stringify(member.addresses);
    const isKnown = known.zone === member.zone && known.version === member.version;
    const isMigrationKnown = (known.isMigrating ?? false) === (member.isMigrating ?? false);
    if (known.state !== 'down' && isSame && isKnown && isMigrationKnown) return;
    await control.propose({ kind: 'join', member });
  }

  async #lookAfterMembers(): Promise<void> {
    const { control, sights, clock } = this.options;
    if (!control.group.isLeader) {
      this.#detector = undefined;
      return;
    }
    const detector = (this.#detector ??= new FailureDetector(this.options));
    const silent = (): readonly string[] => {
      for (const [id, sight] of sights()) detector.report(id, sight);
      return detector.silent([...control.state.members.keys()], clock.monotonicMs());
    };
    for (const duty of dutiesOf(control.state, silent(), control.timeMs(), this.options)) {
      if (duty.kind === 'forget' && this.#isNeeded(duty.id)) continue;
      // One may have come back while another one was declared down.
      if (duty.kind === 'state' && !silent().includes(duty.id)) continue;
      await control.propose(duty);
    }
    const voters = controlVotersOf(control.state);
    const keepsLeader = !this.#isInMaintenance;
    // One that leaves has to hear of it until it is forgotten.
    const all = Array.from(control.state.members.values(), ({ nodeId }) => nodeId);
    await moveGroup(control.group, voters, all, { ...this.options, keepsLeader });
  }

  /** A member that leaves still decides for the control group. One that is down does so no more. */
  #isNeeded(id: string): boolean {
    const { state, group } = this.options.control;
    const member = state.members.get(id);
    return member?.state === 'leaving' && group.members?.voters.includes(member.nodeId) === true;
  }

  async #movePartitions(): Promise<void> {
    const { partitions } = this.options;
    // A group that does not answer holds up no other.
    const behind = partitions.map((group) => membersBehind(group, this.options).catch(() => []));
    const busy = new Set((await Promise.all(behind)).flat());
    for (const [partition, group] of partitions.entries()) {
      let step = await this.#step(partition, group, busy);
      while (step === 'add' || step === 'promote' || step === 'demote' || step === 'remove')
        step = await this.#step(partition, group, busy);
      // The next partition has its turn when this one's newcomer has caught up.
      if (step === 'wait' || step === 'lead') return;
      if (step === undefined && group.isLeader) await this.#tell(partition, group);
    }
  }

  async #step(partition: number, group: MovedGroup, busy: ReadonlySet<NodeId>): ReturnType<typeof moveGroup> {
    const { state } = this.options.control;
    const keepsLeader = !this.#leadsForLong(partition, group) && !this.#isInMaintenance;
    const options = { ...this.options, busy, keepsLeader };
    const wanted = votersOf(state, partition);
    const { voters, learners } = group.members ?? { voters: wanted, learners: [] };
    if (!state.arePaused) {
      const rising = wanted.filter((id) => !voters.includes(id));
      if (group.isLeader && rising.length > 0) await this.#tell(partition, group, rising);
      return moveGroup(group, wanted, stayingIn(state), options);
    }
    const staying = [...wanted.filter((id) => voters.includes(id)), ...voters];
    return moveGroup(group, [...new Set(staying)], [...voters, ...learners], options);
  }

  get #isInMaintenance(): boolean {
    const { member, control } = this.options;
    return control.state.members.get(member.id)?.inMaintenance === true;
  }

  #leadsForLong(partition: number, { isLeader }: MovedGroup): boolean {
    const { clock, holdDownMs = HOLD_DOWN_MS } = this.options;
    const nowMs = clock.monotonicMs();
    if (!isLeader) this.#leadsSinceMs.delete(partition);
    else if (!this.#leadsSinceMs.has(partition)) this.#leadsSinceMs.set(partition, nowMs);
    return nowMs - (this.#leadsSinceMs.get(partition) ?? nowMs) >= holdDownMs;
  }

  /** The control group hears where a partition is, and who gets a vote there next. */
  async #tell(partition: number, { members, term }: MovedGroup, next: readonly NodeId[] = []): Promise<void> {
    const { state, propose } = this.options.control;
    const known = state.places[partition];
    const replicas = idsOf(state, members?.voters ?? []);
    const rising = idsOf(state, next);
    // What an older leader said may yet be followed by what it says late.
    const isKnown = isSame(replicas, known?.replicas) && isSame(rising, known?.rising);
    if (isKnown && (rising.length === 0 || known?.term === term)) return;
    const told = { kind: 'moved', partition, term, replicas } as const;
    const entry = rising.length === 0 ? told : { ...told, rising };
    if (versionFor(entry) <= state.clusterVersion) await propose(entry);
  }
}

function idsOf({ members }: ControlState, nodes: readonly NodeId[]): readonly string[] {
  const found = Array.from(members.values()).filter(({ nodeId }) => nodes.includes(nodeId));
  return found.map(({ id }) => id);
}

/** Nodes that should vote in a partition, the one that should lead first. */
function votersOf({ map, members }: ControlState, partition: number): readonly number[] {
  const wanted = (map.replicas[partition] ?? []).flatMap((id) => members.get(id) ?? []);
  return readiestFirst(wanted).map(({ nodeId }) => nodeId);
}

/** Nodes of the members that do not leave. */
function stayingIn({ members }: ControlState): readonly number[] {
  return Array.from(members.values()).flatMap(({ state, nodeId }) => (state === 'leaving' ? [] : [nodeId]));
}
