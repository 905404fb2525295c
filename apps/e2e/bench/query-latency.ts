/**
 * Eight PromQL queries over HTTP, on the same data in ringwatch (embedded store and Redis), Prometheus 3 and
 * VictoriaMetrics. Then query 4 on ten times the hosts, and its effect on the latency of acknowledgements.
 *
 * 1. Servers take turns within each round. A figure is the median wall time up to the last response byte.
 * 2. Responses are not compressed, and result caches are off, except in the part `moving`.
 * 3. The last five minutes are sent to ringwatch after the older reports have left its log.
 * 4. The run fails unless ringwatch returns the same results as Prometheus.
 *
 * The part `redis` waits until a 10-minute window has ended after loading, and two more minutes.
 * The part `acks` sends 4,000 reports/s, and alternates between spans with and without query 4.
 *
 * usage: npm run bench -- query [hosts, default 200] [hours, 6] [days of one host, 15] [rounds, 9] [parts]
 *        parts: some of kernels,redis,victoria,scale,moving,acks (default: all), or none
 */
import { once } from 'node:events';
import { Agent, get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { stopAll } from '@ringwatch/testing';
import {
  startPrometheus,
  startRedis,
  startVictoriaMetrics,
  type Server,
} from '../../../tools/services/index.mjs';
import { formOf, send, type ApiRequest } from '../src/prometheus/api-client.ts';
import { findDifference } from '../src/prometheus/compare-responses.ts';
import { QuerySystem } from '../src/prometheus/query-system.ts';
import { programsNote, required } from '../src/prometheus/reference-programs.ts';
import { remoteWrite } from '../src/prometheus/remote-write.ts';
import { SteadyLoad, type Span } from './acknowledgements.ts';
import { memoryGrowthMib, untilIdle } from '../src/process-usage.ts';
import { QueryData } from './query-data.ts';
import { timeKernels } from './query-kernels.ts';
import { measureMovingRanges } from './query-moving.ts';

const [EMBEDDED, REDIS, PROMETHEUS, VICTORIA] = ['embedded', 'Redis', 'Prometheus', 'VictoriaMetrics'];
const TAIL_SECONDS = 300;
const SCALE = 10;
const MEMORY_LIMIT_MIB = 256;
const PARTITIONS = 16;
const ACK_REPORTS_PER_SECOND = 4_000;
const ACK_SPAN_MS = 1_000;
/** Each query warms each server up for this long, and fast queries get more rounds, up to this duration. */
const WARM_UP_MS = 250;
const MEASURE_MS = 1_000;
const IDLE_TIMEOUT_MS = 40_000;

const [hosts = 200, hours = 6, days = 15, rounds = 9] = process.argv.slice(2, 6).map(Number);
if (![hosts - 1, hours, days, rounds].every((value) => value > 0))
  throw new Error('usage: npm run bench -- query [HOSTS (2 or more)] [HOURS] [DAYS] [ROUNDS] [PARTS]');
const parts = new Set((process.argv[6] ?? 'kernels,redis,victoria,scale,moving,acks').split(','));
const data = new QueryData({ hosts, hours, days });
const agent = new Agent({ keepAlive: true });
const [servers, systems] = [[] as Server[], [] as QuerySystem[]];

function print(name: string, value: number, unit: string, more: object = {}): void {
  console.log(JSON.stringify({ bench: 'query', name, value: rounded(value), unit, ...more }));
}

function rounded(value: number): number {
  return Number(value.toPrecision(3));
}

function progress(message: string): void {
  console.error(`query: ${(performance.now() / 1_000).toFixed(0)} s: ${message}`);
}

async function started(starting: Parameters<typeof required<Server>>[0]): Promise<Server> {
  const server = await required(starting);
  servers.push(server);
  return server;
}

/** Loads everything except the tail into the store of a new broker. */
async function loadedSystem(hostCount: number, flags: readonly string[] = []): Promise<QuerySystem> {
  const system = await QuerySystem.start(PARTITIONS, flags);
  systems.push(system);
  // The first host's reports are older than a day, which a broker accepts only in restore mode.
  const restoreMode = `${system.broker.http}/api/v1/backup/restore-mode`;
  await (await fetch(restoreMode, { method: 'PUT' })).text();
  await system.send(data.reports(hostCount, data.start, data.end - TAIL_SECONDS));
  await system.moveLogToStore();
  progress(`loaded ${hostCount} hosts into ringwatch ${flags[0] ?? ''}`);
  return system;
}

async function sendTail(system: QuerySystem, hostCount: number): Promise<string> {
  await system.send(data.reports(hostCount, data.end - TAIL_SECONDS, data.end));
  return system.api();
}

/** @returns the base URLs of the reference servers, by name. */
async function loadReferences(): Promise<Map<string, string>> {
  const urls = new Map([[PROMETHEUS, (await started(startPrometheus())).url]]);
  const args = ['-search.disableCache', '-search.latencyOffset=0s'];
  if (parts.has('victoria')) urls.set(VICTORIA, (await started(startVictoriaMetrics({ args }))).url);
  for (const body of data.writeRequests())
    await Promise.all([...urls.values()].map((url) => remoteWrite(url, body)));
  if (parts.has('victoria')) await (await fetch(`${urls.get(VICTORIA)}/internal/force_flush`)).text();
  progress(`loaded ${programsNote}`);
  return urls;
}

/** Waits for the compactions and summaries that follow loading. */
async function settle(): Promise<void> {
  const pids = [...servers, ...systems.map(({ broker }) => broker)].map(({ pid }) => pid);
  progress(
    (await untilIdle(pids, IDLE_TIMEOUT_MS)) ? 'the servers are idle' : 'WARNING: the servers are still busy',
  );
}

async function timeMs(url: string, request: ApiRequest, cacheControl = 'no-store'): Promise<number> {
  const startMs = performance.now();
  const headers = { 'cache-control': cacheControl };
  const call = get(`${url}/api/v1/${request.path}?${formOf(request).toString()}`, { agent, headers });
  const [response] = (await once(call, 'response')) as [IncomingMessage];
  if (response.statusCode !== 200)
    throw new Error(`${url} returned status ${response.statusCode}: ${await text(response)}`);
  await once(response.resume(), 'end');
  return performance.now() - startMs;
}

/** @returns the median latency of each server. */
async function measure(urls: ReadonlyMap<string, string>, request: ApiRequest): Promise<Map<string, number>> {
  const turns = [...urls].map(([name, url]) => ({ name, url, times: [] as number[] }));
  for (const { url } of turns)
    for (let spentMs = 0; spentMs < WARM_UP_MS;) spentMs += await timeMs(url, request);
  const untilMs = performance.now() + (MEASURE_MS * rounds) / 9;
  for (let round = 0; round < rounds || performance.now() < untilMs; round++)
    for (const { url, times } of round % 2 === 0 ? turns : turns.toReversed())
      times.push(await timeMs(url, request));
  return new Map(turns.map(({ name, times }) => [name, quantile(times, 0.5)]));
}

function quantile(values: readonly number[], fraction: number): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length * fraction)] ?? Number.NaN;
}

