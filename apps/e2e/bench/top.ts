/**
 * The ten hosts with the highest hourly average: `/api/v1/top` on the embedded store, against `topk` in
 * Prometheus 3 and VictoriaMetrics. Each host reports four gauges every 15 s.
 *
 * 1. Both hours start and end inside a window. The last hour ends at the newest report, and its last five
 *    minutes are sent after the older reports have left the log. The past hour ends before those minutes.
 * 2. Every query has a different range, so no result cache can serve it. Servers take turns.
 * 3. The run fails unless ringwatch returns the same ranking as Prometheus.
 *
 * Hosts have different levels, which favours the pruning of the range's edges. The current window has no
 * summary, so the last hour needs a scan of every host.
 *
 * usage: npm run bench -- top [hosts, default 10000] [rounds, 9]
 */
import { reportOf } from '@ringwatch/broker-client';
import { packValues, type Report } from '@ringwatch/metrics';
import { stopAll } from '@ringwatch/testing';
import { startPrometheus, startVictoriaMetrics, type Server } from '../../../tools/services/index.mjs';
import { QuerySystem } from '../src/prometheus/query-system.ts';
import { required } from '../src/prometheus/reference-programs.ts';
import { encodeWriteRequest, expectedLabels, remoteWrite } from '../src/prometheus/remote-write.ts';
import { untilIdle } from '../src/process-usage.ts';

const [HOUR, WINDOW_SECONDS, INTERVAL_SECONDS, TAIL_SECONDS] = [3_600, 600, 15, 300];
const [TOP, PROMETHEUS] = ['ringwatch /top', 'Prometheus'];
const METRICS = ['load1', 'load5', 'load15', 'processes'];
const PARTITIONS = 16;
const HOSTS_PER_WRITE = 200;
const IDLE_TIMEOUT_MS = 90_000;

const [hosts = 10_000, rounds = 9] = process.argv.slice(2).map(Number);
if (!(hosts >= 10 && rounds > 0 && rounds <= 100))
  throw new Error('usage: npm run bench -- top [HOSTS (10 or more)] [ROUNDS (up to 100)]');
const end = Math.floor(Date.now() / 1_000 / WINDOW_SECONDS) * WINDOW_SECONDS - TAIL_SECONDS;
const start = end - HOUR - WINDOW_SECONDS;
const HOUR_ENDS = { 'past hour': end - TAIL_SECONDS - 100, 'last hour': end };
const servers: Server[] = [];

function timesOf(from: number, to: number): number[] {
  return Array.from({ length: (to - from) / INTERVAL_SECONDS }, (_, i) => from + i * INTERVAL_SECONDS);
}

/** A level for each series, with noise, in hundredths. */
function valueOf(host: number, column: number, time: number): number {
  const series = Math.imul(host * METRICS.length + column + 1, 0x9e37_79b1);
  return (((series >>> 8) % 800) + ((Math.imul(series ^ time, 0x85eb_ca6b) >>> 8) % 200)) / 100;
}

function* reportsOf(from: number, to: number): Generator<Report> {
  const template = reportOf({
    hostId: 'host',
    timestamp: from,
    metrics: Object.fromEntries(METRICS.map((name) => [name, 0])),
  });
  const columns = template.schema.keys.map((key) => METRICS.indexOf(key));
  for (let host = 0; host < hosts; host++)
    for (const timestamp of timesOf(from, to)) {
      const values = packValues(columns.map((column) => valueOf(host, column, timestamp)));
      yield { ...template, hostId: `host-${host}`, timestamp, intervalMs: INTERVAL_SECONDS * 1_000, values };
    }
}

async function loadRingwatch(system: QuerySystem): Promise<void> {
  await system.send(reportsOf(start, end - TAIL_SECONDS));
  await system.moveLogToStore();
  await system.send(reportsOf(end - TAIL_SECONDS, end));
}

/** Prometheus rejects samples that are an hour older than its newest sample, so there are two passes. */
async function loadReferences(): Promise<void> {
  for (const times of [timesOf(start, end - HOUR / 2), timesOf(end - HOUR / 2, end)])
    for (let first = 0; first < hosts; first += HOSTS_PER_WRITE) {
      const group = Array.from({ length: Math.min(HOSTS_PER_WRITE, hosts - first) }, (_, i) => first + i);
      const timesMs = times.map((time) => time * 1_000);
      const series = group.flatMap((host) =>
        METRICS.map((name, column) => ({
          labels: expectedLabels(`host-${host}`, {}, name),
          timesMs,
          values: times.map((time) => valueOf(host, column, time)),
        })),
      );
      const body = encodeWriteRequest(series);
      await Promise.all(servers.map(({ url }) => remoteWrite(url, body)));
    }
}

