import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Semaphore } from '@ringwatch/kernel';
import { MemoryLogger } from '@ringwatch/kernel/fake';
import { packedTierOf } from '@ringwatch/partition';
import type { Target } from '@ringwatch/replica';
import { expect, onTestFinished, test } from 'vitest';
import { EmbeddedStore } from '../index.ts';
import { FOR_A_DAY, scrapesOf, SetClock } from '../page-store.suite.ts';
import { ReadFailureLog, WARNING_INTERVAL_MS } from './read-failure-log.ts';
import { StorageClusters } from './storage-clusters.ts';
import { targetOf, withSummaries, type TargetScope } from './store-target.ts';

const EVERYTHING = { start: 0, end: Infinity };
const SCOPE: TargetScope = {
  partition: 0,
  partitions: 1,
  clusterId: 'cluster',
  logBytesMax: 2 ** 26,
  settings: { rawRetentionMsOf: () => 1e6, historyRetentionMsOf: () => 1e9 },
};

function newLog() {
  const logger = new MemoryLogger();
  const time = { ms: 0 };
  return { lines: logger.lines, time, log: new ReadFailureLog(logger, { monotonicMs: () => time.ms }) };
}

/** No document describes the tier's storage cluster, so every read fails without a connection. */
function unconfiguredTarget(tier: string): Target {
  const clusters = new StorageClusters({
    url: 'redis://127.0.0.1:1',
    codec: 'json',
    windowSeconds: 600,
    settings: { storageCluster: () => undefined, codecOf: () => undefined, onChange: () => undefined },
    logger: new MemoryLogger(),
  });
  const opened = clusters.get(tier);
  const windows = targetOf(opened, SCOPE);
  return opened.store.isPacked ? withSummaries(windows, opened.store, SCOPE) : windows;
}

const READS: Record<string, (target: Target) => Promise<unknown> | undefined> = {
  point: (target) => target.point('a', 1),
  range: (target) => target.range('a', 0, 1, 1),
  chunks: (target) => target.packed?.chunks('a', EVERYTHING),
  pages: (target) => target.samples?.pages('a', EVERYTHING),
};

test.for(Object.entries(READS))(
  'a failed read of the kind %s is logged and rethrown',
  async ([operation, read]) => {
    const { log, lines } = newLog();
    const tier = packedTierOf('eu');
    const error = { reason: 'storage_cluster_unknown' };
    await expect(read(log.observe(unconfiguredTarget(tier)))).rejects.toMatchObject(error);
    expect(lines).toMatchObject([{ level: 'warn', fields: { tier, operation, error } }]);
  },
);

test('the partitions of a tier share one warning per interval, which counts the other failures', async () => {
  const { log, lines, time } = newLog();
  const fail = (tier: string) =>
    expect(log.observe(unconfiguredTarget(tier)).point('a', 1)).rejects.toThrow(tier);
  for (const tier of ['eu', 'eu', 'us', 'eu']) await fail(tier);
  time.ms += WARNING_INTERVAL_MS;
  await fail('eu');
  expect(lines.map(({ fields }) => fields)).toMatchObject([
    { tier: 'eu', suppressed: 0 },
    { tier: 'us', suppressed: 0 },
    { tier: 'eu', suppressed: 2 },
  ]);
});

test('a corrupt page is logged, and an intact page is not', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'ringwatch-policy-'));
  const store = await EmbeddedStore.open({ folder, clock: new SetClock() });
  onTestFinished(async () => {
    await store.close();
    await rm(folder, { recursive: true });
  });
  const { log, lines } = newLog();
  const target = log.observe(targetOf({ store, slots: new Semaphore(1) }, SCOPE));
  await store.writeSamples([scrapesOf('a', 1, 0, 1)], FOR_A_DAY);
  expect((await target.samples?.pages('a', EVERYTHING))?.pages).toHaveLength(1);
  expect(lines).toEqual([]);

  const table = store.parts.database.root.openDB({ name: 'pages', encoding: 'binary' });
  for (const lastSlice of Array.from(table.getKeys({ reverse: true, limit: 1 }))) table.removeSync(lastSlice);
  expect((await target.samples?.pages('a', EVERYTHING))?.pages).toEqual([]);
  expect(lines).toMatchObject([
    { level: 'warn', fields: { detail: expect.stringContaining('samples of a') } },
  ]);
});
