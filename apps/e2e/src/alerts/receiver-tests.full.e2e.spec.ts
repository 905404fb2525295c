/** `ringwatch alerts test` in a cluster whose processes have different receivers. */
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Cluster } from '@ringwatch/contracts';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, expect, test } from 'vitest';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { ringwatch } from '../query/guarded-system.ts';
import { appMain } from '../system.ts';

const WAIT = { timeout: 60_000, interval: 1_000 };
const webhook = createServer((request, response) =>
  response.writeHead(request.url === '/SECRET' ? 200 : 403).end(),
);

afterAll(async () => {
  await stopAll();
  webhook.close();
});

test('the test names each process that would not notify, and fails only with --strict', async () => {
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  const receiver = `--webhook-url=http://127.0.0.1:${(webhook.address() as AddressInfo).port}/SECRET`;
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-receivers-'));
  const cluster = await BrokerCluster.start(3, folder, ['--partitions=2', receiver]);
  const { leader, members } = (await (
    await fetch(`${cluster.brokers[0]!.http}/api/v1/cluster`)
  ).json()) as Cluster;
  const follower = members.find(({ id }) => id !== leader)!;
  const index = cluster.brokers.findIndex(({ grpc }) => grpc === follower.addresses['grpc']);
  const startGateway = (name: string, ...flags: string[]) => {
    const own = ['--http-port=0', `--data-dir=${join(folder, name)}`, `--process-name=${name}`];
    const args = [...own, `--brokers=${follower.addresses['grpc']}`, ...flags];
    return ChildApp.start({ main: appMain('visualization-gateway'), args });
  };
  const gateway = await startGateway('good', receiver);
  const run = (...flags: string[]) => ringwatch('alerts', 'test', '--gateway', gateway.http, ...flags);
  const warnings = async () => JSON.parse((await run('--json')).stdout).warnings;
  await expect.poll(warnings, WAIT).toEqual([]);

  await startGateway('bare');
  const revoked = await startGateway('revoked', `${receiver}-revoked`);
  await cluster.brokers[index]!.stop();
  cluster.flags = ['--partitions=2'];
  await cluster.restart(index);
  await expect
    .poll(warnings, WAIT)
    .toEqual([
      expect.stringMatching(/^broker\/.* has no receivers/),
      expect.stringMatching(/^gateway\/bare has no receivers/),
      expect.stringMatching(/^gateway\/revoked cannot send to webhook 1 .*403/),
    ]);
  const { stdout, stderr } = await run();
  expect(stdout).toMatch(/^webhook 1 \S+: sent\n$/);
  expect(stderr).toMatch(/warning: gateway\/bare .* --webhook-url/);
  expect(stderr).not.toContain('SECRET');
  await expect(run('--strict')).rejects.toMatchObject({ code: 1 });

  await revoked.kill();
  expect(await warnings()).toHaveLength(2);
}, 180_000);
