/** The events of the trial: two flushes, a trim and a broker kill. Each is observed on the brokers. */
import { partitionOf } from '@ringwatch/hash-ring';
import { partitionsAt, type PartitionStatus } from '../cluster/partition-status.ts';
import type { Check } from './check.ts';
import { forwardedUntilMs, TARGET_HOSTS } from './forwarding.ts';
import { controlLeaderOf, leadAllGroups } from './leaders.ts';
import type { ReferenceSystem } from './reference-system.ts';
import type { Trial } from './trial.ts';

const OUTAGE_MS_MAX = 30_000;

export async function runScenario(
  trial: Trial,
  system: ReferenceSystem,
  checks: readonly Check[],
): Promise<void> {
  // Every target has arrived, so each of these logs has samples.
  const first = await replicasOfTargets(system);
  await awaitIndex(trial, system, 'the first flush', first, ({ flushedIndex }) => flushedIndex);
  await awaitNewSamples(trial, system);
  const second = await replicasOfTargets(system);
  await awaitIndex(trial, system, 'the second flush', second, ({ flushedIndex }) => flushedIndex);
  await awaitIndex(trial, system, 'a trim of the first samples', first, ({ firstIndex }) => firstIndex - 1);
  for (const check of checks) await check.beforeKill?.();
  if (trial.plan.isSingle !== true) await killBroker(trial, system, checks);
  await awaitNewSamples(trial, system);
  for (const check of checks) await check.settle?.();
}

/** The replicas on all brokers of the partitions that hold a target. */
async function replicasOfTargets({ brokers }: ReferenceSystem): Promise<PartitionStatus[]> {
  const statuses = await Promise.all(brokers.map(({ url }) => partitionsAt(url)));
  return statuses.flatMap((partitions) => {
    const used = new Set(TARGET_HOSTS.map((host) => partitionOf(host, partitions.length)));
    return partitions.filter(({ partition }) => used.has(partition));
  });
}

/** Waits until an index of every replica has reached the last entry that its partition had in `before`. */
async function awaitIndex(
  trial: Trial,
  system: ReferenceSystem,
  event: string,
  before: readonly PartitionStatus[],
  indexOf: (replica: PartitionStatus) => number,
): Promise<void> {
  const hasReached = (replica: PartitionStatus): boolean =>
    before.every(
      ({ partition, appliedIndex }) => partition !== replica.partition || indexOf(replica) >= appliedIndex,
    );
  await trial.until(event, async () => (await replicasOfTargets(system)).every(hasReached));
  trial.print(`observed ${event} on all ${before.length} replicas that hold a target`);
}

async function awaitNewSamples(trial: Trial, { api }: ReferenceSystem): Promise<void> {
  const nowMs = Date.now();
  await trial.until('new samples of every target', async () => (await forwardedUntilMs(api)) > nowMs);
}

async function killBroker(
  trial: Trial,
  { brokers }: ReferenceSystem,
  checks: readonly Check[],
): Promise<void> {
  const victim = await controlLeaderOf(brokers);
  const survivors = brokers.filter((broker) => broker !== victim);
  trial.killedPid = victim.pid;
  trial.killedAtMs = Date.now();
  process.kill(victim.pid, 'SIGKILL');
  trial.print(`killed ${victim.name}, which evaluated the rules`);
  const probes = checks.map((check) => trial.attempt('kill', () => check.afterKill?.()));
  await trial.until('new leaders', () => leadAllGroups(survivors), OUTAGE_MS_MAX);
  for (const check of checks) await check.recover?.();
  trial.recoveredAtMs = Date.now();
  const outageMs = trial.recoveredAtMs - trial.killedAtMs;
  trial.print(`observed the recovery ${outageMs} ms after the kill`);
  if (outageMs > OUTAGE_MS_MAX)
    trial.fail('kill', `the recovery took ${outageMs} ms (limit ${OUTAGE_MS_MAX})`);
  await Promise.all(probes);
}
