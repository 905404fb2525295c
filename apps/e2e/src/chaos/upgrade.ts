/**
 * Two rolling upgrades from an earlier release, during which clients must see no failure: one at the full
 * report rate, and one with a gateway of that release and a current gateway.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { CLUSTER_VERSION } from '@ringwatch/cluster';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { loadOf } from '../cluster/client-load.ts';
import { clusterAt } from '../cluster/cluster-state.ts';
import { appMain, ROOT } from '../system.ts';
import { until } from '../until.ts';
import { CLIENTS_PER_SECOND, ready } from './clusters.ts';
import { GatewayLoad } from './gateway-load.ts';
import { startMixedGateways, waitForFramedTransport } from './mixed-gateways.ts';
import { NumberedWrites } from './numbered-writes.ts';
import type { Scenario } from './scenario.ts';
import type { Trial } from './trial.ts';

interface Release {
  readonly commit: string;
  readonly clusterVersion: number;
  readonly hasFramedTransport: boolean;
  /** The report rate of the upgrade with gateways. Default: {@link WITH_GATEWAYS_PER_SECOND}. */
  readonly reportsPerSecond?: number;
}

/** A release with the paths of its programs. */
interface BuiltRelease extends Release {
  readonly brokerMain: string;
  readonly gatewayMain: string;
}

const BROKERS = 3;
/**
 * The report rate of the upgrade with gateways. A saturated broker of release 0.2.0 resumes one read per
 * event-loop tick, smallest first, so at the full rate on two cores its PromQL queries starve and time out.
 */
const WITH_GATEWAYS_PER_SECOND = 1_000;
/** A restarted broker announces its version in the control group. */
const TOLD_WITHIN_MS = 30_000;
const POLL_MS = 100;

export const upgrade = upgradeFrom({ commit: 'f2b4a88d', clusterVersion: 10, hasFramedTransport: true });
export const version9Upgrade = upgradeFrom({
  commit: '02088004',
  clusterVersion: 9,
  hasFramedTransport: true,
});
export const version8Upgrade = upgradeFrom({
  commit: '00242430',
  clusterVersion: 8,
  hasFramedTransport: true,
});
export const olderUpgrade = upgradeFrom({
  commit: '0eb16cb',
  clusterVersion: 7,
  hasFramedTransport: false,
  // At the default rate, this release's own rules time out on two cores before any broker is upgraded.
  reportsPerSecond: 250,
});

function upgradeFrom(release: Release): Scenario {
  const run = async (trial: Trial): Promise<void> => {
    trial.say(`building release ${release.commit}`);
    const checkout = join(trial.folder, 'before');
    const brokerMain = buildBroker(release.commit, checkout);
    const built = { ...release, brokerMain, gatewayMain: bundleApp(checkout, 'visualization-gateway') };
    await upgradeAtFullRate(trial, built);
    await stopAll();
    await upgradeWithGateways(trial, built);
  };
  return { rounds: 1, stores: ['embedded'], run };
}

async function upgradeAtFullRate(trial: Trial, { brokerMain, clusterVersion }: BuiltRelease): Promise<void> {
  const cluster = await startRelease(join(trial.folder, 'full-rate'), brokerMain);
  const clients = await loadOf(cluster.brokers, trial.scaled(CLIENTS_PER_SECOND));
  for (let i = 0; i < BROKERS; i++) await upgradeBroker(cluster, i);
  await finalise(cluster.brokers[0] as ChildApp, clusterVersion);
  const { sent, asked } = await clients.undisturbed();
  trial.say(`at the full rate: none of ${sent} reports and ${asked} queries failed`);
}

