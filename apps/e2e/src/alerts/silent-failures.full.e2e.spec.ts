/** Real faults of the monitoring path fire the unchanged built-in rules, and fail `ringwatch health`. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { formatToken, hashSecret, parseToken, TOKEN_BYTES } from '@ringwatch/access';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { freePort } from '../../../../tools/services/index.mjs';
import { send } from '../prometheus/api-client.ts';
import { resultOf } from '../prometheus/compare-responses.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { appMain } from '../system.ts';

const WAIT = { timeout: 240_000, interval: 2_000 };
const TEST = { timeout: 300_000 };
const STALL_EVERY_MS = 20_000;
const STALL_MS = 2_500;
const TOKEN = formatToken(randomBytes(TOKEN_BYTES));

let isServing = true;
/** An exporter and a webhook. */
const server = createServer((_request, response) => {
  response.writeHead(isServing ? 200 : 503, { 'content-type': 'text/plain; version=0.0.4' });
  response.end('load1 1\n');
});
let configSync: ChildApp;
let broker: ChildApp;
let gateway: ChildApp;
/** A gateway that reads its access rules from config-sync. */
let guarded: ChildApp;
let spare: ChildApp;
let demo: ChildApp;

function startApp(app: string, ...flags: readonly string[]): Promise<ChildApp> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-failures-'));
  return ChildApp.start({ main: appMain(app), args: ['--http-port', '0', '--data-dir', folder, ...flags] });
}

function startNamed(app: string, name: string, ...flags: readonly string[]): Promise<ChildApp> {
  return startApp(app, '--process-name', name, '--self-report-interval-ms', '5000', ...flags);
}

async function configure(path: string, document: object): Promise<void> {
  const headers = { 'content-type': 'application/json', 'if-none-match': '*' };
  const request = { method: 'PUT', headers, body: JSON.stringify(document) };
  const response = await fetch(`${configSync.http}/api/v1/config/${path}`, request);
  if (!response.ok) throw new Error(`cannot write ${path}: ${await response.text()}`);
}

function health(...flags: readonly string[]): Promise<{ isHealthy: boolean; output: string }> {
  const args = [appMain('cli'), '--broker', broker.http, 'health', ...flags];
  return new Promise((resolve) => {
    execFile(process.execPath, args, (error, stdout, stderr) =>
      resolve({ isHealthy: error === null, output: stdout + stderr }),
    );
  });
}

const problems = async (): Promise<string> => (await health()).output;

async function instancesOf(query: string): Promise<(string | undefined)[]> {
  const response = await send(`${gateway.http}/prometheus`, { path: 'query', params: { query } });
  return resultOf(response).map(({ metric }) => metric['instance']);
}

async function statusWithToken(): Promise<number> {
  const headers = { authorization: `Bearer ${TOKEN}` };
  return (await fetch(`${guarded.http}/api/v1/hosts`, { headers })).status;
}

function writeUp(timeMs: number): Promise<void> {
  const labels = { __name__: 'up', job: 'forwarded', instance: 'legacy-7' };
  return remoteWrite(broker.http, encodeWriteRequest([{ labels, timesMs: [timeMs], values: [0] }]));
}

async function stallBroker(): Promise<void> {
  broker.signal('SIGSTOP');
  await delay(STALL_MS);
  broker.signal('SIGCONT');
}

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const port = String(await freePort());
  const brokers = ['--brokers', `127.0.0.1:${port}`];
  configSync = await startNamed('config-sync', 'sync', '--grpc-port', '0', ...brokers);
  const { id = '', secret = '' } = parseToken(TOKEN) ?? {};
  const tokens = { [id]: { name: 'reader', role: 'viewer', hash: hashSecret(secret).toString('hex') } };
  await configure('access/rules', { version: 1, roles: { viewer: ['read'] }, tokens });
  const consul = ['--consul-url', configSync.http];
  const rules = ['--evaluate-rules', '--rule-alerts-max', '2', '--webhook-url', url];
  broker = await startNamed('broker', 'only', '--grpc-port', port, '--partitions', '2', ...consul, ...rules);
  const access = ['--access', 'config', '--access-stale-max-ms', '30000', ...consul];
  gateway = await startNamed('visualization-gateway', 'open', ...brokers, ...consul);
  guarded = await startNamed('visualization-gateway', 'guarded', ...brokers, ...access);
  spare = await startNamed('visualization-gateway', 'spare', ...brokers, ...consul);
  demo = await startApp('agent', '--host-id', 'laptop', '--demo', '2', '--demo-history-ms', '0', ...brokers);
  await startApp('agent', '--host-id', 'web-1', '--scrape', `${url}/metrics`, ...brokers);
});

