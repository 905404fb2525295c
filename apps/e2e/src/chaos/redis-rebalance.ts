/**
 * The scenario `redis-cluster-rebalance`: a Redis Cluster gains a primary, and loses the primary that holds
 * the copy of the configuration. No write or change of the configuration may be lost, and no complete
 * result may be wrong.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { openConfigReader, type ConfigReader, type OpenConfigReaderOptions } from '@ringwatch/config-store';
import {
  askRedis,
  startConsul,
  startRedis,
  startRedisCluster,
  type Server,
} from '../../../../tools/services/index.mjs';
import { BrokerReader } from '../ageing/broker-reader.ts';
import { checkHours, checkReports, checkSamples } from '../ageing/fleet-checks.ts';
import { FleetFeed } from '../ageing/fleet-feed.ts';
import { FleetModel, floorTo, HOUR_MS, MINUTE_MS } from '../ageing/fleet-model.ts';
import { until } from '../until.ts';
import { BackgroundLoad } from './background-load.ts';
import { FlagChanges } from './flag-changes.ts';
import { LaunchedSystem } from './launched-system.ts';
import type { Scenario } from './scenario.ts';
import type { Trial } from './trial.ts';
import { PERSISTENT } from './trial-servers.ts';
import { checkNoLoss, checkWrites, emptyLog } from './write-audit.ts';

const FLEET = { hosts: 32, gauges: 2 };
const HISTORY_MS = 6 * HOUR_MS;
const COPY_KEY = 'ringwatch:{config}:feature-flags';
/** A round removes one primary. The restart at the end needs one of the three that the URL names. */
const ROUNDS = 2;

export const redisClusterRebalance: Scenario = {
  rounds: ROUNDS,
  stores: ['redis'],
  startsRedis: true,
  unguarded: 'the launcher has no TLS',
  async run(trial, rounds) {
    trial.useDefaults();
    const group = await trial.own(startRedisCluster({ replicas: 0, args: PERSISTENT }));
    const consul = await trial.own(startConsul());
    const system = await LaunchedSystem.create(trial, 'system');
    system.flags.set('--redis', group.url);
    system.flags.set('--config-redis-url', group.url);
    system.flags.set('--consul', consul.url);
    await system.start();
    const feed = await sendHistory(system);

    const load = new BackgroundLoad(system, []);
    const { writes } = load;
    const changes = new FlagChanges(system.apps.configSync.url);
    trial.onEnd(() => load.stop());
    trial.onEnd(() => changes.stop());
    const follower = await openReader(trial, 'follower', { redisUrl: group.url });
    const cluster = new RebalancedCluster(trial, group.servers);
    const rebalance = async (): Promise<void> => {
      for (let round = 1; round <= rounds; round++) {
        for (const step of [() => cluster.addPrimary(), () => cluster.removePrimaryOf(COPY_KEY)]) {
          const before = changes.count;
          const outcome = await step();
          trial.say(`round ${round}: ${outcome}, during ${changes.count - before} configuration changes`);
          await changes.awaitReader('a running reader of Redis', follower);
        }
      }
      changes.stop();
    };
    await Promise.all([load.during(rebalance), changes.run()]);
    trial.say(`${load.describe()}; ${writes.retries.unavailable} writes were retried`);

    await changes.awaitReader('a running reader of Redis', follower);
    await changes.awaitReader('Redis', await openReader(trial, 'redis', { redisUrl: group.url }));
    await changes.awaitReader('Consul', await openReader(trial, 'consul', { consul: { url: consul.url } }));
    trial.say(`Consul, Redis and a running reader of Redis have all ${changes.count} changes`);
    await system.awaitHealth();
    await emptyLog(system);
    await system.awaitHealth();
    const samples = await checkHistory(system, feed);
    const written = await checkWrites(system, writes.timesMs);
    await checkNoLoss(system);
    await system.run('store', 'verify', '--redis', group.url);
    trial.say(`Redis has all ${written} of the load, and all ${samples} earlier samples`);
  },
};

