/**
 * Server CPU per query in ringwatch (brokers, gateway and Redis) and Prometheus 3, on imported series.
 *
 * 1. Each host has 500 series. A restart flushes the first 30 minutes, and five more arrive scrape by scrape.
 * 2. ringwatch's clock is set to the middle of a window, because the position in the window affects the cost.
 * 3. Rules and self-reports are off. cpu-comparison.ts has the method of the measurement.
 * 4. The run fails unless ringwatch returns the same results as Prometheus. VictoriaMetrics computes rates
 *    differently, so its results are not checked.
 *
 * usage: npm run bench -- query cpu [hosts, default 200] [--redis | --both-stores] [--brokers N] [--victoria]
 *   [--baseline CHECKOUT]
 */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { stopAll } from '@ringwatch/testing';
import { startPrometheus, startRedis, startVictoriaMetrics } from '../../../tools/services/index.mjs';
import { QuerySystem } from '../src/prometheus/query-system.ts';
import { required } from '../src/prometheus/reference-programs.ts';
import { remoteWrite } from '../src/prometheus/remote-write.ts';
import { ROOT, turnOffSelfReports } from '../src/system.ts';
import { shiftedClockEnv } from '../src/upgrade/fixture.ts';
import { STORE_OPTIONS, storesOf, type Store } from './compared-stores.ts';
import { CpuComparison, type Target } from './cpu-comparison.ts';
import { ExporterFleet, SCRAPE_SECONDS } from './exporter-fleet.ts';
import { importedQueries, nodeSeries } from './imported-workload.ts';

const WINDOW_SECONDS = 600;
const HISTORY_WINDOWS = 3;

const options = { ...STORE_OPTIONS, victoria: { type: 'boolean' }, baseline: { type: 'string' } } as const;
const { values: flags, positionals } = parseArgs({ allowPositionals: true, options });
const hosts = Number(positionals[1] ?? 200);
const brokers = Number(flags.brokers);
if (![hosts, brokers].every((value) => Number.isInteger(value) && value > 0))
  throw new Error(
    'usage: npm run bench -- query cpu [HOSTS] [--redis | --both-stores] [--brokers N] [--victoria]',
  );
const liveStart = (Math.floor(Date.now() / 1_000 / WINDOW_SECONDS) - 1) * WINDOW_SECONDS;
const end = liveStart + WINDOW_SECONDS / 2;
const fleet = new ExporterFleet(hosts, nodeSeries((end - 86_400) * 1_000));
const running: { stop(): Promise<unknown> }[] = [];
const comparison = new CpuComparison('query', (number) =>
  importedQueries(end - (number % 10_000) / 1_000, number % hosts),
);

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

async function loadVictoria(): Promise<Target> {
  const args = ['-search.disableCache', '-search.latencyOffset=0s'];
  const server = await required(startVictoriaMetrics({ args }));
  running.push(server);
  await writeHistory(server.url);
  await write([server.url], liveStart, end, SCRAPE_SECONDS);
  await (await fetch(`${server.url}/internal/force_flush`)).text();
  const target = { name: 'VictoriaMetrics', writeUrl: server.url, url: server.url, pids: [server.pid] };
  await comparison.warmUp(target);
  return target;
}

async function loadSystem(store: Store, checkout = ROOT): Promise<Target> {
  process.env['BUNDLES_CHECKOUT'] = checkout;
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
  return {
    name: checkout === ROOT ? store : `${store} of the baseline`,
    writeUrl: system.broker.http,
    url,
    pids,
  };
}

turnOffSelfReports();
try {
  const reference = await loadPrometheus();
  const targets = [reference];
  const checkouts = flags.baseline === undefined ? [ROOT] : [ROOT, resolve(ROOT, flags.baseline)];
  for (const store of storesOf(flags))
    for (const checkout of checkouts) targets.push(await loadSystem(store, checkout));
  const writeUrls = targets.map(({ writeUrl }) => writeUrl);
  await write(writeUrls, liveStart, end, SCRAPE_SECONDS);
  for (const target of targets) {
    await comparison.warmUp(target);
    await comparison.check(target, reference);
  }
  if (flags.victoria === true) targets.push(await loadVictoria());
  await comparison.compare(targets);
} finally {
  await Promise.all(running.map((server) => server.stop()));
  await stopAll();
}
