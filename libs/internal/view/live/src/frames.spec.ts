import { Fault } from '@ringwatch/kernel';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  compileFilter,
  encodeFrame,
  parseClientFrame,
  parseServerFrame,
  SchemaBook,
  type SubscribeFrame,
} from './index.ts';

function reasonOf(parse: () => unknown): string {
  try {
    parse();
  } catch (error) {
    if (error instanceof Fault) return error.reason;
    throw error;
  }
  return 'accepted';
}

const subscribe = (fields: object): string => JSON.stringify({ v: 1, type: 'subscribe', id: 's', ...fields });
const many = (count: number): string[] => Array.from({ length: count }, (_, i) => `h${i}`);
const labelled = (count: number): object => Object.fromEntries(many(count).map((name) => [name, '']));

describe('client frames', () => {
  test('a subscribe frame is parsed unchanged', () => {
    const hosts = { ids: ['a'], globs: ['web-*'], labels: { rack: 'r7' } };
    const frame = { hosts, metrics: { names: ['load1'] } };
    expect(parseClientFrame(subscribe(frame))).toEqual({ type: 'subscribe', id: 's', ...frame });
  });

  test.each([
    ['not JSON', '{', 'frame_malformed'],
    ['a non-object', '[1]', 'frame_malformed'],
    ['no version', '{"type":"ping"}', 'frame_version'],
    ['another version', '{"v":2,"type":"ping"}', 'frame_version'],
    ['an unknown type', '{"v":1,"type":"shutdown"}', 'frame_unknown_type'],
    ['a misspelt filter', subscribe({ host: {} }), 'frame_unknown_field'],
    ['a misspelt field of a filter', subscribe({ hosts: { id: ['a'] } }), 'frame_unknown_field'],
    ['a field named __proto__', '{"v":1,"type":"ping","__proto__":{}}', 'frame_unknown_field'],
    ['no id', '{"v":1,"type":"unsubscribe"}', 'frame_malformed'],
    ['an empty id', subscribe({ id: '' }), 'frame_malformed'],
    ['an overlong id', subscribe({ id: 'x'.repeat(65) }), 'frame_malformed'],
    ['a pattern that is not a string', subscribe({ hosts: { ids: [1] } }), 'frame_malformed'],
    ['a string in place of a list', subscribe({ metrics: { names: 'load1' } }), 'frame_malformed'],
    ['a label that is not a string', subscribe({ hosts: { labels: { a: 1 } } }), 'frame_malformed'],
    [
      '101 ids and globs in total',
      subscribe({ hosts: { ids: many(50), globs: many(51) } }),
      'too_many_patterns',
    ],
    ['33 labels', subscribe({ hosts: { labels: labelled(33) } }), 'too_many_patterns'],
    ['an overlong pattern', subscribe({ metrics: { globs: ['*'.repeat(4_097)] } }), 'pattern_too_long'],
    ['a non-integer nonce', '{"v":1,"type":"ping","nonce":0.5}', 'frame_malformed'],
    ['more than 64 KiB', `{"v":1,"type":"ping"}${' '.repeat(64 * 1024)}`, 'frame_too_large'],
  ])('rejects %s', (_what, text, reason) => {
    expect(reasonOf(() => parseClientFrame(text))).toBe(reason);
  });

  test('any text parses to a frame or throws a coded fault', async () => {
    const filters = fc.jsonValue().map((hosts) => subscribe({ hosts }));
    const value = fc.oneof(fc.boolean(), fc.nat(), fc.jsonValue());
    const options = fc.record({ samples: value, everyMs: value, from: value }, { requiredKeys: ['samples'] });
    const texts = fc.oneof(fc.string(), fc.json(), filters, options.map(subscribe));
    await fc.assert(
      fc.property(texts, (text) => {
        expect(reasonOf(() => parseClientFrame(text))).toMatch(/^(accepted|frame_|too_many|pattern_)/);
      }),
    );
  });
});

