import { gzipSync } from 'node:zlib';
import { DEFAULT_LIMITS } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { parseJsonBody } from './json-body.ts';

const value = { hostId: 'a' };
const plain = Buffer.from(JSON.stringify(value));
const parse = (body: Buffer, encoding: string | undefined): Promise<unknown> =>
  parseJsonBody(body, encoding, DEFAULT_LIMITS);

test.each(['gzip', 'GZIP', 'Gzip', 'x-gzip', 'X-GZip', ' gzip '])('coding %j is gzip', async (encoding) => {
  expect(await parse(gzipSync(plain), encoding)).toEqual(value);
});

test.each([undefined, '', 'identity', 'Identity'])('coding %j is uncompressed', async (encoding) => {
  expect(await parse(plain, encoding)).toEqual(value);
});

test.each(['br', 'deflate', 'zstd', 'gzip, gzip', 'gzip2', 'xgzip'])(
  'coding %j is rejected',
  async (encoding) => {
    await expect(parse(plain, encoding)).rejects.toMatchObject({ reason: 'unsupported_media_type' });
  },
);

test.each([
  ['too_many_reports', `[${'{},'.repeat(2_700_000)}`],
  ['too_deep', '['.repeat(8_000_000)],
  ['too_many_items', `[[${'{},'.repeat(2_700_000)}`],
  ['too_many_items', `{"metrics":{${'"a":1,'.repeat(1_000_000)}`],
])('a small gzip body is rejected as %s before it is parsed', async (reason, text) => {
  // The texts are truncated, so parsing them would give malformed_json.
  await expect(parse(gzipSync(text), 'gzip')).rejects.toMatchObject({ reason });
});

test('a request with the most reports, each with labels and 500 metrics, is within the limits', async () => {
  const metrics = Object.fromEntries(Array.from({ length: 500 }, (_, i) => [`m${i}`, 1]));
  const reports = Array.from({ length: 1_000 }, () => ({ hostId: 'a', labels: { rack: 'r7' }, metrics }));
  expect(await parse(gzipSync(JSON.stringify(reports)), 'gzip')).toHaveLength(1_000);
});

test.each(['utf8', 'utf16le'] as const)('a body in %s may start with a BOM', async (encoding) => {
  expect(await parse(Buffer.from(`\uFEFF${plain.toString()}`, encoding), undefined)).toEqual(value);
});

test('a trailing comma is rejected with its line and column', async () => {
  await expect(parse(Buffer.from('{\n"hostId":"a",\n}'), undefined)).rejects.toThrow(
    'line 2, column 13: remove the trailing comma',
  );
});
