import { expect, onTestFinished, test } from 'vitest';
import { MemoryIngest, SETTINGS } from './memory-ingest.suite.ts';

test('reports with new series stop at the budget for their largest sender only', async () => {
  const bench = new MemoryIngest(SETTINGS, 1_000_000);
  onTestFinished(() => bench.stop());
  const send = (sender: string, count: number) => {
    const reports = Array.from({ length: count }, (_, i) => ({
      hostId: sender + i,
      metrics: { [`${sender}${i}`.padEnd(500, 'x')]: 1 },
    }));
    return bench.done(bench.ingest.storeJson(reports, { sender }));
  };
  const { accepted, refusals } = await send('flood', 500);
  expect(refusals[0]?.fault).toMatchObject({
    reason: 'schemas_full',
    detail: expect.stringContaining('sender flood'),
  });
  expect(bench.partitions.seriesBudget.usage.usedBytes).toBeLessThan(1_020_000);
  expect((await send('flood', 500)).accepted).toBe(accepted);
  expect((await send('other', 3)).accepted).toBe(3);
});
