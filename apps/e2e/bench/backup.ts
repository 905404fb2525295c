/**
 * The CPU of a first incremental backup and its restore, over that of the plain commands.
 *
 * 1. The data is the set `synthetic` of aged.ts, in one broker's embedded store. Rules and self-reports
 *    are off. Each backup goes to a folder, and is restored into an empty broker.
 * 2. The CPU of the CLI and of the broker is counted until the broker is idle again.
 * 3. With `--data`, the loaded broker's folder is kept and reused. The clocks then continue from the end of
 *    the data, so the same hours are unsealed.
 * 4. The run fails unless three metrics have the same number and sum of samples after each restore.
 *
 * usage: npm run bench -- backup [--hosts N] [--hours N] [--data FOLDER] [--load-only]
 */
import { execFile } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { BrokerReader } from '../src/ageing/broker-reader.ts';
import { BrokerCluster } from '../src/cluster/broker-cluster.ts';
import { request } from '../src/json-request.ts';
import { cpuSecondsOf, exitedChildrenCpuSeconds, untilIdle } from '../src/process-usage.ts';
import { QuerySystem } from '../src/prometheus/query-system.ts';
import { remoteWrite } from '../src/prometheus/remote-write.ts';
import { scrape } from '../src/scrape.ts';
import { appMain, turnOffSelfReports } from '../src/system.ts';
import { shiftedClockEnv } from '../src/upgrade/fixture.ts';
import { AgedWorkload, type AgedSize } from './aged-workload.ts';
import { synthesizeExporter } from './recording.ts';

const PARTITIONS = 16;
const FLAGS = ['--no-evaluate-rules'];
const SLAB_SECONDS = 1_800;
/** A broker looks for windows to seal and blocks to merge every 10 s. */
const BACKGROUND_EVERY_MS = 11_000;
const IDLE_TIMEOUT_MS = 1_200_000;

const text = { type: 'string' } as const;
const { values: flags } = parseArgs({
  options: { hosts: text, hours: text, data: text, 'load-only': { type: 'boolean' } },
});
const scratch = mkdtempSync(join(tmpdir(), 'ringwatch-backup-bench-'));
const data = flags.data ?? join(scratch, 'data');
const sizeFile = join(data, 'size.json');

function print(name: string, value: number, unit: string): void {
  console.log(JSON.stringify({ bench: 'backup', name, value: Number(value.toPrecision(3)), unit }));
}

/** Waits until a whole period of the background work has changed no block. */
async function settle({ pid, http }: ChildApp): Promise<void> {
  const readBytes = async (): Promise<number | undefined> =>
    (await scrape(http, 'ringwatch_history_block_bytes'))[0];
  let before: number | undefined;
  do {
    before = await readBytes();
    await delay(BACKGROUND_EVERY_MS);
    if (!(await untilIdle([pid], IDLE_TIMEOUT_MS))) throw new Error('the broker is still busy');
  } while (before !== (await readBytes()));
}

async function load(): Promise<void> {
  const hosts = Number(flags.hosts ?? 12);
  const hours = Number(flags.hours ?? 168);
  if (![hosts, hours].every((value) => Number.isInteger(value) && value > 0))
    throw new Error('--hosts and --hours must be positive whole numbers');
  // At a full hour, two hours are unsealed, which is the average.
  const end = Math.floor(Date.now() / 3_600_000) * 3_600;
  const size: AgedSize = { kind: 'exporters', hosts, intervalSeconds: 60, start: end - hours * 3_600, end };
  const workload = new AgedWorkload(size, synthesizeExporter());
  const startedMs = Date.now();
  Object.assign(process.env, shiftedClockEnv(end * 1_000));
  const system = await QuerySystem.start(PARTITIONS, FLAGS);
  try {
    for (let from = size.start; from < end; from += SLAB_SECONDS) {
      await request(`${system.broker.http}/api/v1/backup/restore-mode`, 'PUT');
      for (const body of workload.writeRequests(from, from + SLAB_SECONDS))
        await remoteWrite(system.broker.http, body);
    }
    await system.moveLogToStore();
    await settle(system.broker);
    await system.broker.stop();
    cpSync(system.dataDir, join(data, '0'), { recursive: true });
    writeFileSync(sizeFile, JSON.stringify({ ...size, stoppedMs: end * 1_000 + Date.now() - startedMs }));
  } finally {
    await system.stop();
  }
}

