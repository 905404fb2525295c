/** A rolling upgrade from the previous cluster version, during which clients must see no failure. */
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { CLUSTER_VERSION } from '@ringwatch/cluster';
import type { ChildApp } from '@ringwatch/testing';
import { isGuarded } from '../certified.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { loadOf } from '../cluster/client-load.ts';
import { clusterAt } from '../cluster/cluster-state.ts';
import { appMain, ROOT } from '../system.ts';
import { CLIENTS_PER_SECOND, ready } from './clusters.ts';
import type { Scenario } from './scenario.ts';

const BROKERS = 3;
/** A restarted broker announces its version in the control group. */
const TOLD_WITHIN_MS = 30_000;
const POLL_MS = 100;
const VERSIONS = 'libs/cluster/src/control-entry.ts';
const GUARDS = 'apps/e2e/src/certified.ts';

export const upgrade: Scenario = {
  rounds: 1,
  stores: ['embedded'],
  async run(trial) {
    const before = commitBefore();
    trial.say(`building ${before}, whose cluster has version ${versionAt(before)}`);
    const main = buildBroker(before, join(trial.folder, 'before'));
    const cluster = await BrokerCluster.start(BROKERS, trial.folder, [], { main });
    const clients = await loadOf(cluster.brokers, trial.scaled(CLIENTS_PER_SECOND));
    cluster.main = appMain('broker');
    for (let i = 0; i < BROKERS; i++) {
      const code = await (cluster.brokers[i] as ChildApp).stop();
      if (code !== 0) throw new Error(`broker ${i + 1} exited with ${code}`);
      await ready(await cluster.restart(i));
    }
    if (versionAt(before) < CLUSTER_VERSION) await finalise(cluster.brokers[0] as ChildApp);
    const { sent, asked } = await clients.undisturbed();
    trial.say(`all are replaced: none of ${sent} reports and ${asked} queries failed`);
  },
};

/**
 * Returns the last commit before the newest cluster version. If guarded mode is required and that commit
 * lacks it, returns the first commit that has it.
 */
function commitBefore(): string {
  const firstWith = (text: string, file: string): string =>
    git('log', '--reverse', '-S', text, '--format=%h', '--', file).split('\n')[0] as string;
  const before = git(
    'rev-parse',
    '--short',
    `${firstWith(`CLUSTER_VERSION = ${CLUSTER_VERSION}`, VERSIONS)}^`,
  ).trim();
  if (!isGuarded()) return before;
  const guardable = firstWith('GENEROUS_LIMITS', GUARDS);
  return git('rev-list', `${guardable}..${before}`) === '' ? guardable : before;
}

function versionAt(commit: string): number {
  return Number(/CLUSTER_VERSION = (\d+)/.exec(git('show', `${commit}:${VERSIONS}`))?.[1]);
}

/**
 * Builds a commit.
 * @returns the path of its broker program.
 */
export function buildBroker(commit: string, folder: string): string {
  const archive = join(folder, 'source.tar');
  mkdirSync(folder);
  git('archive', '--output', archive, commit);
  const run = (program: string, ...args: readonly string[]): unknown =>
    execFileSync(program, args, {
      cwd: folder,
      stdio: 'ignore',
      env: { ...process.env, NX_DAEMON: 'false' },
    });
  run('tar', '-xf', archive);
  run('npm', 'ci', '--no-audit', '--no-fund');
  run('node_modules/.bin/nx', 'bundle', 'broker');
  return join(folder, 'apps', 'broker', 'bundle', 'main.js');
}

function git(...args: readonly string[]): string {
  return execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' });
}

/**
 * Checks that the cluster still has the previous version, waits until all members support the new one, and
 * finalises it.
 */
export async function finalise(broker: ChildApp, previous = CLUSTER_VERSION - 1): Promise<void> {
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
  const { version } = await clusterAt(broker);
  if (status !== 204 || version !== CLUSTER_VERSION)
    throw new Error(`finalise returned ${status}, with version ${version}`);
}
