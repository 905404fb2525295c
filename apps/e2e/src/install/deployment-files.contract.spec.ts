/** The deployment files pass the validators of systemd, Kubernetes and Compose. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { ensureDeploymentTools, freePort } from '../../../../tools/services/index.mjs';
import { ROOT } from '../system.ts';
import { composeContainers, kubernetesPods } from './deployment-files.ts';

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
  expect(
    Array.from(stdout.matchAll(/^kind: (.*)/gm), ([, kind = '']) => kind)
      .toSorted()
      .join(' '),
  ).toBe(
    'DaemonSet Deployment PodDisruptionBudget Service Service Service Service StatefulSet StatefulSet ' +
      'ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding',
  );
});

test('docker-compose config accepts the file, which has three brokers', { tags: ['compose'] }, async () => {
  if (compose.reason !== undefined) throw new Error(compose.reason);
  const { stdout } = await run(compose.path, ['-f', join(DOCKER, 'compose.yaml'), 'config', '--services']);
  expect(stdout.split('\n').filter((name) => name.startsWith('broker'))).toHaveLength(3);
});

// The system test listens on loopback, where a process does not enforce this rule.
test('every container that listens beyond loopback is secured, or is marked as insecure', () => {
  const exposed = [...composeContainers(), ...kubernetesPods()].filter(
    ({ env }) => env['RINGWATCH_LISTEN'] !== '127.0.0.1',
  );
  const refused = exposed.filter(
    ({ env }) =>
      env['RINGWATCH_INSECURE'] !== 'true' &&
      !['ACCESS', 'CERTIFICATES', 'HTTPS'].every((name) => `RINGWATCH_${name}` in env),
  );
  expect(exposed).toHaveLength(11);
  expect(refused).toEqual([]);
});
