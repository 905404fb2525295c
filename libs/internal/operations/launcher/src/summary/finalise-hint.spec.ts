import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { CLUSTER_VERSION } from '@ringwatch/cluster';
import { expect, onTestFinished, test } from 'vitest';
import { finaliseHint } from './finalise-hint.ts';

async function hintAt(version: number, holdsVersion: boolean) {
  const cluster = JSON.stringify({ version, members: [{}, { holdsVersion }] });
  const server = createServer((_, response) => response.end(cluster));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return finaliseHint(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
}

test('the hint appears only while a member holds an earlier version', async () => {
  expect(await hintAt(CLUSTER_VERSION - 1, true)).toContain('finalise');
  expect(await hintAt(CLUSTER_VERSION - 1, false)).toBeUndefined();
  expect(await hintAt(CLUSTER_VERSION, true)).toBeUndefined();
});
