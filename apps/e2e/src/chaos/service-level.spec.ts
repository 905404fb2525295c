import { expect, test } from 'vitest';
import { ServiceLevel, type QueryOutcome } from './service-level.ts';

function open() {
  let nowMs = 0;
  const level = new ServiceLevel(() => nowMs);
  /** Runs a query and a write in each second. */
  const run = (seconds: number, outcome: QueryOutcome, isAcknowledged = true): void => {
    for (let i = 0; i < seconds; i++) {
      const record = level.beginQuery();
      nowMs += 1_000;
      record(outcome);
      if (isAcknowledged) level.recordWrite();
    }
  };
  const restart = (seconds: number): void => {
    level.beginRestart();
    run(seconds, 'failed', false);
    level.endRestart();
  };
  return { level, run, restart };
}

test('a run without a correct query fails', () => {
  const { level, run } = open();
  run(13, 'failed');
  expect(() => level.check()).toThrow('under 90% of the queries were correct');
});

test('a run without any query fails', () => {
  expect(() => open().level.check()).toThrow('under 90% of the queries were correct');
});

test('frequent short gaps fail', () => {
  const { level, run } = open();
  for (let i = 0; i < 20; i++) {
    run(8, 'correct');
    run(1, 'partial');
  }
  expect(() => level.check()).toThrow('under 90% of the queries were correct');
});

test.each([
  ['queries', 'partial', true],
  ['writes', 'correct', false],
] as const)('a long pause of %s fails, also at the end of a run', (operation, outcome, isAcknowledged) => {
  const { level, run } = open();
  run(1_000, 'correct');
  run(21, outcome, isAcknowledged);
  expect(() => level.check()).toThrow(`${operation} paused for over 20.0 s`);
});

test('a long pause fails as soon as it has ended', () => {
  const { level, run } = open();
  run(21, 'failed');
  level.checkPauses();
  run(1, 'correct');
  expect(() => level.checkPauses()).toThrow('queries paused for over 20.0 s');
});

test('a restart counts neither as a pause nor as failed queries', () => {
  const { level, run, restart } = open();
  run(10, 'correct');
  restart(50);
  run(10, 'correct');
  level.check();
  expect(level.describe()).toBe(
    '20 queries were correct, 0 reported a gap and 0 failed; the longest pause was 1.0 s for writes and ' +
      '1.0 s for queries, and the longest restart took 50.0 s',
  );
});

test('a pause continues after a restart', () => {
  const { level, run, restart } = open();
  run(1_000, 'correct');
  run(15, 'failed');
  restart(5);
  run(15, 'failed');
  expect(() => level.check()).toThrow('queries paused for over 20.0 s');
});

test('a long restart fails', () => {
  const { level, run, restart } = open();
  run(10, 'correct');
  restart(61);
  expect(() => level.check()).toThrow('a restart took over 60.0 s');
});
