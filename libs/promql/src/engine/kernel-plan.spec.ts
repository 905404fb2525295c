import * as fc from 'fast-check';
import { RANGE_FUNCTIONS } from '@ringwatch/top-k';
import { expect, test } from 'vitest';
import { seedCount } from '../../../../tools/services/seeds.mjs';
import { MemorySource } from '../memory-source.ts';
import { parse } from '../syntax/parse.ts';
import { evaluate, type EvaluateOptions } from './evaluate.ts';

function evaluateBothWays(query: string, options: EvaluateOptions) {
  return Promise.all([true, false].map((usesKernels) => evaluate(parse(query), { ...options, usesKernels })));
}

const value = fc.oneof(
  { weight: 30, arbitrary: fc.nat(1_000).map((cents) => cents / 100) },
  { weight: 2, arbitrary: fc.double() },
  fc.constantFrom(Number.NaN, Infinity, -Infinity, -0, Number.MAX_VALUE, -Number.MAX_VALUE, 'stale' as const),
);
const samples = fc
  .tuple(
    fc.array(fc.tuple(fc.integer({ min: 1, max: 40_000 }), value), { maxLength: 40, size: 'max' }),
    fc.boolean(),
  )
  .map(([steps, isCounter]) => {
    let [timeMs, total] = [0, 0];
    return steps.map(([gapMs, one]) => {
      const isSummed = isCounter && typeof one === 'number' && Math.abs(one) < 9;
      return [(timeMs += gapMs), isSummed ? (total += one) : one] as const;
    });
  });

test('the kernels equal the TypeScript functions and aggregations bit for bit', async () => {
  const query = fc
    .tuple(
      fc.constantFrom(
        '',
        'sum',
        'avg',
        'min',
        'max',
        'count',
        'sum by (g)',
        'avg without (i)',
        'max by (__name__)',
      ),
      fc.constantFrom('', '', ...RANGE_FUNCTIONS),
      fc.integer({ min: 1, max: 300 }),
      fc.constantFrom('', '', 'offset 17s', '@ 200'),
    )
    .map(
      ([outer, inner, seconds, modifier]) => `${outer}(${inner}(x${inner && `[${seconds}s]`} ${modifier}))`,
    );
  const series = fc.array(samples, { minLength: 1, maxLength: 6 });
  await fc.assert(
    fc.property(query, series, fc.integer({ min: 10_000, max: 90_000 }), async (text, all, stepMs) => {
      const source = new MemorySource();
      all.forEach((one, i) => source.add({ __name__: 'x', i: `${i}`, g: `${i % 2}` }, one));
      const [found, expected] = await evaluateBothWays(text, {
        source,
        time: { startMs: 0, endMs: 600_000, stepMs },
      });
      expect(found).toStrictEqual(expected);
    }),
    { numRuns: seedCount('KERNEL_RUNS', { quick: 500, full: 1_500 }) },
  );
}, 120_000);

test('queries that pause within a series share the kernels without affecting each other', async () => {
  let pauses = 0;
  const checkpoint = () => {
    pauses++;
    return Promise.resolve();
  };
  const run = async (query: string, factor: number) => {
    const long = Array.from({ length: 4_000 }, (_, i) => [i * 1_000, (i * factor) % 101] as const);
    const source = new MemorySource().add({ __name__: 'x' }, long);
    const [found, expected] = await evaluateBothWays(query, {
      source,
      checkpoint,
      time: { startMs: 0, endMs: 4e6, stepMs: 3_000 },
    });
    expect(found).toStrictEqual(expected);
  };
  await Promise.all([
    run('max_over_time(x[20m])', 3),
    run('sum(avg_over_time(x[30m]))', 7),
    run('rate(x[1h])', 9),
  ]);
  expect(pauses).toBeGreaterThan(30);
});
