import { expect, test } from 'vitest';
import { confStateOf } from './membership.ts';
import { NO_DATA, type Entry, type Snapshot } from './message.ts';
import { Unstable } from './unstable.ts';

const entry = (term: number, index: number): Entry => ({ term, index, type: 'EntryNormal', data: NO_DATA });
const snapshotAt = (index: number): Snapshot => {
  return { index, term: 2, confState: confStateOf([1]), data: NO_DATA };
};

/** Entries 5 to 7 of term 1, the first two of which are being written. */
function written(): Unstable {
  const unstable = new Unstable(5);
  unstable.truncateAndAppend([entry(1, 5), entry(1, 6)]);
  unstable.acceptInProgress();
  unstable.truncateAndAppend([entry(1, 7)]);
  return unstable;
}
const state = ({ offset, end, inProgress }: Unstable): number[] => [offset, end, inProgress];

test('entries with a write in progress are not returned again', () => {
  expect(written().nextEntries()).toEqual([entry(1, 7)]);
});

test.each([
  { title: 'for the whole write in progress', index: 6, term: 1, after: [7, 8, 7] },
  { title: 'for part of the write', index: 5, term: 1, after: [6, 8, 7] },
  { title: 'beyond the write in progress', index: 7, term: 1, after: [8, 8, 8] },
  { title: 'for an overwritten entry', index: 6, term: 2, after: [5, 8, 7] },
  { title: 'for an already stable entry', index: 4, term: 1, after: [5, 8, 7] },
])('stableTo $title leaves offset, end and inProgress at $after', ({ index, term, after }) => {
  const unstable = written();
  unstable.stableTo(index, term);
  expect(state(unstable)).toEqual(after);
});

test.each([
  { from: 8, after: [5, 9, 7], title: 'extends the log' },
  { from: 7, after: [5, 8, 7], title: 'overwrites an entry that awaits writing' },
  { from: 6, after: [5, 7, 6], title: 'restarts the write in progress from there' },
  { from: 5, after: [5, 6, 5], title: 'replaces all unstable entries' },
  { from: 3, after: [3, 4, 3], title: 'also replaces stored entries' },
])('an append at $from $title', ({ from, after }) => {
  const unstable = written();
  unstable.truncateAndAppend([entry(2, from)]);
  expect(state(unstable)).toEqual(after);
  expect(unstable.term(from)).toBe(2);
  expect(unstable.term(from + 1)).toBeUndefined();
});

test('a returned slice is unchanged when its entries are overwritten', () => {
  const unstable = written();
  const handed = unstable.slice(5, 8);
  unstable.truncateAndAppend([entry(2, 6)]);
  expect(handed).toEqual([entry(1, 5), entry(1, 6), entry(1, 7)]);
});

test('an append that would leave a gap fails an assertion', () => {
  expect(() => written().truncateAndAppend([entry(1, 9)])).toThrow(/gap/);
});

test('a snapshot replaces all entries, and new entries follow it', () => {
  const unstable = written();
  unstable.restore(snapshotAt(9));
  expect(state(unstable)).toEqual([10, 10, 10]);
  expect([unstable.term(9), unstable.term(6)]).toEqual([2, undefined]);
  unstable.truncateAndAppend([entry(3, 10)]);
  expect(unstable.nextSnapshot()?.index).toBe(9);
  unstable.acceptInProgress();
  expect([unstable.nextSnapshot(), unstable.nextEntries()]).toEqual([undefined, []]);
});

test('a snapshot stays unstable until that same snapshot is written', () => {
  const unstable = new Unstable(5);
  unstable.restore(snapshotAt(9));
  unstable.acceptInProgress();
  unstable.restore(snapshotAt(20));
  unstable.stableSnapshotTo(9);
  expect(unstable.nextSnapshot()?.index).toBe(20);
  unstable.stableSnapshotTo(20);
  expect(unstable.snapshot).toBeUndefined();
});
