import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hashSecret, parseToken, TOKEN_BYTES, formatToken } from '@ringwatch/access';
import { Fault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { encodeReadRequest } from '@ringwatch/remote-read';
import { Access, createLogger, Lifecycle, Metrics, Readiness } from '@ringwatch/service';
import type { RunningApp } from '@ringwatch/service/nest';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { gatewayConfig } from '../config.ts';
import { FakeBroker } from '../fake-broker.ts';
import { openGateway } from '../open-gateway.ts';

const ROLES = { all: ['read'], web: ['read:web-*'], sender: ['report'] };
const TOKENS = new Map(Object.keys(ROLES).map((role) => [role, formatToken(randomBytes(TOKEN_BYTES))]));
const WAIT = { timeout: 10_000 };
const bearer = (role: string): Record<string, string> => ({ authorization: `Bearer ${TOKENS.get(role)}` });

let folder: string;
let broker: FakeBroker;
let lifecycle: Lifecycle;
let app: RunningApp;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ringwatch-prometheus-'));
  const tokens = [...TOKENS].map(([role, token]) => {
    const { id = '', secret = '' } = parseToken(token) ?? {};
    return [id, { name: role, role, hash: hashSecret(secret).toString('hex') }] as const;
  });
  const rules = join(folder, 'access.json');
  await writeFile(rules, JSON.stringify({ version: 1, roles: ROLES, tokens: Object.fromEntries(tokens) }));
  broker = await new FakeBroker().start();
  const logger = createLogger({ name: 'spec', level: 'silent' });
  const readiness = new Readiness();
  lifecycle = new Lifecycle({ logger, readiness, exit: () => undefined });
  const parts = { logger, readiness, lifecycle, metrics: new Metrics('visualization-gateway') };
  const access = new Access(rules, { ...parts, clock: systemClock });
  const config = gatewayConfig.parse({ httpPort: 0, brokers: [broker.address], dataDir: folder });
  app = await openGateway({ ...parts, name: 'spec', config, access });
});
afterAll(async () => {
  await lifecycle.shutdown('the test is over');
  broker.stop();
  await rm(folder, { recursive: true });
});
beforeEach(() => {
  broker.queryOutcome = { pieces: [Buffer.from('[]')], warnings: [] };
  broker.isStalled = false;
  broker.asked = undefined;
});

async function send(path: string, init: RequestInit = {}) {
  const response = await fetch(`${app.http}/prometheus/api/v1/${path}`, { headers: bearer('all'), ...init });
  expect(response.headers.get('content-type')).toMatch(/^application\/json/);
  return { status: response.status, body: (await response.json()) as Record<string, unknown> };
}

function post(path: string, form: string, headers = bearer('all')): ReturnType<typeof send> {
  return send(path, { method: 'POST', body: new URLSearchParams(form), headers });
}

function failure(status: number, errorType: string, text = ''): object {
  return { status, body: { status: 'error', errorType, error: expect.stringContaining(text) as string } };
}

test.each([
  [
    'query',
    'query=up&time=4&lookback_delta=1m&nocache=1',
    { expression: 'up', endMs: 4_000, lookbackMs: 60_000 },
  ],
  ['query_range', 'query=up&start=1&end=2&step=0.5&limit=3', { startMs: 1_000, stepMs: 500, limit: 3 }],
  ['series', 'match[]=a&match[]=b&end=7', { selectors: ['a', 'b'], endMs: 7_000 }],
  ['labels', '', { selectors: [] }],
  ['label/U__a_2e_b/values', 'limit=2', { kind: 'label_values', name: 'a.b', limit: 2 }],
  ['metadata', 'metric=m&limit=-1', { name: 'm', limit: 0 }],
  ['metadata', 'limit_per_metric=1', { limitPerMetric: 1 }],
  ['targets/metadata', 'match_target={a="b"}', { kind: 'target_metadata', selectors: ['{a="b"}'] }],
  ['status/tsdb', 'limit=5', { kind: 'tsdb_status', limit: 5 }],
  ['format_query', 'query=a', { expression: 'a' }],
])('%s sends its parameters and the scope of the token to a broker', async (path, form, expected) => {
  const success = { status: 200, body: { status: 'success', data: [] } };
  expect(await send(`${path}?${form}`)).toEqual(success);
  expect(broker.asked).toMatchObject({ kind: path, ...expected, onlyHosts: undefined });
  expect(await post(path, form, bearer('web'))).toEqual(success);
  expect(broker.asked).toMatchObject({ kind: path, ...expected, onlyHosts: { patterns: ['web-*'] } });
  // A scoped token opens no subscription of its own.
  expect(broker.streams.size).toBeLessThanOrEqual(1);
});

