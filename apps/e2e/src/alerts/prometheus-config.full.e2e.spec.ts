/** `ringwatch start --prometheus-config`, from the scrape to the Alertmanager, with a reload. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createServer, get, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { startNodeExporter } from '../../../../tools/services/index.mjs';
import { launch, stopLaunchers } from '../launcher.ts';
import { required } from '../prometheus/reference-programs.ts';
import { appMain } from '../system.ts';
import { promql } from './instant-query.ts';

const WAIT = { timeout: 90_000, interval: 500 };

afterAll(stopLaunchers);

test('jobs, rules and Alertmanagers apply, and an invalid reload raises an alert', async () => {
  const alerts: Record<string, string>[] = [];
  const server = createServer((request, response) => {
    if (request.url !== '/am/api/v2/alerts') return void response.end('queue{instance="w1"} 7\n');
    void json(request).then((body) => {
      for (const { labels } of body as { labels: Record<string, string> }[]) alerts.push(labels);
      response.end();
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-prometheus-yml-'));
  const file = join(folder, 'prometheus.yml');
  const configOf = (job: string): string => `
global: {scrape_interval: 1s, evaluation_interval: 2s, external_labels: {site: "a,b"}}
alerting: {alertmanagers: [{path_prefix: /am, static_configs: [{targets: ["${address}"]}]}]}
scrape_configs: [{job_name: ${job}, honor_labels: true, static_configs: [{targets: ["${address}"]}]}]
`;
  writeFileSync(join(folder, 'a.rules'), 'groups: [{name: g, rules: [{alert: Long, expr: queue > 5}]}]');
  writeFileSync(file, `${configOf('first')}rule_files: ["*.rules"]`);
  const system = await launch('--prometheus-config', file, '--scrape', `flag=http://${address}`);
  const run = async (...args: string[]): Promise<string> =>
    (await promisify(execFile)(process.execPath, [appMain('cli'), '-b', system.broker, ...args])).stdout;
  const reload = (text: string): void => {
    writeFileSync(file, text);
    process.kill(Number(/kill -HUP (\d+)/.exec(system.output())?.[1]), 'SIGHUP');
  };
  const expectAlert = async (labels: object) => {
    await expect.poll(() => alerts, WAIT).toContainEqual(expect.objectContaining(labels));
  };

  expect(await run('check-config', file)).toContain('1 job, 1 rule, 1 Alertmanager');
  expect(system.output()).not.toContain('warning');
  await expectAlert({ alertname: 'Long', job: 'first', instance: 'w1', site: 'a,b' });
  await expectAlert({ alertname: 'Long', job: 'flag' });

  reload('scrape_config: []');
  await expect(run('check-config', file)).rejects.toMatchObject({
    code: 1,
    stdout: expect.stringContaining(':1: refused'),
  });
  await expectAlert({ alertname: 'RingwatchScrapeConfigInvalid' });

  reload(configOf('second'));
  await expectAlert({ alertname: 'Long', job: 'second' });
  expect(await run('rules', 'sync', file)).toContain('1 deleted');
}, 300_000);

test('a missing rule file is skipped with a warning, and the other rules apply', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-prometheus-yml-'));
  writeFileSync(join(folder, 'a.yml'), 'groups: [{name: g, rules: [{alert: Long, expr: queue > 5}]}]');
  writeFileSync(join(folder, 'prometheus.yml'), 'rule_files: [missing.yml, a.yml]');
  const system = await launch('--prometheus-config', join(folder, 'prometheus.yml'));
  expect(system.output()).toContain('missing.yml does not exist');
  await expect.poll(() => system.output(), WAIT).toContain('1 created');
}, 300_000);

test("the launcher's variables skip an unsupported job, and admit the host name of a container", async () => {
  const file = join(mkdtempSync(join(tmpdir(), 'ringwatch-prometheus-yml-')), 'prometheus.yml');
  writeFileSync(file, 'scrape_configs: [{job_name: cloud, ec2_sd_configs: [{region: r}]}]');
  const run = async (...args: string[]): Promise<string> =>
    (await promisify(execFile)(process.execPath, [appMain('cli'), ...args])).stdout;
  await expect(run('check-config', file)).rejects.toThrow('--skip-unsupported-jobs');
  expect(await run('check-config', '--skip-unsupported-jobs', file)).toContain('1 skipped job');
  await expect(launch('--prometheus-config', file)).rejects.toThrow('RINGWATCH_SKIP_UNSUPPORTED_JOBS=true');

  vi.stubEnv('RINGWATCH_SKIP_UNSUPPORTED_JOBS', 'true');
  vi.stubEnv('RINGWATCH_ALLOWED_HOSTS', 'host.docker.internal');
  onTestFinished(() => void vi.unstubAllEnvs());
  const system = await launch('--brokers', '1', '--prometheus-config', file);
  const requestAs = async (host: string): Promise<unknown> => {
    const request = get(`${system.url}prometheus/api/v1/query?query=1`, { headers: { host } });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return json(response);
  };
  expect(await requestAs('host.docker.internal:7301')).toMatchObject({ status: 'success' });
  expect(JSON.stringify(await requestAs('other.test'))).toContain('RINGWATCH_ALLOWED_HOSTS=other.test');
  expect(system.output()).not.toContain('NOT APPLIED');
  await expect
    .poll(() => run('-b', system.broker, 'health').catch(String), WAIT)
    .toMatch(/warning: RingwatchScrapeJobSkipped: .* skips job cloud/);
}, 300_000);

test(
  'a machine with a node exporter counts once, and is absent without it',
  { tags: ['node-exporter'], timeout: 300_000 },
  async () => {
    const exporter = await required(startNodeExporter());
    onTestFinished(() => exporter.stop());
    const folder = mkdtempSync(join(tmpdir(), 'ringwatch-prometheus-yml-'));
    const file = join(folder, 'prometheus.yml');
    const targets = [`localhost:${exporter.port}`];
    const job = { job_name: 'node', scrape_interval: '5s', static_configs: [{ targets }] };
    writeFileSync(file, JSON.stringify({ rule_files: ['a.yml'], scrape_configs: [job] }));
    writeFileSync(join(folder, 'a.yml'), `groups: [{name: g, rules: [{alert: Slow, expr: 'h{le="1"}'}]}]`);
    const { stdout } = await promisify(execFile)(process.execPath, [appMain('cli'), 'check-config', file]);
    expect(stdout).toContain('a.yml:1: warning: rule Slow: le="1" no longer matches');

    const system = await launch('--prometheus-config', file);
    const query = (text: string) => promql(system.url, text);
    await expect
      .poll(() => query('count_over_time(node_load1{job="node"}[5m]) > 2 and on () load1'), WAIT)
      .toHaveLength(1);
    expect(await query('last_over_time(node_memory_MemTotal_bytes[10m])')).toMatchObject([
      { metric: { instance: targets[0] } },
    ]);
    await exporter.kill();
    await expect.poll(() => query('absent(node_load1) and on () load1'), WAIT).toHaveLength(1);
  },
);
