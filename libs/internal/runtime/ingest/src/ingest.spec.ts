import type { Batch } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { MemoryLogger } from '@ringwatch/kernel/fake';
import { DEFAULT_LIMITS, encodeBlock, packValues, schemaOf } from '@ringwatch/metrics';
import { SCHEMAS_BYTES_MAX } from '@ringwatch/partition';
import type { PartitionReplica } from '@ringwatch/replica';
import type { MemoryLog } from '@ringwatch/replica/fake';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { IngestResult } from './ingest-result.ts';
import { Ingest } from './ingest.ts';
import { batchOf, MemoryIngest, schema, SETTINGS } from './memory-ingest.suite.ts';

const HOUR_MS = 3_600_000;

let log: MemoryLog;
let replica: PartitionReplica;
let ingest: Ingest;
let results: readonly IngestResult[];
let memory: MemoryIngest;

beforeEach(() => {
  memory = new MemoryIngest();
  ({ log, replica, ingest, results } = memory);
});

afterEach(() => memory.stop());

const now = (): number => memory.now;
const done = <T>(promise: Promise<T>): Promise<T> => memory.done(promise);

test('a shorter retention rejects old reports of its own hosts only', async () => {
  const keptMsOf = (hostId: string): number => (hostId === 'db-1' ? 1 : 24) * HOUR_MS;
  const routed = new MemoryIngest({ ...SETTINGS, keptMsMin: HOUR_MS, keptMsOf });
  const reports = ['db-1', 'web-1'].flatMap((hostId) =>
    [1.1, 0.9].map((hours) => ({ hostId, timestamp: routed.now - hours * 3_600, metrics: {} })),
  );
  const { accepted, refusals } = await routed.done(routed.ingest.storeJson(reports));
  expect(accepted).toBe(3);
  expect(refusals).toMatchObject([{ index: 0, fault: { reason: 'timestamp_too_old' } }]);
  await routed.stop();
});

test('a request with far too many reports is rejected as a whole', () => {
  const { reportsPerRequestMax } = DEFAULT_LIMITS;
  expect(() => ingest.checkCount(reportsPerRequestMax + 1)).not.toThrow();
  expect(() => ingest.checkCount(3 * reportsPerRequestMax)).toThrow('more than');
});

test.each([1, -1, 48])('a wall clock jump of %d h does not reject a correct report', async (hours) => {
  await done(ingest.storeBatch(batchOf(1, { hostId: 'a', timestamp: now() })));
  memory.clock.jumpWall(hours * HOUR_MS);
  const batch = batchOf(2, { hostId: 'a', timestamp: now() - hours * 3_600 });
  expect(await done(ingest.storeBatch(batch))).toMatchObject({ accepted: 1, faults: [] });
});

describe('ingest', () => {
  test('returns the outcome of each report by its index', async () => {
    const batch = batchOf(
      7,
      { hostId: 'a', timestamp: now() },
      { hostId: '', timestamp: now() },
      { hostId: 'a', timestamp: now() },
      { hostId: 'a', timestamp: now(), load: 2 },
    );
    const ack = await done(ingest.storeBatch(batch));
    expect(ack).toMatchObject({ sequence: 7, accepted: 1, duplicates: 1, applied: [{ partition: 0 }] });
    expect(ack.faults.map(({ index, reason }) => [index, reason])).toEqual([
      [1, 'host_id_invalid'],
      [3, 'conflict'],
    ]);
    expect(results).toMatchObject([{ accepted: 1, duplicates: 1 }]);
  });

  test('ignores the late flag of a report that is resent from a query response', async () => {
    const item = { hostId: 'a', timestamp: now(), metrics: { x: 1 } };
    await done(ingest.storeJson({ ...item, late: true }));
    expect(await done(ingest.storeJson(item))).toMatchObject({ duplicates: 1, refusals: [] });
  });

  test('requests the keys of an unknown schema once, then caches them', async () => {
    const keyless = { ...batchOf(1, { hostId: 'a', timestamp: now() }) };
    const unknown = { ...keyless, schemas: [{ hash: Buffer.from(schema.hash, 'hex'), keys: [] }] };
    expect((await done(ingest.storeBatch(unknown))).faults[0]).toMatchObject({ reason: 'unknown_schema' });
    await done(ingest.storeBatch(keyless));
    const again = { ...unknown, reports: batchOf(2, { hostId: 'b', timestamp: now() }).reports };
    expect(await done(ingest.storeBatch(again))).toMatchObject({ accepted: 1 });
  });

  test('accepts reports up to the request limit and rejects the rest, in both encodings', async () => {
    const most = DEFAULT_LIMITS.reportsPerRequestMax;
    const batch = batchOf(
      1,
      ...Array.from({ length: most + 1 }, (_, i) => ({ hostId: 'a', timestamp: now() - i / 2 })),
    );
    const reports = batch.reports.map(({ values, ...rest }) => ({
      ...rest,
      schema,
      values,
      labels: undefined,
    }));
    const blocks = { ...batch, schemas: [], reports: [], block: encodeBlock(reports) };
    const surplus = [{ index: most, reason: 'too_many_reports' }];
    expect(await done(ingest.storeBatch(batch))).toMatchObject({ accepted: most, faults: surplus });
    expect(await done(ingest.storeBatch(blocks))).toMatchObject({ duplicates: most, faults: surplus });
  });

  test('rejects only reports with a new schema when the schema table is full', async () => {
    const other = { hostId: 'b', timestamp: now(), metrics: { other: 1 } };
    const known = { hostId: 'a', timestamp: now(), metrics: { known: 1 } };
    await done(ingest.storeJson(known));
    const { schemas } = replica.state;
    schemas.restore({ hash: 'large', keys: ['x'.repeat(SCHEMAS_BYTES_MAX)], lastIndex: 1, hosts: 1 });
    const result = await done(ingest.storeJson([other, { ...known, hostId: 'b' }]));
    const fault = { code: 'resource_exhausted', reason: 'schemas_full' };
    expect(result).toMatchObject({ accepted: 1, refusals: [{ index: 0, fault }] });
  });

  test('rejects every report as retryable when the log has failed', async () => {
    log.fault = new Fault('data_loss', 'EIO', { reason: 'log_broken' });
    const batch = batchOf(1, { hostId: 'a', timestamp: now() }, { hostId: 'b', timestamp: now() });
    const ack = await done(ingest.storeBatch(batch));
    expect(ack.accepted).toBe(0);
    expect(ack.faults.map(({ code, reason }) => [code, reason])).toEqual([
      ['unavailable', 'log_broken'],
      ['unavailable', 'log_broken'],
    ]);
  });

  test('a JSON request fails as a whole only if all its reports are rejected', async () => {
    const good = { hostId: 'a', timestamp: now(), metrics: { load1: 1 } };
    expect(await done(ingest.storeJson([good, {}]))).toMatchObject({ accepted: 1, refusals: [{ index: 1 }] });
    await expect(ingest.storeJson([{}, 7])).rejects.toMatchObject({ reason: 'host_id_invalid' });
    expect(await done(ingest.storeJson([]))).toMatchObject({ accepted: 0, refusals: [] });
  });
});

