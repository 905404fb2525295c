import { SeededRandom } from '@ringwatch/kernel/fake';
import { compileMatcher, type Labels, type Matcher } from '@ringwatch/promql';
import { expect, test } from 'vitest';
import { seedList } from '../../../../../tools/services/seeds.mjs';
import { Origin, PartitionHead, SampleBuffer, Selector, WINDOW_MS, type Steps } from './index.ts';

const START_MS = 3_000_000 * WINDOW_MS;
const SEEDS = seedList('HEAD_SEEDS', { quick: 2, full: 4 });

function headWithOrigin() {
  const head = new PartitionHead(START_MS);
  const origin = new Origin(START_MS);
  head.addOrigin(origin);
  return { head, origin };
}

function finish<T>(steps: Steps<T>): { value: T; steps: number } {
  for (let count = 0; ; count++) {
    const step = steps.next();
    if (step.done === true) return { value: step.value, steps: count };
  }
}

function picker(seed: number) {
  const random = new SeededRandom(seed);
  const below = (bound: number) => Math.floor(random.next() * bound);
  return { below, pick: <T>(items: readonly T[]) => items[below(items.length)] as T };
}

test.each(SEEDS)('reads equal a map of first values, under late samples and eviction (seed %i)', (seed) => {
  const { below, pick } = picker(seed);
  const { head, origin } = headWithOrigin();
  const series = ['a', 'b', 'c'].map((name) => ({
    id: head.intern(origin, { name }),
    byTime: new Map<number, number | 'stale'>(),
  }));
  const buffer = new SampleBuffer();
  let nowMs = START_MS;
  let compared = 0;
  for (let step = 0; step < 1_500; step++) {
    nowMs += below(500) === 0 ? 20 * 86_400_000 : pick([1, 15_000, 15_000, 15_000]);
    for (const { id, byTime } of series.slice(0, below(40) === 0 ? 3 : 2)) {
      const timeMs = below(25) === 0 ? nowMs - 15_000 * below(45) : nowMs;
      const value = pick<number | 'stale'>([step, step, step / 7, -0, Infinity, Number.NaN, 'stale']);
      head.append(id, timeMs, Number(value), value === 'stale');
      if (!byTime.has(timeMs)) byTime.set(timeMs, value);
    }
    if (below(60) === 0) head.evictBefore((Math.floor(nowMs / WINDOW_MS) - below(5)) * WINDOW_MS);
    const { id, byTime } = pick(series);
    const startMs = Math.max(head.coveredFromMs(origin), nowMs - 15_000 * below(200));
    const endMs = startMs + pick([15_000 * below(200), 2 ** 33]);
    const instantMs = pick([-Infinity, endMs, Math.min(endMs, startMs + 15_000 * below(50))]);
    const inRange = [...byTime]
      .filter(([timeMs]) => timeMs >= startMs && timeMs <= endMs)
      .sort(([a], [b]) => a - b);
    const expected = inRange.slice(
      Math.max(
        0,
        inRange.findLastIndex(([timeMs]) => timeMs <= instantMs),
      ),
    );
    const read = head.read(id, { startMs, endMs }, buffer, instantMs);
    const actual = Array.from(read?.timestamps ?? [], (timeMs, i) => [
      timeMs,
      read?.stale?.[i] === 1 ? 'stale' : read?.values[i],
    ]);
    expect(actual, `step ${step}`).toEqual(expected);
    compared += expected.length;
  }
  expect(compared).toBeGreaterThan(10_000);
});

