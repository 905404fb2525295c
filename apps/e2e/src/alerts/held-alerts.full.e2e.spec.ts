/** A user's alerts outlast the outage of their host, in the API, the CLI and at a webhook. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { appMain } from '../system.ts';

const WAIT = { timeout: 120_000, interval: 500 };
const RULES = [
  { alert: 'OwnQueue', expr: 'queue_length > 10' },
  { alert: 'OwnErrors', expr: 'sum by (instance) (rate(errors_total[10s])) > 0' },
];

interface Alert {
  readonly status?: string;
  readonly labels: { readonly alertname: string; readonly instance: string };
  readonly annotations: object;
}

const isOwn = ({ labels }: Alert): boolean => labels.alertname.startsWith('Own');
const nameOf = ({ labels }: Alert): string => `${labels.alertname} ${labels.instance}`;

const resolved: string[] = [];
const webhook = createServer((request, response) => {
  void json(request).then((body) => {
    const alerts = (body as { alerts: Alert[] }).alerts.filter(isOwn);
    resolved.push(...alerts.filter(({ status }) => status === 'resolved').map(nameOf));
    return response.end();
  });
});
/** The hosts that report, and whether they are in trouble. */
const hosts = new Map([
  ['db:1', true],
  ['web', true],
]);
let system: Launched;
let reporter: NodeJS.Timeout;

const cli = (...words: string[]) =>
  promisify(execFile)(process.execPath, [appMain('cli'), '--data', system.data, ...words]);

async function listAlerts(): Promise<string[]> {
  const response = await fetch(`${system.url}prometheus/api/v1/alerts`);
  const { data } = (await response.json()) as { data?: { alerts: Alert[] } };
  const describe = (alert: Alert): string =>
    nameOf(alert) + ('data_missing' in alert.annotations ? ' held' : '');
  return (data?.alerts ?? []).filter(isOwn).map(describe).sort();
}

function report(): void {
  for (const [hostId, hasTrouble] of hosts) {
    const metrics = { queue_length: hasTrouble ? 17 : 0, errors_total: hasTrouble ? Date.now() : 0 };
    const body = JSON.stringify({ hostId, intervalMs: 1_000, metrics });
    const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    fetch(`${system.broker}/api/v1/reports`, init).catch(() => undefined);
  }
}

beforeAll(async () => {
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(webhook.address() as AddressInfo).port}`;
  system = await launch('--demo', '0', '--webhook-url', url);
  reporter = setInterval(report, 1_000);
  const file = join(mkdtempSync(join(tmpdir(), 'ringwatch-held-')), 'own.yml');
  writeFileSync(file, JSON.stringify({ groups: [{ name: 'own', interval: '5s', rules: RULES }] }));
  await cli('rules', 'import', file);
}, WAIT.timeout);

afterAll(async () => {
  clearInterval(reporter);
  webhook.close().closeAllConnections();
  await stopLaunchers();
});

test('alerts are held until their host returns repaired, or is retired', { timeout: 240_000 }, async () => {
  const all = ['OwnErrors db:1', 'OwnErrors web', 'OwnQueue db:1', 'OwnQueue web'];
  await expect.poll(listAlerts, WAIT).toEqual(all);
  hosts.clear();
  await expect.poll(listAlerts, WAIT).toEqual(all.map((name) => `${name} held`));
  expect((await cli('alerts')).stdout).toMatch(/^firing, data missing.* OwnQueue +web/m);
  expect(resolved).toEqual([]);

  hosts.set('db:1', false);
  await expect
    .poll(listAlerts, { ...WAIT, timeout: 30_000 })
    .toEqual(['OwnErrors web held', 'OwnQueue web held']);
  await cli('hosts', 'retire', 'web');
  await expect.poll(() => resolved.toSorted(), { ...WAIT, timeout: 45_000 }).toEqual(all);
});
