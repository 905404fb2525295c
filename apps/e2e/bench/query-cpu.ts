/**
 * Server CPU per query in ringwatch (brokers, gateway and Redis) and Prometheus 3, on imported series.
 *
 * 1. Each host has 500 series. A restart flushes the first 30 minutes, and five more arrive scrape by scrape.
 * 2. ringwatch's clock is set to the middle of a window, because the position in the window affects the cost.
 * 3. Each request has its own time and host. Result caches, compression, rules and self-reports are off.
 * 4. Servers take turns. A figure is the median of three rounds, minus the server's lowest idle CPU rate.
 * 5. The run fails unless ringwatch returns the same results as Prometheus.
 *
 * usage: npm run bench -- query cpu [hosts, default 200] [--redis | --both-stores] [--brokers N]
 */
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { stopAll } from '@ringwatch/testing';
import { startPrometheus, startRedis } from '../../../tools/services/index.mjs';
import { cpuMsOf, untilIdle } from '../src/process-usage.ts';
import { formOf, send, type ApiRequest } from '../src/prometheus/api-client.ts';
import { findDifference } from '../src/prometheus/compare-responses.ts';
import { QuerySystem } from '../src/prometheus/query-system.ts';
import { required } from '../src/prometheus/reference-programs.ts';
import { remoteWrite } from '../src/prometheus/remote-write.ts';
import { turnOffSelfReports } from '../src/system.ts';
import { shiftedClockEnv } from '../src/upgrade/fixture.ts';
import { STORE_OPTIONS, storesOf, type Store } from './compared-stores.ts';
import { ExporterFleet, SCRAPE_SECONDS } from './exporter-fleet.ts';
import { importedQueries, nodeSeries } from './imported-workload.ts';

const WINDOW_SECONDS = 600;
const HISTORY_WINDOWS = 3;
const ROUNDS = 3;
const ROUND_MS = 250;
const WARM_UP_REQUESTS = 1_500;
const IDLE_TIMEOUT_MS = 20_000;

interface Target {
  readonly name: string;
  readonly writeUrl: string;
  readonly url: string;
  readonly pids: readonly number[];
}

const { values: flags, positionals } = parseArgs({ allowPositionals: true, options: STORE_OPTIONS });
const hosts = Number(positionals[1] ?? 200);
const brokers = Number(flags.brokers);
if (![hosts, brokers].every((value) => Number.isInteger(value) && value > 0))
  throw new Error('usage: npm run bench -- query cpu [HOSTS] [--redis | --both-stores] [--brokers N]');
const liveStart = (Math.floor(Date.now() / 1_000 / WINDOW_SECONDS) - 1) * WINDOW_SECONDS;
const end = liveStart + WINDOW_SECONDS / 2;
const fleet = new ExporterFleet(hosts, nodeSeries((end - 86_400) * 1_000));
const running: { stop(): Promise<unknown> }[] = [];
let requests = 0;

async function write(urls: readonly string[], from: number, to: number, step: number): Promise<void> {
  for (let time = from; time < to; time += step)
    for (const body of fleet.writeRequests(time, time + step))
      await Promise.all(urls.map((url) => remoteWrite(url, body)));
}

function writeHistory(url: string): Promise<void> {
  return write([url], liveStart - HISTORY_WINDOWS * WINDOW_SECONDS, liveStart, WINDOW_SECONDS);
}

async function loadPrometheus(): Promise<Target> {
  const server = await required(startPrometheus());
  running.push(server);
  await writeHistory(server.url);
  return { name: 'Prometheus', writeUrl: server.url, url: server.url, pids: [server.pid] };
}

async function loadSystem(store: Store): Promise<Target> {
  const redis = store === 'Redis' ? [await required(startRedis())] : [];
  running.push(...redis);
  Object.assign(process.env, shiftedClockEnv(liveStart * 1_000));
  const storeFlags = redis.flatMap(({ url }) => ['--redis-url', url]);
  const system = await QuerySystem.start(16, ['--no-evaluate-rules', ...storeFlags], brokers);
  running.push(system);
  await writeHistory(system.broker.http);
  Object.assign(process.env, shiftedClockEnv(end * 1_000));
  await system.restart();
  const url = await system.api();
  const pids = [...system.pids, ...redis.map(({ pid }) => pid)];
  return { name: store, writeUrl: system.broker.http, url, pids };
}