test.each(SEEDS)('a selector matches the series that a test of each label set matches (seed %i)', (seed) => {
  const { below, pick } = picker(seed);
  const { head, origin } = headWithOrigin();
  const names = ['a', 'b', '__proto__'];
  const all: Labels[] = [];
  for (let i = 0; i < 600; i++) {
    const labels = Object.create(null);
    for (const name of pick([names, names.toReversed()])) if (below(4) > 0) labels[name] = `v${below(7)}`;
    all[head.intern(origin, labels)] = labels;
  }
  expect(new Set(all.map((labels) => names.map((name) => labels[name]).join())).size).toBe(head.index.size);
  for (let i = 0; i < 300; i++) {
    const matchers = Array.from({ length: below(4) }, (): Matcher => ({
      name: pick([...names, 'absent']),
      type: pick(['=', '!=', '=~', '!~'] as const),
      value: pick(['', 'v1', 'v1|v2|v1', 'v3|', 'v[2-5]', '.*', '.+']),
    }));
    const from = pick([0, below(all.length)]);
    const to = pick([all.length, from + below(all.length - from)]);
    const tests = matchers.map((matcher) => ({ name: matcher.name, accepts: compileMatcher(matcher) }));
    const expected = [...all.keys()]
      .slice(from, to)
      .filter((id) => tests.every(({ name, accepts }) => accepts(all[id]?.[name] ?? '')));
    const { value: ids } = finish(new Selector(matchers).match(head.index, from, to));
    expect(
      ids.sort((a, b) => a - b),
      `matchers ${JSON.stringify(matchers)}`,
    ).toEqual(expected);
  }
});

test('the work of a selector follows its shortest postings list, and a regular expression can pause', () => {
  const { head, origin } = headWithOrigin();
  for (let i = 0; i < 20_000; i++) head.intern(origin, { job: 'a', pod: `${i}`, zone: `z${i % 5}` });
  const match = (...matchers: Matcher[]) =>
    finish(new Selector(matchers).match(head.index, 0, head.index.size));
  const job = { name: 'job', type: '=', value: 'a' } as const;
  expect(match(job, { name: 'pod', type: '=', value: '7' })).toEqual({ value: [7], steps: 0 });
  expect(match({ name: 'zone', type: '=~', value: 'y.*' })).toEqual({ value: [], steps: 5 });
});

test('two hours of scrapes take about 1 KB a series, and eviction keeps it so', () => {
  const { head, origin } = headWithOrigin();
  const ids = Array.from({ length: 512 }, (_, i) =>
    head.intern(origin, { name: `m${i % 32}`, n: `${i >> 5}` }),
  );
  for (let scrape = 0; scrape < 1_500; scrape++) {
    for (const id of ids) head.append(id, START_MS + scrape * 15_000, id * scrape, false);
    head.evictBefore(START_MS + (Math.floor(scrape / 40) - 12) * WINDOW_MS);
  }
  expect(head.bytes / ids.length).toBeLessThan(1_100);
});

test('the open rows of a fleet hold only the columns that change, and fill at different times', () => {
  const { head, origin } = headWithOrigin();
  const hosts = Array.from({ length: 40 }, (_, host) =>
    Array.from({ length: 200 }, (_, i) => head.intern(origin, { name: `m${i}`, host: String(host) })),
  );
  const empty = head.bytes;
  let peak = 0;
  for (let row = 0; row < 160; row++) {
    const values = Float64Array.from({ length: 200 }, (_, i) => (i < 100 ? row : i));
    for (const ids of hosts) head.appendRow(ids, START_MS + 1_000 * row, values, 0);
    peak = Math.max(peak, head.bytes - empty);
  }
  const plainBytes = hosts.length * 200 * 128 * 8;
  expect(peak / plainBytes).toBeLessThan(0.42);
});

test('two hours of rows at one second take less than 0.45 bytes per constant sample', () => {
  const { head, origin } = headWithOrigin();
  const ids = Array.from({ length: 190 }, (_, i) => head.intern(origin, { name: `m${i}` }));
  const values = Float64Array.from(ids);
  for (let row = 0; row < 7_200; row++) head.appendRow(ids, START_MS + row * 1_000, values, 0);
  expect(head.bytes / ids.length / 7_200).toBeLessThan(0.45);
});

test.each(['loaded', 'appended'])(
  'a window may begin with a long chunk of %s incompressible values',
  (how) => {
    const { head, origin } = headWithOrigin();
    const ids = [head.intern(origin, { name: 'a' })];
    const values = Float64Array.from({ length: 300 }, (_, i) => Math.sin(i) * 10 ** (i % 30));
    const timestamps = values.map((_, i) => START_MS + 1_000 * i);
    if (how === 'loaded') head.load(ids[0]!, { timestamps, values });
    else timestamps.forEach((timeMs, i) => head.appendRow(ids, timeMs, values, i));
    const samples = head.read(ids[0]!, { startMs: 0, endMs: Infinity }, new SampleBuffer());
    expect(samples).toEqual({ timestamps, values });
  },
);

