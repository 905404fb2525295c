/** The moves of docs/operations/storage.md, by its commands. Each kills one process. */
import assert from 'node:assert/strict';
import { basename, dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Cluster } from '@ringwatch/contracts';
import { ChildApp } from '@ringwatch/testing';
import {
  askRedis,
  freePort,
  startConsul,
  startRedisCluster,
  startRedisSentinel,
  startSeaweedFs,
  type ServerGroup,
} from '../../../../../tools/services/index.mjs';
import { BrokerReader } from '../../ageing/broker-reader.ts';
import { waitForBlocks } from '../../ageing/fleet-checks.ts';
import { HOUR_MS } from '../../ageing/fleet-model.ts';
import { clusterAt, settled } from '../../cluster/cluster-state.ts';
import { request } from '../../json-request.ts';
import { scrape } from '../../scrape.ts';
import { appMain } from '../../system.ts';
import { until } from '../../until.ts';
import { LaunchedSystem, type LaunchedApp } from '../launched-system.ts';
import { primariesOf } from '../redis-groups.ts';
import type { Trial } from '../trial.ts';
import { PERSISTENT } from '../trial-servers.ts';
import { checkWrites } from '../write-audit.ts';
import { checkSeededHistory } from './checks.ts';
import type { Seed } from './seed.ts';

/** The manual requires an append-only file. */
/** Slow enough that a kill interrupts the copy. */
const SLOW_COPY_BYTES_PER_SECOND = 20_000;
/** The launcher restarts no broker, so the system restarts this long after a kill. */
const OUTAGE_MS = 10_000;
const CLOSELY = { intervalMs: 100 };
const PATIENTLY = { intervalMs: 2_000, timeoutMs: 600_000 };
/** History of this age has been sealed. */
export const SETTLED_MS = 3 * HOUR_MS;

export interface Journey {
  readonly trial: Trial;
  readonly system: LaunchedSystem;
  readonly seed: Seed;
  /** The timestamps of the acknowledged rounds. */
  readonly timesMs: readonly number[];
  /** Waits for `ringwatch health`, and checks all results. */
  readonly check: (step: string, furtherBrokers?: readonly ChildApp[]) => Promise<void>;
}

export async function growToThreeBrokers({ system, check }: Journey): Promise<void> {
  await system.run('moves', 'rate', String(SLOW_COPY_BYTES_PER_SECOND));
  await system.useOtherPorts();
  await system.start('--brokers', '3');
  await system.killWhen('broker-3', async () => {
    const { members, load } = (await request(
      `${system.firstBroker.url}/api/v1/cluster?load=true`,
    )) as Cluster;
    const member = members.find(({ name }) => name === 'broker-3');
    const replicas = load?.brokers.find(({ id }) => id === member?.id)?.replicas ?? [];
    return member?.lacksUntil !== undefined && replicas.some(({ historyBytes }) => historyBytes > 0);
  });
  await delay(OUTAGE_MS);
  await system.start();
  await system.run('moves', 'rate', '0');
  await check('three brokers, of which one was killed while it copied history');
}

export async function moveToConsul({ trial, system, check }: Journey): Promise<void> {
  const consul = await trial.own(startConsul());
  const hasKey = async (path: string): Promise<boolean> => {
    const response = await fetch(`${consul.url}/v1/kv/ringwatch/${path}`);
    await response.arrayBuffer();
    return response.ok;
  };
  await system.stop();
  system.flags.set('--consul', consul.url);
  await Promise.all([
    // The start fails unless it has ended before the kill.
    system.start().catch(() => undefined),
    system.killWhen('config-sync', () => hasKey('config/feature-flags/?keys')),
  ]);
  await system.awaitExit();
  assert.equal(await hasKey('config/.meta'), false, 'the copy to Consul had ended before the kill');
  await system.start();
  await check('Consul, after config-sync was killed during the copy');
  assert.doesNotMatch(await system.run('config', 'status'), /warning/);
}

