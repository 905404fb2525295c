/** Three brokers write to a multi-server Redis whose servers fail, move or change under load. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { ChildApp } from '@ringwatch/testing';
import {
  askRedis,
  startRedisCluster,
  startRedisSentinel,
  type Missing,
  type ServerGroup,
  type Server,
} from '../../../../tools/services/index.mjs';
import { findLibrary } from '../../../../tools/services/projects.mjs';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { ROOT } from '../system.ts';
import { SMALL_LOG } from './clusters.ts';
import { configure, addressesOf, startConfigSync } from './configuration.ts';
import type { Scenario } from './scenario.ts';
import { checkCluster, checkRedis } from './stored-in-redis.ts';
import type { Trial } from './trial.ts';
import { startTrialRedis } from './trial-servers.ts';

const BROKERS = 3;
const PER_SECOND = 2_000;
const PRIMARY = 'ringwatch';
/** The longest allowed time without a write to Redis: three times the guaranteed time. */
const GAP_MS_MAX = 3 * 8_000;
const LOOK_EVERY_MS = 200;
const LOOK_MS_MAX = 1_000;
const PAUSE_MS = 15_000;

/** Injects a fault, and resolves when the servers have recovered or are recovering. */
type Fault = (group: ServerGroup, trial: Trial) => Promise<void>;

/** Runs each fault twice. The second time, a broker is killed during the fault. */
function underLoad(
  start: () => Promise<ServerGroup | Missing>,
  fault: Fault,
  urlOf = ({ url }: ServerGroup, _trial: Trial): string => url,
): Scenario {
  return {
    rounds: 2,
    stores: ['redis'],
    async run(trial, rounds) {
      const group = await trial.own(start());
      const flags = [...SMALL_LOG, '--partitions', '16', '--redis-url', urlOf(group, trial)];
      const cluster = await BrokerCluster.start(BROKERS, trial.folder, flags);
      for (let round = 1; round <= rounds; round++) {
        const killed = round % 2 === 0 ? trial.between(1, BROKERS - 1) : undefined;
        const load = await trial.load(cluster.brokers[0] as ChildApp, 2_000, PER_SECOND);
        const gap = watchGap(group);
        await Promise.all([fault(group, trial), killed !== undefined && killedAmid(trial, cluster, killed)]);
        await load.more(trial.scaled(PER_SECOND * 5));
        await trial.unload(load);
        const gapMs = await gap.end();
        await Promise.all(cluster.brokers.map((broker) => trial.flushed(broker)));
        await checkAll(trial, group, `${round}, longest time without a report in Redis ${gapMs} ms`);
        await trial.checkBlocks(cluster.brokers, `round ${round}`);
        if (gapMs > GAP_MS_MAX) throw new Error(`no report reached Redis for ${gapMs} ms`);
      }
    },
  };
}

export async function killedAmid(trial: Trial, cluster: BrokerCluster, index: number): Promise<void> {
  await delay(trial.between(0, 3_000));
  await (cluster.brokers[index] as ChildApp).kill();
  await cluster.restart(index);
}

/** Measures the longest time in which Redis receives no newer report. */
function watchGap({ servers }: ServerGroup): { readonly end: () => Promise<number> } {
  const over = new AbortController();
  const watching = (async () => {
    let [newest, longestMs, sinceMs] = [0, 0, performance.now()];
    while (!over.signal.aborted) {
      const seen = await Promise.all(servers.map(({ port }) => newestIn(port)));
      const nowMs = performance.now();
      longestMs = Math.max(longestMs, nowMs - sinceMs);
      if (Math.max(...seen) > newest) [newest, sinceMs] = [Math.max(...seen), nowMs];
      await delay(LOOK_EVERY_MS);
    }
    return Math.round(longestMs);
  })();
  return { end: () => (over.abort(), watching) };
}