test.each(SEEDS)(
  'a head whose floor rises and falls can load its evicted samples again (seed %i)',
  (seed) => {
    const { below, pick } = picker(seed);
    const { head, origin } = headWithOrigin();
    const ids = ['a', 'b'].map((name) => head.intern(origin, { name }));
    const times: number[] = [];
    const samplesOf = (id: number, fromMs: number, untilMs = Infinity) => {
      const timestamps = Float64Array.from(times.filter((timeMs) => timeMs >= fromMs && timeMs < untilMs));
      return { timestamps, values: timestamps.map((timeMs) => (timeMs % 977) + id) };
    };
    const windowBefore = (count: number) => (Math.floor(times.at(-1)! / WINDOW_MS) - count) * WINDOW_MS;
    for (let round = 0; round < 60; round++) {
      const intervalMs = pick([1_000, 15_000]);
      for (let i = 1 + below(200); i > 0; i--) {
        const timeMs = (times.at(-1) ?? START_MS) + intervalMs;
        times.push(timeMs);
        head.appendRow(ids, timeMs, Float64Array.of(timeMs % 977, (timeMs % 977) + 1), 0);
      }
      head.evictBefore(windowBefore(below(3)));
      head.lowerFloor(windowBefore(below(6)));
      if (below(3) > 0) {
        origin.beginLoad();
        const untilMs = head.coveredFromMs(origin);
        head.load(0, samplesOf(0, head.floorMs, untilMs));
        head.restore(1, samplesOf(1, head.floorMs, untilMs), untilMs - 1, new SampleBuffer());
        origin.endLoad(head.floorMs, 'samples');
      }
      const span = { startMs: head.coveredFromMs(origin), endMs: Infinity };
      for (const id of ids)
        expect(head.read(id, span, new SampleBuffer()), `round ${round}`).toEqual(
          samplesOf(id, span.startMs),
        );
    }
  },
);

test.each([1, 32, 33, 100])('loads of earlier samples join %i appended samples', (appended) => {
  const { head, origin } = headWithOrigin();
  const id = head.intern(origin, { name: 'a' });
  const values = Float64Array.from({ length: 80 + appended }, (_, i) => i * i);
  const timestamps = values.map((_, i) => START_MS + 15_000 * i);
  const ids = [id];
  const load = (from: number, to: number) =>
    head.load(id, { timestamps: timestamps.subarray(from, to), values: values.subarray(from, to) });
  for (let i = 80; i < values.length; i++) head.appendRow(ids, timestamps[i] as number, values, i);
  load(35, 80);
  load(0, 35);
  expect(head.read(id, { startMs: 0, endMs: Infinity }, new SampleBuffer())).toEqual({ timestamps, values });
  head.dropSamples();
  expect(head.mayHaveSamples(id, timestamps.at(-1) as number, Infinity)).toBe(true);
});

test.each(SEEDS)(
  'rows equal single samples, under schema changes, absent values and eviction (seed %i)',
  (seed) => {
    const { below, pick } = picker(seed);
    const rows = headWithOrigin();
    const singles = headWithOrigin();
    for (const { head, origin } of [rows, singles]) for (const name of 'abcd') head.intern(origin, { name });
    const schemas = [[0, 1, 2], [0, 1, 2, 3], [3], [2, 2], []];
    let ids = schemas[0] as number[];
    let absent = -1;
    let intervalMs = 15_000;
    let nowMs = START_MS;
    for (let step = 0; step < 3_000; step++) {
      if (below(200) === 0) ids = pick(schemas);
      if (below(50) === 0) absent = below(6);
      if (below(300) === 0) intervalMs = pick([1_000, 1_000, 2_000, 15_000]);
      nowMs += below(200) === 0 ? pick([0, 3_600_000]) : intervalMs;
      const values = Float64Array.from(ids, (id) =>
        id === absent || below(200) === 0 ? Number.NaN : below(99),
      );
      rows.head.appendRow(ids, nowMs, values, 0);
      for (const [i, value] of values.entries())
        if (Number.isNaN(value)) singles.head.observe(ids[i] as number, nowMs);
        else singles.head.append(ids[i] as number, nowMs, value, false);
      const floorMs = (Math.floor(nowMs / WINDOW_MS) - 3) * WINDOW_MS;
      const span = {
        startMs: Math.max(floorMs, nowMs - below(2_000_000)),
        endMs: nowMs - pick([0, below(900_000)]),
      };
      const instantMs = pick([-Infinity, span.endMs]);
      const id = below(4);
      const [actual, expected] = [rows, singles].map(({ head }) => {
        head.evictBefore(floorMs);
        return [
          head.read(id, span, new SampleBuffer(), instantMs),
          head.mayHaveSamples(id, span.startMs, nowMs),
        ];
      });
      expect(actual, `step ${step}`).toEqual(expected);
    }
  },
);

