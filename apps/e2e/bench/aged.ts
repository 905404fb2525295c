/**
 * The cost of history that has left the head: CPU per query, bytes on disk, and memory. The embedded store is
 * compared with Prometheus 3 and VictoriaMetrics.
 *
 * 1. The data set `synthetic` has random values. For `exporters` and `agents`, this machine's node exporter
 *    or default agent is recorded for three minutes, and replayed for each host. VictoriaMetrics'
 *    compression finds those repetitions, so its size is printed only for `synthetic`.
 * 2. History is sent in time order. Each server then finishes its background work, and ringwatch restarts.
 * 3. Rules and self-reports are off. cpu-comparison.ts has the method of the measurement.
 * 4. The run fails unless ringwatch returns the same results as Prometheus.
 *
 * usage: npm run bench -- aged [synthetic | exporters | agents] [--hosts N] [--hours N] [--interval SECONDS]
 *        [--brokers N] [--alone]
 */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { stopAll } from '@ringwatch/testing';
import { startPrometheus, startVictoriaMetrics } from '../../../tools/services/index.mjs';
import { anonymousMibOf, cpuSecondsOf, untilIdle } from '../src/process-usage.ts';
import { QuerySystem } from '../src/prometheus/query-system.ts';
import { required } from '../src/prometheus/reference-programs.ts';
import { remoteWrite } from '../src/prometheus/remote-write.ts';
import { turnOffSelfReports } from '../src/system.ts';
import { AgedWorkload } from './aged-workload.ts';
import { CpuComparison, type Target } from './cpu-comparison.ts';
import { recordAgent, recordExporter, synthesizeExporter } from './recording.ts';

const DATA_SETS = [
  { name: 'synthetic', record: synthesizeExporter, hosts: 12, hours: 168, interval: 60 },
  { name: 'exporters', record: recordExporter, hosts: 12, hours: 48, interval: 15 },
  { name: 'agents', record: recordAgent, hosts: 3, hours: 26, interval: 1 },
];
const SLAB_SECONDS = 1_800;
/** Prometheus looks for blocks to compact once a minute. */
const BACKGROUND_EVERY_MS = 62_000;
const IDLE_TIMEOUT_MS = 1_200_000;

const text = { type: 'string' } as const;
const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { hosts: text, hours: text, interval: text, brokers: text, alone: { type: 'boolean' } },
});
const dataSet = DATA_SETS.find(({ name }) => name === (positionals[0] ?? 'synthetic'));
if (dataSet === undefined) throw new Error('the data set must be synthetic, exporters or agents');
const kind = dataSet.name === 'agents' ? 'agents' : 'exporters';
const isRepeated = dataSet.name !== 'synthetic';
const hosts = Number(flags.hosts ?? dataSet.hosts);
const hours = Number(flags.hours ?? dataSet.hours);
const intervalSeconds = Number(flags.interval ?? dataSet.interval);
const brokers = Number(flags.brokers ?? 1);
if (![hosts, hours, intervalSeconds, brokers].every((value) => Number.isInteger(value) && value > 0))
  throw new Error('--hosts, --hours, --interval and --brokers must be positive whole numbers');

turnOffSelfReports();
process.env['MALLOC_ARENA_MAX'] = '2'; // As in the launcher and the images.
const recording = await dataSet.record();
const end = Math.floor(Date.now() / 60_000) * 60;
const start = end - hours * 3_600;
const size = { kind, hosts, intervalSeconds, start, end } as const;
const workload = new AgedWorkload(size, recording);
const samples = (hosts * workload.seriesPerHost * (end - start)) / intervalSeconds;
const running: { stop(): Promise<unknown> }[] = [];

function print(name: string, value: number, unit: string): void {
  console.log(JSON.stringify({ bench: 'aged', name, value: Number(value.toPrecision(3)), unit }));
}

async function write(urls: readonly string[], from: number): Promise<void> {
  for (const body of workload.writeRequests(from, from + SLAB_SECONDS))
    await Promise.all(urls.map((url) => remoteWrite(url, body)));
}

