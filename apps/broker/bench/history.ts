/**
 * Measures the size of packed history in Redis, including summaries and hourly rollups, against
 * VictoriaMetrics with the same samples. It also measures read latency. The data is synthetic: 100 hosts with
 * 50 metrics each, every 10 s.
 *
 * usage: npm run bench -- history [hours, default 24] [without VictoriaMetrics: alone]
 */
import { setTimeout as delay } from 'node:timers/promises';
import { MetricSelection, packValues, roundToDigits, schemaOf, type Report } from '@ringwatch/metrics';
import { digestOf, madeUpReports, madeUpSchema, METRICS } from '@ringwatch/metrics/fake';
import { RedisHistory, RedisStore, type MetricsStore } from '@ringwatch/metrics-store';
import { chunkWindowStart, CHUNK_WINDOW_SECONDS } from '@ringwatch/redis-keyspace';
import { preferSpeed } from '@ringwatch/service';
import { Redis } from 'ioredis';
import { startRedis, startVictoriaMetrics } from '../../../tools/services/index.mjs';
import { hourInPrometheus } from './beside-prometheus.ts';
import { summarise } from './summarise.ts';

const HOSTS = 100;
/** Hosts that are generated and written together. */
const GROUP = 10;
const STEP_SECONDS = 10;
const HOUR = 3_600;
const RETENTION_MS = 15 * 86_400_000;
const READS = 30;
/** The memory usage of one in this many chunks is sampled. */
const SAMPLED = 20;
const TARGETS = { all: 1.45, chunks: 1.3, beside: 1.2, chunksBeside: 1.1, hourMs: 5, dayMs: 40 };
/** The partition count of the simulated cluster. */
const PARTITIONS = 4;

type Shape = (report: Report, host: number) => Report;
const SHAPES: Readonly<Record<string, Shape>> = {
  'timestamps that jitter': (report, host) => {
    const jitterMs = (report.timestamp * 7 + host * 13) % 97;
    return { ...report, timestamp: report.timestamp + jitterMs / 1_000 };
  },
  'values of full precision': (report) => ({
    ...report,
    values: packValues(valuesOf(report).map(Math.cbrt)),
  }),
  'the same rounded to 6 digits': (report) => ({
    ...report,
    values: packValues(valuesOf(report).map((value) => roundToDigits(Math.cbrt(value), 6))),
  }),
  'a schema of each host': (report, host) => {
    return { ...report, schema: schemaOf(madeUpSchema.keys.map((key) => `h${host}_${key}`)) };
  },
};

preferSpeed(); // Use the same V8 flags as a broker.
const hours = Number(process.argv[2] ?? 24);
const end = chunkWindowStart(Date.now() / 1_000);
const server = await startRedis();
if (server.reason !== undefined) throw new Error(server.reason);
const client = new Redis(server.url);
const victoria = process.argv[3] === 'alone' ? undefined : await startVictoriaMetrics();
if (victoria?.reason !== undefined) console.error(`history: ${victoria.reason}`);

const packed = RedisHistory.open({ url: server.url });
await untilItAnswers(packed);
const { all, chunks } = await measure(packed, hours, undefined, async (reports) => {
  if (victoria?.reason === undefined && victoria !== undefined) await importInto(victoria.url, reports);
});
print('history all in', all, 'bytes/sample', 'target', TARGETS.all);
print('history chunks', chunks, 'bytes/sample', 'target', TARGETS.chunks);
if (victoria !== undefined && victoria.reason === undefined) {
  const beside = (await mergedBytes(victoria.url)) / samplesIn(hours);
  print('history all in', all, 'bytes/sample', 'VictoriaMetrics', beside);
  print('history chunks', chunks, 'bytes/sample', 'VictoriaMetrics', beside);
  console.error(
    `history: of VictoriaMetrics at most ${TARGETS.beside} is wanted, of chunks ${TARGETS.chunksBeside}`,
  );
  await victoria.stop();
}
await printReads();
const isShort = hours < 24;
for (const partitions of isShort ? [] : [PARTITIONS, 16, 64]) {
  const { all: bytes } = await measure(packed, 1, undefined, undefined, partitions);
  print(`${partitions} partitions`, bytes, 'bytes/sample', 'as they are', all);
}
for (const [name, shape] of Object.entries(SHAPES).slice(0, isShort ? 1 : undefined))
  print(name, (await measure(packed, 1, shape)).all, 'bytes/sample', 'as they are', all);
const raw = new RedisStore({ url: server.url });
await untilItAnswers(raw);
print('raw reports', (await measure(raw, 1)).all, 'bytes/sample', 'packed', all);
await Promise.all([packed.close(), raw.close()]);
client.disconnect();
await server.stop();
process.exit(0);

