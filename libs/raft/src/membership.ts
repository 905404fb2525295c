/**
 * Computes the configuration that results from a membership change (Raft thesis §4). The functions are pure,
 * so a rejected change has no effect. Their error messages match etcd's, which the conformance scenarios
 * require.
 *
 * 1. A configuration has at least one voter, except the empty configuration of a node that has not joined.
 * 2. Voters and learners are disjoint, in both halves of a joint configuration.
 * 3. An outgoing voter that is being demoted stays in `learnersNext` until the joint configuration is left.
 */
import { assert, Fault } from '@ringwatch/kernel';
import {
  asV2,
  entersJoint,
  leavesJoint,
  type ConfChange,
  type ConfChangeSingle,
  type ConfChangeV2,
} from './conf-change.ts';
import { EMPTY_CONF_STATE, NONE, type ConfState, type NodeId } from './message.ts';

/** The next configuration. `fresh` lists the nodes whose replication progress starts from scratch. */
export interface MembershipChange {
  readonly confState: ConfState;
  readonly fresh: ReadonlySet<NodeId>;
}

interface Draft {
  readonly voters: Set<NodeId>;
  readonly votersOutgoing: Set<NodeId>;
  readonly learners: Set<NodeId>;
  readonly learnersNext: Set<NodeId>;
  autoLeave: boolean;
  readonly tracked: Set<NodeId>;
  readonly fresh: Set<NodeId>;
}

/**
 * Applies `change` as a simple change, or enters or leaves a joint configuration, as the change specifies.
 * @throws {Fault} `failed_precondition` if the change is invalid.
 */
export function changeMembership(confState: ConfState, change: ConfChange | ConfChangeV2): MembershipChange {
  const v2 = asV2(change);
  if (leavesJoint(v2)) return leaveJoint(confState);
  const joint = entersJoint(v2);
  return joint === undefined
    ? changeSimply(confState, v2.changes)
    : enterJoint(confState, v2.changes, joint.autoLeave);
}

/** Changes at most one voter, and any learners. @throws {Fault} `failed_precondition`. */
export function changeSimply(confState: ConfState, changes: readonly ConfChangeSingle[]): MembershipChange {
  if (isJoint(confState)) throw invalidChange("can't apply simple config change in joint config");
  const draft = draftOf(confState);
  applyAll(draft, changes);
  const left = confState.voters.filter((id) => !draft.voters.has(id)).length;
  const joined = draft.voters.size - (confState.voters.length - left);
  if (left + joined > 1) throw invalidChange('more than one voter changed without entering joint config');
  return finished(draft);
}

/**
 * Enters a joint configuration, which needs quorums of both the old and the new voters.
 * @throws {Fault} `failed_precondition` if the change is invalid.
 */
export function enterJoint(
  confState: ConfState,
  changes: readonly ConfChangeSingle[],
  autoLeave: boolean,
): MembershipChange {
  if (isJoint(confState)) throw invalidChange('config is already joint');
  if (confState.voters.length === 0) throw invalidChange("can't make a zero-voter config joint");
  const draft = draftOf(confState);
  for (const id of confState.voters) draft.votersOutgoing.add(id);
  applyAll(draft, changes);
  draft.autoLeave = autoLeave;
  return finished(draft);
}

/**
 * Leaves a joint configuration, so that only the new voters form the quorum.
 * @throws {Fault} `failed_precondition` if the configuration is not joint.
 */
export function leaveJoint(confState: ConfState): MembershipChange {
  if (!isJoint(confState)) throw invalidChange("can't leave a non-joint config");
  const draft = draftOf(confState);
  for (const id of draft.learnersNext) draft.learners.add(id);
  draft.learnersNext.clear();
  draft.votersOutgoing.clear();
  draft.autoLeave = false;
  return finished(draft);
}

export function isJoint(confState: ConfState): boolean {
  return confState.votersOutgoing.length > 0;
}

/** Returns the ids of all voters and learners, in ascending order. */
export function memberIds(confState: ConfState): NodeId[] {
  const { voters, votersOutgoing, learners, learnersNext } = confState;
  return ascending(new Set([...voters, ...votersOutgoing, ...learners, ...learnersNext]));
}

/** Returns `confState` with sorted, deduplicated ids, as the other functions in this file expect. */
export function normalized(confState: ConfState): ConfState {
  return finished(draftOf(confState)).confState;
}

function applyAll(draft: Draft, changes: readonly ConfChangeSingle[]): void {
  for (const { type, nodeId } of changes) {
    // An application may cancel a change by setting its node id to NONE.
    if (nodeId === NONE) continue;
    switch (type) {
      case 'ConfChangeAddNode':
        makeVoter(draft, nodeId);
        break;
      case 'ConfChangeAddLearnerNode':
        makeLearner(draft, nodeId);
        break;
      case 'ConfChangeRemoveNode':
        remove(draft, nodeId);
        break;
      case 'ConfChangeUpdateNode':
        break;
    }
  }
  if (draft.voters.size === 0) throw invalidChange('removed all voters');
}

function makeVoter(draft: Draft, id: NodeId): void {
  track(draft, id);
  draft.learners.delete(id);
  draft.learnersNext.delete(id);
  draft.voters.add(id);
}

function makeLearner(draft: Draft, id: NodeId): void {
  track(draft, id);
  if (draft.learners.has(id)) return;
  draft.voters.delete(id);
  if (draft.votersOutgoing.has(id)) draft.learnersNext.add(id);
  else draft.learners.add(id);
}

function remove(draft: Draft, id: NodeId): void {
  draft.voters.delete(id);
  draft.learners.delete(id);
  draft.learnersNext.delete(id);
  if (draft.votersOutgoing.has(id)) return;
  draft.tracked.delete(id);
  draft.fresh.delete(id);
}

function track(draft: Draft, id: NodeId): void {
  if (draft.tracked.has(id)) return;
  draft.tracked.add(id);
  draft.fresh.add(id);
}

function draftOf(confState: ConfState): Draft {
  return {
    voters: new Set(confState.voters),
    votersOutgoing: new Set(confState.votersOutgoing),
    learners: new Set(confState.learners),
    learnersNext: new Set(confState.learnersNext),
    autoLeave: confState.autoLeave,
    tracked: new Set(memberIds(confState)),
    fresh: new Set(),
  };
}

function finished(draft: Draft): MembershipChange {
  const confState = {
    voters: ascending(draft.voters),
    votersOutgoing: ascending(draft.votersOutgoing),
    learners: ascending(draft.learners),
    learnersNext: ascending(draft.learnersNext),
    autoLeave: draft.autoLeave,
  };
  checkInvariants(draft);
  return { confState, fresh: draft.fresh };
}

function checkInvariants({ voters, votersOutgoing, learners, learnersNext, autoLeave }: Draft): void {
  for (const id of learners) {
    assert(!voters.has(id) && !votersOutgoing.has(id), `node ${id} is both a learner and a voter`);
  }
  for (const id of learnersNext) {
    assert(votersOutgoing.has(id), `node ${id} is in learnersNext but is not an outgoing voter`);
  }
  assert(votersOutgoing.size > 0 || !autoLeave, 'autoLeave requires a joint configuration');
}

function ascending(ids: ReadonlySet<NodeId>): NodeId[] {
  return [...ids].sort((a, b) => a - b);
}

function invalidChange(message: string): Fault {
  return new Fault('failed_precondition', message);
}

/** Builds a non-joint configuration, for example to bootstrap a group. */
export function confStateOf(voters: readonly NodeId[], learners: readonly NodeId[] = []): ConfState {
  return normalized({ ...EMPTY_CONF_STATE, voters, learners });
}
