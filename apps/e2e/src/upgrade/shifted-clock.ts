/**
 * Preloaded into every process and thread that touches a fixture: shifts the wall clock by a fixed offset.
 * Timers and the monotonic clock are unchanged.
 */
const offsetMs = Number(process.env.FIXTURE_CLOCK_OFFSET_MS);
const realNow = Date.now;
const now = (): number => realNow() + offsetMs;

globalThis.Date = new Proxy(Date, {
  construct: (target, args, subclass) =>
    Reflect.construct(target, args.length === 0 ? [now()] : args, subclass) as Date,
  get: (target, name) => (name === 'now' ? now : (Reflect.get(target, name) as unknown)),
});
