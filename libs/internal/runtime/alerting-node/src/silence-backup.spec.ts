import type { Silence } from '@ringwatch/cluster';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { SilenceBackup } from './silence-backup.ts';

const guarded = new FakeClock();

function newSilence(id: string, remainingMs: number): Silence {
  const times = { startsAtMs: 0, endsAtMs: guarded.nowMs() + remainingMs };
  return { id, matchers: 'a="b"', hosts: ['*'], author: 'ops', comment: 'repair', ...times };
}

test.each([
  { role: 'the leader', reply: undefined, ids: ['a', 'b'] },
  { role: 'a follower', reply: { silences: [] }, ids: ['a', 'b'] },
  { role: 'a follower that has missed an expiry', reply: { silences: [newSilence('b', 0)] }, ids: ['a'] },
])('$role backs up the current silences while the clock is ahead', async ({ reply, ids }) => {
  const wall = new FakeClock();
  wall.jumpWall(365 * 86_400_000);
  const state = { silences: [newSilence('a', 1), newSilence('b', 1), newSilence('ended', 0)] };
  const backup = new SilenceBackup(
    { state } as never,
    { forward: async () => reply as never },
    wall,
    guarded,
  );
  expect((await backup.list()).map(({ id }) => id)).toEqual(ids);
});