/** Returns the greatest timestamp on a server, or 0 if it has none or does not respond. */
async function newestIn(port: number): Promise<number> {
  const late = delay(LOOK_MS_MAX, '', { ref: false });
  const asked = askRedis(port, 'zrevrange', 'monitor:hosts', '0', '0', 'withscores').catch(() => '');
  return Number((await Promise.race([asked, late])).split('\n')[1] ?? 0) || 0;
}

/** @throws when an acknowledged report is not in Redis. */
async function checkAll(trial: Trial, group: ServerGroup, round: string): Promise<void> {
  const reports = trial.acknowledged();
  const ports = await primariesOf(group);
  const isCluster = group.url.startsWith('redis-cluster');
  const { checked, missing } = await (isCluster
    ? checkCluster(ports, reports)
    : checkRedis(reports, ports[0] as number));
  const line = `round ${round}: ${missing} of ${checked} reports are missing or altered in Redis`;
  if (missing > 0 || checked === 0) throw new Error(line);
  trial.say(line);
}

/** Ports of the servers that are primaries now. */
export async function primariesOf({ url, servers }: Pick<ServerGroup, 'url' | 'servers'>): Promise<number[]> {
  const [, sentinel] = /^redis-sentinel:.*?:(\d+)/.exec(url) ?? [];
  if (sentinel !== undefined) {
    // Ask a Sentinel, because a restarted server initially considers itself a primary.
    const place = await askRedis(Number(sentinel), 'sentinel', 'get-master-addr-by-name', PRIMARY);
    return [Number(place.split('\n')[1])];
  }
  const roles = await Promise.all(
    servers.map(async ({ port }) => ({ port, role: await askRedis(port, 'role').catch(() => '') })),
  );
  return roles.flatMap(({ port, role }) => (role.startsWith('master') ? [port] : []));
}

/** Kills a primary and restarts it after the failover. */
const killed: Fault = async (group) => {
  const [primary] = await primariesOf(group);
  const index = group.servers.findIndex(({ port }) => port === primary);
  await group.servers[index]?.kill();
  await delay(10_000);
  await group.restart(index);
};

const paused: Fault = async (group) => {
  const [primary] = await primariesOf(group);
  const server = group.servers.find(({ port }) => port === primary);
  server?.pause();
  await delay(PAUSE_MS);
  server?.resume();
  await delay(5_000);
};

const planned: Fault = async ({ url }) => {
  const [, port = ''] = /:(\d+)/.exec(url) ?? [];
  await askRedis(Number(port), 'sentinel', 'failover', PRIMARY);
  await delay(10_000);
};

/** Performs a graceful failover to a replica. */
const handedOver: Fault = async (group) => {
  const roles = await Promise.all(group.servers.map(({ port }) => askRedis(port, 'role')));
  const replica = group.servers[roles.findIndex((role) => role.startsWith('slave'))];
  await askRedis(replica?.port as number, 'cluster', 'failover');
  await delay(5_000);
};

/** Moves a quarter of the first primary's slots to the second. */
const resharded: Fault = async (group) => {
  const [from, to] = await primariesOf(group);
  const [fromId, toId] = await Promise.all(
    [from, to].map(async (port) => (await askRedis(port as number, 'cluster', 'myid')).trim()),
  );
  const plan = ['--cluster-from', fromId, '--cluster-to', toId, '--cluster-slots', '1000', '--cluster-yes'];
  await askRedis(from as number, '--cluster', 'reshard', `127.0.0.1:${from}`, ...(plan as string[]));
};

/** Deletes all data, which the brokers must rewrite from their logs. */
const emptied: Fault = async (group, trial) => {
  trial.settled.forget();
  for (const port of await primariesOf(group)) await askRedis(port, 'flushall');
  await delay(5_000);
};

/** Makes the servers reject writes for a while. */
const filled: Fault = async (group) => {
  const ports = await primariesOf(group);
  for (const port of ports) await askRedis(port, 'config', 'set', 'maxmemory', '1mb');
  await delay(PAUSE_MS);
  for (const port of ports) await askRedis(port, 'config', 'set', 'maxmemory', '0');
  await delay(5_000);
};

