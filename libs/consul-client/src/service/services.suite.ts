/** The contract of service registration, discovery and agent calls. */
import { Consul, type CheckDefinition, type HealthStatus } from '../index.ts';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, describe, expect, test } from 'vitest';
import type { ConsulUnderTest } from '../consul-subject.suite.ts';

const soon = { timeout: 10_000 };

export function servicesContract({ name: title, options, ask, isAgent }: ConsulUnderTest): void {
  describe(`services of ${title}`, () => {
    const consul = new Consul(options);
    let names = 0;
    const newName = (): string => `service-${process.pid}-${names++}`;
    const healthy = async (name: string): Promise<readonly string[]> =>
      (await consul.discovery.find(name)).instances.map(({ id }) => id);

    afterAll(() => consul.close());

    test('a service is found with all its attributes until it is deregistered', async () => {
      const name = newName();
      const web = await consul.services.register({
        name,
        id: `${name}/1 ü`,
        address: '10.0.0.1',
        port: 8080,
        tags: ['blue', 'v2'],
        meta: { zone: 'a' },
        weights: { passing: 10, warning: 2 },
      });
      const found = { id: `${name}/1 ü`, address: '10.0.0.1', port: 8080, weight: 10, status: 'passing' };
      expect(
        (await consul.discovery.find(name, { tags: ['v2', 'blue'], meta: { zone: 'a' } })).instances,
      ).toEqual([expect.objectContaining(found)]);
      const none = [
        { tags: ['v1'] },
        { meta: { zone: 'b' } },
        ...(isAgent ? [{ filter: 'Service.Port == 1' }] : []),
      ];
      for (const other of none) expect((await consul.discovery.find(name, other)).instances).toEqual([]);
      await web.deregister();
      expect(await healthy(name)).toEqual([]);
    });

    test('lookups ignore the case of a service, tag and node', async () => {
      const name = newName();
      const checks: readonly CheckDefinition[] = [{ kind: 'ttl', ttlMs: 60_000 }];
      await consul.services.register({ name, id: `${name}-a`, tags: ['blue'], checks });
      await consul.services.register({ name: name.toUpperCase(), id: `${name}-b`, tags: ['BLUE'], checks });
      const mixed = name.replace('s', 'S');
      await expect.poll(() => healthy(mixed), soon).toHaveLength(2);
      expect((await consul.discovery.find(mixed, { tags: ['Blue'] })).instances).toHaveLength(2);

      const read = async (path: string): Promise<unknown> => (await ask('GET', `/v1/${path}`)).json();
      const entries = (await read(`catalog/service/${mixed}?tag=Blue`)) as { Node: string }[];
      expect(entries).toHaveLength(2);
      expect(await read(`health/checks/${mixed}`)).toHaveLength(2);
      const node = entries[0]?.Node.toUpperCase();
      expect(await read(`catalog/node/${node}`)).toHaveProperty(['Services', `${name}-a`]);
      const check = expect.objectContaining({ ServiceName: name });
      expect(await read(`health/node/${node}`)).toContainEqual(check);
    });

    test('the reported health decides which selections find a service', async () => {
      const name = newName();
      let status: HealthStatus = 'passing';
      const check = { kind: 'ttl', ttlMs: 1_500, health: () => ({ status, output: 'as told' }) } as const;
      await consul.services.register({ name, checks: [check], weights: { passing: 5, warning: 1 } });
      const weights = async (): Promise<number[]> =>
        (await consul.discovery.find(name)).instances.map(({ weight }) => weight);
      expect(await weights()).toEqual([5]);
      status = 'warning';
      await expect.poll(weights, soon).toEqual([1]);
      expect((await consul.discovery.find(name, { health: 'passing' })).instances).toEqual([]);
      status = 'critical';
      await expect.poll(weights, soon).toEqual([]);
      expect((await consul.discovery.find(name, { health: 'any' })).instances).toHaveLength(1);
    });

    test('a service is registered again, with its maintenance state, when its agent loses it', async () => {
      const name = newName();
      const checks: readonly CheckDefinition[] = [{ kind: 'ttl', ttlMs: 1_500 }];
      const web = await consul.services.register({ name, checks });
      await web.setMaintenance('new disk');
      expect(await healthy(name)).toEqual([]);
      await ask('PUT', `/v1/agent/service/deregister/${web.id}`);
      await expect
        .poll(async () => (await consul.discovery.find(name, { health: 'any' })).instances[0]?.status, soon)
        .toBe('critical');
      await web.setMaintenance();
      await expect.poll(() => healthy(name), soon).toEqual([web.id]);
    });

    test('registration removes the checks of a crashed predecessor', async () => {
      const name = newName();
      const Checks = [1, 2].map((i) => ({ CheckID: `service:${name}:${i}`, Name: 'old', TTL: '1m' }));
      await ask('PUT', '/v1/agent/service/register', JSON.stringify({ ID: name, Name: name, Checks }));
      await ask('PUT', `/v1/agent/service/maintenance/${name}?enable=true`);
      await consul.services.register({ name, id: name });
      await expect.poll(() => healthy(name), soon).toEqual([name]);
    });

    test.runIf(isAgent)('the agent runs HTTP, TCP and gRPC checks', async () => {
      const listener = createServer((_, response) => void response.end('fine'));
      await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
      const address = `127.0.0.1:${(listener.address() as AddressInfo).port}`;
      const often = { intervalMs: 200, timeoutMs: 1_000 };
      const [http, tcp, grpc] = [newName(), newName(), newName()];
      await consul.services.register({
        name: http,
        checks: [{ kind: 'http', url: `http://${address}/`, ...often }],
      });
      await consul.services.register({ name: tcp, checks: [{ kind: 'tcp', address, ...often }] });
      await consul.services.register({ name: grpc, checks: [{ kind: 'grpc', address, ...often }] });
      for (const name of [http, tcp]) await expect.poll(() => healthy(name), soon).toHaveLength(1);
      expect(await healthy(grpc)).toEqual([]); // The server speaks only HTTP.
      listener.closeAllConnections();
      listener.close();
      for (const name of [http, tcp]) await expect.poll(() => healthy(name), soon).toEqual([]);
    });

    test.each([
      {
        check: { kind: 'script', args: ['true'] },
        reason: isAgent ? 'consul_scripts_disabled' : 'consul_unsupported',
      },
      { check: { kind: 'ttl', ttlMs: 0 }, reason: 'number_out_of_range' },
    ] as const)('$check is refused at once: $reason', async ({ check, reason }) => {
      await expect(consul.services.register({ name: newName(), checks: [check] })).rejects.toMatchObject({
        reason,
      });
    });

    test.runIf(isAgent)('an invalid filter is a client error', async () => {
      await expect(consul.discovery.find('web', { filter: 'Service.Port = 80' })).rejects.toMatchObject({
        code: 'invalid_argument',
        reason: 'consul_filter_invalid',
      });
    });

    test.runIf(isAgent)('an agent responds from its cache when allowed, and reports the age', async () => {
      const name = newName();
      await consul.services.register({ name });
      const found = async (): Promise<readonly [count: number, ageSeconds: number]> => {
        const { instances, ageSeconds } = await consul.discovery.find(name, { maxAgeSeconds: 60 });
        return [instances.length, ageSeconds];
      };
      // The cached response may predate the registration; the agent refreshes it in the background.
      await expect.poll(found, soon).toEqual([1, 0]);
    });

    test('calls go to healthy instances, and to the last good ones when none is left', async () => {
      const name = newName();
      const ids = ['a', 'b', 'c'].map((id) => `${name}-${id}`);
      const [first, ...others] = await Promise.all(ids.map((id) => consul.services.register({ name, id })));
      const web = await consul.discovery.follow(name);
      const called = async (): Promise<string[]> => {
        const calls = Array.from({ length: 30 }, () => web.call(async ({ id }) => id));
        return [...new Set(await Promise.all(calls))].sort();
      };
      expect(await called()).toEqual(ids);
      await first?.setMaintenance('out');
      await expect.poll(called, { timeout: 1_000, interval: 20 }).toEqual(ids.slice(1));
      for (const other of others) await other.setMaintenance('out');
      await expect.poll(() => web.isStale, soon).toBe(true);
      expect(await called()).not.toEqual([]);
      await first?.setMaintenance();
      await expect.poll(called, soon).toEqual(ids.slice(0, 1));
      expect(web.isStale).toBe(false);
      web.close();
    });

    test.runIf(isAgent)(
      'an agent reports its info and members, and an unknown node is not found',
      async () => {
        const { node, version, isServer, stats } = await consul.agent.info();
        expect([version.split('.')[0], isServer, stats['raft']?.['state']]).toEqual([
          '1',
          true,
          expect.any(String),
        ]);
        const members = await consul.agent.members();
        expect(members.find(({ name }) => name === node)).toMatchObject({ status: 'alive', isServer: true });
        await expect(consul.agent.forceLeave('no-such-node')).rejects.toMatchObject({ code: 'not_found' });
        await consul.agent.reload();
      },
    );

    test.runIf(isAgent)('the agent log is streamed line by line', async () => {
      const lines: string[] = [];
      const end = new AbortController();
      const reading = (async () => {
        for await (const line of consul.agent.monitor({ level: 'debug', signal: end.signal }))
          lines.push(line);
      })();
      await expect
        .poll(async () => {
          await consul.agent.reload();
          return lines.length;
        }, soon)
        .toBeGreaterThan(0);
      end.abort();
      await reading;
      expect(lines[0]).toMatch(/\[(INFO|DEBUG|WARN|ERROR)\]/);
    });
  });
}
