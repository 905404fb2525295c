/**
 * Preloaded into every process and thread that touches a fixture: shifts the wall clock by a fixed offset.
 * Timers and the monotonic clock are unchanged. The shift waits for the file FIXTURE_CLOCK_TRIGGER, if set.
 */
import { existsSync } from 'node:fs';

const TRIGGER_POLL_MS = 500;
const { FIXTURE_CLOCK_OFFSET_MS: offset, FIXTURE_CLOCK_TRIGGER: trigger } = process.env;
let offsetMs = 0;

function shiftIfTriggered(): void {
  if (trigger === undefined || existsSync(trigger)) offsetMs = Number(offset);
  else setTimeout(shiftIfTriggered, TRIGGER_POLL_MS).unref();
}

shiftIfTriggered();
const realNow = Date.now;
const now = (): number => realNow() + offsetMs;

globalThis.Date = new Proxy(Date, {
  construct: (target, args, subclass) =>
    Reflect.construct(target, args.length === 0 ? [now()] : args, subclass) as Date,
  get: (target, name) => (name === 'now' ? now : (Reflect.get(target, name) as unknown)),
});
