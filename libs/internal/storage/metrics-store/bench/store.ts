/**
 * Measures Redis writes and reads without a broker. The baseline is `redis-cli --pipe` with exactly the
 * bytes that the store sends, against the same server in the same round.
 *
 * Identical concurrent reads share one result, so reads of one host and of different hosts are both measured.
 *
 * usage: npm run bench -- store [reports a round, default 50000] [rounds, default 5]
 */
import { spawn } from 'node:child_process';
import { connect, createServer, type AddressInfo } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { RedisStore } from '@ringwatch/metrics-store';
import { startRedis } from '../../../../../tools/services/index.mjs';

const METRICS = 50;
const HOSTS = 1_000;
const BATCH = 100;
const IN_FLIGHT = 4;
const READ_SECONDS = 15 * 60;
const READ_EVERY_SECONDS = 10;
const READS_IN_FLIGHT = 100;
const READS = 1_000;
const PIPE_TARGET = 0.7;
const READ_TARGET_MS = 5;

const count = Number(process.argv[2] ?? 50_000);
const rounds = Number(process.argv[3] ?? 5);
const schema = schemaOf(Array.from({ length: METRICS }, (_, i) => `metric_${i}_total`));
const nowMs = Date.now();
const options = { retentionMs: 15 * 60_000, nowMs };

function reportOf(host: number, timestamp: number): Report {
  const values = packValues(schema.keys.map((_, i) => (host * 31 + i * 7 + timestamp) % 100_000));
  return {
    hostId: `host-${host}`,
    timestamp,
    intervalMs: 1_000,
    labels: undefined,
    schema,
    values,
    late: false,
  };
}

const server = await startRedis();
if (server.reason !== undefined) throw new Error(server.reason);
const { port } = server;
const recorder = await recordingProxy(port);
const store = new RedisStore({ url: `redis://127.0.0.1:${port}` });
const recorded = new RedisStore({ url: `redis://127.0.0.1:${recorder.port}` });
for (const each of [store, recorded]) while (!(await each.identity().catch(() => undefined))) await delay(10);

const batches = Array.from({ length: Math.ceil(count / BATCH) }, (_, batch) =>
  Array.from({ length: BATCH }, (__, i) => {
    const n = batch * BATCH + i;
    return reportOf(n % HOSTS, nowMs / 1_000 - Math.floor(n / HOSTS) / 1_000);
  }),
);

recorder.begin();
await writeAll(recorded);
const bytes = recorder.end();
const rates: number[] = [];
const ratios: number[] = [];
const pipes: number[] = [];
for (let round = 0; round < rounds; round++) {
  await emptied();
  const rate = await timed(() => writeAll(store));
  await emptied();
  const piped = await timed(() => pipe(bytes));
  rates.push(rate);
  pipes.push(piped);
  ratios.push(rate / piped);
}
print('the same bytes by redis-cli --pipe', median(pipes), 'reports/s', 'itself', 1);
print('write, JSON', median(rates), 'reports/s', 'redis-cli --pipe', median(ratios));
console.error(`store: the target is ${PIPE_TARGET} of the baseline`);

const times = Array.from(
  { length: READ_SECONDS / READ_EVERY_SECONDS },
  (_, i) => Math.floor(nowMs / 1_000) - i * READ_EVERY_SECONDS,
);
await emptied();
for (let host = 0; host < READS_IN_FLIGHT; host++)
  await store.write(
    times.map((time) => reportOf(host, time)),
    options,
  );
const oneHost = await readAll(() => 0);
const target = `${READ_TARGET_MS} ms`;
print('15 min of one host, 100 reads in flight', oneHost, 'ms p50', target, oneHost / READ_TARGET_MS);
const eachAnother = await readAll((reader) => reader);
print('the same of a host each', eachAnother, 'ms p50', 'one host', eachAnother / oneHost);
await Promise.all([store.close(), recorded.close()]);
await server.stop();
process.exit(0);

/** Returns the median read latency in milliseconds. */
async function readAll(hostOf: (reader: number) => number): Promise<number> {
  const took: number[] = [];
  let left = READS;
  const readers = Array.from({ length: READS_IN_FLIGHT }, async (_, reader) => {
    while (left-- > 0) {
      const begunMs = performance.now();
      const { reports } = await store.range(`host-${hostOf(reader)}`, 0, nowMs, 1_000);
      if (reports.length < times.length - 1) throw new Error(`${reports.length} reports were found`);
      took.push(performance.now() - begunMs);
    }
  });
  await Promise.all(readers);
  return median(took);
}

async function writeAll(into: RedisStore): Promise<void> {
  let next = 0;
  const sender = async (): Promise<void> => {
    for (let batch = batches[next++]; batch !== undefined; batch = batches[next++])
      await into.write(batch, options);
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, sender));
}

/** Returns the throughput in reports per second. */
async function timed(work: () => Promise<void>): Promise<number> {
  const begunMs = performance.now();
  await work();
  return (batches.length * BATCH * 1_000) / (performance.now() - begunMs);
}

function pipe(data: readonly Buffer[]): Promise<void> {
  const client = spawn('redis-cli', ['-p', String(port), '--pipe'], { stdio: ['pipe', 'ignore', 'inherit'] });
  for (const chunk of data) client.stdin.write(chunk);
  client.stdin.end();
  return new Promise((resolve, reject) => {
    client.on('error', reject);
    client.on('close', () => resolve());
  });
}

function emptied(): Promise<void> {
  return pipe([Buffer.from('FLUSHALL\r\n')]);
}

interface Recorder {
  readonly port: number;
  readonly begin: () => void;
  readonly end: () => Buffer[];
}

/** Starts a proxy to port `to` that records the bytes sent to the server. */
async function recordingProxy(to: number): Promise<Recorder> {
  // Recorded per connection, because the store has a second one for health checks.
  const sent: Buffer[][] = [];
  const proxy = createServer((client) => {
    const upstream = connect(to, '127.0.0.1');
    const own: Buffer[] = [];
    sent.push(own);
    client.on('data', (chunk: Buffer) => own.push(chunk));
    client.pipe(upstream).pipe(client);
    for (const socket of [client, upstream]) socket.on('error', () => undefined);
  });
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  return {
    port: (proxy.address() as AddressInfo).port,
    begin: () => {
      for (const own of sent) own.length = 0;
    },
    end: () => sent.toSorted((a, b) => b.length - a.length)[0] ?? [],
  };
}

function median(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length / 2)] ?? 0;
}

function print(name: string, value: number, unit: string, against: string, ratio: number): void {
  const rounded = (number: number): number => Number(number.toPrecision(4));
  console.log(
    JSON.stringify({ bench: 'store', name, value: rounded(value), unit, against, ratio: rounded(ratio) }),
  );
}
