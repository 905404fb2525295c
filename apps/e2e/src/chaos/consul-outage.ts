/**
 * Brokers that know only Consul's address bootstrap a cluster, survive a Consul outage, and admit another
 * broker.
 */
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { ChildApp } from '@ringwatch/testing';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { clusterAt } from '../cluster/cluster-state.ts';
import { checkAll, QUICK } from './clusters.ts';
import { within, type Scenario } from './scenario.ts';
import type { Trial } from './trial.ts';
import { startTrialConsul } from './trial-servers.ts';

const BROKERS = 3;
const AWAY_MS = 120_000;
const LOOK_EVERY_MS = 2_000;
const JOINED_WITHIN_MS = 120_000;

export const consulOutage: Scenario = {
  // Ten minutes without Consul in total.
  rounds: 5,
  stores: ['embedded'],
  async run(trial, rounds) {
    const folder = join(trial.folder, 'consul');
    let consul = await startTrialConsul(folder);
    const consulUrl = consul.url;
    const flags = [...QUICK, ...consul.flags, '--partitions', String(trial.scaled(16))];
    const cluster = await BrokerCluster.start(BROKERS, trial.folder, flags, { consulUrl });
    try {
      const load = await trial.load(cluster.brokers[0] as ChildApp, 1_000);
      await consul.kill();
      const untilMs = Date.now() + trial.scaled(AWAY_MS) * rounds;
      while (Date.now() < untilMs) {
        await within(LOOK_EVERY_MS * 5, 'acknowledgements without Consul', load.more(10));
        await delay(LOOK_EVERY_MS);
      }
      await trial.unload(load);
      // A broker that restarts without Consul finds its peers from its own log.
      await cluster.brokers[1]?.kill();
      await cluster.restart(1);
      await checkAll(trial, cluster, 'a Consul outage');
      consul = await startTrialConsul(folder, consul);
      await within(JOINED_WITHIN_MS, 'another broker to join', joined(cluster, trial));
    } finally {
      await consul.stop();
    }
  },
};

async function joined(cluster: BrokerCluster, trial: Trial): Promise<void> {
  const fourth = await cluster.join();
  for (;;) {
    const { members } = await clusterAt(fourth);
    if (members.length === BROKERS + 1) break;
    await delay(100);
  }
  trial.say('a fourth broker found the others through Consul');
}
