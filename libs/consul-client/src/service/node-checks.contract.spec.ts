/** Checks without a service. Each Consul is private, because a node check affects all services. */
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { startConsul, testServer } from '../../../../tools/services/index.mjs';
import { Consul, EmbeddedConsul, serveConsul, type Health, type NodeCheckDefinition } from '../index.ts';

const SOON = { timeout: 20_000 };
const real = testServer('consul').available ? await startConsul() : { reason: 'no consul' };
const embedded = await EmbeddedConsul.open();
const served = await serveConsul(embedded);

afterAll(async () => {
  if (real.reason === undefined) await real.stop();
  await served.close();
  await embedded.close();
});

const realUrl = real.reason === undefined ? real.url : undefined;

function open(url: string) {
  const consul = new Consul({ url, timeoutMs: 10_000 });
  onTestFinished(() => consul.close());
  const checks = async (): Promise<unknown> => (await fetch(`${url}/v1/agent/checks`)).json();
  const lose = (id: string) => fetch(`${url}/v1/agent/check/deregister/${id}`, { method: 'PUT' });
  return { consul, checks, lose };
}

for (const [title, url] of Object.entries({ Consul: realUrl, 'the embedded Consul': served.url })) {
  describe.skipIf(url === undefined)(title, () => {
    test('a TTL check follows its callback, survives its loss, and ends with the client', async () => {
      const { consul, checks, lose } = open(url as string);
      let health: Health = { status: 'passing' };
      const disk: NodeCheckDefinition = { name: 'disk', kind: 'ttl', ttlMs: 3_000, health: () => health };
      await consul.services.registerCheck(disk);
      await expect.poll(checks, SOON).toMatchObject({ disk: { Status: 'passing', ServiceID: '' } });
      await expect(consul.services.registerCheck(disk)).rejects.toMatchObject({ code: 'already_exists' });
      health = { status: 'warning', output: '91% full' };
      await lose('disk');
      await expect.poll(checks, SOON).toMatchObject({ disk: { Status: 'warning', Output: '91% full' } });
      await consul.close();
      expect(await checks()).toEqual({});
    }, 60_000);
  });
}

test.skipIf(realUrl === undefined)(
  'the agent runs a probe, which is registered again after its loss',
  async () => {
    const { consul, checks, lose } = open(realUrl as string);
    const probe = { kind: 'tcp', address: new URL(served.url).host, intervalMs: 1_000 } as const;
    const registration = await consul.services.registerCheck({ name: 'Port', id: 'port', ...probe });
    await lose('port');
    await expect.poll(checks, SOON).toMatchObject({ port: { Name: 'Port', Status: 'passing' } });
    await registration.deregister();
    expect(await checks()).toEqual({});
  },
  60_000,
);

test('a check without a kind is refused', async () => {
  const registered = open(served.url).consul.services.registerCheck({ name: 'a' } as NodeCheckDefinition);
  await expect(registered).rejects.toMatchObject({ code: 'invalid_argument' });
});
