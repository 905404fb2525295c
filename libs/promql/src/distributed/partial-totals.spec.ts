import { SeededRandom } from '@ringwatch/kernel/fake';
import { Totals } from '@ringwatch/top-k';
import { expect, test } from 'vitest';
import { emptySeries, type StepSeries } from '../engine/step-series.ts';
import { REDUCERS } from '../engine/reductions.ts';
import { NO_LABELS } from '../labels.ts';
import { PartialTotals, type MergeableReduction } from './partial-totals.ts';

const SPECIAL = [0, -0, Number.NaN, Infinity, -Infinity, 1.7e308, -1.7e308, 5e-324];
/** Powers of two whose sums lie at and near the ties of rounding. */
const EXPONENTS = [0, 0, -1, -52, -53, -53, -54, -104, -105, -106, -106, -107, -160];

function seriesOf(value: number): StepSeries {
  return {
    labels: NO_LABELS,
    values: Float64Array.of(value),
    present: Uint8Array.of(1),
    histograms: undefined,
    dropsName: false,
  };
}

function atOneBroker(operator: MergeableReduction, values: readonly number[]): number {
  const totals = new Totals(1);
  for (const value of values) REDUCERS[operator].add(totals, seriesOf(value));
  return REDUCERS[operator].finish(totals, 0);
}

function atFourBrokers(operator: MergeableReduction, values: readonly number[], random: SeededRandom) {
  const parts = Array.from({ length: 4 }, () => new PartialTotals(operator, 1));
  for (const value of values) pick(parts, random).add(seriesOf(value));
  const merged = new PartialTotals(operator, 1);
  for (const part of parts) merged.merge(part.toColumns());
  const result = emptySeries(NO_LABELS, 1);
  merged.finish(result);
  return { value: result.values[0], isUnique: merged.isUnique() };
}

function pick<T>(items: readonly T[], random: SeededRandom): T {
  return items[Math.floor(random.next() * items.length)] as T;
}

test.each(['sum', 'avg', 'min', 'max'] as const)(
  'a %s that is unique equals that of one broker',
  (operator) => {
    const outcomes = { unique: 0, different: 0, wrongSeeds: [] as number[] };
    for (let seed = 1; seed <= 10_000; seed++) {
      const random = new SeededRandom(seed);
      const values = Array.from({ length: 2 + (seed % 9) }, () =>
        seed % 4 === 0 ? pick(SPECIAL, random) : pick([1, 1, -1], random) * 2 ** pick(EXPONENTS, random),
      );
      const { value, isUnique } = atFourBrokers(operator, values, random);
      const isEqual = Object.is(value, atOneBroker(operator, values));
      if (isUnique) outcomes.unique++;
      if (!isEqual) outcomes.different++;
      if (isUnique && !isEqual) outcomes.wrongSeeds.push(seed);
    }
    expect(outcomes.wrongSeeds).toEqual([]);
    expect(outcomes.unique).toBeGreaterThan(5_000);
    // A merge without the proof would fail with these seeds.
    expect(outcomes.different).toBeGreaterThan(0);
  },
);

test.each([
  ['similar values', (random: SeededRandom) => 1 + random.next()],
  ['values across 18 decades', (random: SeededRandom) => 10 ** (18 * random.next() - 6)],
  ['values of both signs', (random: SeededRandom) => random.next() - 0.5],
])('sums of %s are unique', (_, draw) => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = new SeededRandom(seed);
    const values = Array.from({ length: seed === 1 ? 100_000 : seed }, () => draw(random));
    const expected = { value: atOneBroker('sum', values), isUnique: true };
    expect(atFourBrokers('sum', values, random), `seed ${seed}`).toEqual(expected);
  }
});
