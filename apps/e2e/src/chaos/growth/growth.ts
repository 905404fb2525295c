/**
 * The scenario `growth`: one data folder goes from `--single` to three brokers, Consul, Redis Sentinel, Redis
 * Cluster and S3, with default settings and under load. No result may change, and no write may be lost.
 */
import assert from 'node:assert/strict';
import type { ChildApp } from '@ringwatch/testing';
import { BrokerReader } from '../../ageing/broker-reader.ts';
import { waitForBlocks } from '../../ageing/fleet-checks.ts';
import { MINUTE_MS } from '../../ageing/fleet-model.ts';
import { LaunchedSystem } from '../launched-system.ts';
import type { Scenario } from '../scenario.ts';
import type { Trial } from '../trial.ts';
import { checkNoLoss, checkWrites, emptyLog } from '../write-audit.ts';
import { BackgroundLoad } from '../background-load.ts';
import { checkRecordingRule, checkSeededHistory, readAlertStarts } from './checks.ts';
import { Baseline } from './fixed-queries.ts';
import { GuardedGateway } from './guarded-gateway.ts';
import {
  growToThreeBrokers,
  moveToCluster,
  moveToConsul,
  moveToS3,
  moveToSentinel,
  SETTLED_MS,
  type Journey,
} from './moves.ts';
import { seedSystem, type Seed } from './seed.ts';

/** Two cores run three brokers, twelve Redis processes and the load. */
const HOSTS = 6;

export const growth: Scenario = {
  rounds: 1,
  stores: ['embedded'],
  unguarded: 'the launcher has no TLS',
  // The queries of the load cover one hour.
  limitMs: 60 * MINUTE_MS,
  async run(trial) {
    trial.useDefaults();
    const system = await LaunchedSystem.create(trial, 'system');
    const seed = await seedSystem(system, HOSTS);
    const { range } = seed.recent;
    await BrokerReader.with(system.firstBroker, (reader) =>
      waitForBlocks(reader, { ...range, endMs: range.endMs - SETTLED_MS }),
    );
    await checkRecordingRule(system, seed);
    const baseline = await Baseline.record(system, seed);
    const gateway = new GuardedGateway(system, seed.tokens);
    await gateway.follow();
    const fixed = baseline.queries.map((query) => () => baseline.check(query));
    const checks = [...fixed, () => gateway.check()];
    const load = new BackgroundLoad(system, checks);
    trial.onEnd(() => load.stop());
    const journey = await createJourney({ trial, system, seed }, { load, gateway, checks });
    await load.during(() => grow(journey));
    await emptyLog(system);
    await journey.check('Redis Cluster and S3, without the log');
  },
};

interface Observers {
  readonly load: BackgroundLoad;
  readonly gateway: GuardedGateway;
  readonly checks: readonly (() => Promise<void>)[];
}

async function grow(journey: Journey): Promise<void> {
  await journey.check('--single');
  await growToThreeBrokers(journey);
  await moveToConsul(journey);
  const sentinelGroup = await moveToSentinel(journey);
  await moveToCluster(journey, sentinelGroup);
  await moveToS3(journey);
}

async function createJourney(
  { trial, system, seed }: { trial: Trial; system: LaunchedSystem; seed: Seed },
  { load, gateway, checks }: Observers,
): Promise<Journey> {
  const { timesMs } = load.writes;
  const alertStarts = await readAlertStarts(system);
  const begunMs = performance.now();
  const check = async (step: string, furtherBrokers: readonly ChildApp[] = []): Promise<void> => {
    await gateway.follow();
    await system.awaitHealth();
    for (const checkResult of checks) await checkResult();
    const brokers = [...system.apps.brokers, ...furtherBrokers];
    let seeded = '';
    for (const broker of brokers) seeded = await checkSeededHistory(broker, seed);
    const written = await checkWrites(system, [...timesMs]);
    await checkRecordingRule(system, seed);
    assert.deepEqual(await readAlertStarts(system), alertStarts);
    await checkNoLoss(system);
    const seconds = Math.round((performance.now() - begunMs) / 1_000);
    trial.say(
      `${seconds} s, ${step}: ${checks.length} results are unchanged; each broker has ${seeded}; ` +
        `all ${written} of the load are stored; so far, ${load.describe()}`,
    );
  };
  return { trial, system, seed, timesMs, check };
}
