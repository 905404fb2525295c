/** The data of each release gives the same results before, during and after its conversion into blocks. */
import { cpSync, readFileSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { EmbeddedStore } from '@ringwatch/metrics-store';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { askRedis, startRedisCluster, type Server } from '../../../../tools/services/index.mjs';
import { BrokerReader } from '../ageing/broker-reader.ts';
import { checkHours, checkReports, checkSamples } from '../ageing/fleet-checks.ts';
import { FleetFeed } from '../ageing/fleet-feed.ts';
import { DAY_MS, FleetModel, HOUR_MS } from '../ageing/fleet-model.ts';
import { measureSteadyStore, measureStore } from '../ageing/store-usage.ts';
import { confirmClock } from '../confirm-clock.ts';
import { SmallDisk } from '../durability/failing-disk.ts';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { ringwatch } from '../query/guarded-system.ts';
import { required } from '../required-server.ts';
import { scrape } from '../scrape.ts';
import { expireRawReports, listKeys } from '../storage/redis-keys.ts';
import { shiftedClockEnv, type Fixture } from './fixture.ts';
import {
  HISTORY_START,
  RELEASES_BEFORE_VERSION_11,
  RELEASES_BEFORE_VERSION_8,
  REPORTS_ONLY_RELEASES,
  SINGLE_BROKER_RELEASE,
} from './fixture-reports.ts';
import { connect, expectAcknowledged, expectBuffered, expectSummaries, openFixture } from './read-back.ts';
import { expectRecordedQueries, expectSamples } from './version-7-read-back.ts';
import { expectLongSeries, expectRollups } from './version-8-read-back.ts';
import { ARCHIVED_HOURS, BUILT_HOURS } from './version-8-series.ts';

const WAIT = { timeout: 180_000, interval: 200 };
const TEST = { timeout: 900_000 };
/** All windows have settled by then, and a broker that is more than a day behind logs its progress. */
const DOWNTIME_MS = 2 * DAY_MS;
/** All windows have settled by then, and the agent's buffer is not too old to deliver. */
const SETTLED_MS = 5 * HOUR_MS;
/** A fixture alone converts within a second, so its store receives these hours too. */
const ADDED = { startMs: HISTORY_START * 1_000 - 20 * HOUR_MS, endMs: HISTORY_START * 1_000 };
const MIB = 2 ** 20;

interface Upgraded extends Fixture {
  readonly release: string;
  readonly server: Server | undefined;
  /** The data folder of the broker that the test observes. */
  readonly dataDir: string;
  readonly added: FleetModel | undefined;
  /** The size of that broker's store with the added hours, before the conversion. */
  readonly storeBytes: number;
}

afterEach(stopLaunchers);

function start({ data, release }: Pick<Upgraded, 'data' | 'release'>): Promise<Launched> {
  return launch('--data', data, ...(release === SINGLE_BROKER_RELEASE ? ['--brokers', '1'] : []));
}

function grpcOf(system: Launched): string {
  return /^ +broker .* gRPC (\S+)/m.exec(system.output())?.[1] as string;
}

async function upgrade(release: string): Promise<Upgraded> {
  const fixture = { ...(await openFixture({ release, store: 'embedded', stop: 'clean' })), release };
  let added: FleetModel | undefined;
  let storeBytes = 0;
  if (release !== SINGLE_BROKER_RELEASE) {
    const isReportsOnly = REPORTS_ONLY_RELEASES.includes(release);
    // The store must be large beside the few MB by which its database file grows and shrinks at a time.
    const hosts = isReportsOnly ? 30 : 6;
    added = new FleetModel({ startMs: ADDED.startMs, hosts, gauges: 100, isReportsOnly });
    storeBytes = await addWindows({ ...fixture, added });
  } else skipDowntime(fixture);
  return { ...fixture, added, storeBytes, dataDir: join(fixture.data, 'broker') };
}

function skipDowntime({ stoppedAtMs }: Fixture) {
  for (const [name, value] of Object.entries(shiftedClockEnv(stoppedAtMs + DOWNTIME_MS)))
    vi.stubEnv(name, value);
}

/** Adds history that stays in windows, because no block fits on its disk. Returns the size of the store. */
async function addWindows(
  fixture: Fixture & Pick<Upgraded, 'release' | 'server'> & { readonly added: FleetModel },
) {
  const dataDir = join(fixture.data, 'broker');
  const disk = new SmallDisk(join(dataDir, 'store', 'blocks'), 1);
  try {
    disk.fill(0);
    const system = await start(fixture);
    await expectBuffered(connect(grpcOf(system)), fixture);
    if (fixture.version7 !== undefined) await expectSamples(connect(grpcOf(system)), fixture.version7);
    await new FleetFeed(fixture.added).sendUntil({ http: system.broker }, ADDED.endMs);
    await system.stop();
    skipDowntime(fixture);
    // The added hours reach the store, and get their window summaries, only now.
    const later = await start(fixture);
    await expectWhole(later, fixture);
    expect(await readProgress(later)).toMatchObject({ blockBytes: 0 });
    return (await measureSteadyStore(dataDir)).totalBytes;
  } finally {
    await stopLaunchers();
    disk.unmount();
  }
}

async function expectWhole(
  system: Launched,
  upgraded: Omit<Upgraded, 'dataDir' | 'storeBytes'>,
  isMoved = false,
) {
  const { release, version7, version8, added } = upgraded;
  const broker = connect(grpcOf(system));
  await expectAcknowledged(broker, upgraded);
  // The summaries of a partition stay behind in a move.
  await expectSummaries(broker, upgraded, release === SINGLE_BROKER_RELEASE || isMoved ? undefined : 'hours');
  if (version7 !== undefined) {
    await expectSamples(broker, version7);
    await expectRecordedQueries(`${system.url}prometheus`, version7);
  }
  if (version8 !== undefined) {
    await expectLongSeries(broker, version8);
    await expectRollups(broker, ARCHIVED_HOURS);
    await expectRollups(broker, BUILT_HOURS, upgraded.server === undefined ? false : 'unknown');
  }
  if (added === undefined) return;
  await BrokerReader.with({ grpc: grpcOf(system) }, async (reader) => {
    const oldest = { ...ADDED, endMs: ADDED.startMs + HOUR_MS / 2 };
    await checkHours(reader, added, ADDED);
    await checkSamples(reader, added, oldest);
    await checkReports(reader, added, oldest);
  });
}

async function readProgress({ broker }: Launched) {
  const names = ['history_block_bytes', 'sealing_backlog_seconds', 'sealing_failing', 'store_evicting'];
  const values = await scrape(broker, ...names.map((name) => `ringwatch_${name}`));
  const [blockBytes = 0, backlogSeconds = 0, failing, evicting] = values;
  return { blockBytes, backlogSeconds, failing, evicting, isDone: blockBytes > 0 && backlogSeconds === 0 };
}

/** Calls `look` every few milliseconds, until the end of the test. */
function watch(look: () => void) {
  const timer = setInterval(look, 5);
  onTestFinished(() => clearInterval(timer));
}

/** Kills all processes as soon as the observed broker has written a raw block. */
async function killAtFirstBlock(system: Launched, { dataDir }: Upgraded) {
  const pids = await system.children();
  await vi.waitUntil(() => measureStore(dataDir).rawBlocks.length > 0, { ...WAIT, interval: 2 });
  for (const pid of pids) process.kill(pid, 'SIGKILL');
  await system.stop();
}

async function hasWindows({ dataDir, folder }: Upgraded) {
  const copy = join(folder, 'copy');
  cpSync(join(dataDir, 'store'), copy, { recursive: true });
  const store = await EmbeddedStore.open({ folder: copy });
  const { oldestWindow } = store.parts.tables;
  await store.close();
  return oldestWindow < HISTORY_START + 2 * 3_600;
}

// Only root can mount a disk.
const rootTest = test.skipIf(process.getuid?.() !== 0);

rootTest.each(['0.2.0', ...RELEASES_BEFORE_VERSION_8])(
  'the history of %s converts, despite a kill',
  TEST,
  async (release) => {
    const upgraded = await upgrade(release);
    const { dataDir, added, storeBytes } = upgraded;
    expect(measureStore(dataDir).rawBlocks).toEqual([]);
    let peakBytes = 0;
    watch(() => (peakBytes = Math.max(peakBytes, measureStore(dataDir).totalBytes)));
    await killAtFirstBlock(await start(upgraded), upgraded);
    expect(await hasWindows(upgraded)).toBe(true);

    const system = await start(upgraded);
    const backlogs: number[] = [];
    const conversion = { isDone: false };
    const follow = async () => {
      await expect
        .poll(async () => {
          const progress = await readProgress(system);
          backlogs.push(progress.backlogSeconds);
          return progress.isDone;
        }, WAIT)
        .toBe(true);
    };
    const following = follow().finally(() => (conversion.isDone = true));
    while (!conversion.isDone) await expectWhole(system, upgraded);
    await following;
    await expectWhole(system, upgraded);
    const log = ['broker.log.1', 'broker.log'].map((name) => readFileSync(join(upgraded.data, name), 'utf8'));
    expect(log.join('')).toMatch(/"percent":\d+,"msg":"converting history into blocks"/);
    expect(backlogs).toEqual(backlogs.toSorted((a, b) => b - a));
    if (added === undefined) return;
    // The added values are random, so their blocks are no smaller than their windows.
    const measureDatabase = () => statSync(join(dataDir, 'store', 'data.mdb')).size;
    await expect.poll(measureDatabase, WAIT).toBeLessThan(storeBytes / 2);
    expect(peakBytes).toBeLessThan(2 * storeBytes);
    await expectWhole(system, upgraded);
  },
);

rootTest('a conversion pauses on a short disk, and evicts nothing', TEST, async () => {
  const upgraded = await upgrade('0.2.0');
  const store = join(upgraded.dataDir, 'store');
  const original = join(upgraded.folder, 'store');
  renameSync(store, original);
  const disk = new SmallDisk(store, 128);
  try {
    cpSync(original, store, { recursive: true });
    disk.fill(16 * MIB);
    const system = await start(upgraded);
    await expect.poll(() => readProgress(system), WAIT).toMatchObject({ failing: 1 });
    await expectWhole(system, upgraded);
    const paused = await readProgress(system);
    expect(paused).toMatchObject({ blockBytes: 0, failing: 1, evicting: 0 });
    expect(paused.backlogSeconds).toBeGreaterThan(DOWNTIME_MS / 1_000);
    const log = readFileSync(join(upgraded.data, 'broker.log'), 'utf8');
    expect(log).toMatch(/cannot write a history block in .*: free more than \d+ bytes/);
    disk.makeRoom();
    await expect
      .poll(() => readProgress(system), WAIT)
      .toMatchObject({ isDone: true, failing: 0, evicting: 0 });
    await expectWhole(system, upgraded);
  } finally {
    await stopLaunchers();
    disk.unmount();
  }
});

/** The fixtures have standalone servers. This is the manual's move, which copies windows as they are. */
async function moveToCluster({ broker }: Launched, { data }: Fixture, from: Server) {
  const cluster = await required(startRedisCluster({ replicas: 0 }));
  onTestFinished(() => cluster.stop());
  const run = async (...words: string[]) => (await ringwatch('--data', data, ...words)).stdout;
  const addresses = cluster.servers.map(({ url }) => new URL(url).host);
  await run(
    'config',
    'put',
    'storage-clusters/next',
    '--value',
    JSON.stringify({ mode: 'cluster', addresses }),
  );
  const { documents } = JSON.parse(await run('config', 'list', 'routes', '--json')) as {
    documents: { key: string }[];
  };
  for (const { key } of documents) await run('config', 'set', `routes/${key}`, 'storageCluster=next');
  await run('config', 'set', 'routes/all', 'hosts=*', 'storageCluster=next', '--wait');
  await confirmClock(broker);
  await expireRawReports(from);
  await run('store', 'move', '--from', from.url, '--to', cluster.url, '--cluster', 'next');
  return cluster.servers;
}

const REDIS_CASES = ['0.5.0', ...RELEASES_BEFORE_VERSION_11].flatMap((release) =>
  ['server', 'Cluster'].map((mode) => [mode, release] as const),
);

test.each(REDIS_CASES)('the Redis %s of %s converts once it is fit', TEST, async (mode, release) => {
  const fixture = await openFixture({ release, store: 'redis', stop: 'clean' }, SETTLED_MS);
  const server = fixture.server as Server;
  const upgraded = { ...fixture, release, added: undefined };
  const system = await launch('--data', fixture.data, '--redis', server.url);
  await expectWhole(system, upgraded);
  const servers = mode === 'Cluster' ? await moveToCluster(system, fixture, server) : [server];
  const listOldChunks = async () =>
    (await Promise.all(servers.map((one) => listKeys(one, 'chunks'))))
      .flat()
      .filter((key) => Number(key.split(':').at(-1)) < fixture.stoppedAtMs / 1_000);
  // The first release wrote only raw reports. Its chunks appear when the log is flushed.
  expect((await listOldChunks()).length).toBeGreaterThanOrEqual(release === SINGLE_BROKER_RELEASE ? 0 : 1);
  for (const { port } of servers) await askRedis(port, 'config', 'set', 'appendonly', 'yes');
  const untilMs = performance.now() + WAIT.timeout;
  while ((await listOldChunks()).length > 0 && performance.now() < untilMs)
    await expectWhole(system, upgraded, mode === 'Cluster');
  expect(await listOldChunks()).toEqual([]);
  await expectWhole(system, upgraded, mode === 'Cluster');
});
