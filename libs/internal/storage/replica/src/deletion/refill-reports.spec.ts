import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { seedList } from '../../../../../../tools/services/seeds.mjs';
import { loadReport } from '../fake.ts';
import { PartitionBench } from '../fake-partition.ts';
import { RefillModel } from './refill-model.suite.ts';
import { refillReports } from './refill-reports.ts';

const SEEDS = seedList('REFILL_SEEDS', { quick: 1, full: 4 });

test.each(SEEDS)('a refill adds the missing values and changes nothing else, seed %i', async (seed) => {
  expect(await new RefillModel(seed).run()).toBeGreaterThan(5);
});

test.each([
  ['ignores a failed read', 'checkComplete(target, hostId, read.missing);', '', 'is missing'],
  [
    'omits the reports between those of the backup',
    'firstMs < startMs || firstMs > endMs',
    '!sources.has(stored.timestamp)',
    'is missing',
  ],
  ['ignores the end of its claim', '.previous === index', '.previous >= 0', 'is missing'],
  [
    'prefers the backup',
    '({ ...report, late: false })',
    'backup.find((one) => one.timestamp === report.timestamp) ?? report',
    'is overwritten',
  ],
])(
  'the model finds a refill that %s',
  { timeout: 60_000, tags: ['full'] },
  async (_, from, to, violation) => {
    const planted = await importWithBug<{ RefillModel: typeof RefillModel }>(
      new URL('../', import.meta.url),
      ['deletion/refill-reports.ts', from, to],
      'deletion/refill-model.suite.ts',
    );
    const runAll = async () => {
      for (const seed of SEEDS) await new planted.RefillModel(seed).run();
    };
    await expect(runAll()).rejects.toThrow(violation);
  },
);

test('reports that the store has dropped return although the log still has them', async () => {
  const bench = new PartitionBench();
  const { replica, log, target, clock } = bench;
  const backup = [loadReport('h', bench.now - 1), loadReport('h', bench.now)];
  const refill = () => refillReports({ replica: replica.reader, log, keptMs: Infinity }, backup);
  await bench.submit(...backup);
  await clock.advance(5_000);
  expect(await refill()).toBe(0);
  target.written.length = 0;
  expect(await refill()).toBe(2);
  expect(await refill()).toBe(0);
  await clock.advance(200_000);
  expect(target.written).toHaveLength(2);
  await bench.close();
});
