/**
 * Measures the agent with every source on, and node exporter with its default collectors, at the same time.
 * The agent reports once a second to a real broker, and node exporter is scraped once a second with gzip, as
 * Prometheus does. Both read the same text file of 100 series.
 * {@link compareWithRelease} measures the agents of two releases instead.
 */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BrokerQueries } from '@ringwatch/broker-client';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { startNodeExporter } from '../../../tools/services/index.mjs';
import { appMain } from '../src/system.ts';
import { cpuMsOf, memoryOf } from '../src/process-usage.ts';

const INTERVAL_MS = 1_000;
/** Shorter than the period of the slow sources, so that no series is missed. */
const SAMPLE_MS = 5_000;
const WARM_UP_SECONDS = 15;
const MEASURED_SECONDS = 40;
/** The agent's second choice of series, after a minute, includes those that need a rate. */
const SETTLING_SECONDS = 65;

export interface Footprint {
  /** Percent of one core. */
  readonly cpu: number;
  /** Peak RSS in MB. */
  readonly rss: number;
  readonly series: number;
}

export interface Footprints {
  readonly agent: Footprint;
  readonly exporter: Footprint & { readonly version: string };
}

export async function measureFootprints(): Promise<Footprints> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-footprint-'));
  const lines = Array.from({ length: 100 }, (_, i) => `job_duration_seconds{job_name="j${i}"} ${i}\n`);
  writeFileSync(join(folder, 'jobs.prom'), lines.join(''));
  const exporter = await startNodeExporter({ args: [`--collector.textfile.directory=${folder}`] });
  if (exporter.reason !== undefined) throw new Error(exporter.reason);
  const start = (app: string, ...flags: string[]): Promise<ChildApp> =>
    startApp(appMain(app), join(folder, app), flags);
  try {
    const broker = await start('broker', '--grpc-port', '0');
    const agent = await start(
      'agent',
      '--brokers',
      broker.grpc,
      '--host-id',
      'bench',
      '--textfile-dir',
      folder,
    );
    const pids = [agent.pid, exporter.pid];
    await scrapeFor(WARM_UP_SECONDS, exporter.url, pids);
    const [fromMs, usedMs] = [performance.now(), pids.map(cpuMsOf)];
    const { series, peaks } = await scrapeFor(MEASURED_SECONDS, exporter.url, pids);
    const [own, other] = pids.map((pid, i) => ({
      cpu: ((cpuMsOf(pid) - (usedMs[i] as number)) / (performance.now() - fromMs)) * 100,
      rss: peaks[i] as number,
    })) as [Omit<Footprint, 'series'>, Omit<Footprint, 'series'>];
    return {
      agent: { ...own, series: (await latestKeys(broker, 'bench')).length },
      exporter: { ...other, series, version: exporter.version },
    };
  } finally {
    await Promise.all([stopAll(), exporter.stop()]);
  }
}

/**
 * Runs this agent and that of another release side by side, with their default sources and one broker.
 * The series are the distinct ones of the measured time.
 * @param release the folder of a built checkout.
 * @param seconds a multiple of 30, the period of the slow sources.
 */
export async function compareWithRelease(
  release: string,
  seconds: number,
): Promise<Record<'agent' | 'release' | 'ratio', Footprint>> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-footprint-'));
  try {
    const broker = await startApp(appMain('broker'), join(folder, 'broker'), ['--grpc-port', '0']);
    const measure = async (hostId: string, main: string): Promise<Footprint> => {
      const flags = ['--brokers', broker.grpc, '--host-id', hostId];
      const { pid } = await startApp(main, join(folder, hostId), flags);
      await sleep(SETTLING_SECONDS * 1_000);
      return measureAgent(pid, seconds, () => latestKeys(broker, hostId));
    };
    const [own, other] = await Promise.all([
      measure('agent', appMain('agent')),
      measure('release', join(release, 'apps/agent/bundle/main.js')),
    ]);
    const ratio = { cpu: own.cpu / other.cpu, rss: own.rss / other.rss, series: own.series / other.series };
    return { agent: own, release: other, ratio };
  } finally {
    await stopAll();
  }
}

async function measureAgent(
  pid: number,
  seconds: number,
  readKeys: () => Promise<readonly string[]>,
): Promise<Footprint> {
  const fromMs = performance.now();
  const usedMs = cpuMsOf(pid);
  const keys = new Set<string>();
  let rss = 0;
  while (performance.now() - fromMs < seconds * 1_000) {
    await sleep(SAMPLE_MS);
    rss = Math.max(rss, memoryOf(pid).rss);
    for (const key of await readKeys()) keys.add(key);
  }
  return { cpu: ((cpuMsOf(pid) - usedMs) / (performance.now() - fromMs)) * 100, rss, series: keys.size };
}

function startApp(main: string, dataDir: string, flags: readonly string[]): Promise<ChildApp> {
  return ChildApp.start({
    main,
    under: ['env', 'MALLOC_ARENA_MAX=2'], // As in the launcher and the images.
    args: ['--http-port', '0', '--data-dir', dataDir, ...flags],
  });
}

/** Returns the number of series in the last scrape, and the peak RSS of each process. */
async function scrapeFor(
  seconds: number,
  url: string,
  pids: readonly number[],
): Promise<{ series: number; peaks: number[] }> {
  let [series, peaks] = [0, pids.map(() => 0)];
  for (let ms = 0; ms < seconds * 1_000; ms += INTERVAL_MS) {
    const [text] = await Promise.all([
      fetch(`${url}/metrics`).then((reply) => reply.text()),
      sleep(INTERVAL_MS),
    ]);
    series = text.match(/^\w/gm)?.length ?? 0;
    peaks = peaks.map((peak, i) => Math.max(peak, memoryOf(pids[i] as number).rss));
  }
  return { series, peaks };
}

async function latestKeys(broker: ChildApp, hostId: string): Promise<readonly string[]> {
  const queries = new BrokerQueries({ brokers: [broker.grpc] });
  try {
    const { schemas } = await queries.getLatest({ hostIds: [hostId], metrics: [], after: '', limit: 1 });
    return schemas[0]?.keys ?? [];
  } finally {
    queries.close();
  }
}
