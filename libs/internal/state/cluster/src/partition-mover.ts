/**
 * Moves the Raft groups that this broker leads towards the partition map.
 *
 * 1. A member is added only after it has recorded its copy. Additions and promotions are recorded in the
 *    control group before they happen, so a copy is never released while its member may be in the group.
 * 2. A new copy gets a vote once it is complete, or as soon as its log has caught up if a voter is down.
 * 3. A member that lost its assignment stays a learner for as long as its copy is needed.
 * 4. Partitions move independently. Their targets bound the number of concurrent moves.
 *
 * Tested by the simulation in libs/internal/testing/src/cluster-simulation.
 */
import type { NodeId } from '@ringwatch/raft';
import type { ControlPort } from './control-port.ts';
import type { ControlState } from './control-state.ts';
import type { CopyTable } from './copy-table.ts';
import { readiestFirst } from './duties.ts';
import { isSame, moveGroup, type MovedGroup, type MoveOptions } from './group-moves.ts';
import type { MoveStep } from './partition-move.ts';

type Step = MoveStep['kind'] | undefined;

/** The members about to be added to a group, or promoted in it. */
interface Upcoming {
  readonly added?: readonly NodeId[];
  readonly rising?: readonly NodeId[];
}

export class PartitionMover {
  constructor(
    private readonly control: Pick<ControlPort, 'state' | 'propose'>,
    private readonly partition: number,
    private readonly group: MovedGroup,
  ) {}

  /** Performs the next step, if this broker leads the group. Returns undefined once it has converged. */
  async step(options: MoveOptions): Promise<Step> {
    const { control, partition, group } = this;
    const { state } = control;
    const { copies } = state;
    if (!group.isLeader || group.members === undefined || copies === undefined) return undefined;
    const { voters, learners } = group.members;
    const wanted = votersOf(state, partition);
    const settleLeader = (): Promise<Step> => {
      const staying = new Set([...wanted.filter((id) => voters.includes(id)), ...voters]);
      return moveGroup(group, [...staying], [...voters, ...learners], options);
    };
    if (state.arePaused) return settleLeader();
    const holders = [...copies.of(partition).keys()].filter((id) => copies.isNeeded(partition, id));
    const needed = nodesOf(state, holders);
    const surplus = learners.find((id) => !needed.includes(id));
    if (surplus !== undefined) {
      await group.changeMembers({ kind: 'v1', type: 'ConfChangeRemoveNode', nodeId: surplus });
      return 'remove';
    }
    const added = needed.filter((id) => !voters.includes(id) && !learners.includes(id));
    const rising = wanted.filter((id) => !voters.includes(id) && needed.includes(id));
    if (added.length + rising.length > 0) await this.report({ added, rising });
    if (added[0] !== undefined) {
      await group.changeMembers({ kind: 'v1', type: 'ConfChangeAddLearnerNode', nodeId: added[0] });
      return 'add';
    }
    // No voter leaves while an assigned member has yet to start its copy.
    const started = wanted.filter((id) => needed.includes(id) || voters.includes(id));
    const target = started.length === wanted.length ? wanted : [...new Set([...started, ...voters])];
    const busy = new Set([...(options.busy ?? []), ...this.#unfitToVote(copies, voters)]);
    const step = await moveGroup(group, target, needed, { ...options, busy });
    // A long copy must not delay a leadership transfer.
    return step === 'wait' ? ((await settleLeader()) ?? step) : step;
  }

  /** Records the group's members in the control group, unless the record is current. */
  async report({ added = [], rising: next = [] }: Upcoming = {}): Promise<void> {
    const { partition, group, control } = this;
    const { state } = control;
    const { members, term } = group;
    const known = state.placements[partition];
    if (members === undefined || known === undefined) return;
    const replicas = idsOf(state, members.voters);
    const learners = idsOf(state, [...members.learners, ...added]);
    const rising = idsOf(state, next);
    const hasOnlyVoters = isSame([...state.copiesOf(partition).keys()], replicas);
    const areLearnersKnown =
      (known.learners !== undefined || hasOnlyVoters) && isSame(learners, known.learners);
    const isKnown = areLearnersKnown && isSame(replicas, known.replicas) && isSame(rising, known.rising);
    // A delayed entry of an earlier leader could overwrite the record, so a change needs one of this term.
    if (isKnown && (added.length + rising.length === 0 || known.term === term)) return;
    const placement = { kind: 'moved', partition, term, replicas, learners } as const;
    await control.propose(rising.length === 0 ? placement : { ...placement, rising });
  }

  /** Returns the members whose copy is in progress, unless the group needs their votes now. */
  #unfitToVote(copies: CopyTable, voters: readonly NodeId[]): readonly NodeId[] {
    const { state } = this.control;
    const up = idsOf(state, voters).filter((id) => state.members.get(id)?.state !== 'down');
    if (up.length < (state.map.replicas[this.partition]?.length ?? 0)) return [];
    const copying = Array.from(copies.of(this.partition)).filter(([, copy]) => copy === 'copying');
    const ids = copying.map(([id]) => id);
    return nodesOf(state, ids).filter((id) => !voters.includes(id));
  }
}

function idsOf({ members }: ControlState, nodes: readonly NodeId[]): readonly string[] {
  const ids: string[] = [];
  for (const { id, nodeId } of members.values()) if (nodes.includes(nodeId)) ids.push(id);
  return ids;
}

function nodesOf({ members }: ControlState, ids: readonly string[]): readonly NodeId[] {
  return ids.flatMap((id) => members.get(id)?.nodeId ?? []);
}

/** Returns the nodes that should be voters of a partition, the preferred leader first. */
function votersOf({ map, members }: ControlState, partition: number): readonly NodeId[] {
  const wanted = (map.replicas[partition] ?? []).flatMap((id) => members.get(id) ?? []);
  return readiestFirst(wanted).map(({ nodeId }) => nodeId);
}
