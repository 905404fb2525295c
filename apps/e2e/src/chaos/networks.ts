/** Isolates a broker that leads partitions from its peers, in one or both directions. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ChildApp } from '@ringwatch/testing';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { BrokerNetwork, type Cut } from '../cluster/broker-network.ts';
import { settled } from '../cluster/cluster-state.ts';
import { ReportHistory } from '../durability/report-history.ts';
import { checkAll, QUICK, ready } from './clusters.ts';
import { within, type Scenario } from './scenario.ts';

const BROKERS = 3;
const CUTS: readonly Cut[] = ['both', 'out', 'in'];
const CUT_MS = 30_000;
const LOOK_EVERY_MS = 250;
/** Three times the guaranteed time. */
const HEALED_WITHIN_MS = 3 * 10_000;

interface Status {
  readonly partitions: readonly { readonly isLeading: boolean; readonly term: number }[];
}

/** Records which broker claims to lead each partition in each term. */
export class Leaders {
  readonly #seen = new Map<string, number>();

  /** @throws if two brokers have led a partition in the same term. */
  async look(brokers: readonly ChildApp[]): Promise<void> {
    const answers = brokers.map(async ({ http }) => (await fetch(`${http}/api/v1/status`)).json());
    const statuses = (await Promise.all(answers)) as Status[];
    for (const [broker, { partitions }] of statuses.entries()) {
      for (const [partition, { isLeading, term }] of partitions.entries()) {
        const key = `partition ${partition} in term ${term}`;
        if (!isLeading) continue;
        const other = this.#seen.get(key) ?? broker;
        if (other !== broker) throw new Error(`brokers ${other + 1} and ${broker + 1} lead ${key}`);
        this.#seen.set(key, broker);
      }
    }
  }
}

export const cutOff: Scenario = {
  rounds: CUTS.length,
  stores: ['embedded'],
  needsRoot: true,
  async run(trial, rounds) {
    const network = new BrokerNetwork(BROKERS);
    trial.onEnd(() => network.remove());
    const cluster = await BrokerCluster.start(BROKERS, trial.folder, QUICK, { network });
    const leaders = new Leaders();
    for (let round = 0; round < rounds; round++) {
      const cut = CUTS[round % CUTS.length] as Cut;
      const alone = trial.between(0, BROKERS - 1);
      const other = cluster.brokers[(alone + 1) % BROKERS] as ChildApp;
      // Wait until each broker leads some partitions.
      await settled(other, BROKERS);
      const load = await trial.load(other, 1_000);
      network.cut(alone, cut);
      const inVain = new ReportHistory().send(cluster.brokers[alone] as ChildApp);
      const untilMs = performance.now() + trial.scaled(CUT_MS);
      while (performance.now() < untilMs) {
        await leaders.look(cluster.brokers);
        await delay(LOOK_EVERY_MS);
      }
      if (inVain.batches > 0) throw new Error(`an isolated broker acknowledged ${inVain.batches} batches`);
      await inVain.end();
      network.heal(alone, cut);
      const healingMs = performance.now();
      const healed = Promise.all([settled(other, BROKERS), ...cluster.brokers.map(ready)]);
      await within(HEALED_WITHIN_MS, 'to heal', healed);
      trial.say(`healed after ${Math.round(performance.now() - healingMs)} ms`);
      await leaders.look(cluster.brokers);
      if (load.isOver) throw new Error('a broker closed a stream because another broker was isolated');
      await trial.unload(load);
      await checkAll(trial, cluster, `cut off (${cut})`);
    }
  },
};
