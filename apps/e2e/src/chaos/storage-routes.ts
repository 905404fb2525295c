/** Three brokers write to two Redis servers, with some hosts routed to the second. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { compileGlob } from '@ringwatch/kernel';
import type { ChildApp } from '@ringwatch/testing';
import type { Server } from '../../../../tools/services/index.mjs';
import { guardedFolder } from '../certified.ts';
import { CLIENT_TOKEN_FILE } from '../client-credentials.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { appMain } from '../system.ts';
import { configure, addressesOf, startConfigSync } from './configuration.ts';
import { killedAmid } from './redis-groups.ts';
import type { Scenario } from './scenario.ts';
import { redisCli } from './stored-in-redis.ts';
import { WINDOW_SECONDS, type Trial } from './trial.ts';
import { startTrialRedis } from './trial-servers.ts';

const BROKERS = 3;
const PER_SECOND = 2_000;
/** Each pattern matches 11 of the 100 hosts. */
const ROUTED = ['host-1*', 'host-2*'];
/** The minimum log size, which wraps within half a minute. */
const TINY_LOG = ['--log-bytes-max', String(16 * 1024 * 1024), '--partitions', '4'];
const KILLS = 2;
const UNREACHABLE_MS = 75_000;
/** Fraction of the offered rate that must be sustained throughout. */
const STEADY = 0.9;

interface Routed {
  readonly cluster: BrokerCluster;
  readonly sync: ChildApp;
  readonly second: Server;
}

async function startRouted(trial: Trial, flags: readonly string[]): Promise<Routed> {
  const second = await startTrialRedis();
  trial.onEnd(() => void second.stop());
  trial.otherRedis.push(second);
  const sync = await startConfigSync(trial);
  await configure(sync, 'storage-clusters/second', addressesOf(second));
  const main = (trial.redis as Server).url;
  const all = [...flags, '--redis-url', main, '--consul-url', sync.http];
  return { cluster: await BrokerCluster.start(BROKERS, trial.folder, all), sync, second };
}

async function check(trial: Trial, { cluster, second }: Routed, round: number): Promise<void> {
  await Promise.all(cluster.brokers.map((broker) => trial.flushed(broker)));
  const hosts = await redisCli(second.port, ['ZCARD monitor:hosts']);
  trial.say(`round ${round}: the second Redis has ${hosts[0]} hosts`);
  await trial.checkAllInRedis();
}

/** Hosts move to another Redis and back while they report. */
export const routeChange: Scenario = {
  rounds: 4,
  stores: ['redis'],
  async run(trial, rounds) {
    const routed = await startRouted(trial, ['--partitions', '16', '--retained-ms', '1000']);
    const { cluster, sync } = routed;
    for (let round = 1; round <= rounds; round++) {
      const load = await trial.load(cluster.brokers[0] as ChildApp, 2_000, PER_SECOND);
      const hosts = ROUTED[round % ROUTED.length];
      const isKilled = round % 2 === 0;
      await Promise.all([
        configure(sync, 'routes/some', { hosts, storageCluster: 'second' }),
        isKilled && killedAmid(trial, cluster, trial.between(1, BROKERS - 1)),
      ]);
      await load.more(trial.scaled(PER_SECOND * 10));
      await trial.unload(load);
      await check(trial, routed, round);
      await trial.check(cluster.brokers, `round ${round}`);
    }
  },
};

/** The second Redis is unreachable for longer than the log is retained. Hosts of the first are unaffected. */
export const deadCluster: Scenario = {
  rounds: 2,
  stores: ['redis'],
  async run(trial, rounds) {
    const routed = await startRouted(trial, TINY_LOG);
    const { cluster, sync, second } = routed;
    await configure(sync, 'routes/some', { hosts: ROUTED[0], storageCluster: 'second' });
    for (let round = 1; round <= rounds; round++) {
      const load = await trial.load(cluster.brokers[0] as ChildApp, 2_000, PER_SECOND);
      second.pause();
      if (round % 2 === 0) await killedAmid(trial, cluster, trial.between(1, BROKERS - 1));
      await delay(trial.scaled(UNREACHABLE_MS));
      const pace = load.pace();
      second.resume();
      await load.more(trial.scaled(PER_SECOND * 5));
      await trial.unload(load);
      const held = load.refusals.filter((refusal) => refusal.includes('log_full')).length;
      trial.say(`round ${round}: ${Math.round(pace)} reports/s meanwhile, ${held} batches delayed`);
      // An election also lowers the rate, so it is checked only in odd rounds.
      if (held > 0 || (round % 2 === 1 && pace < PER_SECOND * STEADY))
        throw new Error('hosts of the healthy Redis were delayed');
      await check(trial, routed, round);
    }
  },
};

/** Moves hosts with their history to another Redis. The move command is killed twice. */
export const storeMove: Scenario = {
  rounds: 2,
  stores: ['redis'],
  async run(trial, rounds) {
    const routed = await startRouted(trial, ['--partitions', '16', '--retained-ms', '1000']);
    const { cluster, sync, second } = routed;
    const main = trial.redis as Server;
    const [broker] = cluster.brokers as [ChildApp];
    for (let round = 1; round <= rounds; round++) {
      const hosts = ROUTED[round % ROUTED.length] as string;
      const load = await trial.load(broker, 2_000, PER_SECOND);
      await load.more(trial.scaled(PER_SECOND * 10));
      await configure(sync, 'routes/some', { hosts, storageCluster: 'second' });
      for (let kills = 0; kills < KILLS; kills++)
        await move(broker, [main, second], trial.between(500, 2_000));
      const said = await move(broker, [main, second]);
      await trial.unload(load);
      trial.say(`round ${round}: ${said}`);
      await check(trial, routed, round);
      await trial.check(cluster.brokers, `round ${round}`);
      const left = await redisCli(main.port, ['ZRANGE monitor:hosts 0 -1']);
      const matches = compileGlob(hosts);
      if (left.some(matches)) throw new Error(`${left.filter(matches).join()} are still in the first Redis`);
      for (const { url } of [main, second]) await ringwatch(['store', 'verify', '--redis', url]);
    }
  },
};

/**
 * Runs `ringwatch store move` for at most `forMs`.
 * @returns its last output.
 */
async function move({ http }: ChildApp, [from, to]: readonly [Server, Server], forMs = 0): Promise<string> {
  const place = ['--from', from.url, '--to', to.url, '--cluster', 'second'];
  const pace = ['--rate', '20000', '--window', String(WINDOW_SECONDS)];
  const [folder, tokenFile = ''] = [await guardedFolder('test', 'operator'), process.env[CLIENT_TOKEN_FILE]];
  const login = folder === undefined ? [] : ['--certificates', folder, '--token-file', tokenFile];
  return ringwatch(['--broker', http, ...login, 'store', 'move', ...place, ...pace], forMs);
}

/** @throws if the command fails without having been killed. */
export async function ringwatch(args: readonly string[], forMs = 0): Promise<string> {
  const command = spawn(process.execPath, [appMain('cli'), ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const killing = forMs > 0 ? setTimeout(() => command.kill('SIGKILL'), forMs) : undefined;
  const [said, [code]] = await Promise.all([text(command.stdout), once(command, 'close')]);
  clearTimeout(killing);
  if (code !== 0 && !command.killed) throw new Error(`ringwatch ${args.join(' ')} failed: ${said}`);
  return said.trim();
}
