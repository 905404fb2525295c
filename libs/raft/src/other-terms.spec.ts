/**
 * Tests messages from other terms and unsolicited responses. Every message type is sent to every role, with
 * the field values that would do the most harm if the message were accepted.
 */
import { SeededRandom } from '@ringwatch/kernel/fake';
import { describe, expect, test } from 'vitest';
import { MemoryStorage } from './memory-storage.ts';
import { confStateOf } from './membership.ts';
import { newMessage, NONE, type Message, type MessageType, type Role } from './message.ts';
import { Raft } from './raft.ts';
import { step } from './step.ts';

const TERM = 5;
const LAST = 3;
const ROLES: readonly Role[] = ['StateFollower', 'StatePreCandidate', 'StateCandidate', 'StateLeader'];
const GUARDED = { preVote: true, checkQuorum: true } as const;
const PLAIN = { preVote: false, checkQuorum: false } as const;
type Options = typeof GUARDED | typeof PLAIN;

/** The peer message types that carry a term. */
const TYPES: readonly MessageType[] = [
  'MsgApp',
  'MsgAppResp',
  'MsgVote',
  'MsgVoteResp',
  'MsgSnap',
  'MsgHeartbeat',
  'MsgHeartbeatResp',
  'MsgTimeoutNow',
  'MsgReadIndexResp',
  'MsgPreVote',
  'MsgPreVoteResp',
];

/** Returns node 1 of three, which has had `role` in {@link TERM} for a few ticks. */
function nodeIn(role: Role, options: Options): Raft {
  const hasCampaigned = role === 'StateCandidate' || role === 'StateLeader';
  const storage = MemoryStorage.of(confStateOf([1, 2, 3]));
  storage.append([2, LAST].map((index) => ({ term: 2, index, type: 'EntryNormal', data: Buffer.from('x') })));
  storage.setHardState({ term: hasCampaigned ? TERM - 1 : TERM, vote: NONE, commit: 1 });
  const random = new SeededRandom(1);
  // Pre-vote is set as needed to reach the role. `options` is applied afterwards.
  const preVote = role === 'StatePreCandidate';
  const raft = new Raft({
    id: 1,
    electionTicks: 10,
    heartbeatTicks: 2,
    storage,
    random,
    ...options,
    preVote,
  });
  if (role === 'StateFollower') raft.becomeFollower(TERM, 3);
  else step(raft, newMessage('MsgHup', 1, 1));
  deliverOwnMessages(raft);
  if (role === 'StateLeader') step(raft, newMessage('MsgVoteResp', 2, 1, TERM));
  for (const id of [2, 3]) Object.assign(raft.tracker.get(id) ?? {}, { recentActive: false });
  Object.assign(raft.options, options);
  raft.electionElapsed = 3;
  expect([raft.role, raft.term]).toEqual([role, TERM]);
  sent(raft);
  return raft;
}

/** Delivers the node's messages to itself, as after a write: its own vote counts only once it is durable. */
function deliverOwnMessages(raft: Raft): void {
  for (const message of raft.messagesAfterAppend.splice(0)) if (message.to === 1) step(raft, message);
}

/** Removes and describes the node's outgoing messages. */
function sent(raft: Raft): string[] {
  const all = [...raft.messages.splice(0), ...raft.messagesAfterAppend.splice(0)];
  return all.map(({ type, to, term, reject }) => `${type} to ${to} of ${term}${reject ? ' rejected' : ''}`);
}

/** Captures all state that a message could change. */
function stateOf(raft: Raft): unknown {
  const { term, vote, role, lead, leadTransferee, electionElapsed, electionTimeout, log, tracker } = raft;
  return {
    node: [term, vote, role, lead, leadTransferee, electionElapsed, electionTimeout],
    log: [log.firstIndex, log.lastIndex, log.lastTerm, log.committed, log.unstable.snapshot],
    tally: tracker.tally(),
    progress: [2, 3].map((id) => Object.entries(tracker.get(id) ?? {})),
    reads: [raft.readStates.length, raft.reads.pending, raft.reads.confirmedTick, raft.earlyReads.length],
  };
}

/** Builds a message from node 2 that would change the node's state if its term were current. */
function messageOf(type: MessageType, term: number, reject: boolean): Message {
  const message = newMessage(type, 2, 1, term);
  Object.assign(message, { index: LAST, logTerm: 2, reject, readRound: 1_000 });
  // The commit index in a vote rejection is valid in any term, so it is left unset here.
  const carriesCommit = type === 'MsgVoteResp' || type === 'MsgPreVoteResp';
  if (!carriesCommit) message.commit = LAST;
  const entry = { term, index: LAST + 1, type: 'EntryNormal', data: Buffer.from('y') } as const;
  if (type === 'MsgApp' || type === 'MsgReadIndexResp') message.entries = [entry];
  const confState = confStateOf([2, 3]);
  if (type === 'MsgSnap') message.snapshot = { index: 100, term, confState, data: Buffer.alloc(0) };
  return message;
}