async function upgradeWithGateways(trial: Trial, release: BuiltRelease): Promise<void> {
  const { brokerMain, gatewayMain, clusterVersion, hasFramedTransport } = release;
  const folder = join(trial.folder, 'with-gateways');
  const cluster = await startRelease(folder, brokerMain);
  const { brokers } = cluster;
  const gateways = await startMixedGateways(folder, brokers, gatewayMain);
  await trial.backfill(brokers[0] as ChildApp);
  const clients = await loadOf(brokers, trial.scaled(release.reportsPerSecond ?? WITH_GATEWAYS_PER_SECOND));
  const writes = new NumberedWrites(() => brokers.map(({ http }) => http));
  const load = new GatewayLoad(writes, gateways);
  trial.onEnd(() => load.stop());
  await load.start();
  const checkStage = async (stage: string, upgraded: number): Promise<void> => {
    await waitForUpgraded(brokers[0] as ChildApp, upgraded, clusterVersion);
    const results = Object.entries(await load.served()).map(([name, count]) => `${count} from ${name}`);
    trial.say(`${stage}: correct results, ${results.join(' and ')}`);
  };

  await checkStage('only old brokers', 0);
  for (let i = 0; i < BROKERS; i++) {
    await upgradeBroker(cluster, i);
    await checkStage(`${i + 1} of ${BROKERS} brokers upgraded`, i + 1);
  }
  await finalise(brokers[0] as ChildApp, clusterVersion);
  await waitForFramedTransport(brokers, hasFramedTransport ? 2 : 1);
  await checkStage('finalised, with the framed transport', BROKERS);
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

export async function startRelease(folder: string, main: string): Promise<BrokerCluster> {
  mkdirSync(folder);
  const cluster = await BrokerCluster.start(BROKERS, folder, [], { main });
  await Promise.all(cluster.brokers.map(ready));
  return cluster;
}

export async function upgradeBroker(cluster: BrokerCluster, index: number): Promise<void> {
  const code = await (cluster.brokers[index] as ChildApp).stop();
  if (code !== 0) throw new Error(`broker ${index + 1} exited with ${code}`);
  cluster.main = appMain('broker');
  await ready(await cluster.restart(index));
}

/** Waits until `count` members support the current cluster version, and the others that of the release. */
async function waitForUpgraded(broker: ChildApp, count: number, previous: number): Promise<void> {
  const hasVersions = async (): Promise<boolean> => {
    const { members } = await clusterAt(broker);
    const countOf = (wanted: number): number => members.filter(({ version }) => version === wanted).length;
    if (previous === CLUSTER_VERSION) return countOf(CLUSTER_VERSION) === BROKERS;
    return countOf(CLUSTER_VERSION) === count && countOf(previous) === BROKERS - count;
  };
  await until(`${count} upgraded members`, hasVersions, { timeoutMs: TOLD_WITHIN_MS });
}

/**
 * Unpacks a commit into a new folder, and builds its broker.
 * @returns the path of the program.
 */
export function buildBroker(commit: string, folder: string): string {
  const archive = join(folder, 'source.tar');
  mkdirSync(folder);
  execFileSync('git', ['archive', '--output', archive, commit], { cwd: ROOT });
  runIn(folder, 'tar', '-xf', archive);
  runIn(folder, 'npm', 'ci', '--no-audit', '--no-fund');
  return bundleApp(folder, 'broker');
}

/** @returns the path of the program. */
export function bundleApp(checkout: string, app: string): string {
  runIn(checkout, 'node_modules/.bin/nx', 'bundle', app);
  return join(checkout, 'apps', app, 'bundle', 'main.js');
}

function runIn(cwd: string, program: string, ...args: readonly string[]): void {
  execFileSync(program, args, { cwd, stdio: 'ignore', env: { ...process.env, NX_DAEMON: 'false' } });
}

/**
 * Checks that the cluster still has the previous version, waits until all members support the new one, and
 * finalises it.
 */
export async function finalise(broker: ChildApp, previous: number): Promise<void> {
  const untilMs = performance.now() + TOLD_WITHIN_MS;
  for (;;) {
    const { version, members } = await clusterAt(broker);
    const versions = members.map((member) => member.version);
    if (version !== previous) throw new Error(`the cluster has version ${version} already`);
    if (versions.every((one) => one === CLUSTER_VERSION)) break;
    if (performance.now() > untilMs) throw new Error(`the members have the versions ${versions.join()}`);
    await delay(POLL_MS);
  }
  const { status } = await fetch(`${broker.http}/api/v1/cluster/version/${CLUSTER_VERSION}`, {
    method: 'PUT',
  });
  if (status !== 204) throw new Error(`finalise returned ${status}`);
  // A follower responds when the leader has applied the change, which may be before it has.
  const isFinalised = async (): Promise<boolean> => (await clusterAt(broker)).version === CLUSTER_VERSION;
  await until('the new cluster version', isFinalised, { timeoutMs: TOLD_WITHIN_MS });
}
