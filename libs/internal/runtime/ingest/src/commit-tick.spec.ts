import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { CommitTick, PACED_PER_SECOND_MIN, PAUSE_MS, TICK_MS, WAIT_MS_MAX } from './commit-tick.ts';

interface TestBatch {
  readonly batch: number;
  readonly sentMs: number;
  readonly sharesCommit: boolean;
}

function open(streamCount: number) {
  const clock = new FakeClock();
  const tick = new CommitTick(clock);
  const stored: { stream: number; batch: number; delayMs: number; atMs: number }[] = [];
  const streams = Array.from({ length: streamCount }, (_, stream) => {
    let batches = 0;
    const store = tick.pace(async ({ batch, sentMs }: TestBatch) => {
      stored.push({ stream, batch, delayMs: clock.nowMs() - sentMs, atMs: clock.nowMs() });
      return batch;
    });
    return (sharesCommit = true) => store({ batch: batches++, sentMs: clock.nowMs(), sharesCommit });
  });
  /** Every stream sends one batch, 1 ms apart, and the second ends. */
  const reportOnce = async (): Promise<void> => {
    for (const send of streams) {
      void send();
      await clock.advance(1);
    }
    await clock.advance(1_000 - streamCount);
  };
  return { clock, tick, stored, streams, reportOnce };
}

test('the reports of a small fleet never wait', async () => {
  const { stored, reportOnce } = open(PACED_PER_SECOND_MIN - 1);
  for (let i = 0; i < 3; i++) await reportOnce();
  expect(stored.map(({ delayMs }) => delayMs)).toEqual(Array(3 * (PACED_PER_SECOND_MIN - 1)).fill(0));
});

test('the burst of a large fleet is stored in few parts, on ticks of the wall clock', async () => {
  const { stored, reportOnce } = open(200);
  await reportOnce();
  stored.length = 0;
  await reportOnce();
  const times = [...new Set(stored.map(({ atMs }) => atMs))];
  expect(stored).toHaveLength(200);
  expect(times.length).toBe(2);
  expect(times.filter((atMs) => atMs % TICK_MS !== 0)).toEqual([]);
});

test('neither a sender with a backlog nor a later lone write waits', async () => {
  const { clock, streams, stored, reportOnce } = open(200);
  await reportOnce();
  const first = streams[0]!();
  await clock.advance(WAIT_MS_MAX);
  await first;
  stored.length = 0;
  for (let i = 0; i < 10; i++) await streams[0]!();
  await clock.advance(3_000);
  await streams[1]!();
  expect(stored.map(({ delayMs }) => delayMs)).toEqual(Array(11).fill(0));
});

test('a sender that does not ask for a shared commit never waits beside a fleet', async () => {
  const { streams, stored, reportOnce } = open(200);
  await reportOnce();
  stored.length = 0;
  for (const send of streams.slice(0, 100)) void send();
  for (const send of streams.slice(100)) void send(false);
  expect(stored.map(({ stream }) => stream)).toEqual([...streams.keys()].slice(100));
});

test('senders that do not ask for a shared commit do not count as a fleet', () => {
  const { streams, stored } = open(200);
  for (const send of streams.slice(1)) void send(false);
  void streams[0]!();
  expect(stored).toHaveLength(200);
});

test('a failed batch fails only its own caller', async () => {
  const { clock, tick, streams, reportOnce } = open(200);
  await reportOnce();
  const failing = tick.pace(() => Promise.reject(new Error('malformed')));
  const outcomes = Promise.allSettled([failing({ sharesCommit: true }), streams[0]!()]);
  await clock.advance(WAIT_MS_MAX);
  expect((await outcomes).map(({ status }) => status)).toEqual(['rejected', 'fulfilled']);
});

test.each([1, 2, 3])('seed %i: every batch is stored once, in order, in time', async (seed) => {
  const random = new SeededRandom(seed);
  const { clock, streams, stored } = open(60);
  const sent = streams.map(() => 0);
  for (let i = 0; i < 2_000; i++) {
    const stream = Math.floor(random.next() * streams.length);
    void streams[stream]!(random.next() < 0.9);
    sent[stream]!++;
    await clock.advance(random.next() < 0.01 ? 4 * PAUSE_MS : Math.floor(random.next() * 8));
  }
  await clock.advance(WAIT_MS_MAX);
  const batchesOf = (stream: number) =>
    stored.filter((one) => one.stream === stream).map(({ batch }) => batch);
  expect(sent.map((_, stream) => batchesOf(stream))).toEqual(sent.map((count) => [...Array(count).keys()]));
  const delays = stored.map(({ delayMs }) => delayMs);
  expect(Math.max(...delays)).toBeLessThanOrEqual(WAIT_MS_MAX);
  expect(delays.filter((delayMs) => delayMs > 0).length).toBeGreaterThan(200);
});
