/** Two real Prometheus servers write to different brokers of the default system, one with each protocol. */
// @module-tag prometheus
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Cluster } from '@ringwatch/contracts';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { startPrometheus } from '../../../../tools/services/index.mjs';
import { request } from '../json-request.ts';
import { launch, stopLaunchers } from '../launcher.ts';
import { ringwatch } from '../query/guarded-system.ts';
import { send } from './api-client.ts';
import { resultOf } from './compare-responses.ts';
import { required } from './reference-programs.ts';

const WAIT = { timeout: 120_000, interval: 1_000 };
const MESSAGES = ['prometheus.WriteRequest', 'io.prometheus.write.v2.Request'];

afterAll(stopLaunchers);

test('sums are not doubled, and a killed replica leaves a gap of at most a minute', async () => {
  const exporter = createServer(({ url }, response) => {
    response.setHeader('content-type', 'text/plain').end(`queue 7\nscraper ${url?.slice(1)}\n`);
  });
  await once(exporter.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => exporter.close().closeAllConnections());
  const targets = [`127.0.0.1:${(exporter.address() as AddressInfo).port}`];
  // This subject turns self-reports off, and they carry the count of dropped samples.
  vi.stubEnv('RINGWATCH_SELF_REPORT_INTERVAL_MS', undefined);
  const system = await launch();
  const settings = JSON.stringify({ haPairs: { clusterLabel: 'cluster', replicaLabel: '__replica__' } });
  await ringwatch('-b', system.broker, 'config', 'put', 'brokers/settings', '--value', settings, '--wait');
  const { members } = (await request(`${system.broker}/api/v1/cluster`)) as Cluster;
  const startReplica = async (i: number) => {
    const configuration = JSON.stringify({
      global: { scrape_interval: '15s', external_labels: { cluster: 'eu', __replica__: `r${i}` } },
      scrape_configs: [{ job_name: 'app', metrics_path: `/${i}`, static_configs: [{ targets }] }],
      remote_write: [
        { url: `http://${members[i]?.addresses['http']}/api/v1/write`, protobuf_message: MESSAGES[i] },
      ],
    });
    const server = await required(startPrometheus({ configuration }));
    onTestFinished(() => server.stop());
    return server;
  };
  const query = async (text: string) =>
    resultOf(await send(`${system.url}prometheus`, { path: 'query', params: { query: text } }));
  const valueOf = async (text: string) => Number((await query(text))[0]?.value?.[1]);

  const first = await startReplica(0);
  await expect.poll(() => valueOf('sum(queue)'), WAIT).toBe(7);
  const second = await startReplica(1);
  await expect.poll(() => valueOf('sum(ringwatch_samples_deduplicated_total)'), WAIT).toBeGreaterThan(14);
  expect(await valueOf('sum(queue)')).toBe(7);
  expect(await valueOf('max(max_over_time(scraper[10m]))')).toBe(0);
  expect(await (await fetch(`${second.url}/metrics`)).text()).toMatch(
    /storage_samples_failed_total\{.*\} 0\n/,
  );

  await first.kill();
  await expect.poll(() => valueOf('scraper'), WAIT).toBe(1);
  const series = await query('queue[10m]');
  expect(series.map(({ metric }) => metric)).toEqual([
    { __name__: 'queue', cluster: 'eu', job: 'app', instance: targets[0] },
  ]);
  const times = series[0]?.values?.map(([seconds]) => seconds) ?? [];
  expect(Math.max(...times.map((seconds, i) => seconds - (times[i - 1] ?? seconds)))).toBeLessThanOrEqual(60);
}, 400_000);
