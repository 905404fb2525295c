/**
 * The CPU of ingest with sealing, relative to a broker of another checkout, such as release 0.2.0.
 *
 * 1. One broker with the embedded store receives the synthetic exporters of the benchmark `aged`, in time
 *    order. The data has settled, so all of it is sealed, merged and rolled up.
 * 2. A stop flushes the log's rest, and the restarted broker finishes its background work.
 * 3. The figure is the CPU of all threads, without the two starts. The brokers take turns.
 *
 * usage: npm run bench -- sealing BUILT_CHECKOUT [ROUNDS]
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { BrokerCluster } from '../src/cluster/broker-cluster.ts';
import { cpuSecondsOf, exitedChildrenCpuSeconds } from '../src/process-usage.ts';
import { remoteWrite } from '../src/prometheus/remote-write.ts';
import { appMain, turnOffSelfReports } from '../src/system.ts';
import { AgedWorkload } from './aged-workload.ts';
import { synthesizeExporter } from './recording.ts';

const HOSTS = 12;
const INTERVAL_SECONDS = 15;
const HOURS = 12;
const DAY_SECONDS = 86_400;
/** Prometheus sends up to 2,000 samples per request. */
const REQUEST_SECONDS = 60;
/** Longer than the pause between two passes of the store's background work. */
const IDLE_SECONDS = 11;
const IDLE_CORES = 0.08;

const [checkout, rounds = '3'] = process.argv.slice(2);
if (checkout === undefined) throw new Error('usage: npm run bench -- sealing BUILT_CHECKOUT [ROUNDS]');
turnOffSelfReports();
// The day has ended, so it gets its hourly block.
const end = (Math.floor(Date.now() / 1_000 / DAY_SECONDS) - 1) * DAY_SECONDS;
const start = end - HOURS * 3_600;
const size = { kind: 'exporters', hosts: HOSTS, intervalSeconds: INTERVAL_SECONDS, start, end } as const;
const workload = new AgedWorkload(size, synthesizeExporter());
const samples = (HOSTS * workload.seriesPerHost * (end - start)) / INTERVAL_SECONDS;
const slabs: Buffer<ArrayBuffer>[][] = [];
for (let from = start; from < end; from += REQUEST_SECONDS)
  slabs.push([...workload.writeRequests(from, from + REQUEST_SECONDS)]);

/** @returns the CPU that the process had used when it became idle, in seconds. */
async function awaitIdle(pid: number): Promise<number> {
  const readings: number[] = [];
  for (;;) {
    const used = cpuSecondsOf(pid);
    const earlier = readings.at(-IDLE_SECONDS);
    if (earlier !== undefined && used - earlier < IDLE_CORES * IDLE_SECONDS) return used;
    readings.push(used);
    await delay(1_000);
  }
}

/** @returns microseconds of CPU per sample. */
async function measure(main: string): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-sealing-'));
  try {
    const cluster = await BrokerCluster.start(1, folder, ['--no-evaluate-rules'], { main });
    const [first] = cluster.brokers as [ChildApp];
    // A broker accepts data that is older than a day only in restore mode.
    await (await fetch(`${first.http}/api/v1/backup/restore-mode`, { method: 'PUT' })).text();
    const startSeconds = cpuSecondsOf(first.pid);
    for (const slab of slabs) await Promise.all(slab.map((body) => remoteWrite(first.http, body)));
    const earlierSeconds = exitedChildrenCpuSeconds();
    await first.stop();
    const loadSeconds = exitedChildrenCpuSeconds() - earlierSeconds - startSeconds;
    const second = await cluster.restart(0);
    const restartSeconds = cpuSecondsOf(second.pid);
    const backgroundSeconds = (await awaitIdle(second.pid)) - restartSeconds;
    return (1e6 * (loadSeconds + backgroundSeconds)) / samples;
  } finally {
    await stopAll();
    rmSync(folder, { recursive: true, force: true });
  }
}

for (let round = 1; round <= Number(rounds); round++) {
  const other = await measure(resolve(checkout, 'apps/broker/bundle/main.js'));
  const own = await measure(appMain('broker'));
  const figures = { value: Number(own.toPrecision(3)), ratio: Number((own / other).toPrecision(3)) };
  console.log(
    JSON.stringify({ bench: 'sealing', name: `round ${round}`, unit: 'µs per sample', ...figures }),
  );
}