/** @returns the Sentinel group. */
export async function moveToSentinel(journey: Journey): Promise<ServerGroup> {
  const { trial, system, check } = journey;
  const group = await trial.own(startRedisSentinel({ replicas: 2, downAfterMs: 2_000, args: PERSISTENT }));
  system.flags.set('--redis', group.url);
  await system.start();
  await until('the phase both', async () => (await readPhase(system)) === 'both');
  await check('Redis Sentinel, in the phase both');
  if (!trial.isShort) {
    await backUpAndRestore(journey);
    await joinAndLeave(journey);
  }
  assert.equal(await readPhase(system), 'both');

  const [primary] = (await primariesOf(group)) as [number];
  const hasSeededHistory = async (): Promise<boolean> =>
    (await askRedis(primary, 'keys', 'monitor:chunks:aged-*')).trim() !== '';
  const move = system.run('store', 'move', '--from', 'embedded');
  await awaitDuring(move, 'moved history', hasSeededHistory);
  await killAndRestart(group, primary);
  await move;
  await check('Redis Sentinel, whose primary was killed during the move');
  await system.run('store', 'delete-embedded', '--yes');
  await until('the phase redis', async () => (await readPhase(system)) === undefined);
  await check('Redis Sentinel, without the embedded store');
  return group;
}

async function backUpAndRestore({ trial, system, seed, timesMs }: Journey): Promise<void> {
  const backups = join(trial.folder, 'backups');
  const acknowledged = [...timesMs];
  await system.run('store', 'backup', '--incremental', backups);
  await system.run('store', 'backups', 'verify', backups);
  const restored = await LaunchedSystem.create(trial, 'restored');
  await restored.start('--single');
  await restored.run('store', 'restore', backups);
  // The restored rows of an expired hour are partial until the broker has rolled them up.
  await BrokerReader.with(restored.firstBroker, (reader) =>
    reader.query({ expression: 'count(count_over_time(orders_total[1d]))', endMs: seed.expired.range.endMs }),
  );
  const seeded = await checkSeededHistory(restored.firstBroker, seed);
  const written = await checkWrites(restored, acknowledged);
  await restored.stop();
  trial.say(`a backup of the phase both restores ${seeded}, and the ${written} of the load`);
}

/** A fourth broker takes over a quarter of the replicas, and returns them. */
async function joinAndLeave({ system, check }: Journey): Promise<void> {
  const first = { http: system.firstBroker.url };
  const { members } = await clusterAt(first);
  const args = [
    `--data-dir=${join(system.folder, 'broker-4')}`,
    '--process-name=broker-4',
    `--peers=${members[0]?.addresses['cluster']}`,
    `--redis-url=${system.flags.get('--redis')}`,
    `--consul-url=${system.flags.get('--consul')}`,
  ];
  for (const listener of ['http', 'grpc', 'cluster', 'raft'])
    args.push(`--${listener}-port=${await freePort()}`);
  const log = join(system.folder, 'broker-4.log');
  const fourth = await ChildApp.start({ main: appMain('broker'), args, log });
  await settled(first, 4);
  await check('a fourth broker, in the phase both', [fourth]);
  await system.run('leave', new URL(fourth.http).host);
  assert.equal(await fourth.ended, 0);
  await settled(first, 3);
  await check('three brokers again, in the phase both');
}

