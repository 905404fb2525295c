/**
 * The cost of native histograms in one broker with its gateway, and in Prometheus 3.
 *
 * 1. Each host has ten histograms of log-normal latencies at schema 3, after a day at 10 requests/s. They get
 *    an hour of samples at 15 s, in requests of 2,000, as fast as the server accepts them.
 * 2. The CPU of writes is counted until the server is idle. Memory is measured after the queries.
 * 3. Disk space is that of the embedded store after a shutdown, and of a snapshot of Prometheus.
 * 4. Rules and self-reports are off. The run fails unless both servers return the same quantiles.
 *
 * usage: npm run bench -- histograms [HOSTS, default 200]
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { stopAll } from '@ringwatch/testing';
import { startPrometheus } from '../../../tools/services/index.mjs';
import { anonymousMibOf, cpuSecondsOf, untilIdle } from '../src/process-usage.ts';
import { send, type ApiRequest } from '../src/prometheus/api-client.ts';
import {
  CumulativeHistogram,
  drawLatency,
  encodeHistogramRequest,
} from '../src/prometheus/native-histograms.ts';
import { QuerySystem } from '../src/prometheus/query-system.ts';
import { required } from '../src/prometheus/reference-programs.ts';
import { remoteWrite } from '../src/prometheus/remote-write.ts';
import { turnOffSelfReports } from '../src/system.ts';
import { CpuComparison, type Target } from './cpu-comparison.ts';

const PER_HOST = 10;
const INTERVAL_SECONDS = 15;
const HOUR_SECONDS = 3_600;
const OBSERVATIONS_PER_INTERVAL = 150;
const OBSERVATIONS_PER_DAY = 864_000;
const SAMPLES_PER_REQUEST = 2_000;
const SIGMA = 0.75;
const IDLE_TIMEOUT_MS = 120_000;

const hosts = Number(process.argv[2] ?? 200);
if (!Number.isInteger(hosts) || hosts <= 0) throw new Error('usage: npm run bench -- histograms [HOSTS]');
const end = Math.floor(Date.now() / 1_000);
const seeded = new SeededRandom(1);
const drawOne = (): number => drawLatency(() => seeded.next(), 0.1, SIGMA);

function queriesOf(number: number): Record<string, ApiRequest> {
  const time = end - (number % 10_000) / 1_000;
  const p99 = (selector: string): string => `histogram_quantile(0.99, sum(rate(latency_seconds${selector})))`;
  const range = { start: time - HOUR_SECONDS + 300, end: time, step: INTERVAL_SECONDS };
  return {
    'p99 of all over one hour': { path: 'query', params: { query: p99('[1h]'), time } },
    'chart of the p99 of all for one hour': { path: 'query_range', params: { query: p99('[5m]'), ...range } },
    'chart of the p99 of one host for one hour': {
      path: 'query_range',
      params: { query: p99(`{instance="web-${number % hosts}:80"}[5m]`), ...range },
    },
  };
}

function encodeRequests(): Buffer<ArrayBuffer>[] {
  const day = new Map<number, number>();
  for (let i = 0; i < OBSERVATIONS_PER_DAY; i++) {
    const value = Number(drawOne().toPrecision(2));
    day.set(value, (day.get(value) ?? 0) + 1);
  }
  const series = Array.from({ length: hosts * PER_HOST }, (_, n) => {
    const histogram = new CumulativeHistogram(3);
    for (const [value, times] of day) histogram.observe(value, times);
    const instance = `web-${Math.floor(n / PER_HOST)}:80`;
    return {
      histogram,
      labels: { __name__: 'latency_seconds', job: 'shop', instance, path: `/${n % PER_HOST}` },
    };
  });
  const bodies: Buffer<ArrayBuffer>[] = [];
  for (let time = end - HOUR_SECONDS + INTERVAL_SECONDS; time <= end; time += INTERVAL_SECONDS) {
    const samples = series.map(({ histogram, labels }) => {
      for (let i = 0; i < OBSERVATIONS_PER_INTERVAL; i++) histogram.observe(drawOne());
      return { labels, samples: [histogram.encode(1_000 * time)] };
    });
    while (samples.length > 0) bodies.push(encodeHistogramRequest(samples.splice(0, SAMPLES_PER_REQUEST)));
  }
  const buckets = series.reduce((sum, { histogram }) => sum + histogram.buckets, 0) / series.length;
  console.log(
    JSON.stringify({ bench: 'histograms', name: 'size', value: Math.round(buckets), unit: 'buckets' }),
  );
  return bodies;
}

function sumOver({ pids }: Target, read: (pid: number) => number): number {
  return pids.reduce((sum, pid) => sum + read(pid), 0);
}

async function measureWrites(target: Target, bodies: readonly Buffer<ArrayBuffer>[]): Promise<number> {
  await untilIdle(target.pids, IDLE_TIMEOUT_MS);
  const before = sumOver(target, cpuSecondsOf);
  for (const body of bodies) await remoteWrite(target.writeUrl, body);
  await untilIdle(target.pids, IDLE_TIMEOUT_MS);
  return sumOver(target, cpuSecondsOf) - before;
}

function mibIn(folder: string): number {
  return Number.parseInt(execFileSync('du', ['-sB1', folder], { encoding: 'utf8' }), 10) / 2 ** 20;
}

async function snapshotMibOf(url: string): Promise<number> {
  await send(url, { path: 'admin/tsdb/snapshot', method: 'POST' });
  const flags = (await send(url, { path: 'status/flags' })).body.data as Record<string, string>;
  return mibIn(join(flags['storage.tsdb.path'] as string, 'snapshots'));
}

function print(subject: string, unit: string, theirs: number, ours: number): void {
  const round = (value: number): number => Number(value.toPrecision(3));
  const figure = { bench: 'histograms', unit };
  const comparison = { against: 'Prometheus', ratio: round(ours / theirs) };
  console.log(JSON.stringify({ ...figure, name: `${subject}: Prometheus`, value: round(theirs) }));
  console.log(
    JSON.stringify({ ...figure, name: `${subject}: ringwatch`, value: round(ours), ...comparison }),
  );
}

turnOffSelfReports();
const bodies = encodeRequests();
const args = ['--enable-feature=native-histograms', '--web.enable-admin-api'];
const prometheus = await required(startPrometheus({ args }));
try {
  const system = await QuerySystem.start(16, ['--no-evaluate-rules']);
  const theirs = {
    name: 'Prometheus',
    writeUrl: prometheus.url,
    url: prometheus.url,
    pids: [prometheus.pid],
  };
  const ours = {
    name: 'ringwatch',
    writeUrl: system.broker.http,
    url: await system.api(),
    pids: system.pids,
  };
  print('CPU of writes', 's', await measureWrites(theirs, bodies), await measureWrites(ours, bodies));
  const comparison = new CpuComparison('histograms', queriesOf);
  for (const target of [theirs, ours]) await comparison.warmUp(target);
  await comparison.check(ours, theirs);
  await comparison.compare([theirs, ours]);
  print('anonymous memory', 'MiB', sumOver(theirs, anonymousMibOf), sumOver(ours, anonymousMibOf));
  await system.moveLogToStore();
  print('disk', 'MiB', await snapshotMibOf(prometheus.url), mibIn(join(system.dataDir, 'store')));
  await system.stop();
} finally {
  await prometheus.stop();
  await stopAll();
}
