/** Batches and streams through a real broker and gateway, with tokens. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { hashSecret, parseToken, TOKEN_BYTES, formatToken } from '@ringwatch/access';
import { BrokerQueries, IngestStream, reportOf } from '@ringwatch/broker-client';
import type { Report } from '@ringwatch/metrics';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { appMain } from '../system.ts';

const MB = 1_000_000;
const [HOSTS, REPORTS, WIDTH] = [10, 850, 1_000];
/** At this rate, even the first report is within the lookback of an instant query at END. */
const REPORTS_PER_SECOND = 4;
const END = Math.floor(Date.now() / 1_000);
const RANGE = { start: END - 3_600, end: END + 1 };
const WAIT = { timeout: 20_000 };
const ROLES = { all: ['read', 'metrics'], web: ['read:web-*'], single: ['read'], leaver: ['read'] };
const TOKENS = new Map(Object.keys(ROLES).map((role) => [role, formatToken(randomBytes(TOKEN_BYTES))]));
/** Lets the test collect garbage, so that it measures the memory in use. */
const WITH_GC = [
  'env',
  "NODE_OPTIONS=--expose-gc --import=data:text/javascript,process.on('SIGUSR2',()=>{gc();gc()})",
];
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-stream-'));
const rules = join(folder, 'access.json');

let broker: ChildApp;
let gateway: ChildApp;

function writeRules(roles: readonly string[]): void {
  const tokens = roles.map((role) => {
    const { id = '', secret = '' } = parseToken(TOKENS.get(role) ?? '') ?? {};
    return [id, { name: role, role, hash: hashSecret(secret).toString('hex') }] as const;
  });
  const limits = { single: { queries: 1 } };
  writeFileSync(
    rules,
    JSON.stringify({ version: 1, roles: ROLES, limits, tokens: Object.fromEntries(tokens) }),
  );
}

async function send(reports: readonly Report[]): Promise<void> {
  const ingest = new IngestStream({ brokers: [broker.grpc], key: 'test' });
  const result = await ingest.send(reports).finally(() => ingest.close());
  expect(result).toMatchObject({ accepted: reports.length });
}

/** Sends the reports with the numbers `from` to `to` (exclusive) of each `db-` host. */
async function sendWideReports(from: number, to: number): Promise<void> {
  const metrics = Object.fromEntries(Array.from({ length: WIDTH }, (_, i) => [`a_long_name_${i}`, i + 0.25]));
  const wide = reportOf({ hostId: 'db', timestamp: END, metrics });
  const timestamps = Array.from(
    { length: to - from },
    (_, i) => END - (REPORTS - from - i) / REPORTS_PER_SECOND,
  );
  for (let host = 0; host < HOSTS; host++)
    await send(timestamps.map((timestamp) => ({ ...wide, hostId: `db-${host}`, timestamp })));
}

beforeAll(async () => {
  writeRules(Object.keys(ROLES));
  const start = (name: string, ...more: string[]): Promise<ChildApp> => {
    const args = ['--http-port', '0', '--data-dir', join(folder, name), ...more];
    return ChildApp.start({ main: appMain(name), args, under: WITH_GC });
  };
  broker = await start('broker', '--grpc-port', '0');
  await sendWideReports(0, 1);
  await send([1, 2].map((i) => reportOf({ hostId: `web-${i}`, timestamp: END, metrics: { load1: i } })));
  gateway = await start('visualization-gateway', '--brokers', broker.grpc, '--access', rules);
}, 120_000);

afterAll(async () => {
  await stopAll();
  rmSync(folder, { recursive: true });
});

const bearer = (role: string): Record<string, string> => ({ authorization: `Bearer ${TOKENS.get(role)}` });
const streamUrl = (more = ''): string => `${gateway.http}/api/v1/metrics/stream?start=now-1h&end=now${more}`;

async function batch(role: string, queries: unknown): Promise<{ status: number; body: unknown }> {
  const headers = { ...bearer(role), 'content-type': 'application/json' };
  const init = { method: 'POST', headers, body: JSON.stringify({ queries }) };
  const response = await fetch(`${gateway.http}/api/v1/batch`, init);
  return { status: response.status, body: await response.json() };
}

/** Opens a stream of all hosts without reading it. */
async function openStream(role: string): Promise<IncomingMessage> {
  const [response] = (await once(get(streamUrl(), { headers: bearer(role) }), 'response')) as [
    IncomingMessage,
  ];
  expect(response.statusCode).toBe(200);
  return response;
}

