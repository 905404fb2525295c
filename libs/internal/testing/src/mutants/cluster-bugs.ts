/** Bugs planted in cluster management: membership changes, partition moves and routed reads. */
import type { PlantedBug } from './planted-bug.ts';

const MOVE = 'libs/internal/state/cluster/src/partition-move.ts';
const MOVES = 'libs/internal/state/cluster/src/group-moves.ts';
const WORK = 'libs/internal/state/cluster/src/cluster-reconciler.ts';
const MOVER = 'libs/internal/state/cluster/src/partition-mover.ts';
const VERSION = 'libs/internal/state/cluster/src/cluster-version.ts';
const STATE = 'libs/internal/state/cluster/src/control-state.ts';
const DUTIES = 'libs/internal/state/cluster/src/duties.ts';
const DETECTOR = 'libs/internal/state/cluster/src/failure-detector.ts';
const COPIES = 'libs/internal/state/cluster/src/copy-table.ts';
const REPLICAS = 'libs/internal/runtime/cluster-node/src/hosting/replica-reconciler.ts';
const FAN_OUT = 'libs/internal/query/query/src/port/routing/fan-out.ts';
const LOCAL_READER = 'libs/internal/query/query/src/port/local/local-reader.ts';
const MULTI_RAFT = 'libs/raft-node/src/multi-raft.ts';

const DELETED_TOO_EARLY = /deletes partition \d+ while only \d+ other copies are complete/;
const READ_LACKS_WRITE = /a read lacks write \S+ of partition \d+, and reports no such gap/;

