import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { gzipSync } from 'node:zlib';
import { HostStatus } from '@ringwatch/contracts';
import { parseServerFrame, SchemaBook, type ServerFrame } from '@ringwatch/live';
import { report } from '@ringwatch/query-frontend/fake';
import { createLogger, Lifecycle, Metrics, Readiness } from '@ringwatch/service';
import type { RunningApp } from '@ringwatch/service/nest';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { gatewayConfig } from './config.ts';
import { FakeBroker } from './fake-broker.ts';
import { openGateway } from './open-gateway.ts';

/** A viewer that decodes frames as the dashboard does. */
class Viewer {
  readonly frames: ServerFrame[] = [];
  readonly values = new Map<string, Record<string, number | null>>();
  readonly #book = new SchemaBook();
  readonly socket: WebSocket;

  constructor(url: string, origin?: string, host?: string) {
    this.socket = new WebSocket(url, {
      ...(origin !== undefined && { origin }),
      ...(host !== undefined && { headers: { host } }),
    });
    this.socket.on('message', (data: Buffer) => this.#read(parseServerFrame(data.toString())));
  }

  async subscribed(frame: object): Promise<this> {
    await vi.waitFor(() => expect(this.frames[0]?.type).toBe('welcome'));
    this.socket.send(JSON.stringify({ v: 1, type: 'subscribe', ...frame }));
    await vi.waitFor(() => expect(this.last('snapshot')).toMatchObject({ complete: true }));
    return this;
  }

  last(type: ServerFrame['type']): ServerFrame | undefined {
    return this.frames.findLast((frame) => frame.type === type);
  }

  #read(frame: ServerFrame): void {
    this.frames.push(frame);
    if (frame.type !== 'snapshot' && frame.type !== 'update') return;
    this.#book.learn(frame.schemas);
    for (const wire of frame.reports) {
      const { host, keys, values } = this.#book.decode(wire);
      this.values.set(host, Object.fromEntries(keys.map((key, i) => [key, values[i] ?? null])));
    }
  }
}

let folder: string;
let broker: FakeBroker;
let lifecycle: Lifecycle;
let app: RunningApp;
let clockSeconds = 100;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ringwatch-gateway-'));
  await mkdir(join(folder, 'page/assets'), { recursive: true });
  await writeFile(join(folder, 'page/index.html'), '<!doctype html><title>page</title>');
  await writeFile(join(folder, 'page/assets/app-Ab12.js'), 'export {};');
  await writeFile(join(folder, 'page/assets/app-Ab12.js.gz'), gzipSync('export {};'));
  broker = await new FakeBroker().start();
  broker.reports.push(report('web-1', 10, { load1: 0.5, 'cpu_seconds_total{cpu="0",mode="user"}': 3 }));
  const logger = createLogger({ name: 'spec', level: 'silent' });
  const readiness = new Readiness();
  lifecycle = new Lifecycle({ logger, readiness, exit: () => undefined });
  const config = gatewayConfig.parse({
    httpPort: 0,
    brokers: [broker.address],
    dashboardDir: relative('.', join(folder, 'page')), // As people type it.
    dataDir: join(folder, 'data'),
    backends: ['store=embedded'],
    socketsPerAddressMax: 8,
    allowedOrigins: ['https://friend.example'],
  });
  const metrics = new Metrics('visualization-gateway');
  app = await openGateway({ name: 'spec', config, logger, metrics, readiness, lifecycle });
  await vi.waitFor(() => expect(broker.streams.size).toBe(1));
});
afterAll(async () => {
  await lifecycle.shutdown('the test is over');
  broker.stop();
  await rm(folder, { recursive: true });
});
beforeEach(() => {
  broker.unavailable = false;
  clockSeconds++;
});

async function get(path: string) {
  const response = await fetch(`${app.http}${path}`);
  const body = (await response.json()) as Record<string, unknown>;
  return { status: response.status, type: response.headers.get('content-type'), body };
}

function view(origin?: string, host?: string): Viewer {
  const viewer = new Viewer(`${app.http.replace('http', 'ws')}/live`, origin, host);
  onTestFinished(async () => {
    viewer.socket.close();
    if (viewer.socket.readyState === WebSocket.CLOSED) return;
    await new Promise((resolve) => viewer.socket.once('close', resolve));
  });
  return viewer;
}

