/**
 * Two rolling upgrades from the previous release, during which clients must see no failure. The first runs at
 * the full report rate, and is held, rolled back and repeated. The second has a gateway of each release.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { CLUSTER_VERSION, CLUSTER_VERSION_MIN } from '@ringwatch/cluster';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { loadOf } from '../cluster/client-load.ts';
import { clusterAt } from '../cluster/cluster-state.ts';
import { appMain } from '../system.ts';
import { until } from '../until.ts';
import { CLIENTS_PER_SECOND, ready } from './clusters.ts';
import { GatewayLoad } from './gateway-load.ts';
import { startMixedGateways, waitForFramedTransport } from './mixed-gateways.ts';
import { bundleIn } from './network/deployment.ts';
import { NumberedWrites } from './numbered-writes.ts';
import { obtainRelease } from './release.ts';
import type { Scenario } from './scenario.ts';
import type { Trial } from './trial.ts';

const BROKERS = 3;
/** The report rate of the upgrade with gateways, which leaves CPU time for their queries. */
const WITH_GATEWAYS_PER_SECOND = 1_000;
/** A restarted broker announces its version in the control group. */
const ANNOUNCED_WITHIN_MS = 30_000;

export const upgrade: Scenario = {
  rounds: 1,
  stores: ['embedded'],
  async run(trial, _rounds, flags) {
    const checkout = obtainRelease(trial, flags['release-dir']);
    const brokerMain = bundleIn(checkout, 'broker');
    await upgradeWithHold(trial, brokerMain);
    await stopAll();
    await upgradeWithGateways(trial, brokerMain, bundleIn(checkout, 'visualization-gateway'));
  },
};

async function upgradeWithHold(trial: Trial, brokerMain: string): Promise<void> {
  const cluster = await startRelease(join(trial.folder, 'full-rate'), brokerMain);
  const clients = await loadOf(cluster.brokers, trial.scaled(CLIENTS_PER_SECOND));
  const roll = async (main: string, flags: readonly string[], upgraded: number): Promise<void> => {
    cluster.flags = flags;
    for (let i = 0; i < BROKERS; i++) await replaceBroker(cluster, i, main);
    await waitForVersions(cluster, upgraded, CLUSTER_VERSION_MIN);
  };
  await roll(appMain('broker'), ['--hold-version'], BROKERS);
  await roll(brokerMain, [], 0);
  await roll(appMain('broker'), ['--hold-version'], BROKERS);
  const url = `${cluster.brokers[0]?.http}/api/v1/cluster/version/${CLUSTER_VERSION}`;
  const { status } = await fetch(url, { method: 'PUT' });
  if (status !== 204) throw new Error(`finalise returned ${status}`);
  await waitForVersions(cluster, BROKERS, CLUSTER_VERSION);
  const { sent, asked } = await clients.undisturbed();
  trial.say(`held, rolled back and finalised: none of ${sent} reports and ${asked} queries failed`);
}

async function upgradeWithGateways(trial: Trial, brokerMain: string, gatewayMain: string): Promise<void> {
  const folder = join(trial.folder, 'with-gateways');
  const cluster = await startRelease(folder, brokerMain);
  const { brokers } = cluster;
  const gateways = await startMixedGateways(folder, brokers, gatewayMain);
  await trial.backfill(brokers[0] as ChildApp);
  const clients = await loadOf(brokers, trial.scaled(WITH_GATEWAYS_PER_SECOND));
  const writes = new NumberedWrites(() => brokers.map(({ http }) => http));
  const load = new GatewayLoad(writes, gateways);
  trial.onEnd(() => load.stop());
  await load.start();
  const checkStage = async (stage: string, upgraded: number): Promise<void> => {
    await waitForVersions(cluster, upgraded, upgraded === BROKERS ? CLUSTER_VERSION : CLUSTER_VERSION_MIN);
    const results = Object.entries(await load.served()).map(([name, count]) => `${count} from ${name}`);
    trial.say(`${stage}: correct results, ${results.join(' and ')}`);
  };

  await checkStage('only old brokers', 0);
  for (let i = 0; i < BROKERS; i++) {
    await replaceBroker(cluster, i, appMain('broker'));
    await checkStage(`${i + 1} of ${BROKERS} brokers upgraded`, i + 1);
  }
  await waitForFramedTransport(brokers, 2);
  await checkStage('with the framed transport', BROKERS);
  await trial.checkBlocks(brokers, 'converted');

  const queries = await load.undisturbed();
  const { sent, asked } = await clients.undisturbed();
  const { unavailable, disconnected } = writes.retries;
  trial.say(`gRPC: none of ${sent} reports and ${asked} queries failed`);
  const { description, latencyMs } = load.slowest;
  trial.say(`gateways: none of ${queries} queries failed; the slowest, ${description}, took ${latencyMs} ms`);
  const retries = `${unavailable} retries after "unavailable" and ${disconnected} after a failed connection`;
  trial.say(`HTTP writes: all ${writes.timesMs.length} rounds were acknowledged, with ${retries}`);
}

async function startRelease(folder: string, main: string): Promise<BrokerCluster> {
  mkdirSync(folder);
  const cluster = await BrokerCluster.start(BROKERS, folder, [], { main });
  await Promise.all(cluster.brokers.map(ready));
  return cluster;
}

async function replaceBroker(cluster: BrokerCluster, index: number, main: string): Promise<void> {
  const code = await (cluster.brokers[index] as ChildApp).stop();
  if (code !== 0) throw new Error(`broker ${index + 1} exited with ${code}`);
  cluster.main = main;
  await ready(await cluster.restart(index));
}

/** Waits until the cluster has `version`, and exactly `upgraded` members support the newest one. */
async function waitForVersions(cluster: BrokerCluster, upgraded: number, version: number): Promise<void> {
  const hasVersions = async (): Promise<boolean> => {
    const view = await clusterAt(cluster.brokers[0] as ChildApp);
    const current = view.members.filter((member) => member.version === CLUSTER_VERSION);
    return view.version === version && current.length === upgraded;
  };
  const expected = `version ${version} with ${upgraded} upgraded members`;
  await until(expected, hasVersions, { timeoutMs: ANNOUNCED_WITHIN_MS });
}
