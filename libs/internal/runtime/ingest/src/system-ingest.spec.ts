import { DEFAULT_LIMITS } from '@ringwatch/metrics';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { batchOf, MemoryIngest, SETTINGS } from './memory-ingest.suite.ts';
import { SystemIngest, type ReportingProcess } from './system-ingest.ts';

const [OWN, OTHER] = ['ringwatch-system/gateway/one', 'ringwatch-system/gateway/one2'];
let memory: MemoryIngest;

beforeEach(() => void (memory = new MemoryIngest()));
afterEach(() => memory.stop());

const batchFor = (hostIds: readonly string[]) =>
  batchOf(1, ...hostIds.map((hostId) => ({ hostId, timestamp: memory.now })));

async function rejectedOf(hostIds: string[], caller?: ReportingProcess, settings = SETTINGS) {
  const { partitions, clock } = memory;
  const ingest = new SystemIngest({ partitions, clock, settings });
  const { faults } = await memory.done(ingest.storeBatch(batchFor(hostIds), caller));
  return faults.map(({ index, reason }) => [hostIds[index], reason]);
}

test('the ordinary write path rejects system hosts, and accepts similar ids', async () => {
  const batch = batchFor(['ringwatch-system', OWN, 'x/ringwatch-system/a']);
  expect(await memory.done(memory.ingest.storeBatch(batch))).toMatchObject({
    accepted: 2,
    faults: [{ index: 1, code: 'permission_denied', reason: 'host_reserved' }],
  });
});

test('a certificate may report only its own process', async () => {
  expect(await rejectedOf([OWN, OTHER, 'web-1'], { role: 'gateway', name: 'one' })).toEqual([
    [OTHER, 'host_not_permitted'],
    ['web-1', 'host_not_permitted'],
  ]);
});

test('a caller without a certificate may report only system hosts', async () => {
  expect(await rejectedOf([OWN, OTHER, 'web-1'])).toEqual([['web-1', 'host_not_permitted']]);
});

test('configured limits do not apply to self-reports', async () => {
  const limits = { ...DEFAULT_LIMITS, metricsPerReportMax: 1, hostIdBytesMax: 8, reportsPerRequestMax: 1 };
  expect(await rejectedOf([OWN, OTHER], undefined, { ...SETTINGS, current: { limits } })).toEqual([]);
  expect(memory.replica.state.hosts.size).toBe(2);
});
