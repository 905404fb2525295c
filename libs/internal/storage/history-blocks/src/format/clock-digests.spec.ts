import { expect, test } from 'vitest';
import { ClockDigests } from './clock-digests.ts';

test('equal clocks have one digest, on any host', () => {
  const digests = new ClockDigests();
  const all = ['a', 'a', 'b'].map((host) => digests.digestOf(host, Float64Array.of(1, 2, 4), []));
  expect(new Set(all).size).toBe(1);
});

test('clocks of one host with equal ends differ by their other times and their shared columns', () => {
  const digests = new ClockDigests();
  const times = Float64Array.of(1, 2, 4);
  const all = [digests.digestOf('a', times, [])];
  times[1] = 3;
  all.push(digests.digestOf('a', times, []));
  all.push(digests.digestOf('a', times, [Float64Array.of(0, 0, 0)]));
  all.push(digests.digestOf('a', times, [Float64Array.of(0, 0, 1)]));
  expect(new Set(all).size).toBe(4);
});

test('a clock beyond the memory limit keeps its digest', () => {
  const digests = new ClockDigests();
  const times = new Float64Array(1_000_000);
  const all = ['a', 'b', 'c', 'c'].map((host) => digests.digestOf(host, times, []));
  expect(new Set(all).size).toBe(1);
});
