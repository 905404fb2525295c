import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { CLUSTER_VERSION } from '@ringwatch/cluster';
import { expect, onTestFinished, test } from 'vitest';
import { finaliseHint } from './finalise-hint.ts';

async function hintAt(version: number) {
  const server = createServer((_, response) => response.end(JSON.stringify({ version })));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return finaliseHint(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
}

test('the hint warns about alerts only if the cluster version cannot store them', async () => {
  expect(await hintAt(6)).toContain('Alerts do not survive a restart until you run');
  expect(await hintAt(8)).toContain('Some new features are off until you run');
  expect(await hintAt(CLUSTER_VERSION)).toBeUndefined();
});
