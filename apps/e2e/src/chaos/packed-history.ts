/** Kills brokers while they pack reports, in each of many short windows. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ChildApp } from '@ringwatch/testing';
import { checkEmbeddedChunks, checkRedisChunks, type PackedCheck } from './chunks.ts';
import { checkAll, startCluster } from './clusters.ts';
import { BOTH_STORES, type Scenario } from './scenario.ts';
import { ringwatch } from './storage-routes.ts';
import { WINDOW_SECONDS, type Trial } from './trial.ts';

export const packedHistory: Scenario = {
  rounds: 30,
  stores: BOTH_STORES,
  async run(trial, rounds) {
    const cluster = await startCluster(trial);
    const { brokers } = cluster;
    for (let window = 1; window <= rounds; window++) {
      const startedMs = performance.now();
      // Each broker leads some of the partitions.
      const killed = trial.between(0, brokers.length - 1);
      const load = await trial.load(brokers[(killed + 1) % brokers.length] as ChildApp, 0);
      await delay(trial.between(0, WINDOW_SECONDS * 1_000));
      await (brokers[killed] as ChildApp).kill();
      await cluster.restart(killed);
      await trial.unload(load);
      await delay(Math.max(0, WINDOW_SECONDS * 1_000 - (performance.now() - startedMs)));
    }
    await checkAll(trial, cluster, `${rounds} kills`);
    // Packed reports are retained for longer than any trial.
    const reports = trial.acknowledged(Infinity);
    await Promise.all(brokers.map((broker) => broker.stop()));
    if (trial.redis !== undefined) {
      tell(trial, 'Redis', await checkRedisChunks(trial.redis.port, reports));
      return trial.say(`store verify: ${await ringwatch(['store', 'verify', '--redis', trial.redis.url])}`);
    }
    for (const i of brokers.keys())
      tell(trial, `broker ${i + 1}`, await checkEmbeddedChunks(cluster.folderOf(i), reports));
  },
};

/** @throws when a report is not in exactly one chunk. */
function tell(trial: Trial, where: string, { checked, missing, repeated, altered }: PackedCheck): void {
  const wrong = `${missing} are in no chunk, ${repeated} in several, ${altered} altered`;
  const line = `${where}: of ${checked} reports ${wrong}`;
  if (checked === 0 || missing + repeated + altered > 0) throw new Error(line);
  trial.say(line);
}