/** Returns a store's bytes per sample, in total and for chunks only. It empties Redis first. */
async function measure(
  store: MetricsStore,
  ofHours: number,
  shape: Shape = (report) => report,
  also: (reports: readonly Report[]) => Promise<void> = async () => undefined,
  partitions = PARTITIONS,
): Promise<{ readonly all: number; readonly chunks: number }> {
  await client.flushall();
  await delay(1_000);
  await untilItAnswers(store);
  const before = await usedMemory();
  for (let first = 0; first < HOSTS; first += GROUP) {
    const histories = Array.from({ length: GROUP }, (_, i) => {
      const host = first + i;
      const rows = (ofHours * HOUR) / STEP_SECONDS;
      const reports = madeUpReports({ host, start: end - ofHours * HOUR, rows, stepSeconds: STEP_SECONDS });
      return reports.map((report) => shape(report, host));
    });
    if (first === 0) console.error(`history: data ${digestOf(histories.flat())}`);
    const rows = CHUNK_WINDOW_SECONDS / STEP_SECONDS;
    for (let from = 0; from < (histories[0] as Report[]).length; from += rows) {
      const reports = histories.flatMap((history) => history.slice(from, from + rows));
      const outcomes = await store.write(reports, { retentionMs: RETENTION_MS, nowMs: Date.now() });
      if (outcomes.some((outcome) => outcome !== 'written')) throw new Error('a report was not written');
    }
    await also(histories.flat());
  }
  if (store instanceof RedisHistory) {
    const hostIds = Array.from({ length: HOSTS }, (_, host) => `host-${host}`);
    await summarise(store, { hostIds, partitions, start: end - ofHours * HOUR, end });
  }
  const bytes = (await usedMemory()) - before;
  return { all: bytes / samplesIn(ofHours), chunks: (await memoryOfChunks()) / samplesIn(ofHours) };
}

function samplesIn(ofHours: number): number {
  return (HOSTS * METRICS * ofHours * HOUR) / STEP_SECONDS;
}

/** Waits until the store has read the new identity of the emptied Redis. */
async function untilItAnswers(store: MetricsStore): Promise<void> {
  while (!(await store.identity(true).catch(() => undefined))) await delay(10);
}

async function usedMemory(): Promise<number> {
  return Number(/used_memory:(\d+)/.exec(await client.info('memory'))?.[1]);
}

async function memoryOfChunks(): Promise<number> {
  let [seen, bytes] = [0, 0];
  for await (const page of client.scanStream({ match: 'monitor:chunks:*', count: 1_000 })) {
    for (const key of page as readonly string[])
      if (seen++ % SAMPLED === 0) bytes += SAMPLED * Number(await client.memory('USAGE', key));
  }
  return bytes;
}

async function printReads(): Promise<void> {
  const one = new MetricSelection([madeUpSchema.keys[METRICS >> 1] as string]);
  const reads: readonly (readonly [string, number, MetricSelection?, number?])[] = [
    ['1 hour of a host', 1, undefined, TARGETS.hourMs],
    ['1 day of a host', 24, undefined, TARGETS.dayMs],
    ['1 day of one metric', 24, one],
  ];
  for (const [name, ofHours, select, targetMs] of reads) {
    if (ofHours > hours) continue;
    const took: number[] = [];
    for (let host = 0; host < READS; host++) {
      const begunMs = performance.now();
      const { reports } = await packed.range(`host-${host}`, end - ofHours * HOUR, end, 100_000, select);
      took.push(performance.now() - begunMs);
      if (reports.length !== (ofHours * HOUR) / STEP_SECONDS) throw new Error(`${reports.length} were found`);
    }
    const median = took.toSorted((a, b) => a - b)[READS >> 1] as number;
    print(name, median, 'ms p50', 'target', targetMs);
    if (ofHours === 1 && victoria !== undefined) {
      const beside = await hourInPrometheus(end);
      if (beside !== undefined) print(name, median, 'ms p50', 'Prometheus', beside);
    }
  }
}

async function importInto(url: string, reports: readonly Report[]): Promise<void> {
  for (let from = 0; from < reports.length;) {
    const { hostId } = reports[from] as Report;
    const own = reports.slice(from, reports.findLastIndex((report) => report.hostId === hostId) + 1);
    from += own.length;
    const columns = own.map(valuesOf);
    const timestamps = own.map(({ timestamp }) => timestamp * 1_000);
    const lines = madeUpSchema.keys.map((name, i) => {
      const metric = { __name__: name.replace(/\{.*/, ''), series: name, host: hostId };
      return JSON.stringify({ metric, values: columns.map((values) => values[i]), timestamps });
    });
    const { ok, status } = await fetch(`${url}/api/v1/import`, { method: 'POST', body: lines.join('\n') });
    if (!ok) throw new Error(`VictoriaMetrics answers ${status}`);
  }
}

/** Returns the disk usage of VictoriaMetrics, including its index, after all parts are merged. */
async function mergedBytes(url: string): Promise<number> {
  await fetch(`${url}/internal/force_flush`);
  await fetch(`${url}/internal/force_merge`);
  for (let [last, same] = [0, 0]; ;) {
    await delay(1_000);
    const text = await (await fetch(`${url}/metrics`)).text();
    const sizes = [...text.matchAll(/^vm_data_size_bytes\{[^}]*\} (\S+)/gm)].map(([, bytes]) =>
      Number(bytes),
    );
    const bytes = sizes.reduce((sum, one) => sum + one, 0);
    same = bytes === last ? same + 1 : 0;
    if (same === 5) return bytes;
    last = bytes;
  }
}

function valuesOf({ values }: Report): number[] {
  return Array.from({ length: values.length / 8 }, (_, i) => values.readDoubleLE(8 * i));
}

function print(name: string, value: number, unit: string, against?: string, reference?: number): void {
  const ratio = reference === undefined ? {} : { against, ratio: round(value / reference) };
  console.log(JSON.stringify({ bench: 'history', name, value: round(value), unit, ...ratio }));
}

function round(value: number): number {
  return Number(value.toPrecision(3));
}
