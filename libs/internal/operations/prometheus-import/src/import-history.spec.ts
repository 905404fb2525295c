/** Seeded imports that crash, and resume hours later. Every sample must stay stored or be in a rollup. */
import { randomBelow } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { DAY_MS, decodeSampleBatch, HOUR_MS, RollupPage, samplesWithin } from '@ringwatch/samples';
import { expect, test, vi } from 'vitest';
import { importWithBug, type PlantedBug } from '../../../../../tools/services/planted-bug.mjs';
import * as library from './index.ts';
import type { TimeRange } from './remote-read.ts';

const RETENTIONS_MS: Record<string, number> = { a: DAY_MS, b: 3 * DAY_MS };
const CRASH = new Error('crash');
const ignore = (): void => undefined;

function sourceOf(timestamps: Float64Array) {
  return {
    instances: async () => ['a', 'b'],
    async *read(hostId: string, range: TimeRange) {
      const series = samplesWithin({ key: `m{instance="${hostId}"}`, timestamps, values: timestamps }, range);
      if (series !== undefined) yield { ...series, hostId };
    },
  };
}

async function countLost({ importHistory, ImportWriter }: typeof library, seed: number): Promise<number> {
  const random = new SeededRandom(seed);
  const clock = new FakeClock();
  const endMs = clock.nowMs();
  const startMs = endMs - 6 * DAY_MS;
  const timestamps = Float64Array.from({ length: 6 * 48 }, (_, i) => startMs + i * 1_800_000);
  const safe = new Set<string>();
  const mayCrash = (): void => {
    if (random.next() < 0.1) throw CRASH;
  };
  const target: library.ImportTarget = {
    retentionMsOf: (hostId) => RETENTIONS_MS[hostId] as number,
    writeSamples: async (bytes) => {
      mayCrash();
      // A broker needs some time to roll a sample up.
      for (const { hostId, timesMs } of decodeSampleBatch(bytes).batch.hosts)
        for (const timeMs of timesMs)
          if (timeMs > clock.nowMs() - target.retentionMsOf(hostId) + HOUR_MS)
            safe.add(`${hostId} ${timeMs}`);
      return { written: 0, refused: 0 };
    },
    writeHistograms: vi.fn(),
    mergeRollups: async (hostId, records) => {
      mayCrash();
      for (const { first, last } of records.flatMap(({ data }) => new RollupPage(data).rollupsOf(0)))
        safe.add(`${hostId} ${first}`).add(`${hostId} ${last}`);
    },
  };
  let position: library.ImportPosition = { phase: 'samples', startMs, endMs, doneMs: endMs };
  const options = {
    source: sourceOf(timestamps),
    writer: new ImportWriter({ target, clock, samplesPerSecond: Infinity, warn: ignore }),
    retentionsMs: Object.values(RETENTIONS_MS),
    clock,
    save: (saved: library.ImportPosition) => void (position = saved),
    onProgress: ignore,
    warn: ignore,
  };
  while ((await importHistory(position, options).catch((error: unknown) => error)) === CRASH)
    clock.jumpWall(randomBelow(random, 3) * (seed % 4) * HOUR_MS);
  return 2 * timestamps.length - safe.size;
}

const lostOf = async (module: typeof library) =>
  Math.max(...(await Promise.all(Array.from({ length: 20 }, (_, seed) => countLost(module, seed)))));

test('no sample is lost', async () => {
  expect(await lostOf(library)).toBe(0);
});

test.for<PlantedBug>([
  ['import-history.ts', 'OVERLAP_MS = 6', 'OVERLAP_MS = 0'],
  ['import-history.ts', 'Math.min(...retentionsMs)', 'Math.max(...retentionsMs)'],
  ['import-history.ts', 'await Promise.all(workers);', ''],
])('the model finds a bug in %s: %s', async (bug) => {
  expect(await lostOf(await importWithBug(new URL('.', import.meta.url), bug))).toBeGreaterThan(0);
});

test('a write waits for the quota of new hosts, and counts other refusals', async () => {
  const clock = new FakeClock();
  const refusal = (reason: string) => ({ written: 1, refused: 1, firstRefusal: { reason, detail: reason } });
  const writeSamples = vi
    .fn()
    .mockResolvedValueOnce(refusal('new_hosts_quota'))
    .mockResolvedValue(refusal('series_limit'));
  const target = {
    writeSamples,
    writeHistograms: vi.fn(),
    mergeRollups: vi.fn(),
    retentionMsOf: () => Infinity,
  };
  const writer = new library.ImportWriter({ target, clock, samplesPerSecond: Infinity, warn: ignore });
  const writing = writer.writeSamples(sourceOf(Float64Array.of(1, 2)).read('a', { startMs: 0, endMs: 9 }));
  await expect.poll(() => clock.pending).toBe(1);
  await clock.advance(30_000);
  await writing;
  expect(writer.totals).toEqual({ written: 1, rolledUp: 0, refused: 1 });
  expect([...writer.refusals.keys()]).toEqual(['series_limit']);
});