async function startBroker(folder: string): Promise<ChildApp> {
  const { brokers } = await BrokerCluster.start(1, folder, [`--partitions=${PARTITIONS}`, ...FLAGS]);
  const broker = brokers[0] as ChildApp;
  await untilIdle([broker.pid], IDLE_TIMEOUT_MS);
  return broker;
}

/** @returns the CPU seconds of the command and of the broker. */
async function measure(kind: string, broker: ChildApp, words: readonly string[]): Promise<number> {
  const brokerBefore = cpuSecondsOf(broker.pid);
  const cliBefore = exitedChildrenCpuSeconds();
  await promisify(execFile)(process.execPath, [appMain('cli'), '--broker', broker.http, 'store', ...words]);
  const cli = exitedChildrenCpuSeconds() - cliBefore;
  if (words[0] === 'restore') await settle(broker);
  const served = cpuSecondsOf(broker.pid) - brokerBefore;
  print(`${kind} ${words[0]}: CPU of the CLI`, cli, 's');
  print(`${kind} ${words[0]}: CPU of the broker`, served, 's');
  return cli + served;
}

/** Returns the number and the sum of the samples of three metrics. */
function readTotals(broker: ChildApp, { start, end }: AgedSize): Promise<string> {
  type Vector = { readonly result: readonly [{ readonly value: readonly [number, string] }] };
  return BrokerReader.with(broker, async (reader) => {
    const totals: string[] = [];
    for (const name of ['node_cpu_seconds_total', 'node_load1', 'requests_total']) {
      for (const total of ['count_over_time', 'sum_over_time']) {
        const expression = `sum(${total}(${name}[${end - start}s]))`;
        const response = await reader.query<Vector>({ expression, endMs: end * 1_000 });
        totals.push(Number(response.data.result[0].value[1]).toPrecision(10));
      }
    }
    return totals.join();
  });
}

async function measureKind(kind: 'incremental' | 'plain', source: ChildApp, size: AgedSize): Promise<number> {
  const folder = join(scratch, kind);
  const backup = await measure(kind, source, [
    'backup',
    folder,
    ...(kind === 'plain' ? [] : ['--incremental']),
  ]);
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  print(
    `${kind} backup: size`,
    files.reduce((sum, name) => sum + statSync(join(folder, name)).size, 0) / 1e6,
    'MB',
  );
  const target = await startBroker(mkdtempSync(join(scratch, 'target-')));
  const restore = await measure(kind, target, ['restore', folder]);
  const expected = await readTotals(source, size);
  const restored = await readTotals(target, size);
  if (restored !== expected)
    throw new Error(`the ${kind} restore has the totals ${restored}, not ${expected}`);
  await target.kill();
  return backup + restore;
}

async function compare(): Promise<void> {
  const size = JSON.parse(readFileSync(sizeFile, 'utf8')) as AgedSize & { readonly stoppedMs: number };
  Object.assign(process.env, shiftedClockEnv(size.stoppedMs));
  cpSync(data, join(scratch, 'source'), { recursive: true });
  const source = await startBroker(join(scratch, 'source'));
  const incremental = await measureKind('incremental', source, size);
  const plain = await measureKind('plain', source, size);
  print(
    'CPU of an incremental backup and its restore, over the plain commands',
    incremental / plain,
    'ratio',
  );
}

turnOffSelfReports();
try {
  if (!existsSync(sizeFile)) await load();
  if (flags['load-only'] !== true) await compare();
} finally {
  await stopAll();
  rmSync(scratch, { recursive: true, force: true });
}
