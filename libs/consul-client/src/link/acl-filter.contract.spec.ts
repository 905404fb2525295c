import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { startConsulWithAcls, testServer } from '../../../../tools/services/index.mjs';
import { Consul, ServiceAddresses } from '../index.ts';

const SOON = { timeout: 30_000 };
const FILTERED = { code: 'permission_denied', reason: 'consul_filtered' };
const SERVICES = 'service_prefix "" { policy = "read" }\n';
const NODES = 'node_prefix "" { policy = "read" }\n';
const server = testServer('consul').available ? await startConsulWithAcls() : { reason: 'no consul' };

describe.skipIf(server.reason !== undefined)('a Consul whose default policy is deny', () => {
  if (server.reason !== undefined) return;
  const { url } = server;
  const admin = new Consul({ url, token: server.token });
  beforeAll(async () => {
    await admin.kv.put('app/a', '1');
    await admin.services.register({ name: 'web', address: '127.0.0.1', port: 80 });
    await vi.waitFor(async () => expect((await admin.discovery.find('web')).instances).toHaveLength(1), SOON);
  });
  afterAll(async () => {
    await admin.close();
    await server.stop();
  });

  const clientWith = async (rules?: string): Promise<Consul> => {
    const token = rules === undefined ? undefined : (await server.createToken(rules)).token;
    const consul = new Consul({ url, token });
    onTestFinished(() => consul.close());
    return consul;
  };

  test.each([undefined, NODES])('keys and instances that the policy %j hides are a fault', async (rules) => {
    const { kv, discovery } = await clientWith(rules);
    await expect(kv.list('app/')).rejects.toMatchObject(FILTERED);
    await expect(kv.keys('app/')).rejects.toMatchObject(FILTERED);
    await expect(discovery.find('web')).rejects.toThrow('grants read on service "web"');
  });

  test('instances on hidden nodes are a fault', async () => {
    const { discovery } = await clientWith(SERVICES);
    await expect(discovery.find('web')).rejects.toThrow('node_prefix ""');
  });

  test('a listing that is readable and empty is not a fault', async () => {
    const { kv, discovery } = await clientWith(`${SERVICES}${NODES}key_prefix "none/" { policy = "read" }`);
    expect([(await kv.list('none/')).entries, await kv.keys('none/')]).toEqual([[], []]);
    expect((await discovery.find('none')).instances).toEqual([]);
  });

  test('addresses are found once the policy allows it, and are kept when it is revoked', async () => {
    const { token, setRules } = await server.createToken(NODES);
    const checks = new Map<string, string>();
    const addresses = await ServiceAddresses.open({
      consul: { url, token },
      service: 'web',
      fallback: [],
      readiness: { set: (name, _, detail) => checks.set(name, detail), clear: (name) => checks.delete(name) },
    });
    onTestFinished(() => addresses.close());
    await expect.poll(() => checks.get('discovery'), SOON).toContain('service "web"');
    await setRules(SERVICES + NODES);
    await expect.poll(addresses.list, SOON).toEqual(['127.0.0.1:80']);
    expect(checks.size).toBe(0);
    await setRules(NODES);
    await expect.poll(() => checks.get('discovery'), SOON).toContain('service "web"');
    expect(addresses.list()).toEqual(['127.0.0.1:80']);
  });
});
