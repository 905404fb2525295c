/** KV and failover across two Consul data centers, an agent that leaves, and discovery through Consul DNS. */
import { Consul, DnsDiscovery } from './index.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  freePort,
  startConsul,
  startConsulDataCenters,
  type Server,
  type ServerGroup,
  testServer,
} from '../../../tools/services/index.mjs';

// If one server is available, the binary exists and more servers can be started.
const { available } = testServer('consul');
const soon = { timeout: 15_000 };

function required<T>(started: T | { readonly reason: string }): T {
  if (typeof started === 'object' && started !== null && 'reason' in started && started.reason !== undefined)
    throw new Error(started.reason);
  return started as T;
}

describe.skipIf(!available)('two data centers', () => {
  let group: ServerGroup;
  let near: Consul;
  let far: Consul;

  beforeAll(async () => {
    group = required(await startConsulDataCenters());
    [near, far] = group.servers.map(({ url }) => new Consul({ url })) as [Consul, Consul];
  }, 60_000);
  afterAll(async () => {
    await near.close();
    await far.close();
    await group.stop();
  });

  test('every KV call reaches the store of another data center, and not the local one', async () => {
    const remote = near.kv.inDataCenter('dc2');
    await expect.poll(() => remote.put('shop/a', '1').catch(() => false), soon).toBe(true);
    expect(await remote.transact([{ kind: 'put', key: 'shop/b', value: '2' }])).toEqual([]);
    expect(await far.kv.keys('shop/')).toEqual(['shop/a', 'shop/b']);
    expect(await near.kv.keys('shop/')).toEqual([]);
    expect(await remote.keys('shop/')).toEqual(['shop/a', 'shop/b']);
    expect(String((await remote.get('shop/b'))?.value)).toBe('2');
    const { index } = await remote.list('shop/');
    const changed = remote.list('shop/', { index, waitMs: 20_000 });
    await remote.delete('shop/a');
    expect((await changed).entries).toMatchObject([{ key: 'shop/b' }]);
    await expect(near.kv.inDataCenter('dc9').get('a')).rejects.toMatchObject({ reason: 'consul_no_path' });
    expect(() => near.kv.inDataCenter('')).toThrow('[invalid_argument]');
  }, 60_000);

  test('calls fail over while the first data center has no instance, and fail back', async () => {
    const service = { name: 'web', id: 'near', port: 1 };
    const first = await near.services.register(service);
    await far.services.register({ name: 'web', id: 'far', port: 2 });
    const web = await near.discovery.follow('web', { dataCenters: ['dc1', 'dc2'] });
    const called = (): Promise<string> => web.call(async ({ id }) => id);
    expect(await called()).toBe('near');
    await first.deregister();
    await expect.poll(called, soon).toBe('far');
    const { instances } = await near.discovery.find('web', { dataCenters: ['dc1', 'dc2'] });
    expect(instances).toMatchObject([{ id: 'far', dataCenter: 'dc2' }]);
    const again = await near.services.register(service);
    await expect.poll(called, soon).toBe('near');
    // When the second data center is down too, the last good instances are used.
    await group.servers[1]?.kill();
    await again.deregister();
    await expect.poll(() => web.isStale, soon).toBe(true);
    expect(await called()).not.toBe('');
    await group.restart(1);
    web.close();
  }, 60_000);

  test('leave succeeds although it takes longer than the request timeout', async () => {
    await expect(near.agent.leave()).resolves.toBeUndefined();
    await expect.poll(() => near.agent.info().catch(() => 'exited'), soon).toBe('exited');
  }, 90_000);
});

describe.skipIf(!available)('discovery through DNS', () => {
  const COUNT = 40;
  const servers: Server[] = [];

  /** Starts an agent with many instances of `web`, one of them critical. */
  const agentWith = async (
    settings: string,
  ): Promise<{ readonly consul: Consul; readonly dns: DnsDiscovery }> => {
    const port = await freePort();
    const args = [`-dns-port=${port}`, `-hcl=dns_config { ${settings} }`];
    const server = required(await startConsul({ args }));
    servers.push(server);
    const consul = new Consul({ url: server.url });
    const register = (id: number): Promise<unknown> =>
      consul.services.register({
        name: 'web',
        id: `web-${id}`,
        address: `10.0.0.${id + 1}`,
        port: 8_000 + id,
        checks: [{ kind: 'ttl', health: () => ({ status: id === COUNT ? 'critical' : 'passing' }) }],
      });
    await Promise.all(Array.from({ length: COUNT + 1 }, (_, id) => register(id)));
    return { consul, dns: new DnsDiscovery({ server: `127.0.0.1:${port}` }) };
  };
  afterAll(async () => {
    await Promise.all(servers.map((server) => server.stop()));
  });

  test('finds the same instances as HTTP when the agent allows a retry over TCP', async () => {
    const { consul, dns } = await agentWith('enable_truncate = true, only_passing = true');
    const byHttp = (await consul.discovery.find('web')).instances.map(
      ({ address, port }) => `${address}:${port}`,
    );
    const { instances, isSample } = await dns.find('web');
    expect(byHttp).toHaveLength(COUNT);
    expect(instances.map(({ address, port }) => `${address}:${port}`).sort()).toEqual(byHttp.sort());
    expect(isSample).toBe(false);
    expect(await dns.find('nothing')).toEqual({ instances: [], isSample: false });
    await consul.close();
  }, 60_000);

  test('the address of an instance or node that was registered by host name is that name', async () => {
    const port = await freePort();
    const server = required(await startConsul({ args: [`-dns-port=${port}`] }));
    servers.push(server);
    for (const [Port, nodeAddress, Address] of [
      [1, '10.0.0.1', 'db.example'],
      [2, 'node.example', ''],
      [3, '10.0.0.3', ''],
    ] as const) {
      const entry = { Node: `n${Port}`, Address: nodeAddress, Service: { Service: 'db', Address, Port } };
      await fetch(`${server.url}/v1/catalog/register`, { method: 'PUT', body: JSON.stringify(entry) });
    }
    const dns = new DnsDiscovery({ server: `127.0.0.1:${port}`, timeoutMs: 15_000 });
    const found = (await dns.find('db')).instances.map((one) => `${one.address}:${one.port}`);
    expect(found.sort()).toEqual(['10.0.0.3:3', 'db.example:1', 'node.example:2']);
  }, 60_000);

  test('marks an incomplete response as a sample', async () => {
    const { consul, dns } = await agentWith('enable_truncate = false');
    const { instances, isSample } = await dns.find('web');
    expect([instances.length, isSample]).toEqual([3, true]);
    await consul.close();
  }, 60_000);
});
