/**
 * History blocks in a folder, in Redis and in S3, on the synthetic data of the benchmark `aged`.
 *
 * 1. One broker has the embedded store. Another has Redis, and two copies of it each get a bucket.
 * 2. Redis' memory is `used_memory` after sealing, which includes that of an empty server.
 * 3. CPU counts the broker, the gateway and Redis, but not the S3 server. The first pass runs each query once
 *    after a start, so it fetches every byte. cpu-comparison.ts then measures without result caches.
 * 4. For round trips, a proxy delays each response, and the broker restarts before each query. The count is
 *    an upper bound, because it includes the broker's background reads.
 * 5. The run fails unless all buckets return the same results, without a warning.
 *
 * usage: npm run bench -- buckets [all | load | cpu | round-trips] [--data FOLDER] [--hosts N] [--hours N]
 * `--data` keeps the loaded systems for later runs of the same day.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { stopAll } from '@ringwatch/testing';
import { startSeaweedFs } from '../../../tools/services/index.mjs';
import { cpuMsOf } from '../src/process-usage.ts';
import { describeRequest, send, type ApiRequest } from '../src/prometheus/api-client.ts';
import { required } from '../src/prometheus/reference-programs.ts';
import type { BucketSystem } from '../src/storage/bucket-system.ts';
import { DelayingProxy } from '../src/storage/delaying-proxy.ts';
import { turnOffSelfReports } from '../src/system.ts';
import { BucketData, type Stage } from './bucket-data.ts';
import { CpuComparison, type Target } from './cpu-comparison.ts';

/** Longer than the broker needs to send concurrent requests, and shorter than a slow read. */
const DELAY_MS = 700;
const BUCKETS = ['folder', 'redis', 's3'] as const;

const text = { type: 'string' } as const;
const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { data: text, hosts: text, hours: text },
});
const [part = 'all'] = positionals;
if (!['all', 'load', 'cpu', 'round-trips'].includes(part))
  throw new Error('the part must be all, load, cpu or round-trips');
const hosts = Number(flags.hosts ?? 12);
const hours = Number(flags.hours ?? 168);
if (!Number.isInteger(hosts) || !Number.isInteger(hours) || hosts < 1 || hours < 6)
  throw new Error('--hosts must be a whole number from 1, and --hours from 6');

turnOffSelfReports();
process.env['MALLOC_ARENA_MAX'] = '2'; // As in the launcher and the images.
const folder = resolve(flags.data ?? mkdtempSync(join(tmpdir(), 'ringwatch-buckets-')));
const data = new BucketData(folder, hosts, hours);
const s3 = await required(startSeaweedFs({ folder: join(folder, 'seaweedfs') }));
process.env['AWS_ACCESS_KEY_ID'] = s3.accessKeyId;
process.env['AWS_SECRET_ACCESS_KEY'] = s3.secretAccessKey;
const proxy = await DelayingProxy.start(s3.port);
const s3Document = { kind: 's3', endpoint: proxy.url, bucket: s3.bucket };

function print(name: string, value: number, unit: string, base?: readonly [Stage, number]): void {
  const comparison = base && { against: base[0], ratio: Number((value / base[1]).toPrecision(3)) };
  console.log(
    JSON.stringify({ bench: 'buckets', name, value: Number(value.toPrecision(3)), unit, ...comparison }),
  );
}

async function query(url: string, request: ApiRequest): Promise<void> {
  const { status, body } = await send(url, request);
  if (status !== 200 || body.warnings !== undefined)
    throw new Error(`${describeRequest(request)} is incomplete: ${body.error ?? body.warnings?.join('; ')}`);
}

/** The proxy has another port in each run. */
async function open(stage: Stage): Promise<BucketSystem> {
  const system = await data.open(stage);
  if (stage === 's3') await system.useBucket(s3Document);
  await system.settle({ hasBlocks: true });
  return system;
}

function printSizes(): void {
  const { stages } = data.progress;
  const windowsMb = (stages.windows?.redisBytes ?? NaN) / 1e6;
  for (const [stage, { redisBytes, blockBytes }] of Object.entries(stages)) {
    if (stage !== 'folder') print(`Redis memory: ${stage}`, redisBytes / 1e6, 'MB', ['windows', windowsMb]);
    if (stage !== 'windows') print(`blocks: ${stage}`, blockBytes / 1e6, 'MB');
  }
}

async function compareCpu(): Promise<void> {
  const systems = await Promise.all(BUCKETS.map(open));
  const targets = systems.map(({ url, writeUrl, pids }, i): Target => ({
    name: BUCKETS[i] as Stage,
    url,
    writeUrl,
    pids,
  }));
  const comparison = new CpuComparison('buckets', (number) => data.workload.requests(number));
  let folderMs: number | undefined;
  for (const { name, url, pids } of targets) {
    const usedMs = (): number => pids.reduce((sum, pid) => sum + cpuMsOf(pid), 0);
    const beforeMs = usedMs();
    for (const request of Object.values(data.workload.requests(0))) await query(url, request);
    const passMs = usedMs() - beforeMs;
    folderMs ??= passMs;
    print(`CPU, first pass: ${name}`, passMs, 'ms', ['folder', folderMs]);
  }
  for (const target of targets.slice(1)) await comparison.check(target, targets[0] as Target);
  print('equal results on all buckets', Object.keys(data.workload.requests(0)).length, 'queries');
  for (const target of targets) await comparison.warmUp(target);
  await comparison.compare(targets);
  await Promise.all(systems.map((system) => system.stop()));
}

async function countRoundTrips(): Promise<void> {
  const { start, end } = data.progress.size;
  const system = await open('s3');
  for (const [name, request] of Object.entries(data.workload.requests(0))) {
    if (!name.endsWith(`, ${(end - start) / 3_600} h`)) continue;
    await system.restartBroker();
    await proxy.untilQuiet();
    proxy.reset(DELAY_MS);
    const startMs = performance.now();
    await query(system.url, request);
    print(`latency with ${DELAY_MS} ms per request, ${name}`, performance.now() - startMs, 'ms');
    print(`sequential S3 round trips, ${name}`, proxy.roundTrips, 'round trips');
    print(`S3 requests, ${name}`, proxy.requests, 'requests');
    proxy.reset(0);
  }
  await system.stop();
}

try {
  await data.load('folder');
  await data.load('windows');
  await data.seal('redis', { kind: 'redis', storageCluster: 'main' });
  await data.seal('s3', s3Document);
  printSizes();
  if (part === 'all' || part === 'cpu') await compareCpu();
  if (part === 'all' || part === 'round-trips') await countRoundTrips();
} finally {
  await stopAll();
  await Promise.all([proxy.stop(), s3.stop()]);
  if (flags.data === undefined) rmSync(folder, { recursive: true, force: true });
}
