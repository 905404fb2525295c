/**
 * Measures how the cost per broker falls as a cluster grows, how much data a join moves, and what replication
 * costs at full load.
 *
 * 1. Each size is a new cluster with embedded stores, under the same steady load.
 * 2. Figures are the mean over the brokers, and the median over the rounds. They include the idle cost.
 * 3. Disk is the bytes that a broker writes. Network is the bytes that it sends and receives.
 * 4. The full-load figures come from the `ingest` benchmark, which prints its own lines.
 *
 * The steady load is 1,000 hosts at 1 s, on 16 partitions and without rules. Brokers that saturate a shared
 * machine batch more entries per sync, which understates their cost on separate machines.
 *
 * usage: npm run bench -- scale [rounds, default 3] [sizes, default 3,6,9]
 *        [scenarios, default load,replication]
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { Cluster } from '@ringwatch/contracts';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { BrokerCluster } from '../src/cluster/broker-cluster.ts';
import { clusterAt, settled } from '../src/cluster/cluster-state.ts';
import { SteadyLoad } from './acknowledgements.ts';
import { runIngestBench } from './ingest-bench.ts';
import { cpuMsOf, diskBytesOf, memoryOf, networkBytesOf } from '../src/process-usage.ts';

/** Nine brokers on two cores can carry this load without saturating them. */
const REPORTS_PER_SECOND = 1_000;
const HOSTS = 1_000;
/** The short window makes the brokers flush to their stores during the run. Rules run on one broker only. */
const FLAGS = ['--hold-down-ms', '1000', '--history-window-seconds', '10', '--no-evaluate-rules'];
const WARM_UP_MS = 15_000;
const ROUND_MS = 10_000;
const POLL_MS = 250;
const MIB = 1024 * 1024;
const FULL_LOAD_MIB = 700;

const RESOURCES = [
  { name: 'CPU', unit: '% of a core', of: (pid: number) => cpuMsOf(pid) / 10 },
  { name: 'disk', unit: 'MiB/s', of: (pid: number) => diskBytesOf(pid) / MIB },
  { name: 'network', unit: 'MiB/s', of: (pid: number) => networkBytesOf(pid) / MIB },
] as const;

const [rounds = '3', sizes = '3,6,9', scenarios = 'load,replication'] = process.argv.slice(2);

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[values.length >> 1] as number;

function print(name: string, value: number, unit: string, against?: string, baseline = Number.NaN): void {
  const round = (number: number): number => Number(number.toPrecision(3));
  const beside = against === undefined ? {} : { against, ratio: round(value / baseline) };
  console.log(JSON.stringify({ bench: 'scale', name, value: round(value), unit, ...beside }));
}

/** Returns the mean rate per broker of each resource during one round. */
async function measureRound(brokers: readonly ChildApp[]): Promise<readonly number[]> {
  const totals = (): number[] => RESOURCES.map(({ of }) => sum(brokers.map(({ pid }) => of(pid))));
  const [before, fromMs] = [totals(), performance.now()];
  await delay(ROUND_MS);
  const [after, seconds] = [totals(), (performance.now() - fromMs) / 1_000];
  return after.map((total, i) => (total - (before[i] as number)) / seconds / brokers.length);
}

/**
 * The fraction of all copies that the new map assigns to another broker, weighted by the partitions' hosts.
 */
function movedFraction(before: Cluster, after: Cluster): number {
  const moved = after.partitions.map(({ wanted, hosts }, partition) => {
    const previous = before.partitions[partition]?.replicas ?? [];
    return hosts * wanted.filter((id) => !previous.includes(id)).length;
  });
  return sum(moved) / sum(after.partitions.map(({ wanted, hosts }) => hosts * wanted.length));
}

/** Returns the median rate of each resource, and prints the figures that need no baseline. */
async function measureSize(size: number): Promise<readonly number[]> {
  const cluster = await BrokerCluster.start(size, undefined, FLAGS);
  const { brokers } = cluster;
  const before = await settled(brokers[0] as ChildApp, size);
  const load = new SteadyLoad({
    reportsPerSecond: REPORTS_PER_SECOND,
    hosts: HOSTS,
    partitions: before.partitions.length,
    brokers: brokers.map(({ grpc }) => grpc),
  });
  await delay(WARM_UP_MS);
  const fromMs = Date.now();
  const measured: (readonly number[])[] = [];
  for (let round = 0; round < Number(rounds); round++) measured.push(await measureRound(brokers));
  const span = { fromMs, untilMs: Date.now() };
  print(`${size} brokers, RSS per broker`, median(brokers.map(({ pid }) => memoryOf(pid).rss)), 'MB');
  print(`${size} brokers, acknowledgement latency`, median(load.tookMs(span)), 'ms p50');
  await load.end();
  await cluster.join();
  let after = before;
  while (new Set(after.partitions.flatMap(({ wanted }) => wanted)).size <= size)
    after = await delay(POLL_MS).then(() => clusterAt(brokers[0] as ChildApp));
  const name = `${size} brokers, data that a join moves`;
  print(name, movedFraction(before, after), 'of all copies', `1/${size + 1}`, 1 / (size + 1));
  await stopAll();
  return RESOURCES.map((_, i) => median(measured.map((rates) => rates[i] as number)));
}

async function measureSizes(): Promise<void> {
  let smallest: { readonly size: number; readonly rates: readonly number[] } | undefined;
  for (const size of sizes.split(',').map(Number)) {
    const rates = await measureSize(size);
    smallest ??= { size, rates };
    for (const [i, { name, unit }] of RESOURCES.entries()) {
      const against = `${smallest.size} brokers`;
      print(`${size} brokers, ${name} per broker`, rates[i] as number, unit, against, smallest.rates[i]);
    }
  }
}

try {
  if (scenarios.includes('load')) await measureSizes();
  if (scenarios.includes('replication'))
    await runIngestBench(FULL_LOAD_MIB, Number(rounds), 'embedded,cluster,forwarded');
} finally {
  await stopAll();
}
process.exit(0);