/** Changes the primaries with the commands of redis-cli. */
class RebalancedCluster {
  readonly #trial: Trial;
  #primaries: readonly Server[];

  constructor(trial: Trial, primaries: readonly Server[]) {
    this.#trial = trial;
    this.#primaries = primaries;
  }

  async addPrimary(): Promise<string> {
    const added = await this.#trial.own(startRedis({ args: ['--cluster-enabled', 'yes', ...PERSISTENT] }));
    await this.#administer('add-node', addressOf(added), this.#entry);
    this.#primaries = [...this.#primaries, added];
    return `a primary joined, and ${await this.#rebalance('--cluster-use-empty-masters')}`;
  }

  async removePrimaryOf(key: string): Promise<string> {
    const owner = await this.#findOwner(key);
    const id = (await askRedis(owner.port, 'cluster', 'myid')).trim();
    const moved = await this.#rebalance('--cluster-weight', `${id}=0`);
    this.#primaries = this.#primaries.filter((server) => server !== owner);
    await this.#administer('del-node', this.#entry, id);
    await owner.stop();
    await this.#findOwner(key);
    return `${moved} from the primary of the copy, which left`;
  }

  get #entry(): string {
    return addressOf(this.#primaries[0] as Server);
  }

  async #rebalance(...flags: readonly string[]): Promise<string> {
    await until('an agreement on the slots', async () => {
      const report = await this.#administer('check', this.#entry).catch(() => '');
      const states = await Promise.all(this.#primaries.map(({ port }) => askRedis(port, 'cluster', 'info')));
      const hasJoined = (state: string): boolean =>
        state.includes('cluster_state:ok') && state.includes(`known_nodes:${this.#primaries.length}`);
      return report.includes('All nodes agree') && states.every(hasJoined);
    });
    const startMs = performance.now();
    const output = await this.#administer('rebalance', this.#entry, ...flags);
    const counts = Array.from(output.matchAll(/^Moving (\d+) slots/gm), ([, count]) => Number(count));
    assert.notEqual(counts.length, 0, output);
    const slots = counts.reduce((sum, count) => sum + count, 0);
    return `${slots} slots moved in ${Math.round((performance.now() - startMs) / 1_000)} s`;
  }

  async #findOwner(key: string): Promise<Server> {
    for (const server of this.#primaries)
      if ((await askRedis(server.port, 'exists', key)).trim() === '1') return server;
    throw new Error(`no primary has the key ${key}`);
  }

  #administer(...words: readonly string[]): Promise<string> {
    return askRedis((this.#primaries[0] as Server).port, '--cluster', ...words);
  }
}

function addressOf({ port }: Server): string {
  return `127.0.0.1:${port}`;
}

async function openReader(
  trial: Trial,
  name: string,
  source: Pick<OpenConfigReaderOptions, 'consul' | 'redisUrl'>,
): Promise<ConfigReader> {
  const reader = await openConfigReader({ ...source, folder: join(trial.folder, `reader-${name}`) });
  trial.onEnd(() => void reader.close());
  return reader;
}

/** The slots then have packed history to migrate. */
async function sendHistory(system: LaunchedSystem): Promise<FleetFeed> {
  const endMs = floorTo(Date.now(), MINUTE_MS);
  const feed = new FleetFeed(new FleetModel({ ...FLEET, startMs: floorTo(endMs - HISTORY_MS, HOUR_MS) }));
  await feed.sendUntil({ http: system.firstBroker.url }, endMs);
  await system.start();
  await system.awaitHealth();
  return feed;
}

function checkHistory(system: LaunchedSystem, { model, sent }: FleetFeed): Promise<number> {
  return BrokerReader.with(system.firstBroker, async (reader) => {
    const samples = await checkSamples(reader, model, sent);
    await checkReports(reader, model, sent);
    await checkHours(reader, model, sent);
    assert.deepEqual(reader.retried, []);
    return samples;
  });
}