test.each([
  ['federate?match[]=up', 'federate', {}],
  [
    'api/v1/read',
    'remote_read',
    { method: 'POST', body: encodeReadRequest({ queries: [], responseType: 'chunks' }) },
  ],
])('%s sends the scope of the token to a broker', async (path, kind, init) => {
  const response = await fetch(`${app.http}/prometheus/${path}`, { ...init, headers: bearer('web') });
  expect(await response.text()).toBe('[]');
  expect(broker.asked).toMatchObject({ kind, onlyHosts: { patterns: ['web-*'] } });
});

test('remote read refuses an empty, malformed or oversized body', async () => {
  expect(await send('read', { method: 'POST' })).toEqual(failure(400, 'bad_data', 'snappy'));
  expect(await post('read', 'query=up')).toEqual(failure(400, 'bad_data', 'snappy'));
  expect(await post('read', 'x'.repeat(1 << 20))).toEqual(failure(413, 'bad_data'));
});

test("Grafana's other requests succeed without a broker", async () => {
  expect((await send('rules')).body).toMatchObject({
    data: { groups: [{ name: 'ringwatch-gateway' }] },
    warnings: [expect.stringContaining("the brokers' rules and alerts are missing")],
  });
  expect((await post('query_exemplars', 'query=up')).body).toEqual({ status: 'success', data: [] });
  const { data } = (await send('status/buildinfo')).body;
  expect(data).toMatchObject({ version: expect.stringMatching(/^3\./) as string });
  expect(data).not.toHaveProperty('features');
  expect(broker.asked).toBeUndefined();
});

test.each([3, 500_000])('a result of %i characters is spliced in, with its warnings', async (length) => {
  const json = Buffer.from(`["${'é'.repeat(length)}"]`);
  broker.queryOutcome = { pieces: [json.subarray(0, 3), json.subarray(3)], warnings: ['a "gap"'] };
  const body = { status: 'success', data: ['é'.repeat(length)], warnings: ['a "gap"'] };
  expect(await send('labels')).toEqual({ status: 200, body });
});

test('only requests with a maximum age share a result, and only within their scope', async () => {
  const outcomeOf = async (role: string, cacheControl: string, more = ''): Promise<unknown> => {
    const headers = { ...bearer(role), 'cache-control': cacheControl };
    const { body } = await send(`query?query=shared&explain=true${more}`, { headers });
    return (body['explain'] as { gatewayCache: { outcome: string } }).gatewayCache.outcome;
  };
  expect(await outcomeOf('all', 'max-age=5')).toBe('miss');
  expect(broker.asked).toMatchObject({ explain: true, noCache: undefined });
  expect(await outcomeOf('all', 'max-age=5')).toBe('hit');
  expect(await outcomeOf('web', 'max-age=5')).toBe('miss');
  expect(await outcomeOf('all', '')).toBe('bypass');
  expect(await outcomeOf('all', 'max-age=5', '&nocache=1')).toBe('bypass');
  expect(broker.asked).toMatchObject({ noCache: true });
});

describe('errors have the Prometheus envelope', () => {
  test.each([
    ['invalid_argument', 'promql_invalid', failure(400, 'bad_data', 'invalid parameter "query": 1:2: text')],
    ['failed_precondition', 'promql_execution', failure(422, 'execution', 'text')],
    ['out_of_range', 'query_limit', failure(422, 'execution', 'text')],
    ['out_of_range', 'query_timeout', failure(422, 'execution', 'text')],
    ['internal', 'internal', failure(500, 'internal', 'internal error')],
  ] as const)("for a broker's %s, %s", async (code, reason, expected) => {
    broker.queryOutcome = new Fault(code, '1:2: text', { reason });
    expect(await send('query?query=x')).toEqual(expected);
  });

  test.each([
    ['query_range?query=x&end=1&step=1', 'start'],
    ['query_range?query=x&start=2&end=1&step=1', 'end'],
    ['query_range?query=x&start=1&end=2&step=0.0001', 'step'],
    ['query?query=x&timeout=0', 'timeout'],
    ['query?query=x&explain=yes', 'explain'],
  ])('for %s', async (path, name) => {
    expect(await send(path)).toEqual(failure(400, 'bad_data', `invalid parameter "${name}"`));
    expect(broker.asked).toBeUndefined();
  });

  test('for requests that reach no handler', async () => {
    expect(await send('query', { headers: {} })).toEqual(failure(401, 'unauthorized'));
    expect(await post('query', 'query=1', bearer('sender'))).toEqual(failure(403, 'forbidden'));
    expect(await post('unknown', 'a=1')).toEqual(failure(404, 'not_found'));
    expect(await post('query', `query=${'x'.repeat(1 << 20)}`)).toEqual(failure(413, 'bad_data'));
    const json = {
      method: 'POST',
      body: '{}',
      headers: { ...bearer('all'), 'content-type': 'application/json' },
    };
    expect(await send('query', json)).toEqual(failure(415, 'bad_data', 'x-www-form-urlencoded'));
  });
});

