import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../tools/services/planted-bug.mjs';
import { FakeClock, SeededRandom } from './fake.ts';
import { ALLOWANCE_MS, GuardedClock, HOLD_MS } from './guarded-clock.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const YEAR_MS = 8_760 * HOUR_MS;

function start() {
  const wall = new FakeClock();
  return { wall, clock: new GuardedClock(wall), startMs: wall.nowMs() };
}

function restart(clock: GuardedClock, downMs: number): GuardedClock {
  const saved = JSON.parse(JSON.stringify(clock.save()));
  (clock.wall as FakeClock).jumpWall(downMs);
  return new (clock.constructor as typeof GuardedClock)(clock.wall, saved);
}

test('a jump is held for 24 hours of running, across restarts', async () => {
  const { wall, clock, startMs } = start();
  const first = restart(clock, YEAR_MS);
  await wall.advance(23 * HOUR_MS);
  const second = restart(first, 0);
  expect(second.nowMs()).toBe(startMs + 23 * HOUR_MS);
  expect(second.hold).toEqual({ aheadMs: YEAR_MS, jumpMs: YEAR_MS, remainingMs: HOUR_MS });
  await wall.advance(HOUR_MS);
  expect(second.nowMs()).toBe(wall.nowMs());
});

test('a second jump gets its own 24 hours', async () => {
  const { wall, clock } = start();
  const held = restart(clock, 12 * HOUR_MS);
  await wall.advance(23 * HOUR_MS);
  wall.jumpWall(YEAR_MS);
  held.nowMs();
  await wall.advance(HOUR_MS);
  expect(held.hold).toEqual({ aheadMs: YEAR_MS, jumpMs: YEAR_MS, remainingMs: 23 * HOUR_MS });
});

test('a correction ends the hold, and marks the data of the wrong clock', () => {
  const { wall, clock, startMs } = start();
  const held = restart(clock, YEAR_MS + MINUTE_MS);
  wall.jumpWall(-YEAR_MS);
  expect(held.hold).toBeUndefined();
  expect(restart(held, 0).futureFromMs).toBe(startMs + YEAR_MS + MINUTE_MS);
});

test('a boot in 1970 and its correction cause no hold, but a jump from 1970 into the future does', () => {
  for (const aheadMs of [undefined, YEAR_MS]) {
    const { wall, clock, startMs } = start();
    const unset = restart(restart(clock, -startMs), 0);
    wall.jumpWall(startMs + (aheadMs ?? MINUTE_MS));
    expect(unset.hold?.aheadMs).toBe(aheadMs);
  }
});

test('the guard works again after a wrong date was confirmed and then corrected', () => {
  const { clock, startMs } = start();
  const wrong = restart(clock, YEAR_MS);
  wrong.confirm();
  expect(restart(restart(wrong, -YEAR_MS), YEAR_MS).nowMs()).toBe(startMs);
});

/** Within one hold, no sequence of jumps and restarts gains more than the allowance and its refill. */
async function runModel(Guarded: typeof GuardedClock, seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const wall = new FakeClock();
  const startMs = wall.nowMs();
  const scaleMs = [10 * MINUTE_MS, 10 * HOUR_MS, YEAR_MS / 4][seed % 3] as number;
  let clock = new Guarded(wall);
  for (let step = 0; step < 200; step++) {
    const byMs = Math.round((random.next() - 0.2) * scaleMs);
    if (random.next() < 0.5) clock = restart(clock, byMs);
    else wall.jumpWall(byMs);
    const limitMs = startMs + wall.monotonicMs() + 2 * ALLOWANCE_MS;
    expect(clock.nowMs(), `seed ${seed} deletes early`).toBeLessThanOrEqual(Math.min(limitMs, wall.nowMs()));
    await wall.advance(HOLD_MS / 200);
  }
  await wall.advance(HOLD_MS);
  expect(clock.nowMs(), `seed ${seed} holds forever`).toBe(wall.nowMs());
}

async function runSeeds(Guarded: typeof GuardedClock): Promise<void> {
  for (let seed = 1; seed <= 12; seed++) await runModel(Guarded, seed);
}

test('random jumps and restarts delete nothing early, and every hold ends', async () => {
  await expect(runSeeds(GuardedClock)).resolves.toBeUndefined();
});

test.each([
  ['saved.allowanceMs ?? ALLOWANCE_MS', 'ALLOWANCE_MS', 'deletes early'],
  ['[...(saved.jumps ?? [])]', '[]', 'deletes early'],
  ['byMs + (merged?.byMs ?? 0)', 'byMs', 'deletes early'],
  ['this.#runningMs += elapsedMs;', '', 'holds forever'],
])('the model finds a bug planted in %s', async (from, to, violation) => {
  const file = 'guarded-clock.ts';
  const planted = await importWithBug(new URL('.', import.meta.url), [file, from, to], file);
  const { GuardedClock: Planted } = planted as { GuardedClock: typeof GuardedClock };
  await expect(runSeeds(Planted)).rejects.toThrow(violation);
});
