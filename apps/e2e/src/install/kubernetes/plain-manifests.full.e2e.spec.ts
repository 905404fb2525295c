/** Follows the manual for the plain manifests, on a new cluster and on one of release 0.2.0. */
// @module-tag kubernetes
// @module-tag etcd
// @module-tag kubectl
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ROOT } from '../../system.ts';
import { get, startEndpoint, TEST_MS, type Endpoint } from '../local-machine.suite.ts';
import { ApiServer } from './api-server.suite.ts';
import { LocalCluster } from './local-cluster.suite.ts';
import { readBlocks } from './manual-steps.ts';
import { findObject, type KubernetesObject } from './objects.ts';

const RELEASE_0_2_0 = '00242430';

let cluster: LocalCluster;
let slack: Endpoint;

beforeEach(async () => {
  cluster = new LocalCluster(await ApiServer.start());
  slack = await startEndpoint();
});
afterEach(async () => {
  slack.close();
  try {
    await cluster.machine.stopAll();
  } finally {
    await cluster.api.stop();
  }
}, TEST_MS);

test(
  'the pods form a cluster with TLS and tokens, pass their probes over HTTPS, and back up to a volume',
  async () => {
    const steps = ['1.', '2.', '3.', 'Plain manifests'].flatMap((heading) => readBlocks(heading));
    await cluster.runSteps(steps, { SLACK_URL: slack.url });
    await cluster.startPods();
    expect(await cluster.passProbes()).toBe(28);
    await cluster.expectServiceNames();
    // The health check also passes when a flag or a file, which it cannot see, has turned HTTPS on.
    const env = { RINGWATCH_LISTEN: cluster.addressOf('ringwatch-gateway'), RINGWATCH_HTTP_PORT: '7301' };
    await cluster.machine.run(['node', join(ROOT, 'docker/healthcheck.mjs')], env);
    await cluster.runJob('ringwatch-backup');
    await cluster.ringwatch('store', 'backups', 'verify', 'ringwatch-backup/var/lib/ringwatch/backup');
  },
  TEST_MS,
);

/** Creates the Secrets and applies the manifests, as the manual of release 0.2.0 does. */
async function applyRelease(): Promise<void> {
  const path = `${RELEASE_0_2_0}:docs/operations/containers.md`;
  const page = execFileSync('git', ['show', path], { cwd: ROOT, encoding: 'utf8' });
  await cluster.runSteps([
    ...readBlocks('Kubernetes', 'sh', page),
    `git -C "$CLONE" archive ${RELEASE_0_2_0} docker/kubernetes | tar -x`,
    'kubectl apply --kustomize docker/kubernetes',
  ]);
}

/** Returns the fields that bind the StatefulSets to their volumes. */
function describeClaims(objects: readonly KubernetesObject[]): unknown[] {
  return ['ringwatch-broker', 'ringwatch-config-sync'].map((name) => {
    const { metadata, spec } = findObject(objects, 'StatefulSet', name);
    return { uid: metadata.uid, claims: spec?.['volumeClaimTemplates'] };
  });
}

async function listMemberIds(): Promise<string[]> {
  return (await cluster.listMembers()).map(({ id }) => id);
}

test(
  'an upgrade from the manifests of release 0.2.0 keeps the StatefulSets, the members and the data',
  async () => {
    await applyRelease();
    await cluster.startPods();
    const report = {
      hostId: 'web-1',
      timestamp: Math.floor(Date.now() / 1_000),
      metrics: { before_upgrade: 1 },
    };
    const ingest = `https://${cluster.addressOf('ringwatch-ingest')}:7101/api/v1/reports`;
    await get(ingest, '--json', JSON.stringify(report), ...cluster.curlFlags());
    const members = await listMemberIds();
    const before = await cluster.api.listObjects();
    // No controller creates the gateway's pod, which the upgrade labels.
    const labels = 'app.kubernetes.io/name=ringwatch,app.kubernetes.io/component=gateway';
    await cluster.api.kubectl('run', 'previous-gateway', '--image=gateway', `--labels=${labels}`);
    await cluster.machine.stopAll();

    const [certificates = ''] = readBlocks('Plain manifests');
    const upgradePage = readFileSync(join(ROOT, 'docs/operations/upgrade.md'), 'utf8');
    const steps = [
      ...readBlocks('2.'),
      ...readBlocks('3.'),
      certificates,
      ...readBlocks('From an earlier release', 'sh', upgradePage),
    ];
    await cluster.runSteps(steps, { SLACK_URL: slack.url });
    const after = await cluster.api.listObjects();
    expect(describeClaims(after)).toEqual(describeClaims(before));
    const daemonSets = after.filter(({ kind }) => kind === 'DaemonSet');
    expect(daemonSets.map(({ metadata }) => metadata.namespace)).toEqual(['ringwatch-agent']);
    const selector = Object.entries(
      findObject(after, 'Service', 'ringwatch-gateway').spec?.['selector'] ?? {},
    );
    const selection = `--selector=${selector.map((pair) => pair.join('=')).join(',')}`;
    expect(await cluster.api.kubectl('get', 'pods', selection, '--output=name')).toContain(
      'previous-gateway',
    );
    await cluster.startPods();
    expect(await listMemberIds()).toEqual(members);
    await cluster.awaitSeries('last_over_time(before_upgrade[1h])', 1);
  },
  TEST_MS,
);
