/** One release under the real StatefulSet controller: its upgrade from 0.3.0, a rollout, and a repair. */
// @module-tag kubernetes
// @module-tag etcd
// @module-tag kubectl
// @module-tag helm
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { buildBroker } from '../../chaos/release.ts';
import { startEndpoint, type Endpoint } from '../local-machine.suite.ts';
import { ApiServer } from './api-server.suite.ts';
import { LocalCluster } from './local-cluster.suite.ts';
import { LocalKubelet } from './local-kubelet.suite.ts';
import { readBlocks } from './manual-steps.ts';
import { CHART, RELEASE_0_3_0 } from './objects.ts';
import { NODE_NAME, type Pod } from './pods.ts';
import { writeDuring } from './service-writer.suite.ts';

const REGISTRY = 'registry.example.com/monitoring';
const ROLLOUT_ORDER = ['ringwatch-broker-2', 'ringwatch-broker-1', 'ringwatch-broker-0'];
const WAIT = { timeout: 120_000, interval: 500 };
/** Longer than a broker's start, a readiness probe and `minReadySeconds` together. */
const STALL_MS = 45_000;

let cluster: LocalCluster;
let kubelet: LocalKubelet;
let slack: Endpoint;

const isStateless = ({ app }: Pod): boolean => app !== 'broker' && app !== 'config-sync';
const listNames = (): string[] => kubelet.listBrokers().map(({ pod }) => pod.name);
const listCrashed = (): string[] =>
  kubelet.listBrokers().flatMap(({ pod, restarts }) => (restarts > 0 ? [pod.name] : []));

function upgrade(...flags: string[]): Promise<string> {
  return cluster.api.helm('upgrade', 'ringwatch', CHART, '--reuse-values', ...flags);
}

function awaitRollout(): Promise<string> {
  return cluster.api.kubectl('rollout', 'status', 'statefulset/ringwatch-broker', '--timeout=5m');
}

async function expectStored(metric: string, samples: number): Promise<void> {
  expect(samples).toBeGreaterThan(0);
  await cluster.awaitSeries(`sum(count_over_time(${metric}[1h])) == ${samples}`, 1);
}

beforeAll(async () => {
  cluster = new LocalCluster(await ApiServer.start());
  kubelet = new LocalKubelet(cluster);
  slack = await startEndpoint();
  const CLONE = join(cluster.machine.folder, 'release');
  cluster.bundles.set(`${REGISTRY}/ringwatch-broker:0.3.0`, dirname(buildBroker(RELEASE_0_3_0, CLONE)));
  const page = readFileSync(join(CLONE, 'docs/operations/kubernetes.md'), 'utf8');
  const steps = ['1.', '2.', '3.', '4.'].flatMap((heading) => readBlocks(heading, 'sh', page));
  await cluster.runSteps(steps, { CLONE, REGISTRY, SLACK_URL: slack.url });
  await kubelet.start();
  await awaitRollout();
  await cluster.startPods(isStateless);
});

afterAll(async () => {
  slack.close();
  const results = await Promise.allSettled([cluster.machine.stopAll(), kubelet.stop()]);
  await cluster.api.stop();
  for (const result of results) if (result.status === 'rejected') throw result.reason;
});

test('a release of 0.3.0 upgrades with its values, Secrets, members and series', async () => {
  const uptime = `last_over_time(uptime_seconds{instance=~"${NODE_NAME}|ringwatch-scraper"}[1h])`;
  const series = await cluster.awaitSeries(uptime, 2);
  const members = await cluster.listMembers();
  expect(members.map(({ version }) => version)).toEqual([9, 9, 9]);
  const writes = await writeDuring(cluster, kubelet, 'upgrade', () => sleep(2_000));
  await upgrade();
  // The first upgraded broker meets its outdated peers, and the rollout stops until all pods are deleted.
  await expect.poll(listCrashed, WAIT).toEqual(['ringwatch-broker-2']);
  const selector = 'app.kubernetes.io/name=ringwatch,app.kubernetes.io/component=broker';
  await cluster.api.kubectl('delete', 'pods', '--selector', selector);
  await awaitRollout();
  await cluster.machine.stopAll();
  const restartSeconds = Date.now() / 1_000;
  await cluster.startPods(isStateless);
  await cluster.awaitSeries(`timestamp(uptime_seconds{job="ringwatch"}) > ${restartSeconds}`, 2);
  expect(await cluster.awaitSeries(uptime, 2)).toEqual(expect.arrayContaining(series));
  await cluster.awaitSeries(`sum(count_over_time(upgrade[1h])) >= ${writes.acknowledged}`, 1);
  expect((await cluster.listMembers()).map(({ id }) => id)).toEqual(members.map(({ id }) => id));
});

test('three healthy brokers are replaced from the last to the first, without a failed write', async () => {
  const previous = kubelet.listBrokers();
  const writes = await writeDuring(cluster, kubelet, 'rollout', async () => {
    await upgrade('--set=broker.podAnnotations.revision=second');
    await awaitRollout();
  });
  expect(kubelet.listBrokers().filter((state) => previous.includes(state))).toEqual([]);
  expect(listNames()).toEqual(ROLLOUT_ORDER);
  expect(writes.failures).toEqual([]);
  await expectStored('rollout', writes.acknowledged);
  console.log(`none of ${writes.acknowledged} writes failed`);
});

test("corrected values do not repair three crashed brokers, but the manual's steps do", async () => {
  const before = await writeDuring(cluster, kubelet, 'before_crash', () => sleep(2_000));
  await upgrade('--set=broker.env.RINGWATCH_STORE_BYTES_MAX=plenty');
  await expect.poll(listCrashed, WAIT).toEqual(['ringwatch-broker-2']);
  // The rollout stops here. A new StatefulSet gives the wrong value to all pods, as a first install does.
  await cluster.api.kubectl('delete', 'statefulset', 'ringwatch-broker');
  await cluster.api.kubectl('delete', 'pods', ...ROLLOUT_ORDER);
  await upgrade();
  await expect.poll(listCrashed, WAIT).toHaveLength(3);

  const notes = await upgrade('--set-string=broker.env.RINGWATCH_STORE_BYTES_MAX=30000000000');
  await sleep(STALL_MS);
  expect(listCrashed().toSorted()).toEqual(['ringwatch-broker-0', 'ringwatch-broker-1']);
  expect(kubelet.listBrokers().map(({ isReady }) => isReady)).toEqual([false, false, false]);

  const [steps = ''] = readBlocks('Repair crashed brokers');
  expect(notes).toContain(steps.split('\n')[0]);
  await cluster.runSteps([steps]);
  expect(listCrashed()).toEqual([]);
  await expectStored('before_crash', before.acknowledged);
  const after = await writeDuring(cluster, kubelet, 'after_repair', () => sleep(5_000));
  expect(after.failures).toEqual([]);
  await expectStored('after_repair', after.acknowledged);
});
