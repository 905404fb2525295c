import { beforeAll, expect, test } from 'vitest';
import { ACCEPTED_BREAKS, findUnexpected } from '../accepted-breaks.ts';
import { CHECKOUT, readReleases } from '../release.ts';
import { FURTHER_COMMAND_CALLS } from './command-calls.ts';
import { compareBehaviour, type Behaviour } from './outcome.ts';
import { CALLS, replayCalls } from './replay.ts';

const REPLAY_TIMEOUT_MS = 600_000;
const isFull = process.env['FULL_TESTS'] === 'true';
const omitted = new Set(isFull ? [] : FURTHER_COMMAND_CALLS.map(({ name }) => name));
const releases = readReleases().filter(({ behaviour }) => behaviour.size > 0);
let current: Behaviour;

beforeAll(async () => {
  const calls = CALLS.filter(({ name }) => !omitted.has(name));
  current = await replayCalls(CHECKOUT, calls);
}, REPLAY_TIMEOUT_MS);

test.each(releases)('every call has the outcome that it had in release $name', (release) => {
  const recorded = new Map([...release.behaviour].filter(([name]) => !omitted.has(name)));
  const accepted = ACCEPTED_BREAKS[release.name]?.filter(({ scope = '' }) => !omitted.has(scope));
  expect(findUnexpected(compareBehaviour(recorded, current), 'behaviour', accepted)).toEqual([]);
});

test('an aggregate with source=reports has the result of release 0eb16cb', () => {
  const call =
    'visualization-gateway GET /api/v1/aggregate?metric=queued&start=T+0&end=T+120&step=120&together=sum';
  const recorded = releases.find(({ name }) => name === '0eb16cb')?.behaviour.get(call) as string[];
  expect(current.get(`${call}&source=reports`)).toEqual(expect.arrayContaining(recorded));
});
