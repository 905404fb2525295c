/**
 * Measures how senders are affected when one of three brokers is killed or frozen, or a fourth joins, under a
 * steady load. It also compares the throughput of three brokers with that of one.
 *
 * 1. A pause is the longest time between two acknowledged batches of one partition.
 * 2. Each round starts a new load, with streams to all three brokers, and fails a different broker.
 * 3. Pauses without a failure are printed as a baseline, because they are not zero on a busy machine.
 * 4. Throughput comes from the `ingest` benchmark, which prints its own lines.
 *
 * usage: npm run bench -- cluster [rounds, default 3] [scenarios, default throughput,kill,freeze,join]
 */
import { setTimeout as delay } from 'node:timers/promises';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { BrokerCluster } from '../src/cluster/broker-cluster.ts';
import { settled } from '../src/cluster/cluster-state.ts';
import { SteadyLoad, type Span } from './acknowledgements.ts';
import { runIngestBench } from './ingest-bench.ts';

const BROKERS = 3;
const REPORTS_PER_SECOND = 5_000;
/** A short hold-down time, so that leaders match the map soon after the start. */
const FLAGS = ['--hold-down-ms', '1000'];
const WARM_UP_MS = 3_000;
const CALM_MS = 3_000;
const BEFORE_JOIN_MS = 10_000;
/** The observation period for pauses: above a sender's 10 s, and below the 15 s that mark a broker down. */
const WATCHED_MS = 12_000;
/** Targets for the longest pause, in milliseconds. */
const TARGETS = { killed: 1_000, frozen: 3_000, others: 500 };
/** The data volume and systems for the `ingest` benchmark. */
const INGEST = { mib: 700, rounds: 1, systems: 'victoria-metrics,embedded,cluster' };

/** The worst pause of a round, milliseconds. */
interface Pauses {
  /** Among the partitions that the failed broker led. */
  readonly own: number;
  readonly others: number;
  /** Among all partitions, before the failure. */
  readonly calm: number;
}

const [rounds = '3', scenarios = 'throughput,kill,freeze,join'] = process.argv.slice(2);

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] as number;
}

function print(name: string, value: number, against: string, target: number): void {
  const round = (number: number): number => Number(number.toPrecision(3));
  const ratio = round(value / target);
  console.log(JSON.stringify({ bench: 'cluster', name, value: round(value), unit: 'ms', against, ratio }));
}

function printPauses(name: string, pauses: readonly number[], targetMs: number): void {
  const against = `${targetMs} ms`;
  print(`${name}, median of ${pauses.length}`, median(pauses), against, targetMs);
  print(`${name}, worst`, Math.max(...pauses), against, targetMs);
}

function loadOn(brokers: readonly ChildApp[], partitions: number): SteadyLoad {
  return new SteadyLoad({
    reportsPerSecond: REPORTS_PER_SECOND,
    partitions,
    brokers: brokers.map(({ grpc }) => grpc),
  });
}

/** Applies `fail` to a broker under load, measures the pauses, and then restores the broker with `mend`. */
async function strike(
  cluster: BrokerCluster,
  index: number,
  fail: (broker: ChildApp) => unknown,
  mend: (broker: ChildApp) => unknown,
): Promise<Pauses> {
  const broker = cluster.brokers[index] as ChildApp;
  const { members, partitions } = await settled(broker, BROKERS);
  const id = members.find(({ addresses }) => broker.http.endsWith(addresses['http'] as string))?.id;
  const load = loadOn(cluster.brokers, partitions.length);
  await delay(WARM_UP_MS);
  const calm = await during(() => delay(CALM_MS));
  fail(broker);
  const failed = await during(() => delay(WATCHED_MS));
  await load.end();
  await mend(broker);
  const worst = (span: Span, isCounted: (leader: string | undefined) => boolean): number =>
    Math.max(...partitions.map(({ leader }, i) => (isCounted(leader) ? load.pauseMs(i, span) : 0)));
  return {
    own: worst(failed, (leader) => leader === id),
    others: worst(failed, (leader) => leader !== id),
    calm: worst(calm, () => true),
  };
}

async function kill(cluster: BrokerCluster, index: number): Promise<Pauses> {
  return strike(
    cluster,
    index,
    (broker) => void broker.kill(),
    () => cluster.restart(index),
  );
}

async function freeze(cluster: BrokerCluster, index: number): Promise<Pauses> {
  return strike(
    cluster,
    index,
    (broker) => broker.signal('SIGSTOP'),
    (broker) => broker.signal('SIGCONT'),
  );
}

async function repeat(
  cluster: BrokerCluster,
  what: string,
  scenario: typeof kill,
  targetMs: number,
): Promise<void> {
  const pauses: Pauses[] = [];
  for (let round = 0; round < Number(rounds); round++) {
    pauses.push(await scenario(cluster, round % BROKERS));
    console.error(`cluster: ${what}: ${JSON.stringify(pauses.at(-1))}`);
  }
  const figures = [
    ['its partitions', 'own', targetMs],
    ['others', 'others', TARGETS.others],
    ['any before it', 'calm', TARGETS.others],
  ] as const;
  for (const [whose, key, figureTargetMs] of figures) {
    const values = pauses.map((one) => one[key]);
    printPauses(`${what}, pause of ${whose}`, values, figureTargetMs);
  }
}

/** Measures latency while a fourth broker joins, until every partition matches the map. */
async function join(cluster: BrokerCluster): Promise<void> {
  const { partitions } = await settled(cluster.brokers[0] as ChildApp, BROKERS);
  const load = loadOn(cluster.brokers, partitions.length);
  await delay(WARM_UP_MS);
  const before = await during(() => delay(BEFORE_JOIN_MS));
  const joining = await during(async () => settled(await cluster.join(), BROKERS + 1));
  await delay(WARM_UP_MS); // Lets the last batches be acknowledged.
  await load.end();
  const beforeMs = load.p99Ms(before);
  console.error(`cluster: a fourth broker joined in ${joining.untilMs - joining.fromMs} ms`);
  print('p99 from sent to acknowledged while a fourth joins', load.p99Ms(joining), 'p99 before', beforeMs);
}

async function during(run: () => Promise<unknown>): Promise<Span> {
  const fromMs = Date.now();
  await run();
  return { fromMs, untilMs: Date.now() };
}

try {
  if (scenarios.includes('throughput')) await runIngestBench(INGEST.mib, INGEST.rounds, INGEST.systems);
  const cluster = await BrokerCluster.start(BROKERS, undefined, FLAGS);
  if (scenarios.includes('kill')) await repeat(cluster, 'kill -9', kill, TARGETS.killed);
  if (scenarios.includes('freeze')) await repeat(cluster, 'SIGSTOP', freeze, TARGETS.frozen);
  if (scenarios.includes('join')) await join(cluster);
} finally {
  await stopAll();
}
process.exit(0);
