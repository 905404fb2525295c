/** Two data centers of Consul, and discovery through its DNS. */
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

// Where one server can be had, several can.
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

  test('calls go to the second one while the first has no instance, and come back', async () => {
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
    // With the second one gone, too, the last good instances are used.
    await group.servers[1]?.kill();
    await again.deregister();
    await expect.poll(() => web.isStale, soon).toBe(true);
    expect(await called()).not.toBe('');
    await group.restart(1);
    web.close();
  }, 60_000);
});

describe.skipIf(!available)('discovery through DNS', () => {
  const COUNT = 40;
  const servers: Server[] = [];

  /** An agent with many instances of `web`, and one that is critical. */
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
  afterAll(async () => void (await Promise.all(servers.map((server) => server.stop()))));

  test('finds what HTTP finds where the agent lets a resolver ask for all', async () => {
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

  test('says that an answer may be a sample where it is one', async () => {
    const { consul, dns } = await agentWith('enable_truncate = false');
    const { instances, isSample } = await dns.find('web');
    expect([instances.length, isSample]).toEqual([3, true]);
    await consul.close();
  }, 60_000);
});
