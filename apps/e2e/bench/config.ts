/**
 * Measures a family of table routes on real Consul and Redis.
 *
 * - The median latency of a create in an empty family and in a nearly full one.
 * - The time from the start of a write until the last reader process has it, and the bytes that a reader
 *   receives per change, background traffic included. The baseline is Consul's own watch: a blocking query on
 *   the prefix of the family. Each kind of reader runs alone.
 *
 * usage: npm run bench -- config [routes, default 10000] [readers, default 20] [changes, default 20]
 */
import { fork, type ChildProcess } from 'node:child_process';
import { on, once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { startConsul, startRedis } from '../../../tools/services/index.mjs';
import { appMain, turnOffSelfReports } from '../src/system.ts';
import type { ReaderMessage, ReaderOptions } from './config-reader.ts';
import { percentile } from './live-system.ts';

const EXIT_USAGE = 64;
const ROUTES_MAX = 10_000;
const CREATES = 50;
const CREATE_PAUSE_MS = 20;
/** Lets the work that follows a change, such as snapshots, end before the next change. */
const CHANGE_PAUSE_MS = 1_000;
const SETTLE_MS = 3_000;
/** The start of the readers is over when none receives this much in this time. */
const STARTED_BYTES = 100_000;
const STARTED_MS = 8_000;
const WAIT_MS_MAX = 180_000;
const BYTES_TARGET = 10_000;

const [routes = ROUTES_MAX, readers = 20, changes = 20] = process.argv.slice(2).map(Number);
const isCounts = [routes, readers, changes].every((count) => Number.isInteger(count) && count > 0);
if (!isCounts || routes <= 2 * CREATES || routes > ROUTES_MAX) {
  console.error(
    `usage: npm run bench -- config [ROUTES, ${2 * CREATES + 1} to ${ROUTES_MAX}] [READERS] [CHANGES]`,
  );
  process.exit(EXIT_USAGE);
}

const keyOf = (index: number): string => `system.table_${index}`;
const routeOf = (measurement: string): object => ({ storageID: 'main', db: 'system', measurement });
const nowMs = (): number => Number(process.hrtime.bigint()) / 1e6;

function print(name: string, value: number, unit: string, against?: number): void {
  const round = (number: number): number => Number(number.toPrecision(3));
  const compared = against === undefined ? {} : { against: round(against), ratio: round(value / against) };
  console.log(JSON.stringify({ bench: 'config', name, value: round(value), unit, ...compared }));
}

async function request(sync: ChildApp, method: string, path: string, body: object): Promise<void> {
  const init = { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  const response = await fetch(`${sync.http}/api/v1/${path}`, init);
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path} failed with status ${response.status}: ${text}`);
}

function putRoute(sync: ChildApp, index: number, measurement: string): Promise<void> {
  return request(sync, 'PUT', `config/query-routes/${keyOf(index)}`, routeOf(measurement));
}

/** Returns the median latency of creating the routes from `first` on. */
async function measureCreates(sync: ChildApp, first: number): Promise<number> {
  const latencies: number[] = [];
  for (let index = first; index < first + CREATES; index++) {
    const startMs = nowMs();
    await putRoute(sync, index, 'created');
    latencies.push(nowMs() - startMs);
    await sleep(CREATE_PAUSE_MS);
  }
  return percentile(latencies, 0.5);
}

async function fillFamily(sync: ChildApp): Promise<void> {
  // Updates of one route warm up the write path and leave the family nearly empty.
  for (let round = 0; round < 2 * CREATES; round++) await putRoute(sync, 0, `warm-${round}`);
  const emptyMs = await measureCreates(sync, 1);
  const bulk = Array.from({ length: routes - 2 * CREATES - 1 }, (_, index) => ({
    family: 'query-routes',
    key: keyOf(CREATES + 1 + index),
    version: '0-0',
    value: routeOf(`applied-${index}`),
  }));
  const startMs = nowMs();
  await request(sync, 'POST', 'apply', { changes: bulk });
  print(`apply of ${bulk.length} routes`, nowMs() - startMs, 'ms');
  await sleep(SETTLE_MS);
  const fullMs = await measureCreates(sync, routes - CREATES);
  print(`create among ${routes} routes, against an empty family, median`, fullMs, 'ms', emptyMs);
}

/** Resolves with the next message of a reader that `isWanted`. */
async function nextMessage(
  child: ChildProcess,
  isWanted: (message: ReaderMessage) => boolean,
): Promise<ReaderMessage> {
  const options = { signal: AbortSignal.timeout(WAIT_MS_MAX), close: ['exit'] };
  for await (const [message] of on(child, 'message', options) as AsyncIterable<[ReaderMessage]>)
    if (isWanted(message)) return message;
  throw new Error(`the reader process ${child.pid} exited before it sent the expected message`);
}

interface Propagation {
  readonly medianMs: number;
  readonly worstMs: number;
  /** The mean per change, of the reader that received the most. */
  readonly bytes: number;
}

async function measureChanges(sync: ChildApp, children: readonly ChildProcess[]): Promise<Propagation> {
  const receivedBytes = (): Promise<ReaderMessage[]> => {
    for (const child of children) child.send('bytes');
    return Promise.all(children.map((child) => nextMessage(child, ({ event }) => event === 'bytes')));
  };
  await Promise.all(children.map((child) => nextMessage(child, ({ event }) => event === 'loaded')));
  // A reader is loaded as soon as one source has responded, while its listing of the other may still run.
  let before = await receivedBytes();
  for (let isListing = true; isListing;) {
    const earlier = before;
    await sleep(STARTED_MS);
    before = await receivedBytes();
    isListing = before.some(({ bytes }, index) => bytes - (earlier[index]?.bytes ?? 0) > STARTED_BYTES);
  }
  const latencies: number[] = [];
  for (let change = 0; change < changes; change++) {
    const startMs = nowMs();
    const marker = `changed-${startMs}`;
    const arrivals = children.map((child) => nextMessage(child, ({ measurement }) => measurement === marker));
    const [arrived] = await Promise.all([Promise.all(arrivals), putRoute(sync, change % routes, marker)]);
    latencies.push(Math.max(...arrived.map(({ atMs }) => atMs)) - startMs);
    await sleep(CHANGE_PAUSE_MS);
  }
  const bytes = (await receivedBytes()).map((after, index) => after.bytes - (before[index]?.bytes ?? 0));
  const worstMs = Math.max(...latencies);
  return { medianMs: percentile(latencies, 0.5), worstMs, bytes: Math.max(...bytes) / changes };
}

async function measureReaders(sync: ChildApp, sources: ReaderOptions['sources']): Promise<Propagation> {
  const children = Array.from({ length: readers }, () => {
    const options: ReaderOptions = { sources, routes, folder: mkdtempSync(join(folder, 'reader-')) };
    return fork(new URL('config-reader.ts', import.meta.url), [JSON.stringify(options)]);
  });
  const exits = Promise.allSettled(children.map((child) => once(child, 'exit')));
  try {
    return await measureChanges(sync, children);
  } finally {
    for (const child of children) child.kill('SIGKILL');
    await exits;
  }
}

async function run(consulUrl: string, redisUrl: string): Promise<void> {
  const args = ['--http-port', '0', '--grpc-port', '0', '--data-dir', join(folder, 'config-sync')];
  args.push('--consul-url', consulUrl, '--redis-url', redisUrl);
  const sync = await ChildApp.start({ main: appMain('config-sync'), args });
  await request(sync, 'PUT', 'config/query-storages/main', { type: 'influxdb', address: sync.http });
  await fillFamily(sync);
  const baseline = await measureReaders(sync, { watchUrl: consulUrl });
  print("Consul's watch: bytes per reader and change", baseline.bytes, 'B');
  const kinds = [
    { name: 'dual', mode: 'dual', sources: { consulUrl, redisUrl } },
    { name: 'without Redis', mode: 'dual', sources: { consulUrl } },
    { name: 'redis-first', mode: 'redis-first', sources: { consulUrl, redisUrl } },
  ];
  for (const { name, mode, sources } of kinds) {
    await request(sync, 'PUT', 'mode', { mode, force: true });
    const { medianMs, worstMs, bytes } = await measureReaders(sync, sources);
    const subject = `${name}: change at all ${readers} readers, against Consul's watch`;
    print(`${subject}, median`, medianMs, 'ms', baseline.medianMs);
    print(`${subject}, maximum`, worstMs, 'ms', baseline.worstMs);
    print(`${name}: bytes per reader and change, against the limit`, bytes, 'B', BYTES_TARGET);
  }
}

turnOffSelfReports();
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-config-'));
const [consul, redis] = await Promise.all([startConsul(), startRedis()]);
try {
  if (consul.reason !== undefined) throw new Error(consul.reason);
  if (redis.reason !== undefined) throw new Error(redis.reason);
  await run(consul.url, redis.url);
} finally {
  await stopAll();
  for (const server of [consul, redis]) if (server.reason === undefined) await server.stop();
  rmSync(folder, { recursive: true, force: true });
}