async function runQuery({ url }: Target, query: string): Promise<void> {
  requests++;
  const request = importedQueries(end - (requests % 10_000) / 1_000, requests % hosts)[query] as ApiRequest;
  const headers = { 'cache-control': 'no-store' };
  const call = get(`${url}/api/v1/${request.path}?${formOf(request).toString()}`, { headers });
  const [response] = (await once(call, 'response')) as [IncomingMessage];
  if (response.statusCode !== 200) throw new Error(`"${query}" at ${url} has status ${response.statusCode}`);
  await once(response.resume(), 'end');
}

function usedCpuMs({ pids }: Target): number {
  return pids.reduce((sum, pid) => sum + cpuMsOf(pid), 0);
}

async function idleCoresOf(target: Target): Promise<number> {
  let lowest = Infinity;
  for (let round = 0; round < ROUNDS; round++) {
    const beforeMs = usedCpuMs(target);
    await delay(1_000);
    lowest = Math.min(lowest, (usedCpuMs(target) - beforeMs) / 1_000);
  }
  return lowest;
}

/** @returns the CPU per request, in milliseconds. */
async function runRound(target: Target, query: string, idleCores: number): Promise<number> {
  const beforeMs = usedCpuMs(target);
  const startMs = performance.now();
  let count = 0;
  for (; performance.now() - startMs < ROUND_MS; count++) await runQuery(target, query);
  const idleMs = idleCores * (performance.now() - startMs);
  return (usedCpuMs(target) - beforeMs - idleMs) / count;
}

async function checkAndWarmUp(target: Target, reference: Target): Promise<void> {
  for (let i = 0; i < WARM_UP_REQUESTS; i++) await runQuery(target, '1+1');
  for (const [query, request] of Object.entries(importedQueries(end, 0))) {
    await runRound(target, query, 0);
    const expected = await send(reference.url, request);
    const difference = findDifference(request, await send(target.url, request), expected);
    if (difference !== undefined)
      throw new Error(`${target.name} has a wrong result for "${query}": ${difference}`);
  }
}

/** The first target is Prometheus. */
function print(subject: string, targets: readonly Target[], costsMs: readonly number[]): void {
  for (const [i, ms] of costsMs.entries()) {
    const name = `CPU, ${subject}: ${targets[i]?.name}`;
    const value = Number(ms.toPrecision(3));
    const ratio = Number((ms / (costsMs[0] as number)).toPrecision(3));
    const comparison = i === 0 ? {} : { against: 'Prometheus', ratio };
    console.log(JSON.stringify({ bench: 'query', name, value, unit: 'ms', ...comparison }));
  }
}

async function compare(targets: readonly Target[]): Promise<void> {
  const pids = targets.flatMap((target) => target.pids);
  const isIdle = await untilIdle(pids, IDLE_TIMEOUT_MS);
  if (!isIdle) console.error('query: WARNING: the servers are still busy');
  const idleCores = await Promise.all(targets.map(idleCoresOf));
  const queries = Object.keys(importedQueries(end, 0));
  let products = targets.map(() => 1);
  for (const query of queries) {
    const rounds = targets.map((): number[] => []);
    for (let round = 0; round < ROUNDS; round++)
      for (const [i, target] of targets.entries())
        rounds[i]?.push(await runRound(target, query, idleCores[i] as number));
    const medians = rounds.map((costs) => costs.toSorted((a, b) => a - b)[Math.floor(ROUNDS / 2)] as number);
    print(query, targets, medians);
    products = products.map((product, i) => product * (medians[i] as number));
  }
  const means = products.map((product) => product ** (1 / queries.length));
  print('geometric mean', targets, means);
}

turnOffSelfReports();
try {
  const reference = await loadPrometheus();
  const targets = [reference];
  for (const store of storesOf(flags)) targets.push(await loadSystem(store));
  const writeUrls = targets.map(({ writeUrl }) => writeUrl);
  await write(writeUrls, liveStart, end, SCRAPE_SECONDS);
  for (const target of targets) await checkAndWarmUp(target, reference);
  await compare(targets);
} finally {
  await Promise.all(running.map((server) => server.stop()));
  await stopAll();
}
