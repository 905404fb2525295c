/**
 * Server CPU for all queries of Node Exporter Full over 24 hours, in ringwatch and Prometheus 3.
 *
 * Each target has the series of this machine's node exporter, every 15 s. Each load of the dashboard shows
 * another target, six queries at a time, with result caches and compression off. The figure is the median
 * of three loads, and includes the idle CPU. The run fails unless all results equal those of Prometheus.
 * With `--refresh`, the run compares repeated loads of one target with and without the result cache.
 *
 * usage: ECOSYSTEM_DIR=… npm run bench -- node-dashboard [step in seconds, default 120] [--redis] [--refresh]
 */
import { parseArgs } from 'node:util';
import { startPrometheus, startRedis } from '../../../tools/services/index.mjs';
import { cpuMsOf, untilIdle } from '../src/process-usage.ts';
import { formOf, send, type ApiRequest } from '../src/prometheus/api-client.ts';
import { findDifference } from '../src/prometheus/compare-responses.ts';
import { openNodeExporterFull } from '../src/prometheus/node-exporter-full.ts';
import { QuerySystem } from '../src/prometheus/query-system.ts';
import { required } from '../src/prometheus/reference-programs.ts';
import { remoteWrite } from '../src/prometheus/remote-write.ts';
import { corpusFolder } from '../src/reference/host-rules.ts';
import { turnOffSelfReports } from '../src/system.ts';
import { ExporterFleet, SCRAPE_SECONDS } from './exporter-fleet.ts';

const RANGE_SECONDS = 86_400;
const WINDOW_SECONDS = 600;
const LIVE_SECONDS = 300;
const WARM_UP_LOADS = 3;
const LOADS = 3;
const IN_FLIGHT = 6;
const CACHED_HEADERS = { 'accept-encoding': 'identity' };
const HEADERS = { ...CACHED_HEADERS, 'cache-control': 'no-store' };

if (corpusFolder === undefined) throw new Error('cannot read the dashboard: set ECOSYSTEM_DIR');
const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { redis: { type: 'boolean' }, refresh: { type: 'boolean' } },
});
const step = Number(positionals[0] ?? 120);
const end = Math.floor(Date.now() / 1_000 / step) * step;
turnOffSelfReports();
const fleet = await ExporterFleet.of(1 + LOADS, 'node');
const prometheus = await required(startPrometheus());
const redis = flags.redis === true ? [await required(startRedis())] : [];
const system = await QuerySystem.start(16, [
  '--no-evaluate-rules',
  ...redis.flatMap(({ url }) => ['--redis-url', url]),
]);

async function write(from: number, to: number, seconds: number): Promise<void> {
  for (let time = from; time < to; time += seconds)
    for (const body of fleet.writeRequests(time, Math.min(to, time + seconds)))
      await Promise.all([prometheus.url, system.broker.http].map((url) => remoteWrite(url, body)));
}

/** @returns the CPU in milliseconds. */
async function load(
  url: string,
  pids: readonly number[],
  requests: readonly ApiRequest[],
  headers: Record<string, string> = HEADERS,
): Promise<number> {
  const usedMs = (): number => pids.reduce((sum, pid) => sum + cpuMsOf(pid), 0);
  const beforeMs = usedMs();
  const queue = requests.values();
  const drain = async (): Promise<void> => {
    for (const request of queue) {
      const response = await fetch(`${url}/api/v1/${request.path}`, {
        method: 'POST',
        headers,
        body: formOf(request),
      });
      const text = await response.text();
      if (!response.ok) throw new Error(`a query at ${url} failed: ${text}`);
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, drain));
  return usedMs() - beforeMs;
}

try {
  // By default a broker refuses samples that are more than a day old.
  await write(end - RANGE_SECONDS + step + LIVE_SECONDS, end - LIVE_SECONDS, WINDOW_SECONDS);
  await (flags.redis === true ? system.restart() : system.moveLogToStore());
  await write(end - LIVE_SECONDS, end, SCRAPE_SECONDS);
  const api = await system.api();
  const pids = [...system.pids, ...redis.map(({ pid }) => pid)];
  const rateInterval = `${Math.max(4 * SCRAPE_SECONDS, step + SCRAPE_SECONDS)}s`;
  const { panels } = await openNodeExporterFull(corpusFolder, api, rateInterval);
  const requestsOf = (target: number): ApiRequest[] =>
    panels
      .flatMap(({ targets = [] }) => targets)
      .map(({ expr, instant }): ApiRequest => {
        const query = expr.replaceAll('node-0:', `node-${target}:`);
        if (instant === true) return { path: 'query', params: { query, time: end } };
        return { path: 'query_range', params: { query, start: end - RANGE_SECONDS, end, step } };
      });
  for (const request of requestsOf(0)) {
    const difference = findDifference(request, await send(api, request), await send(prometheus.url, request));
    if (difference !== undefined) throw new Error(`${formOf(request).get('query')}: ${difference}`);
  }
  for (let i = 0; i < WARM_UP_LOADS; i++) await load(api, pids, requestsOf(0));
  const { refresh = false } = flags;
  if (refresh) for (let i = 0; i < WARM_UP_LOADS; i++) await load(api, pids, requestsOf(0), CACHED_HEADERS);
  await untilIdle([...pids, prometheus.pid], 120_000);
  const loads: { value: number; against: number; ratio: number }[] = [];
  for (let target = 1; target <= LOADS; target++) {
    const requests = requestsOf(refresh ? 0 : target);
    const value = Math.round(await load(api, pids, requests, refresh ? CACHED_HEADERS : HEADERS));
    const reference = refresh ? load(api, pids, requests) : load(prometheus.url, [prometheus.pid], requests);
    const against = Math.round(await reference);
    loads.push({ value, against, ratio: Number((value / against).toPrecision(3)) });
  }
  const median = loads.sort((a, b) => a.ratio - b.ratio)[Math.floor(LOADS / 2)];
  console.log(
    JSON.stringify({
      bench: 'node-dashboard',
      name: `${requestsOf(0).length} queries`,
      unit: 'ms of CPU',
      ...median,
    }),
  );
} finally {
  await Promise.all([system, prometheus, ...redis].map((server) => server.stop()));
}
