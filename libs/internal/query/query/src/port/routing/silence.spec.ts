import { sleep } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { untilSilent } from './silence.ts';

/** Timers that are due during a pause of the process fire when it ends. */
class PausedClock extends FakeClock {
  pausedUntilMs = 0;

  override after(delayMs: number, fire: () => void) {
    return super.after(Math.max(delayMs, this.pausedUntilMs - this.monotonicMs()), fire);
  }
}

test.for([
  { pausedMs: 0, delayMs: 2_900, outcome: { value: 'message' } },
  { pausedMs: 0, delayMs: 3_100, outcome: { reason: 'peer_silent' } },
  { pausedMs: 8_000, delayMs: 8_001, outcome: { value: 'message' } },
  { pausedMs: 8_000, delayMs: 11_000, outcome: { reason: 'peer_silent' } },
])(
  'a message after $delayMs ms, with a local pause of $pausedMs ms',
  async ({ pausedMs, delayMs, outcome }) => {
    const clock = new PausedClock();
    clock.pausedUntilMs = pausedMs;
    async function* call() {
      await sleep(clock, delayMs);
      yield 'message';
    }
    const messages = untilSilent(call, clock, new AbortController().signal);
    const first = messages.next().catch((error) => error);
    await clock.advance(delayMs);
    expect(await first).toMatchObject(outcome);
    expect(clock.pending).toBe(0);
  },
);