afterAll(async () => {
  await stopAll();
  server.close();
});

test('a system without faults is healthy', async () => {
  // Five processes, two machines, two synthetic hosts and a target.
  await expect.poll(() => instancesOf('up == 1'), { ...WAIT, timeout: 60_000 }).toHaveLength(10);
  expect(await health()).toEqual({ isHealthy: true, output: 'all is well\n' });
  expect(await statusWithToken()).toBe(200);
});

describe('real faults', () => {
  let stalls: NodeJS.Timeout;

  beforeAll(async () => {
    const rule = { severity: 'info', intervalMs: 1_000 };
    await configure('alert-rules/Ambiguous', { ...rule, expression: 'up / on (job) up' });
    await configure('alert-rules/Many', { ...rule, expression: 'up' });
    while ((await instancesOf('ringwatch_rule_failing')).length === 0) await delay(WAIT.interval);
    isServing = false;
    await writeUp(Date.now());
    await writeUp(1_000).catch(() => undefined);
    await Promise.all([spare.kill(), demo.stop()]);
    configSync.signal('SIGSTOP');
    stalls = setInterval(() => void stallBroker(), STALL_EVERY_MS);
  });
  afterAll(() => {
    clearInterval(stalls);
    configSync.signal('SIGCONT');
  });

  test.for([
    ['a scrape fails', /RingwatchTargetDown: Target web-1:\d+ of job scrape is down/],
    ['a forwarded target is down', /RingwatchTargetDown: Target legacy-7 of job forwarded is down/],
    ['a sample is too old', /RingwatchSamplesRefused: .* about 1 sample.*: timestamp_too_old/],
    ['a gateway is killed', /RingwatchProcessDown: Process gateway\/spare has/],
    ['config-sync hangs', /RingwatchProcessDown: Process config-sync\/sync has/],
    ['a rule has too many alerts', /RingwatchRuleTruncated: The alerts of rule Many /],
    ['a rule fails', /RingwatchRuleFailing: Evaluations of rule Ambiguous fail/],
    ['the broker stalls', /RingwatchRuleEvaluationsMissed: Broker only missed about \d+ /],
    ['a webhook fails', /RingwatchNotificationsFailing: Notifications to webhook 1 /],
    ['access rules are unreadable', /RingwatchAccessRulesStale: The access rules of gateway\/guarded /],
  ] as const)('health has an alert when %s', TEST, async ([, line]) => {
    await expect
      .poll(() => health(), WAIT)
      .toEqual({ isHealthy: false, output: expect.stringMatching(line) });
  });

  test('health --without ignores alerts', async () => {
    const { output } = await health('--without', 'only');
    expect(output).toContain('the control group would have no quorum');
    expect(output).not.toContain('Ringwatch');
  });

  test('synthetic hosts that are offline have no alert', async () => {
    expect(await instancesOf('up{job="ringwatch"} == 0')).toHaveLength(3);
    expect(await instancesOf('ALERTS{alertname="HostOffline", alertstate="firing"}')).toEqual(['laptop']);
  });

  test('stale access rules refuse a token until config-sync returns', TEST, async () => {
    expect(await statusWithToken()).toBe(503);
    configSync.signal('SIGCONT');
    await expect.poll(statusWithToken, WAIT).toBe(200);
    await expect.poll(problems, WAIT).not.toMatch(/AccessRulesStale|config-sync\/sync/);
  });

  test('a new gateway replaces the killed one', TEST, async () => {
    expect(await problems()).toContain('gateway/spare');
    await startNamed(
      'visualization-gateway',
      'new',
      '--brokers',
      broker.grpc,
      '--consul-url',
      configSync.http,
    );
    await expect.poll(problems, WAIT).not.toContain('RingwatchProcessDown');
  });
});
