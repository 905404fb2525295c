/** The initial membership of a Raft group, and the membership changes that its leader makes. */
import { confStateOf, type ConfState, type NodeId, type ProgressState } from '@ringwatch/raft';
import type { InitialCluster } from './control-state.ts';
import { nextStep, type MoveStep } from './partition-move.ts';

/** A Raft group on this node, such as a `ThreadGroup` of `@ringwatch/raft-node`. */
export interface MovedGroup {
  readonly isLeader: boolean;
  readonly lead: NodeId;
  readonly term: number;
  readonly members: ConfState | undefined;
  /** Returns the replication progress of each member. Only the leader knows it. */
  readonly status: () => Promise<GroupProgress>;
  readonly changeMembers: (change: MemberChange) => Promise<unknown>;
  readonly transferLeadership: (to: NodeId) => Promise<void>;
}

export interface GroupProgress {
  readonly hardState: { readonly commit: number };
  readonly progress: readonly {
    readonly id: NodeId;
    readonly match: number;
    readonly state: ProgressState;
    readonly isActive: boolean;
  }[];
}

export interface MemberChange {
  readonly kind: 'v1';
  readonly type: 'ConfChangeAddLearnerNode' | 'ConfChangeAddNode' | 'ConfChangeRemoveNode';
  readonly nodeId: NodeId;
}

const CHANGES: Partial<Readonly<Record<MoveStep['kind'], MemberChange['type']>>> = {
  add: 'ConfChangeAddLearnerNode',
  demote: 'ConfChangeAddLearnerNode',
  promote: 'ConfChangeAddNode',
  remove: 'ConfChangeRemoveNode',
};

export interface MoveOptions {
  /**
   * The maximum lag, in entries, at which a member may get a vote or leadership. The default of 16 exceeds
   * the entries in flight under load, but is small enough not to delay writers.
   */
  readonly lagMax?: number;
  /** Members that currently get neither a vote nor leadership. */
  readonly busy?: ReadonlySet<NodeId>;
  /** Returns further such members. It queries the Raft thread, so a converged group does not call it. */
  readonly findLagging?: () => Promise<readonly NodeId[]>;
  /**
   * If true (default), a leader that remains a voter keeps leading. Otherwise the first wanted voter leads.
   */
  readonly keepsLeader?: boolean;
}

const LAG_MAX = 16;
const NONE: ReadonlySet<NodeId> = new Set();

/** Returns a group's initial membership on `self`, or undefined if `self` joined later and must be added. */
export function initialGroupMembers(
  { members }: InitialCluster,
  self: NodeId,
  voters: readonly NodeId[],
): ConfState | undefined {
  const founders = members.map((_, i) => i + 1);
  const learners = founders.filter((id) => !voters.includes(id));
  return founders.includes(self) ? confStateOf(voters, learners) : undefined;
}

/**
 * If this node leads the group, performs the next step towards the voters `wanted`, with the rest of `all` as
 * learners.
 * @returns the kind of step, or undefined if the group has converged or another node leads.
 */
export async function moveGroup(
  group: MovedGroup,
  wanted: readonly NodeId[],
  all: readonly NodeId[],
  { lagMax = LAG_MAX, busy: unfit = NONE, findLagging, keepsLeader = true }: MoveOptions = {},
): Promise<MoveStep['kind'] | undefined> {
  const { members, lead: leader } = group;
  if (!group.isLeader || members === undefined || wanted.length === 0) return undefined;
  const following = all.filter((id) => !wanted.includes(id));
  const isLed = keepsLeader || wanted[0] === leader;
  if (isLed && isSame(members.voters, wanted) && isSame(members.learners, following)) return undefined;
  const busy = unfit.union(new Set(await findLagging?.()));
  const status = await group.status();
  const isCaughtUp = (id: NodeId): boolean => !busy.has(id) && isCaughtUpIn(status, id, lagMax);
  const order =
    keepsLeader && wanted.includes(leader) ? [leader, ...wanted.filter((id) => id !== leader)] : wanted;
  const step = nextStep(order, { leader, ...members, isCaughtUp }, following);
  if (step === undefined) return undefined;
  const type = CHANGES[step.kind];
  if (type !== undefined) await group.changeMembers({ kind: 'v1', type, nodeId: step.id });
  else if (step.kind === 'lead') await group.transferLeadership(step.id);
  return step.kind;
}

/** Whether a member replicates the log, and lags by at most `lagMax` entries. */
export function isCaughtUpIn({ progress, hardState }: GroupProgress, id: NodeId, lagMax = LAG_MAX): boolean {
  const member = progress.find((one) => one.id === id);
  const isFollowing = member?.isActive === true && member.state === 'StateReplicate';
  return isFollowing && hardState.commit - member.match <= lagMax;
}

/** Returns the active members that lag by more than `lagMax` entries in a group that this node leads. */
export async function membersBehind(
  group: MovedGroup,
  { lagMax = LAG_MAX }: MoveOptions = {},
): Promise<readonly NodeId[]> {
  if (!group.isLeader) return [];
  const { progress, hardState } = await group.status();
  const behind = progress.filter(({ isActive, match }) => isActive && hardState.commit - match > lagMax);
  return behind.map(({ id }) => id);
}

/** Whether two lists have the same ids, in any order. */
export function isSame<Id>(ids: readonly Id[], others: readonly Id[] = []): boolean {
  return ids.length === others.length && ids.every((id) => others.includes(id));
}
