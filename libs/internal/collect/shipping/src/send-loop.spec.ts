import { expect, test } from 'vitest';
import { sleep } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { DRAIN_MS_MAX, DRAIN_STALL_MS, SendLoop } from './send-loop.ts';

const MINUTE_MS = 60_000;

/** A loop with one batch in flight, whose broker acknowledges each batch after `latencyMs`. */
function setUp(batches: number, latencyMs: number, pausesForRetry = true) {
  const clock = new FakeClock();
  const backlog = { untaken: batches, waiting: batches };
  const loop = new SendLoop<object>({
    clock,
    inFlightMax: 1,
    pausesForRetry,
    take: () => {
      if (backlog.untaken === 0) return undefined;
      backlog.untaken--;
      return {};
    },
    onUnreadable: (error) => expect.unreachable(String(error)),
    send: async () => {
      await sleep(clock, latencyMs);
      backlog.waiting--;
    },
  });
  const park = (): void => {
    backlog.waiting++;
    loop.retry({}, MINUTE_MS);
  };
  /** Returns the duration of a drain, and the backlog at its end. */
  const drain = async () => {
    const startMs = clock.monotonicMs();
    const ended = loop
      .drain(() => backlog.waiting)
      .then(() => ({ durationMs: clock.monotonicMs() - startMs, waiting: backlog.waiting }));
    await clock.advance(0);
    await clock.advance(MINUTE_MS);
    return ended;
  };
  return { clock, loop, park, drain };
}

test('a drain without a backlog ends at once', async () => {
  expect(await setUp(0, 100).drain()).toEqual({ durationMs: 0, waiting: 0 });
});

test('a drain continues while the backlog shrinks, and ends with the last acknowledgement', async () => {
  expect(await setUp(5, 1_000).drain()).toEqual({ durationMs: 5_000, waiting: 0 });
});

test('a drain ends at the stall limit if the broker does not respond', async () => {
  expect(await setUp(5, MINUTE_MS).drain()).toEqual({ durationMs: DRAIN_STALL_MS, waiting: 5 });
});

test('a drain does not wait for a request that has already stalled', async () => {
  const { clock, loop, drain } = setUp(5, MINUTE_MS);
  loop.pump();
  await clock.advance(DRAIN_STALL_MS);
  expect(await drain()).toEqual({ durationMs: 0, waiting: 5 });
});

test('the drain of a large backlog ends at its limit', async () => {
  expect(await setUp(100, 1_500).drain()).toEqual({ durationMs: DRAIN_MS_MAX, waiting: 95 });
});

test('a drain retries a batch that pauses the loop at once', async () => {
  const { park, drain } = setUp(2, 100);
  park();
  expect(await drain()).toEqual({ durationMs: 300, waiting: 0 });
});

test('a drain does not wait for a parked batch that blocks no other', async () => {
  const { park, drain } = setUp(2, 100, false);
  park();
  expect(await drain()).toEqual({ durationMs: 200, waiting: 1 });
});

test.each(['abandonDrain', 'close'] as const)('%s ends a drain', async (method) => {
  const { clock, loop, drain } = setUp(5, 1_000);
  clock.after(1_500, () => loop[method]());
  expect(await drain()).toEqual({ durationMs: 1_500, waiting: 4 });
});
