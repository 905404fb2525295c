/** Scenarios that kill, pause or stop the broker and its Redis at random times. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ChildApp } from '@ringwatch/testing';
import { BOTH_STORES, MIB, within, type Scenario } from './scenario.ts';
import { redisCli } from './stored-in-redis.ts';
import type { Trial } from './trial.ts';

/** Small enough that logs are trimmed, snapshots are taken and segments are reused. */
const SMALL_LOG = ['--log-bytes-max', String(64 * MIB)];
const OUTAGE_MS = 90_000;
const OUTAGE_PER_SECOND = 2_000;
/** The default is 5 s, which every shutdown without Redis would wait. */
const SHORT_DRAIN = ['--drain-ms', '1000'];

export const kill: Scenario = {
  rounds: 40,
  stores: BOTH_STORES,
  async run(trial, rounds) {
    trial.flags = SMALL_LOG;
    for (let round = 1; round <= rounds; round++) {
      const broker = await trial.startBroker();
      const load = await trial.load(broker, 3_000);
      await broker.kill();
      await trial.unload(load);
      if (round % 8 !== 0 && round !== rounds) continue;
      const again = await trial.startBroker();
      await trial.check([again], `${round} kills`);
      await again.kill();
    }
  },
};

export const pause: Scenario = {
  rounds: 5,
  stores: BOTH_STORES,
  async run(trial, rounds) {
    trial.flags = SMALL_LOG;
    const broker = await trial.startBroker();
    const load = await trial.load(broker, 1_000);
    for (let round = 1; round <= rounds; round++) {
      broker.signal('SIGSTOP');
      await delay(trial.between(5_000, 15_000));
      broker.signal('SIGCONT');
      const { batches } = load;
      await within(30_000, 'the next acknowledgement', load.more(2_000));
      if (load.batches === batches)
        throw new Error(`the broker did not resume after a pause: ${lastLine(broker)}`);
    }
    await trial.unload(load);
    await trial.check([broker], `${rounds} pauses`);
  },
};

type RedisFault = 'none' | 'paused' | 'killed' | 'refusing';

export const stops: Scenario = {
  rounds: 100,
  stores: BOTH_STORES,
  async run(trial, rounds) {
    trial.flags = SHORT_DRAIN;
    for (let round = 1; round <= rounds; round++) {
      const broker = await trial.startBroker();
      const load = await trial.load(broker, 1_000, 2_000);
      const fault = await spoilRedis(trial, round);
      await delay(trial.between(0, 500));
      const code = await broker.stop();
      await trial.unload(load);
      await mendRedis(trial, fault);
      if (code !== 0)
        throw new Error(`stop ${round}, Redis ${fault}: exit code ${code}; ${lastLine(broker)}`);
      if (round % 25 !== 0 && round !== rounds) continue;
      const again = await trial.startBroker();
      await trial.check([again], `${round} stops`);
      await again.stop();
    }
  },
};

/** Makes Redis unavailable in every second round: paused, killed or out of memory. */
async function spoilRedis({ redis }: Trial, round: number): Promise<RedisFault> {
  if (redis === undefined || round % 2 === 0) return 'none';
  const fault = (['paused', 'killed', 'refusing'] as const)[((round - 1) / 2) % 3] as RedisFault;
  if (fault === 'paused') redis.pause();
  if (fault === 'killed') await redis.kill();
  if (fault === 'refusing') await redisCli(redis.port, ['CONFIG SET maxmemory 1']);
  return fault;
}

async function mendRedis(trial: Trial, fault: RedisFault): Promise<void> {
  const { redis } = trial;
  if (redis === undefined) return;
  if (fault === 'paused') redis.resume();
  if (fault === 'killed') await trial.startRedis();
  if (fault === 'refusing') await redisCli(redis.port, ['CONFIG SET maxmemory 0']);
}

export const redisOutage: Scenario = {
  rounds: 1,
  stores: ['redis'],
  async run(trial, rounds) {
    const broker = await trial.startBroker();
    for (let round = 1; round <= rounds; round++) {
      await throughOutage(trial, broker);
      await trial.check([broker], `outage ${round}`);
      await trial.checkAllInRedis();
    }
  },
};

/** Kills Redis under load for a while, and restarts it empty. */
export async function throughOutage(trial: Trial, broker: ChildApp): Promise<void> {
  const before = await trial.load(broker, 5_000, OUTAGE_PER_SECOND);
  await trial.redis?.kill();
  await trial.unload(before);
  const during = trial.history.send(broker, trial.scaled(OUTAGE_PER_SECOND));
  await delay(trial.scaled(OUTAGE_MS));
  await trial.startRedis();
  await during.more(trial.scaled(OUTAGE_PER_SECOND));
  await trial.unload(during);
}

function lastLine({ lines }: { readonly lines: readonly string[] }): string {
  return lines.at(-1) ?? 'no output';
}
