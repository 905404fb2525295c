import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { EmbeddedConsul, handleConsulRequest } from '../index.ts';

let clock: FakeClock;
let consul: EmbeddedConsul;

beforeEach(async () => {
  clock = new FakeClock();
  consul = await EmbeddedConsul.open({ clock });
});
afterEach(() => consul.close());

async function ask(method: string, target: string, body?: unknown): Promise<readonly [number, unknown]> {
  const [path = '', query = ''] = target.split('?');
  const { status, body: said } = await handleConsulRequest(consul, {
    method,
    path: `/v1/${path}`,
    query: new URLSearchParams(query),
    ...(body !== undefined && { body: Buffer.from(JSON.stringify(body)) }),
  });
  const text = said.toString();
  return [status, status === 200 && text !== '' ? JSON.parse(text) : text];
}

const web = { Name: 'web', Check: { CheckID: 'web-check', TTL: '10s' } };
const passing = async (): Promise<number> =>
  ((await ask('GET', 'health/service/web?passing'))[1] as unknown[]).length;

test('a check passes while it is renewed, even when it is registered repeatedly', async () => {
  await ask('PUT', 'agent/service/register', web);
  expect(await passing()).toBe(0);
  await ask('PUT', 'agent/check/pass/web-check');
  await ask('PUT', 'agent/service/register', web);
  expect(await passing()).toBe(1);
  await clock.advance(9_000);
  await ask('PUT', 'agent/check/pass/web-check');
  await clock.advance(9_999);
  expect(await passing()).toBe(1);
  await clock.advance(1);
  expect(await passing()).toBe(0);
});

test('a service that stays critical is deregistered', async () => {
  const check = { ...web.Check, DeregisterCriticalServiceAfter: '1h' };
  await ask('PUT', 'agent/service/register', { ...web, Check: check });
  await clock.advance(3_599_999);
  expect(await ask('GET', 'catalog/services')).toEqual([200, { web: [] }]);
  await clock.advance(1);
  expect(await ask('GET', 'catalog/services')).toEqual([200, {}]);
});

test('a duration beyond the timer limit is honoured', async () => {
  const check = { ...web.Check, TTL: '1000h', Status: 'passing' };
  expect(await ask('PUT', 'agent/service/register', { ...web, Check: check })).toEqual([200, '']);
  await clock.advance(1_000 * 3_600_000 - 1);
  expect(await passing()).toBe(1);
  await clock.advance(1);
  expect(await passing()).toBe(0);
});

test('an expired session loses its keys, and a lock delay applies to them', async () => {
  const create = async (body: object): Promise<string> =>
    ((await ask('PUT', 'session/create', body))[1] as { readonly ID: string }).ID;
  const id = await create({ TTL: '10s', LockDelay: 5 });
  const other = await create({});
  expect(await ask('PUT', `kv/a?acquire=${id}`, 'x')).toEqual([200, true]);
  await clock.advance(9_999);
  expect((await ask('PUT', `session/renew/${id}`))[0]).toBe(200);
  await clock.advance(9_999);
  expect(await ask('PUT', `kv/a?acquire=${other}`, 'x')).toEqual([200, false]);
  await clock.advance(1);
  expect(await ask('PUT', `kv/a?acquire=${other}`, 'x')).toEqual([200, false]);
  await clock.advance(5_000);
  expect(await ask('PUT', `kv/a?acquire=${other}`, 'x')).toEqual([200, true]);
  expect((await ask('PUT', `session/renew/${id}`))[0]).toBe(404);
});

test('field names are case-insensitive, and null means absent', async () => {
  const service = { name: 'web', tags: null, check: { check_id: 'c', ttl: '10s', status: 'passing' } };
  expect(await ask('PUT', 'agent/service/register', service)).toEqual([200, '']);
  expect(await passing()).toBe(1);
});

test.each([
  ['agent/service/register', { Name: 'web', Port: 'eighty' }, 400],
  ['agent/service/register', { Name: 'web', Tags: 'blue' }, 400],
  ['agent/service/register', { Name: 'web', Check: { HTTP: 'http://a' } }, 501],
  ['agent/service/register', {}, 400],
  ['agent/check/register', { Name: 'c', ServiceID: 'none', TTL: '10s' }, 500],
  ['agent/check/register', { TTL: '10s' }, 400],
  ['agent/check/update/none', { Status: 'passing' }, 500],
  ['session/create', { TTL: '5s' }, 500],
  ['kv/a?cas=0&acquire=x', '', 400],
  ['kv/a/../b', '', 301],
  ['acl/bootstrap', {}, 501],
] as const)('PUT %s with %j returns %i', async (target, body, status) => {
  expect((await ask('PUT', target, body))[0]).toBe(status);
  expect(await ask('GET', 'agent/services')).toEqual([200, {}]);
});

test('a session beyond the limit is rejected, and existing sessions are kept', async () => {
  const name = 'x'.repeat(1024 * 1024);
  const answers = [];
  for (let i = 0; i < 10; i++) answers.push((await ask('PUT', 'session/create', { Name: name }))[0]);
  expect([answers.filter((status) => status === 200).length, answers.at(-1)]).toEqual([7, 429]);
  expect((await ask('PUT', 'kv/a', 'x'))[0]).toBe(200);
});

test('sessions, locks and services survive a restart with their full TTL', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-embedded-'));
  const reopen = async (): Promise<void> => {
    await consul.close();
    consul = await EmbeddedConsul.open({ clock, path: join(folder, 'consul') });
  };
  await reopen();
  const [, created] = await ask('PUT', 'session/create', { TTL: '10s' });
  const { ID } = created as { readonly ID: string };
  await ask('PUT', `kv/a?acquire=${ID}`, 'x');
  await ask('PUT', 'agent/service/register', { ...web, Check: { ...web.Check, Status: 'passing' } });
  await clock.advance(9_000);
  await reopen();
  await clock.advance(9_000);
  expect(await passing()).toBe(1);
  expect(await ask('GET', 'kv/a')).toMatchObject([200, [{ Session: ID, LockIndex: 1 }]]);
  await clock.advance(1_000);
  await expect.poll(passing).toBe(0);
  rmSync(folder, { recursive: true });
});

test('an internal error is logged with its cause, and a refusal with the same status is not', async () => {
  const logger = new MemoryLogger();
  const path = '/v1/agent/check/pass/unknown';
  const request = { method: 'PUT', path, query: new URLSearchParams() };
  expect(await handleConsulRequest(consul, request, logger)).toMatchObject({ status: 500 });
  expect(logger.lines).toEqual([]);

  const error = new TypeError('a bug');
  consul.change = () => Promise.reject(error);
  expect(await handleConsulRequest(consul, request, logger)).toMatchObject({ status: 500 });
  expect(logger.lines).toMatchObject([{ level: 'error', fields: { error, path } }]);
});
