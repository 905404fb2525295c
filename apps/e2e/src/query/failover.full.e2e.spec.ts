/** The Prometheus API and the query commands on three brokers, with TLS and tokens. */
import { readFileSync } from 'node:fs';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { guardedFolder } from '../certified.ts';
import { CLIENT_TOKEN_FILE } from '../client-credentials.ts';
import { ringwatch, startGuardedSystem } from './guarded-system.ts';

const WAIT = { timeout: 60_000, interval: 250 };
const HOSTS = { 'web-1': 'web', 'web-2': 'web', 'db-1': '=db' };
const NOW = Math.floor(Date.now() / 1_000);

let brokers: readonly ChildApp[];
let webTokenFile: string;
let gateway: ChildApp;

async function run(command: string, tokenFile: string, ...words: readonly string[]): Promise<string> {
  const keys = [
    '--certificates',
    (await guardedFolder('operator', 'operator')) ?? '',
    '--token-file',
    tokenFile,
  ];
  return (await ringwatch(...keys, command, '--gateway', gateway.http, ...words)).stdout;
}

const query = run.bind(undefined, 'query');
const top = run.bind(undefined, 'top');

async function get(path: string, headers = {}): Promise<{ status: number; body: unknown }> {
  const response = await fetch(`${gateway.http}/${path}`, { headers });
  return { status: response.status, body: await response.json() };
}

beforeAll(async () => {
  ({ brokers, gateway, webTokenFile } = await startGuardedSystem());
  const reports = Object.entries(HOSTS).flatMap(([hostId, role]) =>
    [60, 0].map((age) => ({ hostId, timestamp: NOW - age, labels: { role }, metrics: { load1: 2 } })),
  );
  const post = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(reports),
  };
  await vi.waitFor(async () => {
    await (await fetch(`${brokers[0]?.http}/api/v1/reports`, post)).text();
    for (const _ of brokers) {
      const { body } = await get(`prometheus/api/v1/query?query=sum(count_over_time(load1[2m]))&time=${NOW}`);
      expect(body).toMatchObject({ data: { result: [{ value: [NOW, '6'] }] } });
    }
  }, WAIT);
});

afterAll(stopAll);

test('a token for some hosts sees only their series and label values', async () => {
  const headers = { authorization: `Bearer ${readFileSync(webTokenFile, 'utf8').trim()}` };
  const data = async (path: string): Promise<unknown> =>
    (await get(`prometheus/api/v1/${path}`, headers)).body;
  expect(await data('label/instance/values')).toMatchObject({ data: ['web-1', 'web-2'] });
  expect(await data('label/role/values')).toMatchObject({ data: ['web'] });
  expect(await data('series?match[]={instance="db-1"}')).toMatchObject({ data: [] });
  expect(await data(`query?query=count(up)&time=${NOW}`)).toMatchObject({
    data: { result: [{ value: [NOW, '2'] }] },
  });
});

test('ringwatch query prints a table, CSV and JSON, and reports a syntax error', async () => {
  const all = process.env[CLIENT_TOKEN_FILE] ?? '';
  const byRole = 'sum by (role) (load1)';
  expect(await query(webTokenFile, byRole)).toMatch(/^role +timestamp +value\nweb +\S+Z +4\n$/);
  const range = ['--start', `${NOW - 60}`, '--end', `${NOW}`, '--step', '1m'];
  expect((await query(all, byRole, ...range, '--format', 'csv')).split('\n')).toEqual([
    'role,timestamp,value',
    `"'=db",${NOW - 60},2`,
    `"'=db",${NOW},2`,
    `web,${NOW - 60},4`,
    `web,${NOW},4`,
    '',
  ]);
  const json: unknown = JSON.parse(await query(all, byRole, '--start', 'now-1h', '--json'));
  expect(json).toMatchObject({ status: 'success', data: { resultType: 'matrix', result: [{}, {}] } });
  const stderr = expect.stringMatching(/1:5: parse error/) as string;
  await expect(query(all, 'sum(')).rejects.toMatchObject({ code: 64, stdout: '', stderr });
});

test('ringwatch top prints a table and JSON, only of the hosts of its token', async () => {
  const all = process.env[CLIENT_TOKEN_FILE] ?? '';
  for (const source of [['load1'], ['load1', '--function', 'p95'], ['--expr', 'last_over_time(load1[1h])']]) {
    const table = await top(webTokenFile, ...source, '--start', 'now-1h');
    expect(table).toMatch(/^rank +host +\w+\n1 +web-1 +2\n2 +web-2 +2\n$/);
  }
  const flags = ['load1', '--start', 'now-1h', '-k', '1', '--json'];
  expect(JSON.parse(await top(all, ...flags))).toMatchObject({
    hosts: [{ hostId: 'db-1', value: 2 }],
    total: 3,
  });
  expect(JSON.parse(await top(webTokenFile, ...flags, '--label', 'role==db'))).toMatchObject({ total: 0 });
  const stderr = expect.stringContaining('k: 0 is not a whole number of 1 to 1000') as string;
  await expect(top(all, 'load1', '-k', '0')).rejects.toMatchObject({ code: 64, stdout: '', stderr });
});

test.each(['SIGSTOP', 'SIGKILL'] as const)(
  'no query fails when one of three brokers gets %s',
  async (signal) => {
    const paths = [
      `prometheus/api/v1/query_range?query=sum(load1)&start=${NOW - 60}&end=${NOW}&step=1`,
      `api/v1/aggregate?metric=load1&start=${NOW - 60}&end=${NOW + 1}`,
    ];
    const victim = brokers[1] as ChildApp;
    const load = { done: 0, isOver: false, failures: [] as unknown[] };
    const clients = Array.from({ length: 8 }, async (_, i) => {
      for (; !load.isOver; load.done++) {
        const response = await get(paths[i % paths.length] as string);
        if (response.status !== 200) load.failures.push(response);
      }
    });
    await vi.waitUntil(() => load.done >= 50, WAIT);
    victim.signal(signal);
    const target = load.done + 200;
    try {
      await vi.waitUntil(() => load.done >= target, WAIT);
    } finally {
      load.isOver = true;
      await Promise.all(clients);
      if (signal === 'SIGSTOP') victim.signal('SIGCONT');
    }
    expect(load.failures).toEqual([]);
    if (signal === 'SIGKILL') return;
    // The next case must kill a broker that receives queries again.
    await vi.waitFor(async () => {
      await get(paths[0] as string);
      expect((await get('api/v1/status')).body).toMatchObject({
        brokers: { queries: { [victim.grpc]: 'ok' } },
      });
    }, WAIT);
  },
  180_000,
);