describe('REST', () => {
  test.each([
    { title: 'HTTP/2, as curl and Java do of every path', path: '/api/v1/status', upgrade: 'h2c' },
    { title: 'HTTP/2 where viewers connect', path: '/live', upgrade: 'h2c', status: 404 },
    { title: 'a WebSocket elsewhere', path: '/api/v1/live', upgrade: 'websocket', status: 404 },
  ])('a request to upgrade to $title gets an HTTP response', async ({ path, upgrade, status = 200 }) => {
    const headers = { connection: 'Upgrade', upgrade };
    const answered = new Promise<number | undefined>((resolve, reject) => {
      request(`${app.http}${path}`, { headers, agent: false })
        .on('response', (response) => resolve(response.resume().statusCode))
        .on('error', reject)
        .end();
    });
    expect(await answered).toBe(status);
  });

  test('the status has the start of its state in milliseconds, and the state of each broker', async () => {
    const { body } = await get('/api/v1/status');
    const { sinceMs } = body['brokers'] as { sinceMs: number };
    expect(body['brokers']).toMatchObject({
      state: 'live',
      queries: { [broker.address]: 'ok' },
      httpAddress: '127.0.0.1:7101',
    });
    expect(Math.abs(Date.now() - sinceMs)).toBeLessThan(60_000);
  });

  test('a range returns the reports unchanged, and lists the gaps', async () => {
    const { body } = await get(
      '/api/v1/metrics?host=web-1&start=5&end=20&metrics=load1&metrics=cpu_seconds_total',
    );
    expect(body).toEqual({
      host: 'web-1',
      reports: [{ timestamp: 10, metrics: { load1: 0.5, 'cpu_seconds_total{cpu="0",mode="user"}': 3 } }],
      nextStart: 12,
      partial: true,
      missing: ['history to 1970-01-01T00:00:10.000Z: away'],
      gaps: [{ cause: 'unavailable', to: 10 }],
      stalenessMs: 5,
    });
    expect(broker.asked).toMatchObject({
      when: { $case: 'range', value: { start: 5, end: 20 } },
      metrics: ['load1', 'cpu_seconds_total'],
    });
  });

  test('an aggregate query selects hosts by label and returns steps', async () => {
    const { body } = await get(
      '/api/v1/aggregate?metric=load1&start=5&end=20&step=600&label=rack=r7&together=max',
    );
    const steps = [{ timestamp: 600, value: 1.5, series: 2 }];
    expect(body).toEqual({ steps, partial: false, missing: [], stalenessMs: 0 });
    expect(broker.asked).toEqual({
      client: '127.0.0.1',
      metric: 'load1',
      range: { start: 5, end: 20 },
      stepSeconds: 600,
      function: '',
      together: 'max',
      labels: { rack: 'r7' },
    });
  });

  test('steps in columns have a value or null for each report', async () => {
    const wide = [report('wide', 10, { a: 1, b: -0 }), report('wide', 11, { a: 2, c: 3 })];
    const usual = broker.reports.splice(0, Infinity, ...wide);
    const { body } = await get('/api/v1/metrics?host=wide&start=5&end=20&step=1&closed=end&layout=columns');
    broker.reports.splice(0, Infinity, ...usual);
    expect(broker.asked).toMatchObject({ steps: { closedAtEnd: true } });
    expect(body['columns']).toEqual({ a: [1, 2], b: [-0, null], c: [null, 3] });
    expect(body['reports']).toEqual([10, 11].map((timestamp) => ({ timestamp, metrics: {} })));
  });

  test('a value of -0 is returned as -0', async () => {
    broker.reports.push(report('minus', 10, { load1: -0 }));
    const answer = await fetch(`${app.http}/api/v1/metrics?host=minus&at=10`);
    broker.reports.pop();
    expect(await answer.text()).toContain('"load1":-0}');
    expect(answer.headers.get('content-type')).toBe('application/json; charset=utf-8');
  });

  test('a query with at is sent as a point query', async () => {
    await get('/api/v1/metrics?host=web-1&at=10.5');
    expect(broker.asked).toMatchObject({ when: { $case: 'at', value: 10.5 }, limit: 1_000 });
  });

  test('hosts are filtered by status and by several labels', async () => {
    const { body } = await get('/api/v1/hosts?status=late&label=rack=r7&label=os=linux&limit=5');
    expect(broker.asked).toMatchObject({
      status: HostStatus.LATE,
      labels: { rack: 'r7', os: 'linux' },
      limit: 5,
    });
    expect(body).toMatchObject({ total: 2, hosts: [{ hostId: 'web-1', status: 'late', lastSeen: 2.5 }, {}] });
  });

  test('a host is looked up by its exact id, and an unknown host is 404', async () => {
    expect((await get('/api/v1/hosts/web-10')).body).toMatchObject({ hostId: 'web-10' });
    const { status: code, body } = await get('/api/v1/hosts/web-2');
    expect([code, body['reason']]).toEqual([404, 'host_not_found']);
  });

  test('a host is deleted on the brokers, and an unknown host is 404', async () => {
    const remove = (hostId: string) => fetch(`${app.http}/api/v1/hosts/${hostId}`, { method: 'DELETE' });
    const response = await remove('web-1');
    expect([response.status, await response.text(), broker.deleted]).toEqual([204, '', ['web-1']]);
    const unknown = await remove('web-2');
    expect([unknown.status, await unknown.json()]).toMatchObject([404, { reason: 'host_not_found' }]);
  });

  test.each([
    ['no time', '/api/v1/metrics?host=a'],
    ['a point and a range', '/api/v1/metrics?host=a&at=1&start=1&end=2'],
    ['half a range', '/api/v1/metrics?host=a&start=1'],
    ['a range that ends before it starts', '/api/v1/metrics?host=a&start=2&end=1'],
    ['no host', '/api/v1/metrics?at=1'],
    ['columns without steps', '/api/v1/metrics?host=a&start=1&end=2&layout=columns'],
    ['two functions in one', '/api/v1/metrics?host=a&start=1&end=2&step=1&aggregate=a=max,b=min'],
    ['no metric', '/api/v1/aggregate?start=1&end=2'],
    ['an unknown function', '/api/v1/aggregate?metric=a&start=1&end=2&function=median'],
    ['an invalid time', '/api/v1/metrics?host=a&at=soon'],
    ['an infinite time', '/api/v1/metrics?host=a&at=Infinity'],
    ['a limit of zero', '/api/v1/hosts?limit=0'],
    ['a limit above the maximum', '/api/v1/hosts?limit=1001'],
    ['an unknown status', '/api/v1/hosts?status=gone'],
    ['a label without a value', '/api/v1/hosts?label=rack'],
    ['two values of one label', '/api/v1/hosts?label=rack=r1&label=rack=r2'],
    ['an unknown parameter', '/api/v1/latest?hosts=a'],
    ['101 metrics', `/api/v1/latest?${'metrics=a&'.repeat(101)}`],
  ])('%s is rejected with a problem document that states the cause', async (_what, path) => {
    const { status: code, type, body } = await get(path);
    expect([code, type, body['reason']]).toEqual([
      400,
      'application/problem+json; charset=utf-8',
      'invalid_query',
    ]);
    expect(String(body['detail']).length).toBeGreaterThan(5);
  });

  test('a resting gateway gets only snapshots, and a request for names loads the current ones', async () => {
    const modes = (): unknown[] => [...broker.streams].map(({ request }) => request.onlySnapshots);
    expect(modes()).toEqual([true]);
    broker.reports.push(report('new', 10, { queue_depth: 1 }));
    const { body } = await get('/api/v1/metric-names?prefix=queue');
    expect(body).toMatchObject({ metrics: [{ name: 'queue_depth' }], partial: false });
    await vi.waitFor(() => expect(modes()).toEqual([false]));
    broker.reports.pop();
  });

  test('without brokers, only the latest reports are served, marked as partial', async () => {
    broker.unavailable = true;
    const { status: code, body } = await get(
      `/api/v1/latest?host=web-1&metrics=${encodeURIComponent('load1{job=""}')}`,
    );
    expect(code).toBe(200);
    expect(body).toMatchObject({ partial: true, reports: [{ hostId: 'web-1', metrics: { load1: 0.5 } }] });
    const refused = await get('/api/v1/metrics?host=web-1&at=10');
    expect([refused.status, String(refused.body['detail'])]).toEqual([
      503,
      expect.not.stringContaining('Last error'),
    ]);
  });

  test('names of metrics and labels are those of the newest reports', async () => {
    const { body } = await get('/api/v1/metric-names?prefix=cpu_');
    expect(body).toMatchObject({ metrics: [{ name: 'cpu_seconds_total' }], partial: false, missing: [] });
    expect((await get('/api/v1/labels')).body).toMatchObject({ labels: [{ name: 'rack', values: 1 }] });
  });

  test('the OpenAPI document describes every parameter that is validated', async () => {
    const { body } = await get('/api/v1/openapi.json');
    const paths = body['paths'] as Record<string, { get: { parameters?: { name: string }[] } }>;
    expect(body['openapi']).toBe('3.1.0');
    expect(paths['/api/v1/metrics']?.get.parameters?.map(({ name }) => name)).toEqual(
      'host at start end metrics step aggregate limit closed layout explain nocache'.split(' '),
    );
    const registered = app.routes
      .map(({ url }) => url.replaceAll(/:(\w+)/g, '{$1}'))
      .filter((url) => /^\/(api|prometheus)\//.test(url) && !url.endsWith('openapi.json'));
    expect(new Set(Object.keys(paths))).toEqual(new Set(registered));
  });
});

describe('live', () => {
  test('a viewer gets a snapshot and then updates, filtered by host and metric', async () => {
    const filter = { id: 'load', hosts: { globs: ['web-*'] }, metrics: { names: ['load1'] } };
    const viewer = await view().subscribed(filter);
    expect(viewer.frames[0]).toMatchObject({ intervalMs: 1_000, backends: { store: 'embedded' } });
    expect(viewer.values.get('web-1')).toEqual({ load1: 0.5 });
    broker.apply(report('web-9', clockSeconds, { load1: 9 }), report('db-1', clockSeconds, { load1: 1 }));
    await vi.waitFor(() => expect(viewer.values.get('web-9')).toEqual({ load1: 9 }));
    expect(viewer.values.has('db-1')).toBe(false);
  });

  test('all viewers share one upstream subscription and one encoding', async () => {
    const viewers = await Promise.all(Array.from({ length: 5 }, () => view().subscribed({ id: 'all' })));
    const before = ((await get('/api/v1/status')).body['live'] as { framesEncoded: number }).framesEncoded;
    broker.apply(report('shared', clockSeconds, { load1: 1 }));
    for (const viewer of viewers)
      await vi.waitFor(() => expect(viewer.values.get('shared')).toEqual({ load1: 1 }));
    const after = ((await get('/api/v1/status')).body['live'] as { framesEncoded: number }).framesEncoded;
    expect(broker.streams.size).toBe(1);
    expect(after - before).toBe(1);
  });

  test('a report that is repeated is not sent again', async () => {
    const viewer = await view().subscribed({ id: 'all' });
    const again = report('repeated', clockSeconds, { load1: 1 });
    broker.apply(again, again);
    broker.apply(again, report('after', clockSeconds, { load1: 2 }));
    await vi.waitFor(() => expect(viewer.values.has('after')).toBe(true));
    const updates = viewer.frames.flatMap((frame) => (frame.type === 'update' ? frame.reports : []));
    expect(updates.filter(({ host }) => host === 'repeated')).toHaveLength(1);
  });

  test.each([
    ['another site', 'https://evil.example', undefined, 403],
    ['a sandboxed page', 'null', undefined, 403],
    ['a page whose own name resolves to us', 'http://evil.example:7301', 'evil.example:7301', 403],
  ])('%s may not open it', async (_who, origin, host, code) => {
    const { socket } = view(origin, host);
    const response = await new Promise<number | undefined>((resolve) => {
      socket.once('error', () => undefined);
      socket.once('unexpected-response', (_request, answer) => resolve(answer.statusCode));
    });
    expect(response).toBe(code);
  });

  test('an allowed origin and the same origin are accepted', async () => {
    for (const origin of ['https://friend.example', app.http]) {
      const viewer = await view(origin).subscribed({ id: 'all' });
      expect(viewer.values.has('web-1')).toBe(true);
    }
  });

  test('sockets are limited per address, and closing one frees its slot', async () => {
    const viewers = Array.from({ length: 8 }, () => view());
    for (const viewer of viewers) await vi.waitFor(() => expect(viewer.frames).toHaveLength(1));
    const ninth = view();
    const [, answer] = await new Promise<[unknown, { statusCode?: number }]>((resolve) => {
      ninth.socket.once('error', () => undefined);
      ninth.socket.once('unexpected-response', (...all) => resolve(all));
    });
    expect(answer.statusCode).toBe(429);
    viewers[0]?.socket.close();
    await vi.waitFor(async () => {
      const { body } = await get('/api/v1/status');
      expect((body['live'] as { viewers: number }).viewers).toBe(7);
    });
    await view().subscribed({ id: 'all' });
  });

  test('a frame above 64 KiB ends the socket with 1009, a binary one with 1003', async () => {
    for (const [data, expected] of [
      ['x'.repeat(70_000), 1009],
      [Buffer.from('{}'), 1003],
    ] as const) {
      const viewer = await view().subscribed({ id: 'all' });
      viewer.socket.send(data);
      const code = await new Promise((resolve) => viewer.socket.once('close', resolve));
      expect(code).toBe(expected);
    }
  });

  test('viewers are notified when the brokers are lost and when they return', async () => {
    const viewer = await view().subscribed({ id: 'all' });
    const port = Number(broker.address.split(':')[1]);
    broker.stop();
    await vi.waitFor(
      () => expect(viewer.last('status')).toMatchObject({ status: { state: 'unavailable' } }),
      5_000,
    );
    const { body } = await get('/readyz');
    expect(body).toMatchObject({ status: 'degraded', checks: { brokers: { state: 'degraded' } } });
    const reports = broker.reports;
    broker = new FakeBroker();
    broker.reports.push(...reports, report('fresh', clockSeconds, { load1: 7 }));
    await broker.start(port);
    await vi.waitFor(() => expect(viewer.values.get('fresh')).toEqual({ load1: 7 }), 8_000);
    expect(viewer.last('status')).toMatchObject({ status: { state: 'live' } });
    expect(viewer.socket.readyState).toBe(WebSocket.OPEN);
  }, 20_000);
});

describe('page', () => {
  test.each(['/', '/hosts/web-1', '/hosts/a%2Fb?range=15m', '/cluster'])(
    '%s is the page under a strict policy',
    async (path) => {
      const response = await fetch(`${app.http}${path}`);
      expect(await response.text()).toContain('<title>page</title>');
      const policy = response.headers.get('content-security-policy');
      expect(policy).toContain("default-src 'none'; script-src 'self'; style-src 'self'");
      expect(policy).not.toContain('unsafe');
      expect(response.headers.get('cache-control')).toBe('no-cache');
      expect(response.headers.get('x-content-type-options')).toBe('nosniff');
    },
  );

  test('files with a hash in their name are cached indefinitely', async () => {
    const response = await fetch(`${app.http}/assets/app-Ab12.js`);
    expect(response.headers.get('cache-control')).toContain('immutable');
    expect(response.headers.get('content-type')).toContain('javascript');
  });

  test.each([
    ['gzip, deflate, br, zstd', 'gzip'],
    ['br', null],
    ['identity', null],
  ])('a client that accepts %s gets a script with the encoding %s', async (accepted, encoding) => {
    const response = await fetch(`${app.http}/assets/app-Ab12.js`, {
      headers: { 'accept-encoding': accepted },
    });
    expect(response.headers.get('content-encoding')).toBe(encoding);
    expect(response.headers.get('vary')).toContain('accept-encoding');
    expect(await response.text()).toBe('export {};');
  });

  test.each(['/assets/missing.js', '/../package.json', '/%2e%2e/data', '/nowhere'])(
    '%s is not found, as a problem',
    async (path) => {
      const response = await fetch(`${app.http}${path}`);
      expect([response.status, response.headers.get('content-type')]).toEqual([
        404,
        'application/problem+json; charset=utf-8',
      ]);
    },
  );
});
