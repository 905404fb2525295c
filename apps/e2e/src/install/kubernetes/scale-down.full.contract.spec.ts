/** The manifests' admission policy, on a real API server. */
// @module-tag kubernetes
// @module-tag etcd
// @module-tag kubectl
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { ApiServer } from './api-server.suite.ts';
import { MANUAL } from './manual-steps.ts';
import { PLAIN_MANIFESTS } from './objects.ts';

const BROKERS = 'statefulset/ringwatch-broker';

test("brokers scale down only one at a time, with the manual's patch", async () => {
  const server = await ApiServer.start();
  onTestFinished(() => server.stop());
  const kubectl = (...args: string[]): Promise<string> => server.kubectl(...args).then(() => 'ok', String);
  const page = readFileSync(MANUAL, 'utf8');
  const patch = /--patch '(.*)'/.exec(page)?.[1] ?? '';
  const remove = (id: string, replicas: number) =>
    kubectl('patch', BROKERS, '--type=merge', '--patch', patch.replace('4', `${replicas}`).replace('ID', id));
  const scale = (replicas: number, ...flags: string[]) =>
    kubectl('scale', BROKERS, `--replicas=${replicas}`, ...flags);
  const apply = () => kubectl('apply', '--kustomize', PLAIN_MANIFESTS);
  expect(await kubectl('create', 'namespace', 'ringwatch')).toBe('ok');
  expect(await kubectl('create', 'namespace', 'ringwatch-agent')).toBe('ok');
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