/** Reads a stream, and returns its size and its last line. */
async function drain(response: IncomingMessage, onBytes?: (bytes: number) => Promise<void>) {
  let [bytes, tail] = [0, ''];
  for await (const chunk of response as AsyncIterable<Buffer>) {
    tail = (tail + chunk.subarray(-2_000).toString()).slice(-2_000);
    bytes += chunk.length;
    await onBytes?.(bytes);
  }
  return { bytes, last: JSON.parse(tail.trimEnd().split('\n').at(-1) ?? '') as unknown };
}

/** The lowest of three readings, because a process that is still filling its buffers also holds garbage. */
async function memoryOf(app: ChildApp): Promise<number> {
  return Math.min(await readMemory(app), await readMemory(app), await readMemory(app));
}

/** The bytes of a process's heap and buffers after a garbage collection. */
async function readMemory(app: ChildApp): Promise<number> {
  app.signal('SIGUSR2');
  await sleep(100);
  const text = await (await fetch(`${app.http}/metrics`, { headers: bearer('all') })).text();
  const read = (name: string): number =>
    Number(new RegExp(`^nodejs_${name}\\S* (\\d+)`, 'm').exec(text)?.[1]);
  return read('heap_size_used_bytes') + read('external_memory_bytes');
}

test('each query of a batch has its own result or error, within the scope of the token', async () => {
  const latest = { reports: [{ hostId: 'web-1' }, { hostId: 'web-2' }] };
  const cases = [
    ['metrics', { host: 'web-1', ...RANGE }, 200, { reports: [{ metrics: { load1: 1 } }] }],
    ['metrics', { host: 'db-1', ...RANGE }, 403, { reason: 'host_not_permitted' }],
    ['metrics', { host: 'web-3', ...RANGE }, 404, { reason: 'host_not_found' }],
    ['latest', {}, 200, latest],
    ['latest', { host: ['web-1', 'web-2', 'db-1'], limit: 5 }, 200, latest],
    ['latest', { limit: 0 }, 400, { detail: expect.stringMatching(/^limit: /) as string }],
    ['top', { metric: 'load1', k: 1, start: 'now-1h' }, 200, { hosts: [{ hostId: 'web-2', value: 2 }] }],
    ['query', { query: 'load1', time: 'now-1h' }, 200, { data: { result: [] } }],
    ['hosts', {}, 200, { total: 2 }],
    ['aggregate', { metric: 'load1', together: 'sum', ...RANGE }, 200, { steps: [{ value: 3 }] }],
    ['query', { query: 'count(up)', time: END }, 200, { data: { result: [{ value: [END, '2'] }] } }],
    [
      'query_range',
      { query: 'sum(load1)', start: END, end: END, step: 1 },
      200,
      { data: { result: [{ values: [[END, '3']] }] } },
    ],
    ['query', { query: 'sum(' }, 400, { detail: expect.stringContaining('"query"') as string }],
    ['unknown', {}, 400, { detail: expect.stringMatching(/^kind: /) as string }],
  ] as const;
  const queries = cases.map(([kind, params], i) => ({ id: `q${i}`, kind, params }));
  const results = cases.map(([, , status, body], i) => ({
    id: `q${i}`,
    status,
    [status === 200 ? 'result' : 'error']: body,
  }));
  expect(await batch('web', queries)).toMatchObject({ status: 200, body: { results } });
});

test.each([[[]], [Array.from({ length: 51 }, () => ({ kind: 'hosts' }))], ['text']])(
  'an empty, oversized or malformed batch is a 400 that names the parameter (%#)',
  async (queries) => {
    const body = { reason: 'invalid_query', detail: expect.stringMatching(/^queries: /) as string };
    expect(await batch('all', queries)).toMatchObject({ status: 400, body });
  },
);

