import { describe, expect, test } from 'vitest';
import {
  DEFAULT_RETENTION,
  FENCE_CONFIG,
  DELETE_CHUNKS,
  PURGE_TOMBSTONE,
  DELETE_HOST,
  deleteHostCall,
  fenceConfigCall,
  Keyspace,
  REPAIR_INDEX,
  readConfigVersion,
  readWriteReports,
  REPORTS_PER_CALL_MAX,
  slotOf,
  knownChunks,
  WRITE_CHUNKS,
  WRITE_PAGES,
  writeChunksCall,
  WRITE_REPORTS,
  writeReportsCall,
} from './index.ts';
import {
  APPEND_BLOCK_PIECE,
  FENCE_SERIES,
  MOVE_BLOCK_ENTRY,
  REPLACE_VALUE,
  EXPIRE_PAGES,
  RETAIN_CHUNKS,
  RETAIN_REPORTS,
} from './internal.ts';

const keys = new Keyspace({ profile: 'tagged' });
const report = { timestamp: 1.5, data: '{}', codec: 'json' };
const write = { hostId: 'a', reports: [report, { ...report, timestamp: 2 }], nowMs: 1_500 };

describe('write-reports', () => {
  test('declares index, host and data keys, all in one slot', () => {
    const call = writeReportsCall(keys, DEFAULT_RETENTION, write);
    expect(call.keys).toEqual([
      keys.reportIndex('a'),
      keys.host('a'),
      keys.report('a', 1.5),
      keys.report('a', 2),
    ]);
    expect(new Set(call.keys.map(slotOf)).size).toBe(1);
    const reports = ['1.5', 'json', '{}', '2', 'json', '{}'];
    expect(call.args).toEqual(['900000', '1500', '1382400000', '', '', '', '0', ...reports, '0']);
  });

  test('passes an unconfirmed time only if it is later, before the masked index', () => {
    const lastArgs = (unconfirmedMs: number) =>
      writeReportsCall(keys, DEFAULT_RETENTION, { ...write, unconfirmedMs }).args.slice(-2);
    expect(lastArgs(1_500)).toEqual(['{}', '0']);
    expect(lastArgs(9_000)).toEqual(['9000', '0']);
  });

  test('reads one outcome per report', () => {
    expect(readWriteReports([1, 0, -1, -4])).toEqual(['written', 'duplicate', 'conflict', 'expired']);
  });

  test('rejects a call that would block Redis for too long', () => {
    const reports = Array.from({ length: REPORTS_PER_CALL_MAX + 1 }, (_, timestamp) => ({
      ...report,
      timestamp,
    }));
    expect(() => writeReportsCall(keys, DEFAULT_RETENTION, { ...write, reports })).toThrow(
      'reports in one call',
    );
  });
});

test('the host deletion declares its keys and passes its log position', () => {
  const position = { log: 'c', index: 7 };
  const call = deleteHostCall(keys, DEFAULT_RETENTION, 'a', [keys.report('a', 1.5)], position);
  expect(call.keys).toEqual([keys.reportIndex('a'), keys.host('a'), keys.report('a', 1.5)]);
  expect(call.args).toEqual(['1382400000', 'c', '7']);
});

test('fence-config publishes key, version and hash, never the value', () => {
  const change = {
    family: 'brokers',
    key: 'a:b',
    version: { epoch: 1, index: 9 },
    hash: 'ff',
    value: '"secret"',
    atMs: 5,
  };
  const { keys: declared, args } = fenceConfigCall(keys, change);
  expect(declared).toHaveLength(4);
  expect(args[0]).toBe('a%3Ab');
  expect(JSON.parse(String(args.at(-1)))).toEqual({
    family: 'brokers',
    key: 'a:b',
    version: { epoch: 1, index: 9 },
    hash: 'ff',
  });
});

describe('a configuration version', () => {
  test.each(['0-0', '1-9', '1000000000-999999999999999'])('%s is valid', (text) => {
    const version = readConfigVersion(text);
    expect(`${version?.epoch}-${version?.index}`).toBe(text);
  });

  const garbled = [
    '|-|1|1-|-1|-1-5|1--5|1-2-3|01-2|1-02| 1-2|1-2 |1-2\n|1.5-2|a-b|1e3-1|0x10-1|+1-2|١-٢|NaN-1|nan-nan',
    '1000000001-1|9007199254740991-5|99999999999999999999-1|1-1000000000000000',
  ].flatMap((texts) => texts.split('|'));
  test.each(garbled)('%j is invalid', (text) => {
    expect(readConfigVersion(text)).toBeUndefined();
  });
});

test.each([
  WRITE_REPORTS,
  DELETE_HOST,
  WRITE_CHUNKS,
  WRITE_PAGES,
  DELETE_CHUNKS,
  REPAIR_INDEX,
  FENCE_CONFIG,
  PURGE_TOMBSTONE,
  APPEND_BLOCK_PIECE,
  MOVE_BLOCK_ENTRY,
  FENCE_SERIES,
  REPLACE_VALUE,
  EXPIRE_PAGES,
  RETAIN_CHUNKS,
  RETAIN_REPORTS,
])('$name touches only keys that it declares', ({ lua }) => {
  const touched = [...lua.matchAll(/redis\.p?call\('(?!PUBLISH)\w+', (\w+)/g)].map(
    ([, argument]) => argument,
  );
  expect(touched.length).toBeGreaterThan(0);
  expect(new Set(touched)).toEqual(new Set(['KEYS']));
});

test('the deprecated tagged-day profile is rejected for chunks, with the remedy', () => {
  const chunks = {
    hostId: 'a',
    window: 0,
    windowSeconds: 600,
    lifetimeSeconds: 60,
    known: knownChunks(undefined),
    chunks: Buffer.from('chunk'),
    isAppended: false,
    leftMs: 1_000,
    newest: report,
    oldest: 1.5,
    schema: 'ff',
  };
  expect(new Set(writeChunksCall(keys, chunks).keys.map(slotOf)).size).toBe(1);
  expect(() => writeChunksCall(new Keyspace({ profile: 'tagged-day' }), chunks)).toThrow(
    expect.objectContaining({
      reason: 'key_profile_unsupported',
      detail: expect.stringContaining('use "tagged"'),
    }),
  );
});
