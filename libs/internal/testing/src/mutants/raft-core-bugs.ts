/** Bugs planted in the core: elections, commitment, membership, reads. */
import type { PlantedBug } from './planted-bug.ts';

export const CORE_BUGS: readonly PlantedBug[] = [
  {
    id: '1',
    title: 'a leader commits entries of an older term by counting replicas',
    why: 'Figure 8 of the Raft paper: the next leader may lack them. LogCabin #44, PySyncObj #169.',
    expected: { violation: /could be elected without it/ },
    edits: [
      {
        file: 'libs/raft/src/log.ts',
        find: 'if (index <= this.committed || !this.matches(index, term)) return false;',
        replace: 'if (index <= this.committed || term === 0) return false;',
      },
    ],
  },
  {
    id: '2',
    title: 'a leader counts its own entry before it is durable',
    why: 'The majority is one disk short, so a crash can lose an acknowledged entry. etcd #14370.',
    expected: { violation: /which is not durable on a majority/, seed: 2 },
    edits: [
      {
        file: 'libs/raft/src/raft.ts',
        find: 'this.send(ack); return true;',
        replace: `const own = this.tracker.get(this.id);
          own?.acknowledged(ack.index);
          this.send(ack);
          this.log.maybeCommit(this.tracker.committed(), this.term);
          return true;`,
      },
    ],
  },
  {
    id: '3',
    title: 'a second membership change is accepted before the first is applied',
    why: 'Two single-server changes can yield disjoint majorities. raft-dev 2015, hydro #3192.',
    expected: { violation: /scenario interaction\/second_change_while_pending\.txt/ },
    edits: [
      {
        file: 'libs/raft/src/proposal.ts',
        find: "if (raft.pendingConfIndex > raft.log.applied) return 'pending';",
        replace: '',
      },
    ],
  },
  {
    id: '7',
    title: 'a node that installs a snapshot keeps its old membership',
    why: 'It computes majorities from an obsolete configuration. openraft #1808.',
    expected: { violation: /the members are .* expected /, seed: 2 },
    edits: [{ file: 'libs/raft/src/follower.ts', find: 'raft.adopt(snapshot.confState);', replace: '' }],
  },
  {
    id: '9',
    title: 'a leader serves reads without confirming its leadership',
    why: 'A deposed leader serves stale data. etcd #741, Consul, Xraft #40.',
    expected: { violation: /a read that began after \d+ was committed was served at/, seed: 26 },
    edits: [
      {
        file: 'libs/raft/src/leader-reads.ts',
        find: '|| holdsLease(raft)) {',
        replace: '|| raft.isLeader()) {',
      },
    ],
  },
  {
    id: 'any-reader',
    title: "a follower's read request confirms the leader, whatever the number of voters",
    why: 'A deposed leader and one follower in a minority serve stale data.',
    expected: { violation: /a read that began after \d+ was committed was served at/, seed: 394 },
    edits: [
      {
        file: 'libs/raft/src/leader-reads.ts',
        find: 'return committedIndex(tracker.confState, { ackedIndex }) > 0;',
        replace: 'return reader !== NONE || committedIndex(tracker.confState, { ackedIndex }) > 0;',
      },
    ],
  },
  {
    id: '10',
    title: 'a new leader serves reads before it has committed in its term',
    why: 'Its commit index may lag behind what the previous leader acknowledged. etcd #7331, TiKV #6340.',
    expected: { violation: /a read that began after \d+ was committed was served at/ },
    edits: [
      {
        file: 'libs/raft/src/leader-reads.ts',
        find: 'if (!raft.hasCommittedInTerm) raft.earlyReads.push(message); else startRead(raft, message);',
        replace: 'startRead(raft, message);',
      },
    ],
  },
  {
    id: '11',
    title: 'responses to earlier heartbeats confirm later reads',
    why: 'They prove leadership before the read arrived, not after. etcd #20418, #21399.',
    expected: { violation: /a read that began after \d+ was committed was served at/, seed: 240 },
    edits: [
      {
        file: 'libs/raft/src/leader-reads.ts',
        find: 'raft.reads.ack(from, readRound, raft.id,',
        replace: 'raft.reads.ack(from, Math.max(readRound, raft.reads.open), raft.id,',
      },
    ],
  },
  {
    id: '18',
    title: 'a disk acknowledgement from an old term is accepted',
    why: [
      'The entry was truncated and rewritten meanwhile, so it looks the same but is not durable.',
      'The driver delivers acknowledgements in write order, so only a scenario finds this bug.',
    ].join(' '),
    expected: { violation: /scenario interaction\/late_write_of_old_term\.txt/ },
    edits: [
      {
        file: 'libs/raft/src/step.ts',
        find: '// Entries of an earlier term',
        replace: 'if (message.index !== 0) raft.log.unstable.stableTo(message.index, message.logTerm); //',
      },
    ],
  },
  {
    id: '20',
    title: 'a stale append truncates later entries',
    why: 'Acknowledged entries disappear temporarily. PySyncObj #166, RaftOS #25, WRaft #118.',
    expected: { violation: /which is not durable on a majority/, seed: 6 },
    edits: [
      {
        file: 'libs/raft/src/log.ts',
        find: 'if (known < entries.length) this.append(known === 0 ? entries : entries.slice(known));',
        replace: 'if (known <= entries.length) this.append(entries);',
      },
    ],
  },
  {
    id: 'old-vote',
    title: 'votes of an earlier term are counted',
    why: 'The voters may have voted for another node since, which gives two leaders in one term.',
    expected: { violation: /scenario interaction\/vote_of_earlier_term\.txt/ },
    edits: [
      {
        file: 'libs/raft/src/step.ts',
        find: "case 'MsgHeartbeat': case 'MsgApp': // Notify the stale leader",
        replace: `case 'MsgVoteResp': stepRole(raft, message); return;
          case 'MsgHeartbeat': case 'MsgApp':
          // Notify the stale leader`,
      },
    ],
  },
  {
    id: 'old-answer',
    title: 'append responses from an earlier term are counted',
    why: 'Entries that the follower has since replaced are considered committed.',
    expected: { violation: /scenario interaction\/append_response_of_earlier_term\.txt/ },
    edits: [
      {
        file: 'libs/raft/src/step.ts',
        find: "case 'MsgHeartbeat': case 'MsgApp': // Notify the stale leader",
        replace: `case 'MsgAppResp': stepRole(raft, message); return;
          case 'MsgHeartbeat': case 'MsgApp':
          // Notify the stale leader`,
      },
    ],
  },
  {
    id: 'old-leader',
    title: 'a follower accepts a leader of an earlier term',
    why: 'It lets a deposed leader write into its log, and does not campaign against it.',
    expected: { violation: /scenario interaction\/heartbeat_of_earlier_term\.txt/ },
    edits: [
      {
        file: 'libs/raft/src/step.ts',
        find: "case 'MsgHeartbeat': case 'MsgApp': // Notify the stale leader",
        replace: `case 'MsgHeartbeat': case 'MsgApp': stepRole(raft, message); return;
          case 'MsgStorageApply':
          // Notify the stale leader`,
      },
    ],
  },
  {
    id: 'old-pre-vote',
    title: 'a pre-vote of a lower term gets no rejection',
    why: 'A node that was isolated never learns the new term, and campaigns for ever.',
    expected: { violation: /scenario interaction\/pre_vote_of_lower_term\.txt/ },
    edits: [
      {
        file: 'libs/raft/src/step.ts',
        find: 'rejection.reject = true; raft.send(rejection); return;',
        replace: 'rejection.reject = true; return;',
      },
    ],
  },
  {
    id: 'old-grant',
    title: 'a pre-vote granted for the current term is counted for the next one',
    why: 'This defeats pre-vote, which keeps an isolated node from disrupting the others.',
    expected: { violation: /scenario interaction\/stale_pre_vote_grant\.txt/ },
    edits: [
      {
        file: 'libs/raft/src/candidate.ts',
        find: '&& (message.reject || message.term > raft.term))',
        replace: ')',
      },
    ],
  },
  {
    id: 'lone-leader',
    title: 'a leader does not check that it still has a quorum',
    why: 'An isolated leader never steps down, and its clients wait forever. Thesis §6.2.',
    expected: { violation: /still leads group \d+ while isolated/, seed: 2 },
    edits: [
      {
        file: 'libs/raft/src/leader.ts',
        find: 'if (!raft.tracker.quorumActive()) raft.becomeFollower(raft.term, NONE);',
        replace: '',
      },
    ],
  },
];