describe('server frames', () => {
  test('round-trip, with absent values as null', () => {
    const report = { host: 'a', timestamp: 1.5, schema: 0, values: [1, Number.NaN as number | null] };
    const text = encodeFrame({ type: 'update', id: 's', serverTimeMs: 7, reports: [report] });
    expect(text).toBe(
      '{"v":1,"type":"update","id":"s","serverTimeMs":7,' +
        '"reports":[{"host":"a","timestamp":1.5,"schema":0,"values":[1,null]}]}',
    );
    expect(parseServerFrame(text)).toMatchObject({ type: 'update', reports: [{ values: [1, null] }] });
  });

  test.each([
    ['not JSON', 'x', 'frame_malformed'],
    ['null', 'null', 'frame_malformed'],
    ['another version', '{"v":2,"type":"pong"}', 'frame_version'],
    ['a name of Object.prototype as its type', '{"v":1,"type":"toString"}', 'frame_unknown_type'],
    ['samples without series', '{"v":1,"type":"samples","id":"s"}', 'frame_malformed'],
    ['an update without reports', '{"v":1,"type":"update","id":"s"}', 'frame_malformed'],
  ])('rejects %s', (_what, text, reason) => {
    expect(reasonOf(() => parseServerFrame(text))).toBe(reason);
  });
});

describe('filter', () => {
  const matches = (hosts: object, host: string, labels = {}): boolean => {
    const filter = compileFilter({ hosts });
    return filter.matchesId(host) && filter.matchesLabels(labels);
  };

  test('a host must match an id or a glob, unless the filter has neither', () => {
    expect(matches({}, 'a')).toBe(true);
    expect(matches({ ids: ['a'], globs: ['web-*'] }, 'a')).toBe(true);
    expect(matches({ ids: ['a'], globs: ['web-*'] }, 'web-1')).toBe(true);
    expect(matches({ ids: ['a'], globs: ['web-*'] }, 'b')).toBe(false);
  });

  test('all labels must be equal, and inherited properties are not labels', () => {
    const labels = { rack: 'r7', os: 'linux' };
    expect(matches({ labels }, 'a', { ...labels, more: 'y' })).toBe(true);
    expect(matches({ labels: { rack: 'r7' } }, 'a', { rack: 'r8' })).toBe(false);
    expect(matches({ labels: { toString: 'x' } }, 'a', {})).toBe(false);
  });

  test('a metric matches by name, by glob over the whole key or by series key', () => {
    const metrics = { names: ['load1'], globs: ['net_*eth0*'], series: ['a{b="c"}'] };
    const filter = compileFilter({ metrics });
    const keys = ['load1', 'load1{x="y"}', 'load15', 'net_bytes{device="eth0"}', 'a{b="c"}', 'a'];
    expect(keys.filter((key) => filter.matchesSeries(key))).toEqual([
      'load1',
      'load1{x="y"}',
      'net_bytes{device="eth0"}',
      'a{b="c"}',
    ]);
  });

  test('equal filters share a key regardless of order and subscription id', () => {
    const key = (id: string, ids: string[]): string => {
      const frame: SubscribeFrame = { type: 'subscribe', id, hosts: { ids } };
      return compileFilter(frame).key;
    };
    expect(key('s', ['a', 'b'])).toBe(key('s', ['b', 'a', 'a']));
    expect(key('s', ['a'])).not.toBe(key('s', ['b']));
    expect(key('s', ['a'])).toBe(key('t', ['a']));
  });
});

test('a schema book rejects an unknown schema id and a wrong number of values', () => {
  const book = new SchemaBook();
  const decode = (schema: number, values: number[]) => () =>
    book.decode({ host: 'a', timestamp: 1, schema, values });
  book.learn([{ id: 3, keys: ['load1'] }]);
  expect(decode(3, [0.5])().keys).toEqual(['load1']);
  expect(reasonOf(decode(4, [0.5]))).toBe('unknown_schema');
  expect(reasonOf(decode(3, []))).toBe('unknown_schema');
});

test('a subscribe frame keeps its position and rate', () => {
  const fields = { id: 's', resumable: true, from: { logId: 'log', indexes: [0, 7] }, everyMs: 500 };
  const frame = { type: 'subscribe', ...fields };
  expect(parseClientFrame(JSON.stringify({ v: 1, ...frame }))).toEqual(frame);
});

test.each([
  { resumable: 'yes' },
  { samples: 'yes' },
  { everyMs: 1, samples: true },
  { everyMs: -1 },
  { everyMs: 0.5 },
  { everyMs: 3_600_001 },
  { from: null },
  { from: { logId: '', indexes: [] } },
  { from: { logId: 'log' } },
  { from: { logId: 'log', indexes: [1.5] } },
  { from: { logId: 'log', indexes: ['1'] } },
  { from: { logId: 'log', indexes: [1], scope: '*' } },
])('a subscribe frame with %j is rejected, and the error names the field', (fields) => {
  const text = JSON.stringify({ v: 1, type: 'subscribe', id: 's', ...fields });
  expect(() => parseClientFrame(text)).toThrow(Object.keys(fields)[0]);
});
