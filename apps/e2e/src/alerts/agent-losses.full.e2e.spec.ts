/** Real faults of agents activate the unchanged built-in rules, and a healthy agent activates none. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChildApp, newAuthority, stopAll } from '@ringwatch/testing';
import { writeCertificates } from '@ringwatch/tls/authority';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { appMain } from '../system.ts';
import { promql } from './instant-query.ts';

const WAIT = { timeout: 240_000, interval: 2_000 };
const TEST = { timeout: 300_000 };
const PAGES: Readonly<Record<string, string>> = {
  '/metrics': 'vm_power{host_name="esx1"} 1\n',
  '/lossy': 'twice 1\ntwice 2\nnanoseconds 1 1700000000000000000\n',
};

const authority = await newAuthority();
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-agent-losses-'));
const exporter = createServer(({ url = '' }, response) => response.end(PAGES[url]));
let gateway: ChildApp;
let faulty: ChildApp;

async function start(
  role: 'broker' | 'gateway' | 'agent',
  name: string,
  ...flags: string[]
): Promise<ChildApp> {
  const certificates = mkdtempSync(join(folder, 'certificates-'));
  const identity = { role, name, ...(role === 'agent' && { hosts: ['web-*'] }) };
  await writeCertificates(certificates, await authority.issue(identity));
  return ChildApp.start({
    main: appMain(role === 'gateway' ? 'visualization-gateway' : role),
    args: ['--http-port', '0', '--data-dir', join(folder, name), '--certificates', certificates, ...flags],
  });
}

async function firingOn(instance: string): Promise<(string | undefined)[]> {
  const alerts = await promql(
    gateway.http,
    `ALERTS{alertname=~"Ringwatch.*",alertstate="firing",instance="${instance}"}`,
  );
  return alerts.map(({ metric }) => metric['alertname']);
}

beforeAll(async () => {
  await once(exporter.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(exporter.address() as AddressInfo).port}`;
  const broker = await start('broker', 'broker', '--grpc-port', '0', '--partitions', '2', '--evaluate-rules');
  gateway = await start('gateway', 'gateway', '--brokers', broker.grpc);
  const startAgent = (name: string, ...flags: string[]) =>
    start('agent', name, '--host-id', name, '--brokers', broker.grpc, ...flags);
  await startAgent('web-healthy', '--scrape', url);

  writeFileSync(join(folder, 'invalid.prom'), 'no value\n');
  writeFileSync(
    join(folder, 'prometheus.yml'),
    `remote_write: [{url: "${url}"}]
scrape_configs:
- {job_name: missing, file_sd_configs: [{files: [missing.json]}]}
- {job_name: empty, file_sd_configs: [{files: ["*.json"]}]}`,
  );
  const files = ['--prometheus-config', join(folder, 'prometheus.yml'), '--textfile-dir', folder];
  faulty = await startAgent('web-faulty', '--scrape', `${url}/lossy`, ...files);

  // The demo hosts quickly fill the open buffer file, and the next one cannot be created.
  await startAgent('web-diskless', '--demo', '600', '--demo-history-ms', '0');
  rmSync(join(folder, 'web-diskless', 'buffer'), { recursive: true });
}, TEST.timeout);

afterAll(async () => {
  await stopAll();
  exporter.close();
});

test.each([
  ['RingwatchDiscoveryFailing', 'web-faulty'],
  ['RingwatchJobWithoutTargets', 'web-faulty'],
  ['RingwatchScrapeIncomplete', 'web-faulty'],
  ['RingwatchScrapeSettingIgnored', 'web-faulty'],
  ['RingwatchAgentDataRefused', 'web-faulty'],
  ['RingwatchAgentSourceFailing', 'web-faulty'],
  ['RingwatchAgentBufferUnwritable', 'web-diskless'],
  ['RingwatchAgentDataDropped', 'web-diskless'],
])('%s fires on %s', TEST, async (name, instance) => {
  await expect.poll(() => firingOn(instance), WAIT).toContain(name);
});

test('a sample with an impossible timestamp costs only itself', async () => {
  expect(await promql(gateway.http, 'twice == 1')).toHaveLength(1);
});

test("a series of a forbidden host is stored under its target's host, and is no loss", async () => {
  expect(await promql(gateway.http, 'vm_power')).toMatchObject([{ metric: { exported_host_name: 'esx1' } }]);
  expect(
    await promql(gateway.http, 'max_over_time(agent_problem{instance="web-healthy"}[10m]) == 0'),
  ).toHaveLength(6);
  expect(await firingOn('web-healthy')).toEqual([]);
});

test('the alerts of corrected files resolve', TEST, async () => {
  rmSync(join(folder, 'invalid.prom'));
  writeFileSync(join(folder, 'prometheus.yml'), '');
  faulty.signal('SIGHUP');
  await expect
    .poll(async () => new Set(await firingOn('web-faulty')), WAIT)
    .toEqual(new Set(['RingwatchAgentDataRefused', 'RingwatchScrapeIncomplete']));
});
