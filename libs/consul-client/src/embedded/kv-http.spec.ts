import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { EmbeddedConsul, handleConsulRequest, type ConsulResponse } from '../index.ts';

let folder: string;
let kv: EmbeddedConsul;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ringwatch-kv-'));
  kv = await EmbeddedConsul.open({ path: join(folder, 'kv') });
});
afterEach(async () => {
  await kv.close();
  await rm(folder, { recursive: true });
});

function send(method: string, target: string, body?: string | Buffer): Promise<ConsulResponse> {
  const { pathname, searchParams } = new URL(`http://h/v1/kv/${target}`);
  return handleConsulRequest(kv, {
    method,
    path: pathname,
    query: searchParams,
    body: Buffer.from(body ?? ''),
  });
}

test.each([
  ['GET', 'none', 404],
  ['GET', 'none?recurse', 404],
  ['PUT', '', 400],
  ['DELETE', '', 400],
  ['PUT', 'a?cas=x', 400],
  ['PUT', 'a?cas=-1', 400],
  ['PUT', 'a?flags=1e3', 400],
  ['GET', 'a?index=x', 400],
  ['GET', 'a?index=1&wait=soon', 400],
  ['GET', '%E0%A4', 400],
  ['PUT', 'a?acquire=session', 500],
  ['GET', 'a?dc=elsewhere', 501],
  ['POST', 'a', 405],
])('%s %s returns %i', async (method, target, status) => {
  expect((await send(method, target)).status).toBe(status);
});

test('a body above 512 KiB returns 413 and is not stored', async () => {
  expect((await send('PUT', 'a', Buffer.alloc(512 * 1024 + 1))).status).toBe(413);
  expect((await send('GET', 'a')).status).toBe(404);
});

test('responses carry the index, leader and last-contact headers that Consul clients expect', async () => {
  await send('PUT', 'a', 'x');
  const { headers, body } = await send('GET', 'a');
  expect(headers).toMatchObject({
    'x-consul-index': '2',
    'x-consul-knownleader': 'true',
    'x-consul-lastcontact': '0',
  });
  const item = { LockIndex: 0, Key: 'a', Flags: 0, Value: 'eA==', CreateIndex: 2, ModifyIndex: 2 };
  expect(JSON.parse(String(body))).toEqual([item]);
});

test('raw returns only the value', async () => {
  await send('PUT', 'a', 'x\u0000y');
  expect((await send('GET', 'a?raw')).body.toString()).toBe('x\u0000y');
});

test('keys are truncated after the first separator that follows the prefix', async () => {
  for (const key of ['d/a', 'd/b/x', 'd/b/y']) await send('PUT', key, '');
  expect(JSON.parse(String((await send('GET', 'd/?keys&separator=/')).body))).toEqual(['d/a', 'd/b/']);
});

test('a closed store returns 500, which clients may retry', async () => {
  await kv.close();
  expect((await send('GET', 'a')).status).toBe(500);
});

const KV = { Verb: 'set', Key: 'a', Value: 'eA==' };

test.each([
  ['no JSON', 'x', 400],
  ['a body that is not a list', '{}', 400],
  ['another kind of operation', [{ Node: {} }], 501],
  ['null', [{ KV: null }], 501],
  ['an unknown verb', [{ KV: { ...KV, Verb: 'fly' } }], 501],
  ['an invalid index', [{ KV: { ...KV, Index: 'x' } }], 400],
  ['no key', [{ KV: { Verb: 'set' } }], 409],
  ['too many operations', Array.from({ length: 65 }, () => ({ KV })), 413],
])('a transaction with %s changes nothing', async (_, operations, status) => {
  const text = typeof operations === 'string' ? operations : JSON.stringify(operations);
  const request = { path: '/v1/txn', query: new URLSearchParams(), body: Buffer.from(text) };
  expect((await handleConsulRequest(kv, { ...request, method: 'PUT' })).status).toBe(status);
  expect((await send('GET', 'a')).status).toBe(404);
});

test('a transaction returns the entries that it wrote and the values that it read', async () => {
  const steps = [{ KV }, { KV: { Verb: 'get', Key: 'a' } }];
  const body = Buffer.from(JSON.stringify(steps));
  const request = { method: 'PUT', path: '/v1/txn', query: new URLSearchParams(), body };
  const { Results } = JSON.parse(String((await handleConsulRequest(kv, request)).body)) as {
    readonly Results: readonly { readonly KV: { readonly Value: string | null } }[];
  };
  expect(Results.map(({ KV: { Value } }) => Value)).toEqual([null, 'eA==']);
});