describe('a block', () => {
  const report = (hostId: string, timestamp = now()) => {
    const values = packValues([1, 2]);
    return { hostId, timestamp, intervalMs: 0, labels: undefined, schema, values, late: false };
  };
  const batch = (block: Buffer): Batch => ({ sequence: 1, schemas: [], reports: [], block });

  test('is stored like reports, and an invalid record affects no other record', async () => {
    const sent = [report('a'), report(''), report('a'), report('b', now() + 1e6)];
    const ack = await done(ingest.storeBatch(batch(encodeBlock(sent))));
    expect(ack).toMatchObject({ accepted: 1, duplicates: 1 });
    expect(ack.faults.map(({ index, reason }) => [index, reason])).toEqual([
      [1, 'host_id_invalid'],
      [3, 'timestamp_in_future'],
    ]);
  });

  test('without the keys of its schema is rejected with unknown_schema', async () => {
    const ack = await done(ingest.storeBatch(batch(encodeBlock([report('a')], () => true))));
    expect(ack.faults).toMatchObject([{ code: 'failed_precondition', reason: 'unknown_schema' }]);
  });

  test('that exceeds the entry limit of a small log is split into parts', async () => {
    const wide = schemaOf(Array.from({ length: 2_000 }, (_, i) => `metric_${i}`));
    const values = Buffer.alloc(wide.keys.length * 8);
    const sent = Array.from({ length: 240 }, (_, i) => ({ ...report('a', now() - i), schema: wide, values }));
    const ack = await done(ingest.storeBatch(batch(encodeBlock([...sent, report('', 0), report('a')]))));
    expect(ack).toMatchObject({
      accepted: 240,
      faults: [{ index: 240 }, { index: 241, reason: 'conflict' }],
    });
    expect(Math.max(...log.entries.map(({ data }) => data.length))).toBeLessThan(2 * 1024 * 1024);
  });

  test('that is malformed is rejected as a whole', async () => {
    await expect(ingest.storeBatch(batch(Buffer.alloc(40, 1)))).rejects.toMatchObject({
      reason: 'block_malformed',
    });
  });
});

test('an internal error of a partition is logged with its cause, although the request succeeds', async () => {
  const memory = new MemoryIngest();
  const cause = new TypeError('a bug');
  const writes = { ...memory.partitions.writes, submit: () => Promise.reject(cause) };
  const logger = new MemoryLogger();
  const failing = new Ingest({
    partitions: { ...memory.partitions, writes },
    settings: SETTINGS,
    clock: memory.clock,
    logger,
    onResult: () => undefined,
  });
  await failing.storeBatch(batchOf(1, { hostId: 'a', timestamp: memory.now }));
  expect(logger.lines).toMatchObject([{ level: 'error', fields: { error: { cause } } }]);
  await memory.stop();
});
