/** The HTTP behaviour of remote_write on a new broker with authentication. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hashSecret, parseToken, TOKEN_BYTES, formatToken } from '@ringwatch/access';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { appMain } from '../system.ts';

const token = formatToken(randomBytes(TOKEN_BYTES));
let broker: ChildApp;

beforeAll(async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-remote-write-'));
  const { id = '', secret = '' } = parseToken(token) ?? {};
  const tokens = { [id]: { name: 'web', role: 'web', hash: hashSecret(secret).toString('hex') } };
  const rules = join(folder, 'access.json');
  writeFileSync(rules, JSON.stringify({ version: 1, roles: { web: ['report:web-*'] }, tokens }));
  const args = [
    '--http-port',
    '0',
    '--grpc-port',
    '0',
    '--access',
    rules,
    '--data-dir',
    join(folder, 'data'),
  ];
  broker = await ChildApp.start({ main: appMain('broker'), args });
});

afterAll(stopAll);

function varint(value: number): number[] {
  return value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))];
}

function field(number: number, bytes: Iterable<number>): number[] {
  return [number * 8 + 2, ...varint([...bytes].length), ...bytes];
}

/** A 1.0 series with one sample. */
function series(instance: string, timeMs = Date.now()): number[] {
  const labels = Object.entries({ __name__: 'up', instance }).flatMap(([name, value]) =>
    field(1, [...field(1, Buffer.from(name)), ...field(2, Buffer.from(value))]),
  );
  return field(1, [...labels, ...field(2, [2 * 8, ...varint(timeMs)])]);
}

/** Snappy's block format, with one literal of up to 256 bytes. */
function snappy(...all: readonly number[][]): Uint8Array<ArrayBuffer> {
  const bytes = all.flat();
  return Uint8Array.from([...varint(bytes.length), 60 << 2, bytes.length - 1, ...bytes]);
}

async function post(body: Uint8Array<ArrayBuffer>, more: Record<string, string> = {}, path = 'write') {
  const protocol = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
  const headers = { ...protocol, authorization: `Bearer ${token}`, ...more };
  const response = await fetch(`${broker.http}/api/v1/${path}`, { method: 'POST', headers, body });
  const written = response.headers.get('x-prometheus-remote-write-samples-written');
  return { status: response.status, written, ...(JSON.parse((await response.text()) || '{}') as object) };
}

test('a new broker accepts samples with a bearer token or basic authentication', async () => {
  const body = snappy(series('web-1:9100'), series('web-2:9100'));
  await expect.poll(() => post(body)).toEqual({ status: 204, written: '2' });
  expect(await post(body, { authorization: `Basic ${btoa(`any:${token}`)}` })).toEqual({
    status: 204,
    written: '2',
  });
  expect(await post(body, { authorization: 'Bearer wrong' })).toMatchObject({ status: 401 });
});

test('a partial write is a 400 that names the first offender and counts the stored samples', async () => {
  const body = snappy(series('web-1'), series('web-old', 1_000), series('db-1'), series('web-2'));
  const detail = expect.stringMatching(/web-old.*in the past.*stored: 2, refused: 2/) as unknown;
  await expect.poll(() => post(body)).toMatchObject({ status: 400, written: '2', detail });
  expect(await post(snappy(series('db-1')))).toMatchObject({ status: 400, reason: 'host_not_permitted' });
});

test('unsupported and oversized bodies get their own statuses', async () => {
  const body = snappy(series('web-1'));
  expect(await post(body, { 'content-encoding': 'zstd' })).toMatchObject({ status: 415, written: '0' });
  expect(await post(body, { 'content-type': 'application/json' })).toMatchObject({ status: 415 });
  expect(await post(body, {}, 'reports')).toMatchObject({ status: 415 });
  expect(await post(Uint8Array.from(varint(2 ** 31)))).toMatchObject({ status: 413 });
  expect(await post(new Uint8Array(17 << 20))).toMatchObject({ status: 413 });
  expect(await post(new Uint8Array(5 << 20))).toMatchObject({ status: 400, reason: 'malformed_snappy' });
});