const USER = 'brokers';
const PASSWORD = 'first';

/** Changes the user's password abruptly and closes its connections. */
const rotated: Fault = async ({ servers }, trial) => {
  const password = `${readFileSync(passwordFile(trial), 'utf8')}-next`;
  writeFileSync(passwordFile(trial), password);
  for (const { port } of servers) {
    await askRedis(port, 'acl', 'setuser', USER, 'resetpass', `>${password}`);
    await askRedis(port, 'client', 'kill', 'user', USER);
  }
  await delay(5_000);
};

function passwordFile({ folder }: Trial): string {
  return join(folder, 'password');
}

function withPasswordFile({ url }: ServerGroup, trial: Trial): string {
  writeFileSync(passwordFile(trial), PASSWORD);
  return url.replace('://', `://${USER}@`).replace('#', `?password-file=${passwordFile(trial)}#`);
}

const withUser = (): Promise<ServerGroup | Missing> =>
  startRedisSentinel({ args: ['--user', USER, 'on', `>${PASSWORD}`, '~*', '&*', '+@all'] });

const behindSentinels = (): Promise<ServerGroup | Missing> => startRedisSentinel({ replicas: 2 });

export const sentinelKill = underLoad(behindSentinels, killed);
export const sentinelPause = underLoad(behindSentinels, paused);
export const sentinelFailover = underLoad(behindSentinels, planned);
export const redisClusterKill = underLoad(startRedisCluster, killed);
export const redisClusterFailover = underLoad(startRedisCluster, handedOver);
export const redisEmptied = underLoad(startRedisCluster, emptied);
export const redisFilled = underLoad(behindSentinels, filled);
export const redisPassword = underLoad(withUser, rotated, withPasswordFile);
export const redisClusterReshard = underLoad(startRedisCluster, resharded);

/** Runs the store contract against the other Redis-compatible servers that users may run. */
export const redisServers: Scenario = {
  rounds: 1,
  stores: ['embedded'],
  async run() {
    const cwd = join(ROOT, findLibrary(ROOT, 'metrics-store'));
    const vitest = join(ROOT, 'node_modules', '.bin', 'vitest');
    const run = spawn(vitest, ['run', '--mode', 'servers', '--passWithNoTests=false'], {
      cwd,
      stdio: 'inherit',
    });
    const [code] = (await once(run, 'close')) as [number | null];
    if (code !== 0) throw new Error('the store contract failed on at least one server');
  },
};

/** The brokers' Redis is lost permanently, and the configuration switches to its standby. */
export const redisStandby: Scenario = {
  rounds: 2,
  stores: ['redis'],
  async run(trial, rounds) {
    const sync = await startConfigSync(trial);
    const main = trial.redis as Server;
    const flags = ['--partitions', '16', '--redis-url', main.url, '--consul-url', sync.http];
    const cluster = await BrokerCluster.start(BROKERS, trial.folder, flags);
    for (let round = 1; round <= rounds; round++) {
      const load = await trial.load(cluster.brokers[0] as ChildApp, 2_000, PER_SECOND);
      const standby = await startTrialRedis();
      trial.onEnd(() => void standby.stop());
      await trial.redis?.kill();
      trial.settled.forget();
      trial.redis = standby;
      if (round % 2 === 0) await killedAmid(trial, cluster, trial.between(1, BROKERS - 1));
      await useStandby(sync, main, standby);
      await load.more(trial.scaled(PER_SECOND * 5));
      await trial.unload(load);
      await Promise.all(cluster.brokers.map((broker) => trial.flushed(broker)));
      await trial.checkAllInRedis();
      await trial.backfill(cluster.brokers[0] as ChildApp);
      await trial.checkBlocks(cluster.brokers, `round ${round}`);
    }
  },
};

async function useStandby(sync: ChildApp, main: Server, standby: Server): Promise<void> {
  const document = { ...addressesOf(main), standby: addressesOf(standby), usesStandby: true };
  await configure(sync, 'storage-clusters/main', document);
}
