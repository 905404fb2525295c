/** Bugs planted in the driver: write ordering and recovery after a crash. */
import type { PlantedBug } from './planted-bug.ts';

export const DRIVER_BUGS: readonly PlantedBug[] = [
  {
    id: '4',
    title: 'a vote is not persisted',
    why: 'After a crash a node votes a second time in the same term. hashicorp/raft #661, Xraft #33.',
    expected: { violation: /has lost its vote/ },
    edits: [
      {
        file: 'libs/raft-node/src/group/group-writer.ts',
        find: 'log.setHardState({ term, vote, commit }, mustSync);',
        replace: 'log.setHardState({ term, vote: NONE, commit }, mustSync);',
      },
    ],
  },
  {
    id: '13',
    title: 'term, vote and commit index become durable before the entries that came with them',
    why: 'After a crash in between the log ends before its commit index. etcd #8455, #11888, #13929.',
    expected: { violation: /cannot commit index \d+: the log ends at/, seed: 20 },
    edits: [
      {
        file: 'libs/raft-node/src/group/group-writer.ts',
        find: [
          'if (snapshot !== undefined) this.#restore(snapshot);',
          'if (entries.length > 0) log.append(entries, true);',
        ].join(' '),
        replace: '',
      },
      {
        file: 'libs/raft-node/src/group/group-writer.ts',
        find: 'if (responses.length > 0) afterDurable(() => this.#respond(responses));',
        replace: `afterDurable(() => {
          if (snapshot !== undefined) this.#restore(snapshot);
          if (entries.length > 0) log.append(entries);
          if (responses.length > 0) afterDurable(() => this.#respond(responses));
        });`,
      },
    ],
  },
  {
    id: '14',
    title: 'a snapshot records the index at which it was requested, not that of its state',
    why: 'Entries in between are applied once more after a restart. etcd #13766.',
    expected: { violation: /has a different state at/, seed: 4 },
    edits: [
      {
        file: 'libs/raft-node/src/group/snapshot-taker.ts',
        find: 'applies.snapshot((source) => this.#write(source));',
        replace: `const asked = this.#context.applied();
          applies.snapshot((source) => this.#write(source, asked));`,
      },
      {
        file: 'libs/raft-node/src/group/snapshot-taker.ts',
        find: '#write(source: SnapshotSource): void {',
        replace: '#write(source: SnapshotSource, asked: LogPosition): void {',
      },
      {
        file: 'libs/raft-node/src/group/snapshot-taker.ts',
        find: 'snapshots.write({ ...applied(), confState: confState() }, source,',
        replace: 'snapshots.write({ ...asked, confState: confState() }, source,',
      },
    ],
  },
  {
    id: '21',
    title: 'the log is opened for append after a torn write',
    why: 'The next replay stops at the torn write and loses later acknowledged entries. cqlite #1390.',
    expected: { violation: /lost its log: .* invalid frame/ },
    edits: [
      {
        file: 'libs/raft-node/src/wal/wal-replay.ts',
        find: 'const isTorn = torn.length >= 4 && torn.readUInt32LE(0) === active.salt;',
        replace: `let last = bytes.length;
          while (last > end && bytes[last - 1] === 0) last--;
          active.usedBytes = Math.ceil(last / 8) * 8;
          const isTorn = false;`,
      },
    ],
  },
  {
    id: '22',
    title: 'corruption in the middle of the log is treated as a torn write',
    why: 'The log is truncated there, and later committed entries are lost. PAR, FAST 2018.',
    expected: { violation: /has lost entry \d+ of term \d+, which it acknowledged/, seed: 6 },
    edits: [
      {
        file: 'libs/raft-node/src/wal/wal-replay.ts',
        find: `if (hasFrameAfter(bytes, end, active.salt)) throw active.corrupt(end, 'invalid frame');`,
        replace: '',
      },
    ],
  },
  {
    id: 'clean-pages',
    title: 'replayed data is synced without being rewritten',
    why: 'After a failed sync the kernel marks the pages clean. Rebello et al., USENIX ATC 2020.',
    expected: { violation: /lost its log: .* the log ends at frame/ },
    edits: [
      {
        file: 'libs/raft-node/src/wal/wal.ts',
        find: 'if (this.#tryWrite(active, tail.bytes, tail.at, done)) active.file.sync(synced);',
        replace: 'active.file.sync(synced);',
      },
    ],
  },
  {
    id: 'no-sync',
    title: 'the log is written and never synced',
    why: 'A crash loses acknowledged entries. This verifies that the simulated disk drops unsynced data.',
    expected: { violation: /lost its log: .* the log ends at frame/ },
    edits: [
      {
        file: 'libs/raft-node/src/wal/wal.ts',
        find: 'segment.file.sync((fault) => {',
        replace: '((synced: (fault?: Fault) => void) => synced())((fault) => {',
      },
    ],
  },
  {
    id: 'no-pre-vote',
    title: 'a node campaigns without a pre-vote',
    why: 'An isolated node returns with a higher term and deposes a healthy leader.',
    expected: { violation: /changed the term of group \d+ when it rejoined/, seed: 41 },
    edits: [
      {
        file: 'libs/raft-node/src/group/group-options.ts',
        find: 'preVote: true,',
        replace: 'preVote: false,',
      },
    ],
  },
];
