/** Bugs planted in cluster management: membership changes and partition placement. */
import type { PlantedBug } from './planted-bug.ts';

const MOVE = 'libs/cluster/src/partition-move.ts';
const MOVES = 'libs/cluster/src/group-moves.ts';
const WORK = 'libs/cluster/src/cluster-reconciler.ts';
const STATE = 'libs/cluster/src/control-state.ts';
const DUTIES = 'libs/cluster/src/duties.ts';
const DETECTOR = 'libs/cluster/src/failure-detector.ts';

export const CLUSTER_BUGS: readonly PlantedBug[] = [
  {
    id: 'M1',
    title: 'a learner is promoted before it has caught up',
    why: 'A quorum may depend on a member that has no data.',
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
    title: 'old replicas are removed before new ones are added',
    why: 'The partition is under-replicated in between.',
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
    title: 'a single member can mark another member down',
    why: 'One member with a bad network causes partitions to move.',
    edits: [
      { file: DETECTOR, find: 'silences.length > witnesses.length / 2', replace: 'silences.length > 0' },
    ],
  },
  {
    id: 'M4',
    title: 'a new member is marked down before it was ever probed',
    why: 'It is assigned partitions and loses them again.',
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
    title: 'new members get no partitions, even when a replica is missing',
    why: 'Replica sets shrink when a member leaves soon after others have joined.',
    edits: [
      {
        file: DUTIES,
        find: 'const all = isShort ? members.map(activateIfJoining) : members;',
        replace: 'const all = members;',
      },
    ],
  },
  {
    id: 'M6',
    title: 'the epoch of a map is not checked',
    why: 'A deposed leader overwrites the map of its successor.',
    edits: [{ file: STATE, find: 'if (epoch !== this.#map.epoch + 1)', replace: 'if (epoch < 0)' }],
  },
  {
    id: 'M7',
    title: 'a member is removed while it holds partitions',
    why: 'Its replicas are removed before others have taken over.',
    edits: [
      {
        file: STATE,
        find: 'if (this.holders.has(id)) return',
        replace: 'if (false) return',
      },
      { file: DUTIES, find: 'if (isRemovable && !holders.has(id))', replace: 'if (isRemovable)' },
    ],
  },
  {
    id: 'M8',
    title: 'partition placement is not published to the control group',
    why: 'Leaving members are never removed.',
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
    title: 'node IDs of removed members are reused',
    why: 'Two brokers vote under the same node ID.',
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
    title: 'the control group learns of a promotion only afterwards',
    why: 'A member that leaves at that moment is removed and unreachable, but still counts as a voter.',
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
