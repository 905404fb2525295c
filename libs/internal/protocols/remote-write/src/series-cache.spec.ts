import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Fingerprint } from './fingerprint.ts';
import { SeriesCache } from './series-cache.ts';

const lanes = new Float64Array(3);
const lanesOf = (series: number): Float64Array => lanes.fill(series >> 1).fill(series & 1, 2);

/** Looks each series up, and adds it on a miss. @returns the number of hits. */
function send(cache: SeriesCache, from: number, to: number): number {
  let hits = 0;
  for (let series = from; series < to; series++) {
    const entry = cache.find(lanesOf(series));
    if (entry < 0) cache.add(lanesOf(series), `k${series}`, `h${series % 10}`);
    else if (cache.keyOf(entry) === `k${series}` && cache.hostOf(entry) === `h${series % 10}`) hits++;
    else throw new Error(`series ${series} has the entry of ${cache.keyOf(entry)}`);
  }
  return hits;
}

test('a million series all stay cached', { tags: ['full'] }, () => {
  const cache = new SeriesCache();
  expect([send(cache, 0, 1e6), send(cache, 0, 1e6)]).toEqual([0, 1e6]);
});

test.each([
  { seriesMax: 3_000, charsMax: Infinity },
  { seriesMax: Infinity, charsMax: 3_000 * 5 + 20 },
])('a cache with the limits %o keeps its entries when senders cycle through more', (limits) => {
  const cache = new SeriesCache(limits);
  expect([send(cache, 1_000, 5_000), send(cache, 1_000, 5_000), cache.size]).toEqual([0, 3_000, 3_000]);
});

test('a sweep drops exactly the series that were not sent since the previous sweep', async () => {
  const step = fc.tuple(fc.nat(3_000), fc.nat(1_500), fc.boolean());
  const property = fc.property(fc.array(step), (steps) => {
    const cache = new SeriesCache();
    let [known, used] = [new Set<number>(), new Set<number>()];
    for (const [from, count, sweeps] of steps) {
      const all = Array.from({ length: count }, (_, i) => from + i);
      expect(send(cache, from, from + count)).toBe(all.filter((series) => known.has(series)).length);
      for (const series of all) for (const set of [known, used]) set.add(series);
      if (!sweeps) continue;
      cache.sweep();
      [known, used] = [used, new Set()];
      expect(cache.size).toBe(known.size);
    }
  });
  await fc.assert(property, { numRuns: 50 });
});

test('a fingerprint depends on every byte and on the bounds of each range', () => {
  const fingerprint = new Fingerprint();
  const bytes = new Uint8Array(4_096);
  const of = (...ranges: number[]): string | false =>
    fingerprint.compute(new DataView(bytes.buffer), Int32Array.from(ranges), ranges.length) &&
    fingerprint.lanes.join();
  const all = [of(), of(0, 0), of(0, 0, 0, 0), of(0, 1), of(0, 2), of(0, 1, 1, 2), of(0, 2_001)];
  for (let at = 0; at < 2_001; at++) {
    bytes[at] = 0x80;
    all.push(of(0, 2_001));
  }
  expect(new Set([...all, false]).size).toBe(all.length + 1);
  expect(of(0, 2_048)).toBe(false);
});