export const CLUSTER_BUGS: readonly PlantedBug[] = [
  {
    id: 'M1',
    title: 'a learner is promoted before it has caught up',
    why: 'A quorum may depend on a member that has no data.',
    expected: { violation: /is promoted in group \d+ while \d+ entries behind/, seed: 2 },
    edits: [
      {
        file: MOVES,
        find: '!busy.has(id) && isCaughtUpIn(status, id, lagMax)',
        replace: 'true',
      },
    ],
  },
  {
    id: 'M2',
    title: 'old replicas are removed before new ones are added',
    why: 'The partition is under-replicated in between.',
    expected: { violation: /leaves only \d+ voters/, seed: 3 },
    edits: [
      {
        file: MOVE,
        find: 'if (missing !== undefined) return',
        replace:
          'if (missing !== undefined && voters.every((id) => id === leader || wanted.includes(id))) return',
      },
    ],
  },
  {
    id: 'M3',
    title: 'a single member can mark another member down',
    why: 'One member with a bad network causes partitions to move.',
    expected: { violation: /is marked down although most others reach it/, seed: 16 },
    edits: [
      { file: DETECTOR, find: 'silences.length > witnesses.length / 2', replace: 'silences.length > 0' },
    ],
  },
  {
    id: 'M4',
    title: 'a new member is marked down before it was ever probed',
    why: 'It is assigned partitions and loses them again.',
    expected: { violation: /is marked down \S+ ms after it joined/ },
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
    expected: { violation: /gets too few replicas/, seed: 88 },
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
    expected: { violation: /there are two maps of epoch/, seed: 5 },
    edits: [{ file: STATE, find: 'if (epoch !== this.#map.epoch + 1)', replace: 'if (epoch < 0)' }],
  },
  {
    id: 'M7',
    title: 'a member is removed while it holds partitions',
    why: 'Its replicas are removed before others have taken over.',
    expected: { violation: /is removed but still a voter/ },
    edits: [
      {
        file: STATE,
        find: 'if (this.holders.has(id)) return',
        replace: 'if (false) return',
      },
      {
        file: DUTIES,
        find: 'isRemovable && !holders.has(id) && !awaitsRelease(state, id)',
        replace: 'isRemovable',
      },
    ],
  },
  {
    id: 'M8',
    title: 'partition placement is not published to the control group',
    why: 'Leaving members are never removed.',
    expected: { violation: /did not converge .* is leaving/, seed: 4 },
    edits: [
      {
        file: WORK,
        find: 'if (step === undefined && group.isLeader) await',
        replace: 'if (false) await',
      },
    ],
  },
  {
    id: 'M9',
    title: 'node IDs of removed members are reused',
    why: 'The new broker lacks the log and the votes of its node ID.',
    expected: { violation: /has lost (entry|its vote)/ },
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
    expected: { violation: /before the control group has recorded it/ },
    edits: [
      {
        file: MOVER,
        find: 'if (added.length + rising.length > 0) await',
        replace: 'if (false) await',
      },
    ],
  },
  {
    id: 'M11',
    title: 'a member that is down keeps its vote in the control group',
    why: 'After one machine was replaced, the loss of a second one leaves the group without a quorum.',
    expected: { violation: /is destroyed and still a voter of the control group/, seed: 3 },
    edits: [{ file: DUTIES, find: 'Math.max(up.length, CONTROL_VOTERS_MIN)', replace: 'members.length' }],
  },
  {
    id: 'M12',
    title: 'a copy is reported complete before its history is copied',
    why: 'The source deletes history that its replacement lacks.',
    expected: { violation: DELETED_TOO_EARLY },
    edits: [
      {
        file: REPLICAS,
        find: '!host.isDiskFull && history.isComplete(partition)',
        replace: '!host.isDiskFull',
      },
    ],
  },
  {
    id: 'M13',
    title: 'a copy is released without regard to its replacements',
    why: 'A voter that is still copying replaces a complete copy.',
    expected: { violation: DELETED_TOO_EARLY },
    edits: [
      {
        file: COPIES,
        find: "copies.get(other) === 'complete' && voters.includes(other)",
        replace: 'voters.includes(other)',
      },
    ],
  },
  {
    id: 'M14',
    title: 'a broker drops a replica as soon as the map omits it',
    why: 'The copy is deleted before its move has finished.',
    expected: { violation: DELETED_TOO_EARLY },
    edits: [
      {
        file: REPLICAS,
        find: 'isOpen && !isHeld && state.copies?.isAssigned(partition, self) !== true',
        replace: 'isOpen && state.copies?.isAssigned(partition, self) === false',
      },
    ],
  },
  {
    id: 'M15',
    title: 'a read omits an unreachable partition without a gap',
    why: 'A partial response looks complete.',
    expected: { violation: READ_LACKS_WRITE, seed: 42 },
    edits: [{ file: FAN_OUT, find: 'if (this.#unreachable.size > 0)', replace: 'if (false)' }],
  },
  {
    id: 'M16',
    title: 'a replica serves a read without catching up',
    why: 'Acknowledged writes are silently missing.',
    expected: { violation: READ_LACKS_WRITE, seed: 2 },
    edits: [{ file: LOCAL_READER, find: ': this.partitions.catchUp(partition);', replace: ': [];' }],
  },
  {
    id: 'M17',
    title: 'a read continues after its replica was dropped',
    why: 'Deleted history looks like a host without data.',
    expected: { violation: READ_LACKS_WRITE, seed: 4 },
    edits: [{ file: LOCAL_READER, find: 'if (lost === undefined) return;', replace: 'if (true) return;' }],
  },
  {
    id: 'M18',
    title: 'a dropped replica leaves no tombstone',
    why: 'A broker that gets the partition back has lost its vote, and may vote twice in a term.',
    expected: { violation: /has lost its vote|voted twice/, seed: 2 },
    edits: [
      { file: MULTI_RAFT, find: 'writeTombstone(this.#options.wal, id);', replace: 'void writeTombstone;' },
    ],
  },
  {
    id: 'M19',
    title: 'a restart without the flag ends a hold',
    why: 'A forgotten flag makes the rollback impossible.',
    expected: { violation: /the version rose despite a hold/, seed: 2 },
    edits: [
      { file: VERSION, find: 'members.values().some(({ holdsVersion }) => holdsVersion)', replace: 'false' },
    ],
  },
  {
    id: 'M20',
    title: 'the migration waits for the announcement of a dead member',
    why: 'The cluster never serves.',
    expected: { violation: /the cluster version has not risen yet/ },
    edits: [{ file: VERSION, find: 'known.version >= CLUSTER_VERSION_MIN', replace: 'true' }],
  },
];
