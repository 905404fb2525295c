/** A seeded model test: rules gain, lose and exchange series while writes fail, with or without effect. */
import { Fault } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import type { DerivedSeries } from '../derived-series.ts';
import { samplesIn } from './bench.suite.ts';
import type { WriteSamples } from './ports.ts';
import { SeriesWriter } from './series-writer.ts';

type Writer = Pick<SeriesWriter, 'write'>;
type CreateWriter = (store: WriteSamples, clock: FakeClock) => Writer;

const RULES = ['a', 'b', 'c'];
const KEYS = ['k0', 'k1', 'k2', 'k3', 'k4', 'k5'];
const SEEDS = Array.from({ length: 30 }, (_, seed) => seed);

/** Returns the first violation: after a round without failures, exactly the produced series are open. */
async function violationOf(seed: number, create: CreateWriter): Promise<string | undefined> {
  const random = new SeededRandom(seed);
  const isStale = new Map<string, boolean>();
  let [timeMs, isFailing] = [0, false];
  const writer = create(async (batch) => {
    if (!isFailing || random.next() < 0.5)
      for (const { key, value } of samplesIn(batch)) isStale.set(key, value === 'stale');
    if (isFailing) throw new Fault('unavailable', 'the outcome is unknown');
    return undefined;
  }, new FakeClock());
  for (let round = 0; round < 40; round++) {
    isFailing = random.next() < 0.3;
    const owners = new Map(KEYS.map((key) => [key, RULES[Math.floor(random.next() * 5)]]));
    for (const rule of RULES) {
      const own = KEYS.filter((key) => owners.get(key) === rule);
      const series: DerivedSeries = new Map(own.map((key) => [key, { hostId: 'h', value: 1 }]));
      await writer.write(rule, (timeMs += 1_000), series);
    }
    const wrong = KEYS.find((key) => (isStale.get(key) ?? true) !== (owners.get(key) === undefined));
    if (!isFailing && wrong !== undefined) return `seed ${seed}, round ${round}: ${wrong}`;
  }
  return undefined;
}

async function violationsOf(create: CreateWriter): Promise<string[]> {
  return (await Promise.all(SEEDS.map((seed) => violationOf(seed, create)))).flatMap((text) => text ?? []);
}

test('a series is open exactly while a rule produces it', async () => {
  expect(await violationsOf((store, clock) => new SeriesWriter(store, clock))).toEqual([]);
});

test.each<[string, CreateWriter]>([
  [
    'ignores failed writes',
    (store, clock) => new SeriesWriter((batch, rule) => store(batch, rule).catch(() => undefined), clock),
  ],
  [
    'ends the series that another rule has taken over',
    (store, clock) => {
      const writers = new Map(RULES.map((rule) => [rule, new SeriesWriter(store, clock)]));
      return { write: (rule, ...rest) => writers.get(rule)!.write(rule, ...rest) };
    },
  ],
])('the model finds a writer that %s', async (_, create) => {
  expect(await violationsOf(create)).not.toEqual([]);
});