/** VictoriaMetrics computes rates differently, so only its number of series is checked. */
async function checkResults(urls: ReadonlyMap<string, string>, request: ApiRequest): Promise<void> {
  const sizeOf = (result: unknown): number => ((result as { result?: [] }).result ?? (result as [])).length;
  const expected = await send(urls.get(PROMETHEUS) as string, request);
  for (const [name, url] of urls) {
    const response = await send(url, request);
    const difference = name === VICTORIA ? undefined : findDifference(request, response, expected);
    const size = difference === undefined ? sizeOf(response.body.data) : 0;
    if (size === 0 || size !== sizeOf(expected.body.data))
      throw new Error(`${name} has a wrong result for ${formOf(request).toString()}: ${difference ?? size}`);
  }
}

async function compareServers(urls: ReadonlyMap<string, string>): Promise<void> {
  const results: Map<string, number>[] = [];
  for (const [query, request] of data.queries()) {
    await checkResults(urls, request);
    const medians = await measure(urls, request);
    results.push(medians);
    const reference = medians.get(PROMETHEUS) as number;
    for (const [name, ms] of medians)
      print(
        `${query}: ${name}`,
        ms,
        'ms',
        name === PROMETHEUS ? {} : { against: PROMETHEUS, ratio: rounded(ms / reference) },
      );
  }
  const meanOf = (name: string): number =>
    Math.exp(
      results.reduce((sum, medians) => sum + Math.log(medians.get(name) as number), 0) / results.length,
    );
  for (const name of [EMBEDDED, REDIS].filter((one) => urls.has(one)))
    for (const against of [PROMETHEUS, VICTORIA].filter((one) => urls.has(one)))
      print(`geometric mean: ${name}`, meanOf(name), 'ms', {
        against,
        ratio: rounded(meanOf(name) / meanOf(against)),
      });
}