/** The expected responses to a stale message: only those that its sender needs in order to make progress. */
function responsesToStale(type: MessageType, { checkQuorum }: Options): string[] {
  if (type === 'MsgPreVote') return [`MsgPreVoteResp to 2 of ${TERM} rejected`];
  const isFromLeader = type === 'MsgApp' || type === 'MsgHeartbeat';
  return isFromLeader && checkQuorum ? [`MsgAppResp to 2 of ${TERM}`] : [];
}

const cases = [GUARDED, PLAIN].flatMap((options) =>
  ROLES.flatMap((role) =>
    TYPES.flatMap((type) => [false, true].map((reject) => ({ options, role, type, reject }))),
  ),
);

describe('a message of an earlier term', () => {
  test.each(cases)(
    'changes nothing: $type (reject $reject) to $role with $options',
    ({ options, role, type, reject }) => {
      for (const term of [1, TERM - 1]) {
        const raft = nodeIn(role, options);
        const before = stateOf(raft);
        step(raft, messageOf(type, term, reject));
        expect(stateOf(raft)).toEqual(before);
        expect(sent(raft)).toEqual(responsesToStale(type, options));
      }
    },
  );
});

describe('a message of a later term', () => {
  test.each(cases)(
    'makes the node a follower, except in a pre-vote or lease: $type (reject $reject) to $role with $options',
    ({ options, role, type, reject }) => {
      const raft = nodeIn(role, options);
      const before = stateOf(raft);
      step(raft, messageOf(type, TERM + 2, reject));
      const isInLease = options.checkQuorum && (role === 'StateFollower' || role === 'StateLeader');
      const isGrant = type === 'MsgPreVoteResp' && !reject;
      if (type === 'MsgPreVote' || isGrant || (type === 'MsgVote' && isInLease)) {
        if (!isGrant || role !== 'StatePreCandidate') expect(stateOf(raft)).toEqual(before);
        // A leader's log is one entry longer than the requester's, so the leader rejects.
        const granted = role === 'StateLeader' ? `${TERM} rejected` : `${TERM + 2}`;
        const response = type === 'MsgPreVote' && !isInLease ? [`MsgPreVoteResp to 2 of ${granted}`] : [];
        if (!isGrant) expect(sent(raft)).toEqual(response);
        return;
      }
      if (type === 'MsgTimeoutNow') {
        // Only the leader of that term sends MsgTimeoutNow, so the node starts an election.
        expect([raft.term, raft.role]).toEqual([TERM + 3, 'StateCandidate']);
        return;
      }
      const isFromLeader = type === 'MsgApp' || type === 'MsgHeartbeat' || type === 'MsgSnap';
      expect([raft.term, raft.role, raft.lead]).toEqual([TERM + 2, 'StateFollower', isFromLeader ? 2 : NONE]);
    },
  );
});

describe('an unsolicited response', () => {
  /** Positive responses that carry the node's term or, for a pre-vote, the next term. */
  const responses = [
    { type: 'MsgVoteResp', term: TERM, by: ['StateFollower', 'StatePreCandidate', 'StateLeader'] },
    { type: 'MsgPreVoteResp', term: TERM, by: ROLES },
    { type: 'MsgPreVoteResp', term: TERM + 1, by: ['StateFollower', 'StateCandidate', 'StateLeader'] },
    { type: 'MsgAppResp', term: TERM, by: ['StateFollower', 'StatePreCandidate', 'StateCandidate'] },
    { type: 'MsgHeartbeatResp', term: TERM, by: ['StateFollower', 'StatePreCandidate', 'StateCandidate'] },
  ] as const;
  test.each(responses.flatMap(({ type, term, by }) => by.map((role) => ({ type, term, role }))))(
    'changes nothing: $type of term $term to $role',
    ({ type, term, role }) => {
      for (const options of [GUARDED, PLAIN]) {
        const raft = nodeIn(role, options);
        const before = stateOf(raft);
        step(raft, messageOf(type, term, false));
        expect([stateOf(raft), sent(raft)]).toEqual([before, []]);
      }
    },
  );

  test.each([
    { type: 'MsgVoteResp', role: 'StateCandidate', term: TERM, becomes: 'StateLeader' },
    { type: 'MsgPreVoteResp', role: 'StatePreCandidate', term: TERM + 1, becomes: 'StateCandidate' },
  ] as const)(
    'differs from a solicited $type, which turns $role into $becomes',
    ({ type, role, term, becomes }) => {
      const raft = nodeIn(role, GUARDED);
      step(raft, newMessage(type, 2, 1, term));
      expect(raft.role).toBe(becomes);
    },
  );
});
