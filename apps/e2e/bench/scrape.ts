/**
 * The CPU of the agent and of vmagent, which scrape the same targets of 500 series side by side, and write to
 * the same broker.
 *
 * usage: npm run bench -- scrape [targets, default 200] [interval in seconds, default 5]
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { formatSeriesKey } from '@ringwatch/metrics';
import { startVmagent } from '../../../tools/services/index.mjs';
import { launch } from '../src/launcher.ts';
import { appOf, cpuMsOf, memoryOf } from '../src/process-usage.ts';
import { send } from '../src/prometheus/api-client.ts';
import { resultOf } from '../src/prometheus/compare-responses.ts';
import { required } from '../src/prometheus/reference-programs.ts';
import { nodeSeries } from './imported-workload.ts';

const [targets = 200, interval = 5] = process.argv.slice(2).map(Number);
const ROUNDS = 3;
const ROUND_MS = 3 * interval * 1_000;
const SERIES = nodeSeries(Date.now() - 86_400_000);

function expositionOf(variant: number): Buffer {
  const described = new Set<string>();
  const lines = SERIES.map(({ labels: { __name__: given = '', job: _job, ...labels }, valueAt }) => {
    const name = given === 'up' ? 'node_up' : given;
    const type = name.endsWith('_total') ? 'counter' : 'gauge';
    const head = described.has(name) ? '' : `# HELP ${name} A kernel statistic.\n# TYPE ${name} ${type}\n`;
    described.add(name);
    return `${head}${formatSeriesKey(name, labels)} ${valueAt(Date.now(), variant)}\n`;
  });
  return gzipSync(lines.join(''));
}

const bodies = Array.from({ length: 97 }, (_, variant) => expositionOf(variant));
let requests = 0;
const exporter = createServer({ keepAliveTimeout: 600_000 }, (_request, response) => {
  response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4', 'content-encoding': 'gzip' });
  response.end(bodies[requests++ % bodies.length]);
});
await once(exporter.listen(0, '127.0.0.1'), 'listening');

function configurationOf(job: string): string {
  const address = `127.0.0.1:${(exporter.address() as AddressInfo).port}`;
  const groups = Array.from({ length: targets }, (_, i) => ({
    targets: [address],
    labels: { instance: `${job}-${i}:9100` },
  }));
  return JSON.stringify({
    scrape_configs: [{ job_name: job, scrape_interval: `${interval}s`, static_configs: groups }],
  });
}

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-scrape-'));
const file = join(folder, 'prometheus.yml');
writeFileSync(file, configurationOf('ours'));
const system = await launch('--brokers', '1', '--prometheus-config', file);
const flags = ['-remoteWrite.forcePromProto', `-remoteWrite.url=${system.broker}/api/v1/write`];
const vmagent = await required(startVmagent({ configuration: configurationOf('theirs'), flags }));
try {
  const pids = [(await system.children()).find((pid) => appOf(pid) === 'agent') as number, vmagent.pid];
  await sleep(ROUND_MS);
  for (let round = 0; round < ROUNDS; round++) {
    const beforeMs = pids.map(cpuMsOf);
    await sleep(ROUND_MS);
    const [value = 0, against = 0] = pids.map(
      (pid, i) => Math.round((1_000 * (cpuMsOf(pid) - (beforeMs[i] as number))) / ROUND_MS) / 10,
    );
    const rssMb = pids.map((pid) => Math.round(memoryOf(pid).rss));
    const ratio = Number((value / against).toFixed(2));
    console.log(
      JSON.stringify({
        bench: 'scrape',
        name: 'CPU, against vmagent',
        value,
        unit: '% of a core',
        against,
        ratio,
        rssMb,
      }),
    );
  }
  const query = `count_over_time(node_up[${10 * interval}s]) >= 9`;
  const complete = resultOf(
    await send(`${system.url}prometheus`, { path: 'query', params: { query } }),
  ).length;
  if (complete !== 2 * targets)
    throw new Error(`only ${complete} of ${2 * targets} targets have all their scrapes`);
} finally {
  await vmagent.stop();
  await system.stop();
  exporter.close().closeAllConnections();
  rmSync(folder, { recursive: true });
}
