/** The deployment files pass the validators of systemd, Kubernetes and Compose. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { ensureDeploymentTools, freePort } from '../../../../tools/services/index.mjs';
import { ROOT } from '../system.ts';
import { composeContainers } from './deployment-files.ts';
import { readPlainManifests } from './kubernetes/objects.ts';
import { listPods } from './kubernetes/pods.ts';

const run = promisify(execFile);
const DOCKER = join(ROOT, 'docker');
const { systemdAnalyze, kubectl, compose } = await ensureDeploymentTools();

test('systemd-analyze verify accepts every unit without a warning', { tags: ['systemd'] }, async () => {
  if (systemdAnalyze.reason !== undefined) throw new Error(systemdAnalyze.reason);
  const units = readdirSync(join(DOCKER, 'systemd')).map((name) => join(DOCKER, 'systemd', name));
  expect(units).toHaveLength(6);
  // An unknown key is only a warning, and the machine's own units may cause warnings too.
  const { stderr } = await run(systemdAnalyze.path, ['verify', ...units]);
  expect(stderr).not.toContain('ringwatch');
});

test('kubectl kustomize renders the workloads, services and policies', { tags: ['kubectl'] }, async () => {
  if (kubectl.reason !== undefined) throw new Error(kubectl.reason);
  // Some kubectl wrappers query the current cluster's version, so the current cluster is a closed port.
  const KUBECONFIG = join(mkdtempSync(join(tmpdir(), 'ringwatch-kube-')), 'config');
  const clusters = [{ name: 'none', cluster: { server: `http://127.0.0.1:${await freePort()}` } }];
  const contexts = [{ name: 'none', context: { cluster: 'none' } }];
  writeFileSync(KUBECONFIG, JSON.stringify({ clusters, contexts, 'current-context': 'none' }));
  const env = { ...process.env, KUBECONFIG };
  const { stdout } = await run(kubectl.path, ['kustomize', join(DOCKER, 'kubernetes')], { env });
  const kinds = Array.from(stdout.matchAll(/^kind: (.*)/gm), ([, kind = '']) => kind);
  const expected = readPlainManifests().map(({ kind }) => kind);
  expect(kinds.toSorted()).toEqual(expected.toSorted());
  expect(kinds).toEqual(expect.arrayContaining(['StatefulSet', 'Service', 'ValidatingAdmissionPolicy']));
});

test('docker-compose config accepts the file, which has three brokers', { tags: ['compose'] }, async () => {
  if (compose.reason !== undefined) throw new Error(compose.reason);
  const { stdout } = await run(compose.path, ['-f', join(DOCKER, 'compose.yaml'), 'config', '--services']);
  expect(stdout.split('\n').filter((name) => name.startsWith('broker'))).toHaveLength(3);
});

test(
  'the second Compose file gives receivers to all brokers and the gateway',
  { tags: ['compose'] },
  async () => {
    if (compose.reason !== undefined) throw new Error(compose.reason);
    const files = ['compose.yaml', 'compose.receivers.yaml'].flatMap((name) => ['-f', join(DOCKER, name)]);
    const env = { ...process.env, RECEIVERS_DIR: '/srv/receivers' };
    const { stdout } = await run(compose.path, [...files, 'config', '--format=json'], { env });
    const { services } = JSON.parse(stdout) as { services: Record<string, object> };
    const notifiers = Object.entries(services).filter(([name]) => /broker|gateway/.test(name));
    expect(notifiers).toHaveLength(4);
    for (const [, service] of notifiers)
      expect(service).toMatchObject({
        environment: { RINGWATCH_RECEIVERS: '/etc/ringwatch/receivers/receivers.yml' },
        volumes: [
          { target: '/var/lib/ringwatch' },
          { source: '/srv/receivers', target: '/etc/ringwatch/receivers' },
        ],
      });
  },
);

// The system test listens on loopback, where a process does not enforce this rule.
test('every container that listens beyond loopback is secured, or is marked as insecure', () => {
  const pods = listPods(readPlainManifests()).filter(({ isJob }) => !isJob);
  const exposed = [...composeContainers(), ...pods].filter(
    ({ env }) => env['RINGWATCH_LISTEN'] !== '127.0.0.1',
  );
  const refused = exposed.filter(
    ({ env }) =>
      env['RINGWATCH_INSECURE'] !== 'true' &&
      !['ACCESS', 'CERTIFICATES', 'HTTPS'].every((name) => `RINGWATCH_${name}` in env),
  );
  expect(exposed).toHaveLength(12);
  expect(refused).toEqual([]);
});