async function getJson<T>(url: string): Promise<T> {
  const response = await fetch(url, { headers: { 'accept-encoding': 'identity' } });
  if (!response.ok) throw new Error(`${url} returned status ${response.status}: ${await response.text()}`);
  return (await response.json()) as T;
}

/** Returns the ten values for the hour before `time`. Tied hosts may differ between servers. */
type Ranker = (time: number) => Promise<number[]>;

function topRanker(url: string): Ranker {
  return async (time) => {
    const path = `/api/v1/top?metric=load1&function=avg&start=${time - HOUR}&end=${time}`;
    const reply = await getJson<{ hosts: { value: number }[] }>(new URL(path, url).href);
    return reply.hosts.map(({ value }) => value);
  };
}

function topkRanker(url: string): Ranker {
  return async (time) => {
    const path = `/api/v1/query?query=topk(10,avg_over_time(load1[1h]))&time=${time - 0.001}`;
    const { data } = await getJson<{ data: { result: { value: [number, string] }[] } }>(url + path);
    return data.result.map(({ value }) => Number(value[1]));
  };
}

async function compare(rankers: ReadonlyMap<string, Ranker>, hour: string, hourEnd: number): Promise<void> {
  const times = new Map([...rankers.keys()].map((name) => [name, [] as number[]]));
  for (let round = 0; round <= rounds; round++) {
    const results = new Map<string, string>();
    for (const [name, ranker] of rankers) {
      const startMs = performance.now();
      const values = await ranker(hourEnd - round);
      times.get(name)?.push(performance.now() - startMs);
      results.set(name, values.map((value) => value.toFixed(9)).join());
    }
    if (results.get(TOP) !== results.get(PROMETHEUS))
      throw new Error(`the rankings differ: ${JSON.stringify([...results])}`);
  }
  const figures = {
    'first query': ([first]: number[]) => first as number,
    median: (all: number[]) => all.slice(1).sort((a, b) => a - b)[Math.floor(rounds / 2)] as number,
  };
  for (const [figure, pick] of Object.entries(figures))
    for (const [server, all] of times) {
      const ratio = Number((pick(all) / pick(times.get(PROMETHEUS) ?? [])).toPrecision(3));
      const [name, value] = [`${hosts} hosts, ${hour}, ${figure}: ${server}`, Math.round(pick(all))];
      console.log(JSON.stringify({ bench: 'top', name, value, unit: 'ms', against: PROMETHEUS, ratio }));
    }
}

const system = await QuerySystem.start(PARTITIONS);
try {
  const args = ['-search.disableCache', '-search.latencyOffset=0s'];
  servers.push(await required(startPrometheus()));
  servers.push(await required(startVictoriaMetrics({ args })));
  const [prometheus, victoria] = servers.map(({ url }) => url) as [string, string];
  await Promise.all([loadRingwatch(system), loadReferences()]);
  await (await fetch(`${victoria}/internal/force_flush`)).text();
  const gateway = await system.api();
  const pids = [...servers, system.broker].map(({ pid }) => pid);
  if (!(await untilIdle(pids, IDLE_TIMEOUT_MS))) console.error('top: WARNING: the servers are still busy');
  // This opens the connections and starts the query thread, and reads no data.
  for (const url of [gateway, prometheus, victoria]) await getJson(`${url}/api/v1/query?query=1`);
  const rankers = {
    [TOP]: topRanker(gateway),
    [PROMETHEUS]: topkRanker(prometheus),
    VictoriaMetrics: topkRanker(victoria),
    'ringwatch topk': topkRanker(gateway),
  };
  for (const [hour, hourEnd] of Object.entries(HOUR_ENDS))
    await compare(new Map(Object.entries(rankers)), hour, hourEnd);
  // The broker flushes the last five minutes when the current window ends, which can happen during the run.
  const value = Math.round((await system.logBytes()).unflushed / 1_024);
  console.log(JSON.stringify({ bench: 'top', name: 'reports that are only in the log', value, unit: 'KiB' }));
} finally {
  await Promise.all([system, ...servers].map((one) => one.stop()));
  await stopAll();
}
