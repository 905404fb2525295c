import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Progress } from './progress.ts';

const LIMITS = { messagesMax: 3, bytesMax: Infinity };

function replicating(match: number, next: number): Progress {
  const progress = new Progress(1, false, LIMITS);
  progress.acknowledged(match);
  progress.becomeReplicate();
  progress.next = next;
  return progress;
}

test('probing sends one message at a time', () => {
  const progress = new Progress(5, false, LIMITS);
  progress.sentEntries(2, 0);
  expect([progress.isPaused, progress.next]).toEqual([true, 5]);
  progress.acknowledged(6);
  expect([progress.isPaused, progress.next]).toEqual([false, 7]);
});

test('replication continues without responses until the window is full', () => {
  const progress = replicating(4, 5);
  for (const next of [7, 9, 11]) {
    expect(progress.isPaused).toBe(false);
    progress.sentEntries(2, 0);
    expect(progress.next).toBe(next);
  }
  expect(progress.isPaused).toBe(true);
  progress.acknowledged(6);
  progress.inflights.freeTo(6);
  expect(progress.isPaused).toBe(false);
});

test('nothing is sent while a snapshot is in flight, and replication resumes after its index', () => {
  const progress = new Progress(5, false, LIMITS);
  progress.becomeSnapshot(20);
  expect([progress.isPaused, progress.next]).toEqual([true, 21]);
  progress.becomeProbe();
  expect([progress.isPaused, progress.next, progress.pendingSnapshot]).toEqual([false, 21, 0]);
});

test('after a failed snapshot, probing resumes from the match index', () => {
  const progress = new Progress(5, false, LIMITS);
  progress.acknowledged(3);
  progress.becomeSnapshot(20);
  progress.pendingSnapshot = 0;
  progress.becomeProbe();
  expect(progress.next).toBe(4);
});

test.each([
  {
    title: 'of an acknowledged index',
    match: 5,
    next: 9,
    rejected: 5,
    hint: 2,
    accepted: false,
    after: 9,
  },
  { title: 'of an in-flight index', match: 5, next: 9, rejected: 8, hint: 2, accepted: true, after: 6 },
])(
  'while replicating, a rejection $title is accepted: $accepted',
  ({ match, next, rejected, hint, accepted, after }) => {
    const progress = replicating(match, next);
    expect(progress.rejected(rejected, hint)).toBe(accepted);
    expect(progress.next).toBe(after);
  },
);

test.each([
  { title: 'of another message', next: 9, rejected: 7, hint: 3, accepted: false, after: 9 },
  { title: 'of the last probe, with a hint', next: 9, rejected: 8, hint: 3, accepted: true, after: 4 },
  {
    title: 'of the last probe, without a hint below it',
    next: 9,
    rejected: 8,
    hint: 20,
    accepted: true,
    after: 8,
  },
  { title: 'of index 0', next: 1, rejected: 0, hint: 0, accepted: true, after: 1 },
])(
  'while probing, a rejection $title is accepted: $accepted',
  ({ next, rejected, hint, accepted, after }) => {
    const progress = new Progress(next, false, LIMITS);
    expect(progress.rejected(rejected, hint)).toBe(accepted);
    expect(progress.next).toBe(after);
  },
);

test('match never decreases and stays below next, for any sequence of events', async () => {
  const eventArb = fc.tuple(
    fc.constantFrom('ack', 'reject', 'send', 'probe', 'replicate', 'snapshot'),
    fc.nat({ max: 20 }),
    fc.nat({ max: 20 }),
  );
  await fc.assert(
    fc.property(fc.array(eventArb, { maxLength: 60 }), (events) => {
      const progress = new Progress(1, false, LIMITS);
      for (const [event, a, b] of events) {
        const { match } = progress;
        // A follower cannot acknowledge entries that were never sent.
        if (event === 'ack') progress.acknowledged(Math.min(a, progress.next - 1));
        if (event === 'reject') progress.rejected(a, b);
        if (event === 'send' && !progress.isPaused) progress.sentEntries(a % 4, b);
        if (event === 'probe') progress.becomeProbe();
        if (event === 'replicate') progress.becomeReplicate();
        if (event === 'snapshot') progress.becomeSnapshot(match + a);
        expect(progress.match).toBeGreaterThanOrEqual(match);
        expect(progress.next).toBeGreaterThan(progress.match);
      }
    }),
  );
});

test('a commit index is sent only if it can advance the follower, and only once', () => {
  const progress = replicating(5, 8);
  expect(progress.canBumpCommit(6)).toBe(true);
  progress.sentCommit(6);
  expect(progress.canBumpCommit(6)).toBe(false);
  progress.sentCommit(7);
  expect(progress.canBumpCommit(9)).toBe(false);
  progress.rejected(7, 5);
  expect(progress.canBumpCommit(7)).toBe(false);
  progress.sentEntries(3, 0);
  expect(progress.canBumpCommit(7)).toBe(true);
});

test('a commit index is resent if its message may have been lost', () => {
  const progress = replicating(5, 8);
  progress.sentCommit(7);
  progress.becomeProbe();
  progress.acknowledged(7);
  expect(progress.canBumpCommit(7)).toBe(true);
});

test.each([
  { isLearner: true, match: 0, next: 1 },
  { isLearner: false, match: 7, next: 8 },
])('a rejection of an acknowledged index resets only a learner: %o', ({ isLearner, match, next }) => {
  const progress = new Progress(10, isLearner, LIMITS);
  progress.acknowledged(7);
  progress.becomeReplicate();
  progress.becomeProbe();
  expect(progress.rejected(7, 0)).toBe(true);
  expect(progress).toMatchObject({ match, next });
});
