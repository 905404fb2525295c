/**
 * Measures the bytes that six brokers exchange for a fleet sum, with scans and with push-down.
 *
 * 1. One broker coordinates both sides over the same data. All brokers restart before each side, which
 *    flushes their logs, so scans send compressed pages.
 * 2. The bytes are the TCP payload of all connections between brokers, with Raft's read indexes, less the
 *    traffic of an idle span of the same length.
 * 3. Counters grow by random amounts, so that results are no easier to compress than real ones.
 * 4. The run fails unless both sides return the same complete results. The result cache is off.
 *
 * usage: npm run bench -- push-down [hosts, default 200] [cores per host, default 4]
 */
import { deepStrictEqual, ok } from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { BrokerQueries } from '@ringwatch/broker-client';
import type { QueryRequest } from '@ringwatch/contracts';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { BrokerCluster } from '../src/cluster/broker-cluster.ts';
import { settled } from '../src/cluster/cluster-state.ts';
import { bytesBetween } from '../src/process-usage.ts';
import { encodeWriteRequest, remoteWrite, type WrittenSeries } from '../src/prometheus/remote-write.ts';

const BROKERS = 6;
const FLAGS = ['--hold-down-ms', '5000', '--no-evaluate-rules', '--query-result-cache-bytes', '0'];
const FLEET_SUM = 'sum by (mode) (rate(node_cpu_seconds_total[5m]))';
/** The mean fraction of time in each mode. */
const MODES = {
  idle: 0.6,
  user: 0.25,
  system: 0.1,
  iowait: 0.03,
  softirq: 0.01,
  nice: 0.005,
  irq: 0.003,
  steal: 0.002,
};
const SCRAPE_MS = 15_000;
const RANGE_MS = 30 * 60_000;
const HISTORY_MS = RANGE_MS + 5 * 60_000;
const QUERIES = 30;

const hosts = Number(process.argv[2] ?? 200);
const cores = Number(process.argv[3] ?? 4);
const endMs = Date.now();
const REQUESTS: Record<string, Partial<QueryRequest>> = {
  instant: { kind: 'query', endMs },
  range: { kind: 'query_range', startMs: endMs - RANGE_MS, endMs, stepMs: SCRAPE_MS },
};

interface Measurement {
  readonly bytes: number;
  readonly data: unknown;
}

function* seriesOf(host: number): Generator<WrittenSeries> {
  const firstMs = endMs - HISTORY_MS + Math.floor((host / hosts) * SCRAPE_MS);
  const timesMs = Array.from({ length: HISTORY_MS / SCRAPE_MS }, (_, i) => firstMs + i * SCRAPE_MS);
  const target = { __name__: 'node_cpu_seconds_total', job: 'node', instance: `node-${host}:9100` };
  for (let core = 0; core < cores; core++) {
    for (const [mode, fraction] of Object.entries(MODES)) {
      let centiseconds = 0;
      const values = timesMs.map(() => {
        centiseconds += Math.round(((0.5 + Math.random()) * fraction * SCRAPE_MS) / 10);
        return centiseconds / 100;
      });
      yield { labels: { ...target, cpu: String(core), mode }, timesMs, values };
    }
  }
}

async function measure(brokers: readonly ChildApp[], request: Partial<QueryRequest>): Promise<Measurement> {
  const client = new BrokerQueries({ brokers: [(brokers[0] as ChildApp).grpc] });
  const query = async (): Promise<unknown> => {
    const result = await client.query({ ...request, expression: FLEET_SUM });
    deepStrictEqual(result.warnings, []);
    return result.json();
  };
  const pids = brokers.map(({ pid }) => pid);
  const data = await query();
  ok(JSON.stringify(data).includes('iowait'), 'the result is empty');
  const before = bytesBetween(pids);
  const startMs = performance.now();
  for (let i = 0; i < QUERIES; i++) deepStrictEqual(await query(), data);
  const spanMs = performance.now() - startMs;
  const after = bytesBetween(pids);
  await delay(spanMs);
  const idle = bytesBetween(pids) - after;
  client.close();
  return { bytes: Math.round((after - before - idle) / QUERIES), data };
}

async function measureSide(cluster: BrokerCluster, flag: string): Promise<Map<string, Measurement>> {
  const { brokers } = cluster;
  await Promise.all(brokers.map((broker) => broker.stop()));
  cluster.flags = [...FLAGS, flag];
  await Promise.all(brokers.map((_, i) => cluster.restart(i)));
  await settled(brokers[0] as ChildApp, BROKERS);
  const measured = new Map<string, Measurement>();
  for (const [name, request] of Object.entries(REQUESTS)) measured.set(name, await measure(brokers, request));
  return measured;
}

try {
  const cluster = await BrokerCluster.start(BROKERS, undefined, FLAGS);
  const first = cluster.brokers[0] as ChildApp;
  await settled(first, BROKERS);
  for (let host = 0; host < hosts; host++)
    await remoteWrite(first.http, encodeWriteRequest([...seriesOf(host)]));
  const scans = await measureSide(cluster, '--no-query-push-down');
  for (const [name, { bytes, data }] of await measureSide(cluster, '--query-push-down')) {
    const scanned = scans.get(name) as Measurement;
    deepStrictEqual(data, scanned.data);
    const figure = { name: `fleet sum of ${hosts} hosts, ${name}`, value: bytes, unit: 'bytes per query' };
    const ratio = Number((bytes / scanned.bytes).toPrecision(3));
    console.log(JSON.stringify({ bench: 'push-down', ...figure, against: `scans: ${scanned.bytes}`, ratio }));
  }
} finally {
  await stopAll();
}
process.exit(0);
