/**
 * Writes the data fixtures of a release: for each store, one after a clean stop and one after SIGKILL.
 *
 * usage: node src/upgrade/main.ts NAME CHECKOUT
 *
 * CHECKOUT is a checkout of release NAME in which the libraries are built and the apps are bundled.
 */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { stopAll } from '@ringwatch/testing';
import { startRedis } from '../../../../tools/services/index.mjs';
import { turnOffSelfReports } from '../system.ts';
import { writeReportBuffer, writeSampleBuffer } from './agent-buffers.ts';
import { saveFixture, shiftedClockEnv, type FixtureId } from './fixture.ts';
import { startReceivers } from './fixture-receivers.ts';
import * as samples from './fixture-reports.ts';
import { BUFFERED_HOST } from './fixture-series.ts';
import { writeLauncherRecords } from './launcher-records.ts';
import { dumpRedis, type RedisKey } from './redis-dump.ts';
import { ReleaseSystem } from './release-system.ts';
import { Version10Writer } from './version-10-writer.ts';
import { Version11Writer } from './version-11-writer.ts';
import { Version7Writer } from './version-7-writer.ts';
import { Version8Writer } from './version-8-writer.ts';
import { NOTIFIED_RECEIVER } from './version-9-state.ts';
import { Version9Writer } from './version-9-writer.ts';

const [release = '', checkoutPath] = process.argv.slice(2);
if (checkoutPath === undefined) throw new Error('usage: node src/upgrade/main.ts NAME CHECKOUT');
const checkout = resolve(checkoutPath);
const isSingleBroker = release === samples.SINGLE_BROKER_RELEASE;
const hasVersion7 = !samples.REPORTS_ONLY_RELEASES.includes(release);
const hasVersion8 = !samples.RELEASES_BEFORE_VERSION_8.includes(release);
const hasVersion9 = !samples.RELEASES_BEFORE_VERSION_9.includes(release);
const hasVersion10 = !samples.RELEASES_BEFORE_VERSION_10.includes(release);
const hasVersion11 = !samples.RELEASES_BEFORE_VERSION_11.includes(release);
const startedMs = Date.now();
const nowMs = (): number => samples.NOW * 1_000 + Date.now() - startedMs;
Object.assign(process.env, shiftedClockEnv(nowMs()));
turnOffSelfReports();
Object.assign(process.env, {
  RINGWATCH_ALERT_SERIES: 'true',
  RINGWATCH_STORAGE_DISCOVERY: 'false',
  RINGWATCH_PROCESS_NAME: 'fixture', // The default contains the machine's name.
});

/** Writes the history that only the store keeps, with both Redis codecs. Returns the deleted hosts. */
async function writeHistory(
  system: ReleaseSystem,
  writers: readonly ({ writeHistory(): Promise<void> } | undefined)[],
): Promise<string[]> {
  for (const hour of [0, 1] as const) {
    if (hour === 1) await system.stop('clean');
    await system.start(hour === 0 ? 'json' : 'columns');
    await system.send([
      ...samples.legacyReports(release, `stored-${hour}`, samples.NOW - 60),
      ...samples.controlCharacters(release, samples.NOW - 60 + hour),
    ]);
    // A broker summarizes only the windows that it flushes while it runs.
    if (isSingleBroker) await system.send(samples.history(hour).map(samples.withLateFlag));
  }
  if (isSingleBroker) {
    await system.truncateLog();
    return [];
  }
  await system.send([...samples.history(0), ...samples.history(1)]);
  await system.post([{ hostId: 'deleted', timestamp: samples.NOW - 60, metrics: { up: 1 } }], 1);
  await system.deleteHost('deleted');
  for (const writer of writers) await writer?.writeHistory();
  await system.truncateLog();
  await system.waitForSummaries();
  return ['deleted'];
}

async function writeFixtures(store: FixtureId['store'], redisUrl?: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-fixture-'));
  const data = join(folder, 'live');
  const staged = join(folder, 'data');
  const receivers = hasVersion9 ? await startReceivers(folder, { [NOTIFIED_RECEIVER]: '1s' }) : undefined;
  const system = new ReleaseSystem({
    checkout,
    isSingleBroker,
    hasBrokerNames: hasVersion8,
    data,
    redisUrl,
    receiversFile: receivers?.file,
  });
  const writer7 = hasVersion7 ? new Version7Writer(system, nowMs) : undefined;
  const writer8 = hasVersion8 ? new Version8Writer(system) : undefined;
  const writer9 = hasVersion9 ? new Version9Writer(system, store) : undefined;
  const writer10 = hasVersion10 ? new Version10Writer(system) : undefined;
  const writer11 = hasVersion11 ? new Version11Writer(system, store) : undefined;
  const absentHosts = await writeHistory(system, [writer7, writer8, writer9, writer10, writer11]);
  const dump = async (): Promise<RedisKey[]> => (redisUrl === undefined ? [] : dumpRedis(redisUrl));
  for (const [round, stop] of (['clean', 'killed'] as const).entries()) {
    if (round > 0) await system.start('json');
    const documents = await system.documents();
    await writer8?.recordState();
    const version10 = await writer10?.recordState(round);
    await writer9?.recordState(round);
    // Release 529322a flushes within milliseconds. Its store is captured before the last reports, so that
    // the fixture is that of a broker killed between the acknowledgement and the flush.
    const isUnflushed = isSingleBroker && stop === 'killed';
    await sleep(1_000);
    const earlyDump = isUnflushed ? await dump() : undefined;
    const liveStore = join(data, 'broker', 'store');
    const earlyStore = join(folder, 'store');
    if (isUnflushed && store === 'embedded') cpSync(liveStore, earlyStore, { recursive: true });
    const { accepted, refused } = samples.refusals(round);
    await system.send([
      ...samples.tail(round),
      ...accepted,
      ...samples.legacyReports(release, `logged-${round}`, samples.NOW),
    ]);
    await system.post(refused, 0);
    const version7 = await writer7?.finishRound(round);
    const version8 = await writer8?.finishRound(round);
    const version11 = await writer11?.finishRound(round);
    const version9 = await writer9?.finishRound();
    await system.stop(stop);
    rmSync(staged, { recursive: true, force: true });
    cpSync(data, staged, { recursive: true });
    if (isUnflushed && store === 'embedded')
      cpSync(earlyStore, join(staged, 'broker', 'store'), { recursive: true });
    const agent = { checkout, data: staged, stop, nowMs };
    const unsent = samples.buffered(release).map(({ sent }) => sent);
    await writeReportBuffer(agent, unsent);
    if (version7 !== undefined) await writeSampleBuffer(agent, BUFFERED_HOST, version7.buffered);
    if (hasVersion11) await writeLauncherRecords({ checkout, data: staged, stop, redisUrl });
    const buffered = samples.buffered(release).map(({ expected }) => expected);
    const { acknowledged } = system;
    const redis = earlyDump ?? (await dump());
    saveFixture({ release, store, stop }, folder, {
      stoppedAtMs: nowMs(),
      acknowledged,
      buffered,
      absentHosts,
      documents,
      redis,
      version7,
      version8,
      version9,
      version10,
      version11,
    });
    console.log(`${release} ${store} ${stop}: ${acknowledged.length} reports, ${redis.length} Redis keys`);
  }
  receivers?.close();
  rmSync(folder, { recursive: true });
}

const redis = await startRedis();
if (redis.reason !== undefined) throw new Error(redis.reason);
try {
  await Promise.all([writeFixtures('embedded'), writeFixtures('redis', redis.url)]);
} finally {
  await stopAll();
  await redis.stop();
}
