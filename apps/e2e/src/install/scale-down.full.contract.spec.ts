/** The manifests' admission policy, on a real API server. */
// @module-tag kubernetes
// @module-tag etcd
// @module-tag kubectl
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { ensureDeploymentTools, startKubernetes } from '../../../../tools/services/index.mjs';
import { ROOT } from '../system.ts';

const BROKERS = 'statefulset/ringwatch-broker';

/** Starts an API server. @returns a function that runs kubectl, and resolves with `ok` or the error. */
async function openCluster(): Promise<(...args: string[]) => Promise<string>> {
  const { kubectl } = await ensureDeploymentTools();
  if (kubectl.reason !== undefined) throw new Error(kubectl.reason);
  const server = await startKubernetes();
  if (server.reason !== undefined) throw new Error(server.reason);
  onTestFinished(() => server.stop());
  const HOME = mkdtempSync(join(tmpdir(), 'ringwatch-kube-'));
  const env = { PATH: process.env['PATH'], HOME, KUBECONFIG: join(HOME, 'config') };
  const config = {
    clusters: [{ name: 'test', cluster: { server: server.url, 'certificate-authority': server.caFile } }],
    users: [{ name: 'test', user: { tokenFile: server.tokenFile } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test', namespace: 'ringwatch' } }],
    'current-context': 'test',
  };
  writeFileSync(env.KUBECONFIG, JSON.stringify(config));
  return (...args) => promisify(execFile)(kubectl.path, args, { env }).then(() => 'ok', String);
}

test("brokers scale down only one at a time, with the manual's patch", async () => {
  const kubectl = await openCluster();
  const page = readFileSync(join(ROOT, 'docs/operations/containers.md'), 'utf8');
  const patch = /--patch '(.*)'/.exec(page)?.[1] ?? '';
  const remove = (id: string, replicas: number) =>
    kubectl('patch', BROKERS, '--type=merge', '--patch', patch.replace('4', `${replicas}`).replace('ID', id));
  const scale = (replicas: number, ...flags: string[]) =>
    kubectl('scale', BROKERS, `--replicas=${replicas}`, ...flags);
  const apply = () => kubectl('apply', '--kustomize', join(ROOT, 'docker/kubernetes'));
  expect(await kubectl('create', 'namespace', 'ringwatch')).toBe('ok');
  expect(await apply()).toBe('ok');
  // The server loads a policy asynchronously.
  await expect.poll(() => scale(1, '--dry-run=server'), { timeout: 30_000 }).toContain('cannot scale');
  expect(await scale(5)).toBe('ok');
  expect(await scale(3)).toContain('cannot scale from 5 to 3');
  expect(await apply()).toContain('cannot scale from 5 to 3');
  expect(await remove('e', 3)).toContain('cannot scale from 5 to 3');
  expect(await scale(4)).toContain('ringwatch leave');
  expect(await remove('e', 4)).toBe('ok');
  expect(await remove('e', 3)).toContain('ringwatch leave');
  expect(await remove('d', 3)).toBe('ok');
  expect(await apply()).toBe('ok');
  expect(await scale(0)).toBe('ok');
  expect(await scale(3)).toBe('ok');
}, 240_000);