async function compareSizes(small: QuerySystem, large: QuerySystem, request: ApiRequest): Promise<void> {
  const [smallUrl, largeUrl] = [await small.api(), await large.api()];
  await timeMs(largeUrl, { path: 'query', params: { query: '1' } }); // Starts the query thread.
  const urls = new Map(Object.entries({ small: smallUrl, large: largeUrl }));
  let medians = new Map<string, number>();
  const mib = await memoryGrowthMib(large.broker.pid, async () => (medians = await measure(urls, request)));
  const [smallMs, largeMs] = [...medians.values()] as [number, number];
  const name = `query 4 on ${SCALE * hosts} hosts`;
  print(name, largeMs, 'ms', { against: `${hosts} hosts`, ratio: rounded(largeMs / smallMs) });
  const limit = { against: `${MEMORY_LIMIT_MIB} MiB`, ratio: rounded(mib / MEMORY_LIMIT_MIB) };
  print(`${name}: peak growth of the broker's memory`, mib, 'MiB', limit);
  await large.stop();
}

async function compareRepeats(system: QuerySystem): Promise<void> {
  const measured = measureMovingRanges({ system, data, hosts, hours, rounds, timeMs });
  for await (const { name, coldMs, repeatedMs } of measured) {
    const [cold, repeated] = [quantile(coldMs, 0.5), quantile(repeatedMs, 0.5)];
    print(`moving range, ${name}: cold`, cold, 'ms');
    print(`moving range, ${name}: repeated`, repeated, 'ms', {
      against: 'cold',
      ratio: rounded(repeated / cold),
    });
  }
}

/** Spans without queries and spans with query 4 alternate, under a steady load of reports. */
async function compareAcknowledgements(system: QuerySystem, request: ApiRequest): Promise<void> {
  const url = await system.api();
  const brokers = [system.broker.grpc];
  const load = new SteadyLoad({ reportsPerSecond: ACK_REPORTS_PER_SECOND, partitions: PARTITIONS, brokers });
  await delay(3 * ACK_SPAN_MS);
  const [quiet, busy] = [[] as Span[], [] as Span[]];
  for (let round = 0; round < 2 * rounds; round++) {
    const [fromMs, isBusy] = [Date.now(), round % 2 === 1];
    while (Date.now() < fromMs + ACK_SPAN_MS) await (isBusy ? timeMs(url, request) : delay(ACK_SPAN_MS));
    (isBusy ? busy : quiet).push({ fromMs, untilMs: Date.now() });
  }
  await delay(ACK_SPAN_MS);
  await load.end();
  const p99Of = (spans: readonly Span[]): number =>
    quantile(
      spans.flatMap((span) => load.tookMs(span)),
      0.99,
    );
  print('p99 of acknowledgements without queries', p99Of(quiet), 'ms');
  const against = { against: 'no queries', ratio: rounded(p99Of(busy) / p99Of(quiet)) };
  print('p99 of acknowledgements while query 4 repeats', p99Of(busy), 'ms', against);
}

if (parts.has('kernels')) {
  for (const { query, kernels, oracle } of await timeKernels(data, hosts, data.end - hours * 3_600, rounds)) {
    const [kernelsMs, oracleMs] = [quantile(kernels, 0.5), quantile(oracle, 0.5)];
    print(`TypeScript oracle: ${query}`, oracleMs, 'ms', {
      against: 'kernels',
      ratio: rounded(oracleMs / kernelsMs),
    });
  }
}

try {
  const redis = parts.has('redis') ? await started(startRedis()) : undefined;
  // Each broker waits a minute before it trims its log, so all servers are loaded at once.
  const [references, embedded, onRedis, large] = await Promise.all([
    loadReferences(),
    loadedSystem(hosts),
    redis && loadedSystem(hosts, ['--redis-url', redis.url, '--redis-codec', 'columns']),
    parts.has('scale') ? loadedSystem(SCALE * hosts) : undefined,
  ]);
  const urls = new Map([[EMBEDDED, await sendTail(embedded, hosts)]]);
  if (onRedis !== undefined) urls.set(REDIS, await sendTail(onRedis, hosts));
  if (large !== undefined) await sendTail(large, SCALE * hosts);
  await settle();
  await compareServers(new Map([...urls, ...references]));
  // The broker flushes the tail when the current window ends, which can happen during the run.
  print('embedded: reports that are only in the log', (await embedded.logBytes()).unflushed / 1_024, 'KiB');
  await Promise.all([onRedis?.stop(), ...servers.splice(0).map((server) => server.stop())]);
  const [, fleetQuery] = data.queries()[3] as readonly [string, ApiRequest];
  if (large !== undefined) await compareSizes(embedded, large, fleetQuery);
  if (parts.has('moving')) await compareRepeats(embedded);
  if (parts.has('acks')) await compareAcknowledgements(embedded, fleetQuery);
  progress('done');
} finally {
  agent.destroy();
  await Promise.all([...systems, ...servers].map((one) => one.stop()));
  await stopAll();
}
