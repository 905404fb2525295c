/**
 * Preloaded into every process and thread that touches a fixture: shifts the wall clock by a fixed offset.
 * Timers and the monotonic clock are unchanged. The shift waits for the file FIXTURE_CLOCK_TRIGGER, if set.
 *
 * The file FIXTURE_CLOCK_LEAPS, if set, lists leaps of both clocks as JSON. All threads leap at the same
 * instant, if the file announces a leap at least {@link LEAPS_POLL_MS} before it.
 */
import { existsSync, readFileSync } from 'node:fs';

export interface Leap {
  /** The real time of the leap, in Unix milliseconds. */
  readonly atMs: number;
  readonly byMs: number;
  /** The monotonic clock does not leap, as when an operator sets the date. */
  readonly isWallOnly?: boolean;
}

const TRIGGER_POLL_MS = 500;
const LEAPS_POLL_MS = 250;
const {
  FIXTURE_CLOCK_OFFSET_MS: offset,
  FIXTURE_CLOCK_TRIGGER: trigger,
  FIXTURE_CLOCK_LEAPS: leapsFile,
} = process.env;
const realNow = Date.now;
let offsetMs = 0;
let leaps: readonly Leap[] = [];
let polledAtMs = 0;

function shiftIfTriggered(): void {
  if (trigger === undefined || existsSync(trigger)) offsetMs = Number(offset);
  else setTimeout(shiftIfTriggered, TRIGGER_POLL_MS).unref();
}

/** A timer could not poll the file, because a busy thread would miss a leap. */
function sumLeaps(realMs: number, clock: 'wall' | 'monotonic'): number {
  if (leapsFile !== undefined && realMs - polledAtMs >= LEAPS_POLL_MS) {
    leaps = JSON.parse(readFileSync(leapsFile, 'utf8')) as Leap[];
    polledAtMs = realMs;
  }
  let sumMs = 0;
  for (const { atMs, byMs, isWallOnly = false } of leaps)
    if (atMs <= realMs && (clock === 'wall' || !isWallOnly)) sumMs += byMs;
  return sumMs;
}

function now(): number {
  const realMs = realNow();
  return realMs + offsetMs + sumLeaps(realMs, 'wall');
}

shiftIfTriggered();

globalThis.Date = new Proxy(Date, {
  construct: (target, args, subclass) =>
    Reflect.construct(target, args.length === 0 ? [now()] : args, subclass) as Date,
  get: (target, name) => (name === 'now' ? now : (Reflect.get(target, name) as unknown)),
});

// The embedded store distrusts a wall clock that outruns the monotonic clock.
if (leapsFile !== undefined) {
  const realMonotonic = performance.now.bind(performance);
  performance.now = () => realMonotonic() + sumLeaps(realNow(), 'monotonic');
}