export async function moveToCluster({ trial, system, check }: Journey, former: ServerGroup): Promise<void> {
  const cluster = await trial.own(startRedisCluster({ args: PERSISTENT }));
  const addresses = cluster.servers.slice(0, 3).map(({ port }) => `127.0.0.1:${port}`);
  await system.put('storage-clusters/next', { mode: 'cluster', addresses });
  await system.put('routes/all', { hosts: '*', storageCluster: 'next' });

  const [primary] = (await primariesOf(cluster)) as [number];
  const hasSeededHistory = async (): Promise<boolean> =>
    (await askRedis(primary, 'keys', 'monitor:chunks:{aged-*')).trim() !== '';
  const words = ['store', 'move', '--from', former.url, '--to', cluster.url, '--cluster', 'next'];
  const move = system.run(...words);
  await awaitDuring(move, 'moved history', hasSeededHistory);
  await killAndRestart(cluster, primary);
  await move.catch(async (error: Error) => {
    trial.say(`repeating the move after: ${error.message.trim().split('\n').at(-1)}`);
    await system.run(...words);
  });
  await system.run('store', 'verify', '--redis', former.url);
  await system.run('store', 'detach');
  await check('Redis Cluster, of which a primary was killed during the move');

  system.flags.set('--redis', cluster.url);
  system.flags.set('--config-redis-url', cluster.url);
  await system.start();
  await former.stop();
  await system.run('config', 'delete', 'routes/all', '--wait');
  await system.run('store', 'detach');
  await system.run('config', 'delete', 'storage-clusters/next', '--wait');
  await check('Redis Cluster as the main Redis, without the Sentinel group');
}

export async function moveToS3({ trial, system, seed, check }: Journey): Promise<void> {
  const s3 = await trial.own(startSeaweedFs());
  system.variables = { RINGWATCH_CREDENTIALS_DIR: dirname(s3.credentialsFile) };
  await system.start();
  const credentials = basename(s3.credentialsFile);
  await system.put('buckets/history', { kind: 's3', endpoint: s3.url, bucket: s3.bucket, credentials });
  await system.put('routes/all', { hosts: '*', storageCluster: 'main', bucket: 'history' });

  const victim = system.apps.brokers[1] as LaunchedApp;
  const hasFirstBlock = async (): Promise<boolean> => {
    await delay(CLOSELY.intervalMs);
    const [bytes = 0] = await scrape(victim.url, 'ringwatch_bucket_bytes');
    return bytes > 0;
  };
  await system.killWhen(victim.name, hasFirstBlock);
  await delay(OUTAGE_MS);
  await system.start();

  const { range } = seed.recent;
  await BrokerReader.with(system.firstBroker, (reader) =>
    waitForBlocks(reader, { ...range, endMs: range.endMs - SETTLED_MS }),
  );
  const hasNoBacklog = async (): Promise<boolean> => {
    const backlogs = system.brokerUrls.map((url) => scrape(url, 'ringwatch_bucket_backlog_seconds'));
    return (await Promise.all(backlogs)).flat().every((seconds) => seconds === 0);
  };
  await until('the end of the backlog', hasNoBacklog, PATIENTLY);
  await check('S3, after a broker was killed at its first block');
}

async function readPhase(system: LaunchedSystem): Promise<string | undefined> {
  const status = await request(`${system.firstBroker.url}/api/v1/status`);
  return (status as { storeSwitch?: { phase: string } }).storeSwitch?.phase;
}

/** @throws if the command ends before the condition holds. */
async function awaitDuring(
  command: Promise<string>,
  what: string,
  holds: () => Promise<boolean>,
): Promise<void> {
  const ended = new AbortController();
  const early = command.then(() => {
    throw new Error(`the command ended before the trial saw ${what}`);
  });
  await Promise.race([until(what, holds, { ...PATIENTLY, ...CLOSELY, signal: ended.signal }), early]).finally(
    () => ended.abort(),
  );
}

/** Kills a primary, and restarts it after the failover. */
async function killAndRestart(group: ServerGroup, port: number): Promise<void> {
  const { length } = await primariesOf(group);
  const index = group.servers.findIndex((server) => server.port === port);
  await group.servers[index]?.kill();
  await until('the failover', async () => {
    const primaries = await primariesOf(group);
    return primaries.length === length && !primaries.includes(port);
  });
  await group.restart(index);
}