test.each([
  ['POST', 'query', true],
  ['GET', 'status/buildinfo', true],
  ['GET', 'unknown', false],
])('%s /api/v1/%s is not found, and names the missing prefix: %s', async (method, path, isNamed) => {
  const form = method === 'POST' && { method, body: new URLSearchParams('query=1') };
  const response = await fetch(`${app.http}/api/v1/${path}`, { ...form, headers: bearer('all') });
  expect(response.status).toBe(404);
  expect((await response.text()).includes('append /prometheus')).toBe(isNamed);
});

describe('a POST', () => {
  test('may have its parameters in the URL and an empty JSON body, as from vmalert', async () => {
    const headers = { ...bearer('all'), 'content-type': 'application/json' };
    expect(await send('query?query=up&step=300s', { method: 'POST', headers })).toMatchObject({
      status: 200,
    });
  });

  test('may be larger than on other routes, which still refuse forms', async () => {
    expect(await post('query', `query=${'x'.repeat(200_000)}`)).toMatchObject({ status: 200 });
    const form = { method: 'POST', body: new URLSearchParams('token=x') };
    expect((await fetch(`${app.http}/api/v1/session`, form)).status).toBe(415);
  });

  test("with a session cookie must come from the gateway's own origin", async () => {
    const body = JSON.stringify({ token: TOKENS.get('all') });
    const headers = { 'content-type': 'application/json' };
    const session = await fetch(`${app.http}/api/v1/session`, { method: 'POST', body, headers });
    const cookie = session.headers.get('set-cookie')?.split(';')[0] ?? '';
    expect(await post('labels', '', { cookie, origin: app.http })).toMatchObject({ status: 200 });
    expect(await post('labels', '', { cookie, origin: 'https://other.example' })).toEqual(
      failure(403, 'forbidden'),
    );
    expect(await post('labels', '', { cookie })).toEqual(failure(403, 'forbidden'));
  });
});

describe('a query is cancelled on the broker', () => {
  test('after its timeout', async () => {
    broker.isStalled = true;
    expect(await send('query?query=x&timeout=300ms')).toEqual(failure(503, 'timeout', 'after 300 ms'));
    await vi.waitFor(() => expect(broker.stalled.size).toBe(0), WAIT);
  });

  test.each([
    'prometheus/api/v1/query?query=x',
    'api/v1/aggregate?metric=m&start=0&end=600',
    'api/v1/metrics?host=a&at=1',
    'api/v1/latest',
    'api/v1/hosts',
  ])('when the client of %s leaves', async (path) => {
    broker.isStalled = true;
    const client = new AbortController();
    const response = fetch(`${app.http}/${path}`, { headers: bearer('all'), signal: client.signal });
    await vi.waitFor(() => expect(broker.stalled.size).toBe(1), WAIT);
    client.abort();
    await expect(response).rejects.toThrow('aborted');
    // The wait is shorter than any query deadline, so only cancellation can end the call in time.
    await vi.waitFor(() => expect(broker.stalled.size).toBe(0), { timeout: 2_500 });
  });
});

test('slow queries do not block a small query of the same client', async () => {
  broker.isStalled = true;
  const client = new AbortController();
  const slow = Array.from({ length: 70 }, () => send('query?query=slow', { signal: client.signal }));
  await vi.waitFor(() => expect(broker.stalled.size).toBe(70), WAIT);
  broker.isStalled = false;
  expect(await send('query?query=small')).toMatchObject({ status: 200 });
  client.abort();
  await Promise.allSettled(slow);
  await vi.waitFor(() => expect(broker.stalled.size).toBe(0), WAIT);
});
