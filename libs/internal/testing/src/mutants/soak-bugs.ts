/** Bugs planted between a partition and its Raft group, which only restarts reveal. */
import type { PlantedBug } from './planted-bug.ts';

export const SOAK_BUGS: readonly PlantedBug[] = [
  {
    id: 'X1',
    title: 'the log is truncated up to a snapshot, although the state retains older entries',
    why: 'After a restart, the reports before the snapshot are in no log.',
    // A query decodes another entry in place of the truncated one.
    expected: { violation: /RangeError.*Block\.reportAt/s },
    edits: [
      {
        file: 'libs/raft-node/src/group/snapshot-taker.ts',
        find: 'this.#context.settings.holds && meta.index >= this.#heldFrom',
        replace: 'false',
      },
    ],
  },
  {
    id: 'forgotten',
    title: 'a snapshot lacks the newest trimmed timestamp of a host',
    why: 'A late report is accepted after a restart.',
    expected: { violation: /entry \d+ changed its outcomes/ },
    edits: [
      {
        file: 'libs/internal/state/partition/src/snapshot.ts',
        find: '...(timeline.forgotten > Number.NEGATIVE_INFINITY && { forgotten: timeline.forgotten }),',
        replace: '',
      },
    ],
  },
  {
    id: 'steps',
    title: 'a restart applies the log in one go',
    why: 'With a restart every few minutes, no snapshot takes effect, and the full log refuses reports.',
    expected: { violation: /\d+ reports are unacknowledged/, seed: 3 },
    edits: [
      {
        file: 'libs/raft-node/src/group/group-options.ts',
        find: 'Math.min(settings.applyingBytesMax, settings.snapshotEveryBytes)',
        replace: 'settings.applyingBytesMax',
      },
    ],
  },
];
