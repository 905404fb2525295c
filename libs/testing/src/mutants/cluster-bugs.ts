/** Bugs planted in what works for a cluster: how its members and their partitions change. */
import type { PlantedBug } from './planted-bug.ts';

const MOVE = 'libs/cluster/src/partition-move.ts';
const MOVES = 'libs/cluster/src/group-moves.ts';
const WORK = 'libs/cluster/src/cluster-work.ts';
const STATE = 'libs/cluster/src/control-state.ts';
const DUTIES = 'libs/cluster/src/duties.ts';
const DETECTOR = 'libs/cluster/src/failure-detector.ts';

export const CLUSTER_BUGS: readonly PlantedBug[] = [
  {
    id: 'M1',
    title: 'a learner gets its vote before it has caught up',
    why: 'A majority may wait for a member that has nothing.',
    edits: [
      {
        file: MOVES,
        find: 'return isFollowing && !busy.has(id) && hardState.commit - member.match <= lagMax;',
        replace: 'return true;',
      },
    ],
  },
  {
    id: 'M2',
    title: 'members go before others have come',
    why: 'There are fewer replicas meanwhile.',
    edits: [
      {
        file: MOVE,
        find: 'if (missing !== undefined) return',
        replace: 'if (missing !== undefined && voters.length < 3) return',
      },
    ],
  },
  {
    id: 'M3',
    title: 'one member is enough to find another one down',
    why: 'One that hears badly itself has partitions moved.',
    edits: [
      { file: DETECTOR, find: 'silences.length > witnesses.length / 2', replace: 'silences.length > 0' },
    ],
  },
  {
    id: 'M4',
    title: 'a newcomer is down before it was ever looked for',
    why: 'It is given partitions and loses them again.',
    edits: [
      {
        file: DETECTOR,
        find: 'Math.max(this.#heardMs(witness, id, nowMs), this.#sinceMs.get(id) as number)',
        replace: 'this.#heardMs(witness, id, nowMs)',
      },
      {
        file: DETECTOR,
        find: 'this.#unknownSinceMs.get(pair) ?? atMs - (silence as number)',
        replace: 'atMs - (silence ?? Infinity)',
      },
    ],
  },
  {
    id: 'M5',
    title: 'newcomers hold nothing, even where a replica is missing',
    why: 'Sets shrink when a member leaves soon after others have joined.',
    edits: [
      {
        file: DUTIES,
        find: 'const all = isShort ? members.map(taken) : members;',
        replace: 'const all = members;',
      },
    ],
  },
  {
    id: 'M6',
    title: 'the epoch of a map is not looked at',
    why: 'A leader that was deposed replaces the map of its successor.',
    edits: [{ file: STATE, find: 'if (epoch !== this.#map.epoch + 1)', replace: 'if (epoch < 0)' }],
  },
  {
    id: 'M7',
    title: 'a member is forgotten while it holds partitions',
    why: 'Its replicas are removed before others have taken over.',
    edits: [
      {
        file: STATE,
        find: 'if (this.holders.has(id)) return',
        replace: 'if (false) return',
      },
      { file: DUTIES, find: 'if (isOver && !holders.has(id))', replace: 'if (isOver)' },
    ],
  },
  {
    id: 'M8',
    title: 'where a partition is does not reach the control group',
    why: 'Members that leave are never forgotten.',
    edits: [
      {
        file: WORK,
        find: 'if (versionFor(entry) <= state.clusterVersion) await',
        replace: 'if (versionFor(entry) > state.clusterVersion) await',
      },
    ],
  },
  {
    id: 'M9',
    title: 'numbers of forgotten members are given again',
    why: 'Two brokers vote under one number.',
    edits: [
      {
        file: STATE,
        find: 'this.#members.delete(id);',
        replace:
          'this.#nextNodeId = (this.#members.get(id) as ClusterMember).nodeId; this.#members.delete(id);',
      },
    ],
  },
  {
    id: 'M10',
    title: 'the control group hears of a vote only after it was given',
    why: 'A member that leaves just then is forgotten: the others do not reach it, and its vote counts.',
    edits: [
      {
        file: WORK,
        find: 'if (group.isLeader && rising.length > 0) await',
        replace: 'if (false) await',
      },
    ],
  },
  {
    id: 'M11',
    title: 'a member that is down keeps its vote in the control group',
    why: 'After one machine was replaced, the loss of a second one leaves the group without a quorum.',
    edits: [{ file: DUTIES, find: 'Math.max(up.length, CONTROL_VOTERS_MIN)', replace: 'members.length' }],
  },
];
