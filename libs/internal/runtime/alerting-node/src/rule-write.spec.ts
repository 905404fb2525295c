import { Fault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { SampleBatch } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { RETRY_MS_MAX, ruleWriteOf } from './rule-write.ts';

/** Writes a batch to an ingest path that fails with `fault` for `failingMs`. */
async function write(fault: Fault, failingMs: number) {
  const clock = new FakeClock();
  const attemptsMs: number[] = [];
  const storeSamples = async () => {
    attemptsMs.push(clock.monotonicMs());
    if (clock.monotonicMs() < failingMs) throw fault;
    return { written: 1, refused: 0, firstFault: undefined };
  };
  const outcome = ruleWriteOf(() => ({ storeSamples }), clock)(new SampleBatch(), 'Rule').catch(
    (error: unknown) => error,
  );
  await clock.advance(60_000);
  return { outcome: await outcome, lastAttemptMs: attemptsMs.at(-1) };
}

const NO_LEADER = new Fault('unavailable', 'the group has no leader', { reason: 'no_leader' });

test('a write is repeated until its partition has a leader again', async () => {
  expect(await write(NO_LEADER, 2_000)).toEqual({ outcome: undefined, lastAttemptMs: 2_000 });
});

test('a write fails if the partition has no leader within the limit', async () => {
  expect(await write(NO_LEADER, Infinity)).toEqual({ outcome: NO_LEADER, lastAttemptMs: RETRY_MS_MAX });
});

test('a refusal that no election ends is not repeated', async () => {
  const full = new Fault('unavailable', 'the store is too far behind', { reason: 'log_full' });
  expect(await write(full, Infinity)).toEqual({ outcome: full, lastAttemptMs: 0 });
});