test('a batch over gRPC has the result or the fault of each query', async () => {
  const queries = new BrokerQueries({ brokers: [broker.grpc] });
  const metrics = { hostId: 'web-1', when: { $case: 'range', value: RANGE }, metrics: [], limit: 0 } as const;
  const aggregate = {
    metric: 'load1',
    range: RANGE,
    stepSeconds: 0,
    function: '',
    together: 'sum',
    labels: {},
  };
  const results = await queries.batch([
    { $case: 'metrics', value: metrics },
    { $case: 'metrics', value: { ...metrics, hostId: 'nobody' } },
    { $case: 'latest', value: { hostIds: ['web-2'], metrics: [], after: '', limit: 0 } },
    { $case: 'aggregate', value: aggregate },
    { $case: 'top', value: { ...aggregate, expr: '', order: 'bottom', k: 1 } },
    { $case: 'promql', value: { expression: 'scalar(sum(load1))', endMs: END * 1_000 } },
    { $case: 'promql', value: { expression: 'sum(' } },
  ]);
  expect(results.map((one) => (one.$case === 'promql' ? one.value.json() : one.value))).toMatchObject([
    { reports: [{ hostId: 'web-1' }] },
    { code: 'not_found', reason: 'host_not_found' },
    { reports: [{ hostId: 'web-2' }] },
    { steps: [{ value: 3 }] },
    { hosts: [{ hostId: 'web-1', value: 1 }] },
    { result: [END, '3'] },
    { code: 'invalid_argument' },
  ]);
  const tooMany = Array.from({ length: 51 }, () => ({ $case: 'metrics', value: metrics }) as const);
  await expect(queries.batch(tooMany)).rejects.toThrow('queries: the batch has 51 queries');
  queries.close();
});

test('a stream has only the hosts of the token, and an early error has its own status', async () => {
  const text = await (await fetch(streamUrl(), { headers: bearer('web') })).text();
  expect(
    text
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as unknown),
  ).toMatchObject([
    { hostId: 'web-1', timestamp: END, metrics: { load1: 1 } },
    { hostId: 'web-2', timestamp: END, metrics: { load1: 2 } },
    { end: { complete: true, reports: 2, missing: [] } },
  ]);
  expect((await fetch(streamUrl('&host=db-1'), { headers: bearer('web') })).status).toBe(403);
  expect((await fetch(streamUrl('&afterTimestamp=1'), { headers: bearer('web') })).status).toBe(400);
});

describe('with more data than the buffers hold', { tags: ['full'] }, () => {
  beforeAll(() => sendWideReports(1, REPORTS));

  test("a stream and each query of a batch count towards the role's limit", async () => {
    const queries = Array.from({ length: 50 }, () => ({ kind: 'hosts' }));
    const allHave = (status: number): object => ({ body: { results: queries.map(() => ({ status })) } });
    expect(await batch('single', queries)).toMatchObject(allHave(200));
    const stream = await openStream('single');
    expect(await batch('single', queries)).toMatchObject(allHave(429));
    const limits = await fetch(`${gateway.http}/api/v1/limits`, { headers: bearer('single') });
    expect(await limits.json()).toMatchObject({ uses: [{ limit: 'queries', used: 1, max: 1 }] });
    stream.destroy();
    await expect.poll(() => batch('single', queries), WAIT).toMatchObject(allHave(200));
  });

  test('200 MB reach a slow reader, and the memory of broker and gateway stays bounded', async () => {
    const apps = [broker, gateway];
    // Growth counts from the lowest reading, because the broker frees memory while it flushes.
    let before = await Promise.all(apps.map(memoryOf));
    const growth = [0, 0];
    let pauseAt = 0;
    const { bytes, last } = await drain(await openStream('all'), async (received) => {
      if (received < pauseAt) return;
      await sleep(pauseAt === 0 ? 3_000 : 100);
      pauseAt += 40 * MB;
      const now = await Promise.all(apps.map(memoryOf));
      before = before.map((least, i) => Math.min(least, now[i] as number));
      for (const [i, used] of now.entries())
        growth[i] = Math.max(growth[i] as number, used - (before[i] as number));
    });
    expect(bytes).toBeGreaterThan(200 * MB);
    // Without backpressure, a process would hold at least the 68 MB of binary values.
    expect(last).toMatchObject({ end: { complete: true, reports: HOSTS * REPORTS + 2 } });
    expect(
      growth.map((each) => each < 32 * MB),
      `growth in bytes: ${growth.join(', ')}`,
    ).toEqual([true, true]);
  }, 120_000);

  test('the last line has the error if the token is revoked, or if the only broker dies', async () => {
    const [revoked, orphaned] = [await openStream('leaver'), await openStream('all')];
    writeRules(['all']);
    await expect.poll(async () => (await batch('leaver', [])).status, WAIT).toBe(401);
    const failed = (code: string): object => ({ last: { end: { complete: false, error: { code } } } });
    expect(await drain(revoked)).toMatchObject(failed('unauthenticated'));
    await broker.kill();
    expect(await drain(orphaned)).toMatchObject(failed('unavailable'));
  });
});
