/**
 * Benchmarks a broker with a full log: a one-hour query of a host that is not in memory, after everything is
 * flushed, and the startup time after a kill.
 *
 * usage: npm run bench -- recent [MiB of reports, default 1100] [queries, default 60]
 */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BrokerQueries } from '@ringwatch/broker-client';
import { IngestServiceClient, type BatchAck } from '@ringwatch/contracts';
import { encodeBlock, packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { credentials } from '@grpc/grpc-js';
import { appMain } from '../src/system.ts';

const MIB = 1024 * 1024;
const HOUR_SECONDS = 3_600;
const REPORTS = 100;
const METRICS = 50;
const IN_FLIGHT = 32;
const RANGE_TARGET_MS = 50;
const START_TARGET_MS = 20_000;

const mib = Number(process.argv[2] ?? 1_100);
const queries = Number(process.argv[3] ?? 60);
const schema = schemaOf(Array.from({ length: METRICS }, (_, i) => `bench_metric_${i}`));
const values = packValues(Array.from({ length: METRICS }, (_, i) => i / 8));
const hourAgo = Math.floor(Date.now() / 1_000) - HOUR_SECONDS;

/** Each block of the first hour includes the next one-second report of the host `watched`. */
function blockOf(n: number): Buffer {
  const timestamp = hourAgo + Math.min(n, HOUR_SECONDS) + n / 100_000;
  const reports = Array.from({ length: REPORTS }, (_, i): Report => {
    const hostId = i === 0 && n < HOUR_SECONDS ? 'watched' : `host-${(n * REPORTS + i) % 10_000}`;
    return { hostId, timestamp, intervalMs: 1_000, labels: undefined, schema, values, late: false };
  });
  return encodeBlock(reports);
}

/**
 * Sends blocks from number `first` until they total `bytesMax`.
 * @returns the next block number.
 */
async function fill(address: string, first: number, bytesMax: number): Promise<number> {
  const client = new IngestServiceClient(address, credentials.createInsecure());
  const stream = client.push();
  const acks = stream[Symbol.asyncIterator]() as AsyncIterator<BatchAck>;
  let bytes = 0;
  let n = first;
  for (; bytes < bytesMax || n < HOUR_SECONDS; n++) {
    const block = blockOf(n);
    bytes += block.length;
    stream.write({ sequence: n, schemas: [], reports: [], block });
    if (n - first < IN_FLIGHT) continue;
    const { value } = (await acks.next()) as { value: BatchAck };
    if (value.faults.length > 0) throw new Error(JSON.stringify(value.faults[0]));
  }
  stream.end();
  while ((await acks.next()).done !== true);
  client.close();
  return n;
}

/** Waits until the log is fully flushed. */
async function written({ http }: ChildApp): Promise<void> {
  for (;;) {
    const text = await (await fetch(`${http}/metrics`)).text();
    if (/^ringwatch_log_unflushed_entries\{.*\} 0$/m.test(text)) return;
    await sleep(500);
  }
}

function print(name: string, value: number, unit: string, target: number): void {
  const ratio = Number((value / target).toPrecision(3));
  const figure = {
    bench: 'recent',
    name,
    value: Number(value.toPrecision(3)),
    unit,
    against: `${target} ms`,
    ratio,
  };
  console.log(JSON.stringify(figure));
}

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-recent-'));
const cache = ['--cache-bytes-max', String(MIB), '--retained-ms', String(3 * HOUR_SECONDS * 1_000)];
const options = {
  main: appMain('broker'),
  args: ['--http-port', '0', '--grpc-port', '0', '--data-dir', folder, ...cache],
  startTimeoutMs: 3 * START_TARGET_MS,
};
const broker = await ChildApp.start(options);
const next = await fill(broker.grpc, 0, 0);
await written(broker);
const asked = new BrokerQueries({ brokers: [broker.grpc], deadlineMs: 30_000 });
const times: number[] = [];
for (let i = 0; i < queries; i++) {
  const when = { $case: 'range', value: { start: hourAgo, end: hourAgo + HOUR_SECONDS } } as const;
  const startMs = performance.now();
  const { reports } = await asked.getMetrics({ hostId: 'watched', when, metrics: [], limit: 0 });
  times.push(performance.now() - startMs);
  if (reports.length < HOUR_SECONDS)
    throw new Error(`the query returned ${reports.length} of ${HOUR_SECONDS} reports`);
}
asked.close();
const median = times.toSorted((a, b) => a - b)[queries >> 1] as number;
print('an hour of a host that is not in memory', median, 'ms', RANGE_TARGET_MS);
await fill(broker.grpc, next, mib * MIB);
await broker.kill();
const startMs = performance.now();
const again = await ChildApp.start(options);
print('start with a full log', performance.now() - startMs, 'ms', START_TARGET_MS);
await again.kill();
await stopAll();
process.exit(0);
