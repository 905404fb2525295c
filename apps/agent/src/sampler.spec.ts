import { describe, expect, test, vi } from 'vitest';
import { sleep } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { sampleEvery } from './sampler.ts';

const START_MS = 1_700_000_000_000;

/** Starts a sampling loop and records its measurements. */
function scene(startMs: number, intervalMs = 1_000) {
  const clock = new FakeClock(startMs);
  const abort = new AbortController();
  const measured: { timestamp: number; seconds: number }[] = [];
  const ended = sampleEvery(intervalMs, clock, abort.signal, async (timestamp, seconds) => {
    measured.push({ timestamp, seconds });
  });
  return { clock, measured, stop: () => (abort.abort(), ended) };
}

const stampsOf = (measured: readonly { timestamp: number }[]): number[] =>
  measured.map((each) => each.timestamp - START_MS / 1_000);

describe('sampling', () => {
  test('is aligned to multiples of the interval, regardless of the start time', async () => {
    const { clock, measured, stop } = scene(START_MS + 437);
    await clock.advance(3_600);
    await stop();
    expect(stampsOf(measured)).toEqual([1, 2, 3, 4]);
    expect(clock.pending).toBe(0);
  });

  test('an interval below a second gives fractions', async () => {
    const { clock, measured, stop } = scene(START_MS, 250);
    await clock.advance(1_000);
    await stop();
    expect(stampsOf(measured)).toEqual([0.25, 0.5, 0.75, 1]);
  });

  test('a small step back of the clock never repeats a timestamp', async () => {
    const { clock, measured, stop } = scene(START_MS);
    await clock.advance(5_000);
    clock.jumpWall(-3_000);
    await clock.advance(5_000);
    await stop();
    expect(stampsOf(measured)).toEqual([1, 2, 3, 4, 5, 6, 7]);
    expect(measured[5]?.seconds).toBe(4);
  });

  test('continues immediately after the clock is set back by an hour', async () => {
    const { clock, measured, stop } = scene(START_MS);
    await clock.advance(2_000);
    clock.jumpWall(-3_600_000);
    await clock.advance(2_000);
    await stop();
    expect(stampsOf(measured)).toEqual([1, 2, -3_597, -3_596]);
  });

  test('skips no measurement when a timer fires slightly early', async () => {
    const { clock, measured, stop } = scene(START_MS);
    await clock.advance(1_999);
    vi.spyOn(clock, 'nowMs').mockReturnValueOnce(START_MS + 1_999);
    await clock.advance(1_001);
    await stop();
    expect(stampsOf(measured)).toEqual([1, 2, 3]);
  });

  test('a measurement that outlasts its interval is never overlapped by the next', async () => {
    const clock = new FakeClock(START_MS);
    const abort = new AbortController();
    const log: string[] = [];
    const ended = sampleEvery(1_000, clock, abort.signal, async (timestamp) => {
      log.push(`begin ${timestamp - START_MS / 1_000}`);
      await sleep(clock, 1_500);
      log.push('end');
    });
    await clock.advance(5_000);
    abort.abort();
    await clock.advance(1_500);
    await ended;
    expect(log).toEqual(['begin 1', 'end', 'begin 3', 'end', 'begin 5', 'end']);
  });
});
