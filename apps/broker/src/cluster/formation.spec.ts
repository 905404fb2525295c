import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { Formation, FORMING_MS_MAX } from './formation.ts';

function setUp(hasBootstrapped: boolean) {
  const clock = new FakeClock();
  const cluster = { isComplete: false };
  const { signal } = new AbortController();
  const formation = new Formation({ hasBootstrapped, isComplete: () => cluster.isComplete, clock, signal });
  return { clock, cluster, formation };
}

test('a later outage is not a formation, even if no request saw the complete cluster', async () => {
  const { clock, cluster, formation } = setUp(true);
  await clock.advance(10_000);
  expect(formation.check()).toBe(true);
  cluster.isComplete = true;
  await clock.advance(1_000);
  cluster.isComplete = false;
  expect(formation.check()).toBe(false);
});

test('a restarted broker never reports a formation', () => {
  expect(setUp(false).formation.check()).toBe(false);
});

test('a formation that does not complete ends at its limit', async () => {
  const { clock, formation } = setUp(true);
  await clock.advance(FORMING_MS_MAX - 1);
  expect(formation.check()).toBe(true);
  await clock.advance(1);
  expect(formation.check()).toBe(false);
});
