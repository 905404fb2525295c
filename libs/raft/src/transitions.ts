/**
 * The role transitions that each message type may cause: figure 4 of the Raft paper, plus pre-candidates. The
 * compiler rejects a missing cell. transitions.isolated.spec.ts checks that random walks stay within the
 * table and cover all of it, and simulations use it as an invariant.
 *
 * 1. A node becomes a candidate or leader only by starting a campaign or by receiving a response that it
 *    requested. Any other message can at most make it a follower.
 * 2. A leader can only become a follower.
 * 3. One transition has no message: with `stepDownOnRemoval`, a leader steps down when it applies its
 *    removal.
 */
import type { MessageType, Role } from './message.ts';

const follower = 'StateFollower';
const preCandidate = 'StatePreCandidate';
const candidate = 'StateCandidate';
const leader = 'StateLeader';

/** The possible next roles, by current role and message type. Empty if the role never gets that type. */
export const TRANSITIONS: Readonly<Record<Role, Readonly<Record<MessageType, readonly Role[]>>>> = {
  StateFollower: {
    MsgHup: [follower, preCandidate, candidate],
    MsgBeat: [],
    MsgProp: [follower],
    MsgApp: [follower],
    MsgAppResp: [follower],
    MsgVote: [follower],
    MsgVoteResp: [follower],
    MsgSnap: [follower],
    MsgHeartbeat: [follower],
    MsgHeartbeatResp: [follower],
    MsgUnreachable: [follower],
    MsgSnapStatus: [follower],
    MsgCheckQuorum: [],
    MsgTransferLeader: [follower],
    MsgTimeoutNow: [follower, candidate],
    MsgReadIndex: [follower],
    MsgReadIndexResp: [follower],
    MsgPreVote: [follower],
    MsgPreVoteResp: [follower],
    MsgStorageAppend: [],
    MsgStorageAppendResp: [follower],
    MsgStorageApply: [],
    MsgStorageApplyResp: [follower],
    MsgForgetLeader: [follower],
  },
  StatePreCandidate: {
    MsgHup: [preCandidate],
    MsgBeat: [],
    MsgProp: [preCandidate],
    MsgApp: [preCandidate, follower],
    MsgAppResp: [preCandidate, follower],
    MsgVote: [preCandidate, follower],
    MsgVoteResp: [preCandidate, follower],
    MsgSnap: [preCandidate, follower],
    MsgHeartbeat: [preCandidate, follower],
    MsgHeartbeatResp: [preCandidate, follower],
    MsgUnreachable: [preCandidate],
    MsgSnapStatus: [preCandidate],
    MsgCheckQuorum: [],
    MsgTransferLeader: [preCandidate],
    MsgTimeoutNow: [preCandidate],
    MsgReadIndex: [preCandidate],
    MsgReadIndexResp: [preCandidate, follower],
    MsgPreVote: [preCandidate],
    MsgPreVoteResp: [preCandidate, candidate, follower],
    MsgStorageAppend: [],
    MsgStorageAppendResp: [preCandidate],
    MsgStorageApply: [],
    MsgStorageApplyResp: [preCandidate],
    MsgForgetLeader: [preCandidate],
  },
  StateCandidate: {
    MsgHup: [candidate, preCandidate],
    MsgBeat: [],
    MsgProp: [candidate],
    MsgApp: [candidate, follower],
    MsgAppResp: [candidate, follower],
    MsgVote: [candidate, follower],
    MsgVoteResp: [candidate, leader, follower],
    MsgSnap: [candidate, follower],
    MsgHeartbeat: [candidate, follower],
    MsgHeartbeatResp: [candidate, follower],
    MsgUnreachable: [candidate],
    MsgSnapStatus: [candidate],
    MsgCheckQuorum: [],
    MsgTransferLeader: [candidate],
    MsgTimeoutNow: [candidate],
    MsgReadIndex: [candidate],
    MsgReadIndexResp: [candidate, follower],
    MsgPreVote: [candidate],
    MsgPreVoteResp: [candidate, follower],
    MsgStorageAppend: [],
    MsgStorageAppendResp: [candidate],
    MsgStorageApply: [],
    MsgStorageApplyResp: [candidate],
    MsgForgetLeader: [candidate],
  },
  StateLeader: {
    MsgHup: [leader],
    MsgBeat: [leader],
    MsgProp: [leader],
    MsgApp: [leader, follower],
    MsgAppResp: [leader, follower],
    MsgVote: [leader, follower],
    MsgVoteResp: [leader, follower],
    MsgSnap: [leader, follower],
    MsgHeartbeat: [leader, follower],
    MsgHeartbeatResp: [leader, follower],
    MsgUnreachable: [leader],
    MsgSnapStatus: [leader],
    MsgCheckQuorum: [leader, follower],
    MsgTransferLeader: [leader],
    MsgTimeoutNow: [leader],
    MsgReadIndex: [leader],
    MsgReadIndexResp: [leader, follower],
    MsgPreVote: [leader],
    MsgPreVoteResp: [leader, follower],
    MsgStorageAppend: [],
    MsgStorageAppendResp: [leader],
    MsgStorageApply: [],
    MsgStorageApplyResp: [leader],
    MsgForgetLeader: [leader],
  },
};
