/**
 * Measures a point-in-time query of the fleet one hour ago: the last two CPU samples of every host, where
 * hosts report every second. It runs after the reports are flushed to the store.
 *
 * Each host reports 8 cores and 50 other series for ten minutes. With --redis-url, the query reads raw
 * reports from Redis.
 *
 * usage: npm run bench -- past [hosts, default 1000] [queries, default 30] [more flags of the broker]
 */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BrokerQueries, IngestStream } from '@ringwatch/broker-client';
import { packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { appMain } from '../src/system.ts';

/** One window of the packed tier. */
const SECONDS = 600;
const CORES = 8;
const METRICS = 50;
/** Small enough that the log retains only the last tenth of the reports. */
const LOG_BYTES_MAX = 64 * 1024 * 1024;
const TRIM_MS = 5_000;
const DRAIN_MS = 60_000;
const TARGET_MS = 1_000;

const hosts = Number(process.argv[2] ?? 1_000);
const queries = Number(process.argv[3] ?? 30);
const cpu = Array.from({ length: CORES }, (_, core) => {
  return ['idle', 'user'].map((mode) => `cpu_seconds_total{cpu="${core}",mode="${mode}"}`);
});
const others = Array.from({ length: METRICS }, (_, i) => `bench_metric_${i}`);
const schema = schemaOf([...cpu.flat(), ...others]);
const start = (Math.floor(Date.now() / 1_000 / SECONDS) - 7) * SECONDS;

function reportsAt(second: number): Report[] {
  const values = packValues(schema.keys.map((_, i) => second * ((i % 7) + 1)));
  return Array.from({ length: hosts }, (_, i): Report => {
    const [hostId, timestamp] = [`host-${i}`, start + second + i / hosts];
    return { hostId, timestamp, intervalMs: 1_000, labels: undefined, schema, values, late: false };
  });
}

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-past-'));
const flags = ['--log-bytes-max', String(LOG_BYTES_MAX), '--drain-ms', String(DRAIN_MS)];
const options = {
  main: appMain('broker'),
  args: ['--http-port', '0', '--grpc-port', '0', '--data-dir', folder, ...flags, ...process.argv.slice(4)],
};
const first = await ChildApp.start(options);
const ingest = new IngestStream({ brokers: [first.grpc], key: 'bench' });
for (let second = 0; second < SECONDS; second++) await ingest.send(reportsAt(second));
ingest.close();
// A broker flushes everything at shutdown, and its successor trims the flushed entries from the log.
await first.stop();
const broker = await ChildApp.start(options);
await sleep(TRIM_MS);
const asked = new BrokerQueries({ brokers: [broker.grpc], deadlineMs: 60_000 });
const times: number[] = [];
for (let i = 0; i < queries; i++) {
  const at = start + SECONDS / 2 + i;
  const startMs = performance.now();
  const request = { hostIds: [], metrics: ['cpu_seconds_total'], after: '', limit: 0, at, count: 2 };
  const { reports, completeness } = await asked.getLatest(request);
  times.push(performance.now() - startMs);
  if (reports.length !== 2 * Math.min(hosts, 1_000) || completeness?.partial === true)
    throw new Error(`${reports.length} reports; ${JSON.stringify(completeness?.missing)}`);
}
asked.close();
const median = times.toSorted((a, b) => a - b)[queries >> 1] as number;
const value = Number(median.toPrecision(3));
const against = { against: `${TARGET_MS} ms`, ratio: Number((median / TARGET_MS).toPrecision(3)) };
console.log(JSON.stringify({ bench: 'past', name: `${hosts} hosts`, value, unit: 'ms', ...against }));
await stopAll();
process.exit(0);
