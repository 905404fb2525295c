import { FakeClock } from '@ringwatch/kernel/fake';
import { describe, expect, test } from 'vitest';
import { WriteDecoder } from './write-decoder.ts';
import {
  encodeRequest,
  field,
  integer,
  rowsOf,
  snappy,
  varint,
  type TestSeries,
} from './write-requests.suite.ts';

const decoder = new WriteDecoder(new FakeClock());
const decode = (bytes: Buffer, version: 1 | 2) => decoder.decode(snappy.compress(bytes), version);
const series = (name: string, ...labels: [string, string][]): TestSeries => ({
  labels: [['__name__', name], ...labels],
  samples: [[1_000, 1]],
});
const keysOf = (request: ReturnType<typeof decode>): string[] => rowsOf(request).map(([, key]) => key);

describe.each([1, 2] as const)('version %i', (version) => {
  const send = (...all: TestSeries[]) => decode(encodeRequest(version, all), version);

  test('labels become a canonical key, and special values are kept', () => {
    const { labels } = series('up', ['job', 'a"b\n'], ['instance', 'web-1:9100'], ['zone', '']);
    const values = [0, -0, Number.NaN, Infinity, 'stale'] as const;
    const samples = values.map((value, i) => [1_700_000_000_000 + i, value] as const);
    const key = String.raw`up{instance="web-1:9100",job="a\"b\n"}`;
    expect(rowsOf(send({ labels, samples }))).toEqual(samples.map((sample) => ['web-1', key, ...sample]));
  });

  test.each([
    [
      series('a', ['x', '1'], ['x', '']),
      'series_key_duplicate_label',
      '"{__name__=a, x=1, x=}": the label "x"',
    ],
    [series('a', ['__name__', 'b']), 'series_key_duplicate_label', 'occurs twice'],
    [{ ...series('a'), labels: [['job', 'x']] }, 'series_key_malformed', 'no label __name__'],
    [series('a', ['', 'x']), 'series_key_malformed', 'is empty'],
    [series('a', ['x', 'y'.repeat(33_000)]), 'series_key_too_long', '32768 bytes'],
    [{ ...series('a'), extra: Buffer.from([0x12, 0x7f]) }, 'malformed_protobuf', 'series 2 "{__name__=a}"'],
    [{ ...series('a'), extra: integer(2, 5) }, 'malformed_protobuf', 'field 2 has the wrong wire type'],
  ] as const)('invalid series %# is named, and its neighbours are kept', (bad, reason, text) => {
    const request = send(series('before'), bad, series('after'), series(''));
    expect(keysOf(request)).toEqual(['before', 'after']);
    expect(request.invalid).toMatchObject({ arrival: 1, first: { code: 'invalid_argument', reason } });
    expect(request.invalid?.first.detail).toContain(text);
    expect(request.invalid?.count).toBeGreaterThanOrEqual(2);
  });

  test('a truncated request keeps its complete series', () => {
    const request = decode(encodeRequest(version, [series('a'), series('b')]).subarray(0, -3), version);
    expect(keysOf(request)).toEqual(['a']);
    expect(request.invalid?.first.detail).toMatch(/^the request after series 1 is not valid protobuf/);
  });

  test('a label with invalid UTF-8 is refused', () => {
    const bytes = encodeRequest(version, [series('a', ['x', 'é'])]);
    bytes[bytes.indexOf(0xa9)] = 0x41;
    expect(decode(bytes, version).invalid?.first.detail).toContain('not valid UTF-8');
  });

  test('a message of the other version is an error, not an empty request', () => {
    const request = decode(encodeRequest(version === 1 ? 2 : 1, [series('a')]), version);
    expect(request.invalid?.first.detail).toContain(`declares version ${version}.0`);
  });

  test('exemplars are counted, and unknown fields are skipped', () => {
    const exemplar = field(version === 1 ? 3 : 4);
    const request = send({
      ...series('a'),
      extra: Buffer.concat([exemplar, exemplar, integer(99, 7)]),
    });
    expect(keysOf(request)).toEqual(['a']);
    expect(request).toMatchObject({ invalid: undefined, exemplars: 2 });
  });

  test('a small body cannot expand to an unbounded number of samples', () => {
    const extra = Buffer.alloc(1_000_002, field(2));
    expect(() => send({ ...series('a'), extra })).toThrow('more than 500000 samples');
  });
});

test('1.0 metadata is read from its own entries', () => {
  const bytes = field(3, integer(1, 1), field(2, 'a_total'), field(4, 'Help.'), field(5, 'bytes'));
  expect(decode(bytes, 1).metadata).toEqual([
    { name: 'a_total', type: 'counter', help: 'Help.', unit: 'bytes' },
  ]);
});

test('2.0 metadata names the family, once per metric name', () => {
  // Symbol 4 is the first value of `le`.
  const extra = field(5, integer(1, 3), integer(3, 4));
  const buckets = ['Help.', '2'].map((le) => ({ ...series('a_bucket', ['le', le]), extra }));
  const { metadata } = decode(encodeRequest(2, [...buckets, series('plain')]), 2);
  expect(metadata).toEqual([{ name: 'a', type: 'histogram', help: 'Help.', unit: '' }]);
});

test('2.0 symbols may follow their series, and bad references refuse only their series', () => {
  const withRefs = (...refs: number[]): Buffer => field(5, field(1, ...refs.map(varint)), field(2));
  const symbols = ['', '__name__', 'a'].map((text) => field(4, Buffer.from(text)));
  const unpacked = field(5, integer(1, 1), integer(1, 2), field(2));
  const bytes = Buffer.concat([withRefs(1, 3), withRefs(1, 2, 1), withRefs(1, 2), unpacked, ...symbols]);
  const request = decode(bytes, 2);
  expect(keysOf(request)).toEqual(['a', 'a']);
  expect(request.invalid?.first.detail).toContain('symbol 3 is not among the 3 symbols');
});

test('references cannot expand to an unbounded size of keys', () => {
  const long = series('a', ['x', 'y'.repeat(4_000)]);
  const bytes = encodeRequest(
    2,
    Array.from({ length: 17_000 }, () => long),
  );
  expect(() => decode(bytes, 2)).toThrow('bytes of series keys');
});
