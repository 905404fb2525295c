import { Fault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import {
  CHANGE_EXPIRY_MS,
  LEADER_WAIT_MS_MAX,
  LeaderChangeRetry,
  LOST_CONNECTION,
} from './leader-change-retry.ts';

const faultOf = (reason: string, cause?: Fault): Fault => new Fault('unavailable', reason, { reason, cause });

class Partition {
  readonly clock = new FakeClock();
  retry = new LeaderChangeRetry(this.clock);
  readonly stored: string[] = [];

  constructor(public refusal: Fault | undefined) {}

  /** Resolves with the fault, if there is one. */
  write(name: string): Promise<unknown> {
    const store = async (): Promise<void> => {
      if (this.refusal !== undefined) throw this.refusal;
      this.stored.push(name);
    };
    return this.retry.run(0, store).catch((error: unknown) => error);
  }
}

test.each([
  faultOf('not_leader'),
  faultOf('no_leader'),
  faultOf('proposal_dropped'),
  faultOf('proposal_superseded'),
  faultOf('draining'),
  faultOf('partition_unavailable', faultOf('proposal_dropped')),
])('writes that meet $reason are stored in order, and delay no other partition', async (refusal) => {
  const partition = new Partition(refusal);
  const writes = [partition.write('a'), partition.write('b')];
  await partition.clock.advance(120);
  expect(await partition.retry.run(1, async () => 'stored')).toBe('stored');
  partition.refusal = undefined;
  writes.push(partition.write('c'));
  await partition.clock.advance(50);
  await Promise.all(writes);
  expect(partition.stored).toEqual(['a', 'b', 'c']);
});

test.each([faultOf('log_full'), faultOf('partition_unavailable', faultOf('peer_silent'))])(
  'a write that meets $reason fails at once',
  async (refusal) => {
    expect(await new Partition(refusal).write('a')).toBe(refusal);
  },
);

test.each(['a success', 'a quiet period'])(
  'a partition without a leader delays writes once, and again after %s',
  async (reset) => {
    const refusal = faultOf('no_leader');
    const partition = new Partition(refusal);
    const first = partition.write('a');
    await partition.clock.advance(LEADER_WAIT_MS_MAX);
    expect(await first).toBe(refusal);
    expect(await partition.write('b')).toBe(refusal);
    if (reset === 'a success') await partition.retry.run(0, async () => undefined);
    else await partition.clock.advance(CHANGE_EXPIRY_MS);
    const later = partition.write('c');
    partition.refusal = undefined;
    await partition.clock.advance(50);
    expect(await later).toBeUndefined();
  },
);

test.each(['no_connection', 'unavailable'])('a write that meets %s waits only briefly', async (reason) => {
  const refusal = faultOf(reason);
  const partition = new Partition(refusal);
  partition.retry = new LeaderChangeRetry(partition.clock, LOST_CONNECTION);
  const duringStop = partition.write('a');
  partition.refusal = undefined;
  await partition.clock.advance(50);
  expect(await duringStop).toBeUndefined();
  partition.refusal = refusal;
  const afterKill = partition.write('b');
  await partition.clock.advance(LOST_CONNECTION.waitMsMax);
  expect(await afterKill).toBe(refusal);
  expect(await partition.write('c')).toBe(refusal);
});