test.each(SEEDS)('loads and restores of any earlier part equal a map (seed %i)', (seed) => {
  const { below, pick } = picker(seed);
  const { head, origin } = headWithOrigin();
  const ids = ['a', 'b'].map((name) => head.intern(origin, { name }));
  const byTimes = ids.map(() => new Map<number, number>());
  const buffer = new SampleBuffer();
  const entriesOf = (id: number) =>
    [...byTimes[id]!].filter(([timeMs]) => timeMs >= head.floorMs).toSorted(([a], [b]) => a - b);
  let nowMs = START_MS;
  for (let step = 0; step < 300; step++) {
    for (let rows = pick([0, 1, 40, 300]); rows > 0; rows--) {
      nowMs += 1_000;
      head.appendRow(ids, nowMs, Float64Array.of(rows, step), 0);
      for (const id of ids) byTimes[id]!.set(nowMs, [rows, step][id]!);
    }
    head.evictBefore((Math.floor(nowMs / WINDOW_MS) - 2) * WINDOW_MS);
    const id = below(2);
    const endMs = nowMs - pick([0, 1_000 * below(40), 1_000 * below(1_500)]);
    const stored = new Map(entriesOf(id).filter(([timeMs]) => timeMs <= endMs));
    const fromMs = endMs - 500 * pick([below(10), below(600), below(4_000)]);
    for (let i = pick([0, 1, 300]), timeMs = fromMs; i > 0 && timeMs <= endMs; i--, timeMs += 500) {
      if (step % 3 === 0) stored.delete(timeMs);
      else stored.set(timeMs, below(9));
    }
    const sorted = [...stored].toSorted(([a], [b]) => a - b);
    const samples = {
      timestamps: Float64Array.from(sorted, ([timeMs]) => timeMs),
      values: Float64Array.from(sorted, ([, value]) => value),
    };
    if (below(2) === 0) head.load(id, samples, buffer);
    else {
      head.restore(id, samples, endMs, buffer);
      byTimes[id] = new Map(entriesOf(id).filter(([timeMs]) => timeMs > endMs));
    }
    for (const [timeMs, value] of stored) byTimes[id]!.set(timeMs, value);
    for (const one of ids) {
      const read = head.read(one, { startMs: 0, endMs: Infinity }, buffer);
      const actual = Array.from(read?.timestamps ?? [], (timeMs, i) => [timeMs, read?.values[i]]);
      expect(actual.join(' '), `step ${step}`).toBe(entriesOf(one).join(' '));
    }
  }
});

test.each([10, 7_190])('a late sample in row %i of two hours rewrites only its chunk', (late) => {
  const { head, origin } = headWithOrigin();
  const ids = Array.from({ length: 100 }, (_, i) => head.intern(origin, { name: `m${i}` }));
  const values = Float64Array.from({ length: 7_200 }, (_, row) => Math.sin(row));
  const timestamps = values.map((_, row) => START_MS + 1_000 * row);
  for (const [row, timeMs] of timestamps.entries())
    if (row !== late) head.appendRow(ids, timeMs, new Float64Array(ids.length).fill(values[row]!), 0);
  const { bytes } = head;
  for (const id of ids) head.restore(id, { timestamps, values }, timestamps.at(-1)!, new SampleBuffer());
  expect(head.bytes / bytes).toBeLessThan(1.05);
  expect(head.read(7, { startMs: 0, endMs: Infinity }, new SampleBuffer())).toEqual({ timestamps, values });
});
