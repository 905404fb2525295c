import { execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { appMain, ROOT } from '../system.ts';

let broker: ChildApp;

beforeAll(async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-request-forms-'));
  const args = ['--http-port', '0', '--grpc-port', '0', '--data-dir', folder];
  broker = await ChildApp.start({ main: appMain('broker'), args });
});
afterAll(stopAll);

async function post(path: string, type: string, body: string): Promise<unknown> {
  const init = { method: 'POST', body, headers: { 'content-type': type } };
  return (await fetch(`${broker.http}/api/v1/${path}`, init)).json();
}

const metrics = { load1: 1 };

test('NDJSON is accepted, with an ISO 8601 timestamp or none', async () => {
  const now = Math.floor(Date.now() / 1_000);
  const reports = [
    { hostId: 'iso', timestamp: new Date(now * 1_000).toISOString(), metrics },
    { hostId: 'iso', timestamp: now, metrics },
    { hostId: 'untimed', metrics },
  ];
  const body = reports.map((report) => JSON.stringify(report)).join('\n');
  expect(await post('reports', 'application/x-ndjson', body)).toMatchObject({
    accepted: 2,
    duplicates: 1,
    items: [],
  });
});

test('a program that knows only the .proto files sends, queries and subscribes', () => {
  const example = join(ROOT, 'libs/contracts/example.mjs');
  const output = execFileSync('node', [example, broker.grpc], { encoding: 'utf8', timeout: 30_000 });
  expect(output.trim().split('\n')).toEqual([
    'accepted 1',
    'stored {"load1":0.5,"memory_available":4000000000}',
    'live {"load1":0.75,"memory_available":3000000000}',
  ]);
});

test('a 415 response names the supported media types', async () => {
  expect(await post('reports', 'text/csv', 'x')).toMatchObject({
    status: 415,
    detail: expect.stringContaining('send application/json, or application/x-ndjson'),
  });
});

test('ingest ignores a query parameter that is not a dry run', async () => {
  const body = JSON.stringify({ hostId: 'tagged', metrics });
  expect(await post('reports?source=cron', 'application/json', body)).toMatchObject({ accepted: 1 });
});

test.each([
  ['DELETE', 'hosts/iso?dryRun=true', true],
  ['PUT', 'cluster/moves/paused?for=60', true],
  ['POST', 'reports?dry_run=1', true],
  ['POST', 'cluster/members/none/leave?force=true', false],
])('%s %s is refused for its query parameter: %s', async (method, path, isRefused) => {
  const response = await fetch(`${broker.http}/api/v1/${path}`, { method });
  expect((await response.text()).includes('unknown_parameter')).toBe(isRefused);
});
