/** An owner stops and returns at seeded times, while two brokers of another cluster ask whether it runs. */
import type { Bucket } from '@ringwatch/history-blocks';
import { randomBelow, silentLogger, sleep } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { OwnerChallenges } from './owner-challenges.ts';

const FOREIGN_OBJECT = 'challenges/notes.txt';

async function simulate(Subject: typeof OwnerChallenges, seed: number) {
  const random = new SeededRandom(seed);
  const clock = new FakeClock();
  const names = new Set([FOREIGN_OBJECT]);
  const latency = () => sleep(clock, randomBelow(random, 500));
  const bucket: Bucket = {
    gapBytes: 0,
    put: (name) => latency().then(() => void names.add(name)),
    delete: (name) => latency().then(() => void names.delete(name)),
    list: () => latency().then(() => Array.from(names, (name) => ({ name, bytes: 1 }))),
    read: async () => [],
  };
  let listings = 0;
  const flaky: Bucket = {
    ...bucket,
    list: (folder) => {
      listings++;
      return listings % 2 === 0 ? Promise.reject(new Error('down')) : bucket.list(folder);
    },
  };
  const hanging: Bucket = { ...bucket, list: () => new Promise(() => undefined) };
  const brokerOf = (clusterId: string, owned: Bucket[]) =>
    new Subject({ clusterId, listOwned: () => new Set(owned), clock, logger: silentLogger });
  const owner = brokerOf('production', [hanging, flaky]);
  const adopters = [brokerOf('copy', [bucket]), brokerOf('copy', [bucket])];
  for (const adopter of adopters) adopter.start();
  for (let round = 0; round < 6; round++) {
    const isRunning = random.next() < 0.5;
    if (isRunning) owner.start();
    else owner.stop();
    await clock.advance(32_000 + randomBelow(random, 30_000));
    const verdict = adopters[randomBelow(random, 2)]!.hasRunningOwner(bucket);
    await clock.advance(60_000);
    const violation = isRunning ? 'a running owner is missed' : 'a stopped owner answers';
    expect(await verdict, `${violation} with seed ${seed}`).toBe(isRunning);
  }
  expect(names, 'a foreign object is deleted').toContain(FOREIGN_OBJECT);
}

async function check(Subject: typeof OwnerChallenges) {
  for (let seed = 1; seed <= 20; seed++) await simulate(Subject, seed);
}

test('a challenge is answered exactly while the owner runs', async () => {
  await expect(check(OwnerChallenges)).resolves.toBeUndefined();
});

test.for([
  ['POLLS = 35', 'POLLS = 16', 'a running owner is missed'],
  ['(open|unanswered)', 'open', 'a running owner is missed'],
  ['!name.startsWith(this.#ownPrefix)', 'true', 'a stopped owner answers'],
  ['CHALLENGE_NAME.test(name)', 'true', 'a foreign object is deleted'],
] as const)('the simulation finds a planted bug in `%s`', async ([from, to, violation]) => {
  const file = 'buckets/owner-challenges.ts';
  const planted = await importWithBug<{ OwnerChallenges: typeof OwnerChallenges }>(
    new URL('..', import.meta.url),
    [file, from, to],
    file,
  );
  await expect(check(planted.OwnerChallenges)).rejects.toThrow(violation);
});