async function settle(pids: readonly number[]): Promise<void> {
  await delay(BACKGROUND_EVERY_MS);
  if (!(await untilIdle(pids, IDLE_TIMEOUT_MS))) throw new Error('the servers are still busy after loading');
}

async function loadPeers(): Promise<Target[]> {
  const prometheus = await required(startPrometheus());
  running.push(prometheus);
  const victoria = await required(
    startVictoriaMetrics({ args: ['-search.disableCache', '-search.latencyOffset=0s'] }),
  );
  running.push(victoria);
  for (let from = start; from < end; from += SLAB_SECONDS) await write([prometheus.url, victoria.url], from);
  await (await fetch(`${victoria.url}/internal/force_flush`)).text();
  await settle([prometheus.pid, victoria.pid]);
  const page = await (await fetch(`${victoria.url}/metrics`)).text();
  const sizes = Array.from(page.matchAll(/^vm_data_size_bytes\S* (\S+)/gm), ([, bytes]) => Number(bytes));
  if (!isRepeated)
    print(
      'disk: VictoriaMetrics',
      sizes.reduce((sum, bytes) => sum + bytes, 0) / samples,
      'bytes per sample',
    );
  return Object.entries({ Prometheus: prometheus, VictoriaMetrics: victoria }).map(
    ([name, { url, pid }]) => ({
      name,
      url,
      writeUrl: url,
      pids: [pid],
    }),
  );
}

async function loadSystem(): Promise<QuerySystem> {
  const system = await QuerySystem.start(16, ['--no-evaluate-rules'], brokers);
  running.push(system);
  for (let from = start; from < end; from += SLAB_SECONDS) {
    // A broker accepts data that is older than a day only in restore mode.
    if (from === start || from % (24 * SLAB_SECONDS) < SLAB_SECONDS)
      await (await fetch(`${system.broker.http}/api/v1/backup/restore-mode`, { method: 'PUT' })).text();
    if (kind === 'agents') await system.send(workload.reports(from, from + SLAB_SECONDS));
    else await write([system.broker.http], from);
  }
  await settle(system.pids);
  const cpuSeconds = system.pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0);
  print('CPU of loading and sealing', (1e6 * cpuSeconds) / samples, 'µs per sample');
  await system.moveLogToStore();
  await settle(system.pids);
  return system;
}

function printDisk(system: QuerySystem): void {
  const store = join(system.dataDir, 'store');
  const bytesOf = (pattern: RegExp): number =>
    readdirSync(store, { recursive: true, encoding: 'utf8' })
      .filter((name) => pattern.test(name))
      .reduce((sum, name) => sum + statSync(join(store, name)).size, 0);
  print('disk: ringwatch', bytesOf(/\./) / samples, 'bytes per sample');
  for (const [part, pattern] of Object.entries({
    'raw blocks': /raw_/,
    'hourly blocks': /hourly_/,
    windows: /\.mdb$/,
  }))
    print(`disk: ${part}`, bytesOf(pattern) / hosts / 1e3, `KB per host in ${hours} h`);
}

try {
  print('series per host', workload.seriesPerHost, 'series');
  const peers = flags.alone === true ? [] : await loadPeers();
  const system = await loadSystem();
  printDisk(system);
  const url = await system.api();
  const own = { name: 'ringwatch', url, writeUrl: system.broker.http, pids: system.pids };
  const comparison = new CpuComparison('aged', (number) => workload.requests(number));
  for (const target of [...peers, own]) await comparison.warmUp(target);
  if (peers[0] !== undefined) await comparison.check(own, peers[0]);
  await comparison.compare([...peers, own]);
  print('anonymous memory: the queried broker', anonymousMibOf(system.broker.pid), 'MiB');
  for (const { name, pids } of [...peers, own])
    print(
      `anonymous memory: ${name}`,
      pids.reduce((sum, pid) => sum + anonymousMibOf(pid), 0),
      'MiB',
    );
} finally {
  await Promise.all(running.map((server) => server.stop()));
  await stopAll();
}
