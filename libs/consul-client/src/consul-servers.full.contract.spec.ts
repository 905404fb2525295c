/**
 * The contract suites and multi-server tests, against three Consul servers with a default-deny ACL policy.
 */
import { Consul, ConsulKv } from './index.ts';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { startConsulServers, testServer } from '../../../tools/services/index.mjs';
import { consulContract, consulUnderTest } from './consul.suite.ts';
import { kvStoreContract } from './kv/kv-store.suite.ts';

// If one server is available, the binary exists and more servers can be started.
const { available } = testServer('consul');
const group = available ? await startConsulServers() : { reason: 'no consul' };

describe.skipIf(group.reason !== undefined)('three servers of Consul', () => {
  if (group.reason !== undefined) return;
  const { url, token, servers } = group;
  const own = { url, token, timeoutMs: 10_000 };
  const ask = async (path: string, body: object): Promise<unknown> => {
    const headers = { 'x-consul-token': token };
    const answer = await fetch(`${servers[0]?.url}${path}`, {
      method: 'PUT',
      headers,
      body: JSON.stringify(body),
    });
    return answer.json();
  };
  afterAll(() => group.stop());

  let runs = 0;
  kvStoreContract('with a token', async () => {
    const kv = new ConsulKv(own);
    return { kv, prefix: `contract-${runs++}/`, close: async () => kv.close() };
  });
  // A registration belongs to one agent, so these suites use only the first server.
  consulContract(consulUnderTest('three servers', { ...own, url: servers[0]?.url as string }, true));

  test('a forbidden request is denied, and a new token in the file takes effect', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'ringwatch-token-'));
    const tokenFile = join(folder, 'token');
    const policy = { Name: 'app', Rules: 'key_prefix "app/" { policy = "write" }' };
    await ask('/v1/acl/policy', policy);
    const { SecretID } = (await ask('/v1/acl/token', { Policies: [{ Name: 'app' }] })) as {
      SecretID: string;
    };
    await writeFile(tokenFile, 'none');
    const consul = new Consul({ url, tokenFile });
    await expect(consul.kv.put('app/a', '1')).rejects.toMatchObject({ code: 'permission_denied' });
    await writeFile(tokenFile, `${SecretID}\n`);
    await expect.poll(() => consul.kv.put('app/a', '1').catch(() => false), { timeout: 5_000 }).toBe(true);
    await expect(consul.kv.put('other', '1')).rejects.toMatchObject({ code: 'permission_denied' });
    await expect(consul.services.register({ name: 'web' })).rejects.toMatchObject({
      code: 'permission_denied',
    });
    await consul.close();
    await rm(folder, { recursive: true });
  });

  /** Waits until the cluster tolerates one failure. A restarted server becomes a voter after 10 s. */
  const steady = async (): Promise<void> => {
    const headers = { 'x-consul-token': token };
    const tolerance = async (): Promise<number> => {
      const answer = await fetch(`${servers[0]?.url}/v1/operator/autopilot/health`, { headers });
      return ((await answer.json()) as { readonly FailureTolerance: number }).FailureTolerance;
    };
    await expect.poll(() => tolerance().catch(() => 0), { timeout: 60_000 }).toBe(1);
  };

  test('a service moves to another agent after a long outage, and is listed once', async () => {
    const consul = new Consul({ ...own, timeoutMs: 1_000 });
    const checks = [{ kind: 'ttl', ttlMs: 1_500 }] as const;
    const web = await consul.services.register({ name: 'moving', checks }, { moveAfterMs: 2_000 });
    const first = servers.findIndex((server) => server.url === web.agentUrl);
    servers[first]?.pause();
    await expect.poll(() => web.agentUrl, { timeout: 30_000 }).not.toBe(servers[first]?.url);
    const found = async (): Promise<number | undefined> =>
      (await consul.discovery.find('moving', { health: 'any' }).catch(() => undefined))?.instances.length;
    await expect.poll(found, { timeout: 30_000 }).toBe(1);
    servers[first]?.resume();
    const left = async (): Promise<number> =>
      (
        await fetch(`${servers[first]?.url}/v1/agent/service/${web.id}`, {
          headers: { 'x-consul-token': token },
        })
      ).status;
    await expect.poll(left, { timeout: 30_000 }).toBe(404);
    await consul.close();
  }, 120_000);

  test('a write waits for the next leader, and no acknowledged write is lost', async () => {
    await steady();
    const consul = new Consul(own);
    const acknowledged: string[] = [];
    const over = new AbortController();
    const writing = (async () => {
      for (let i = 0; !over.signal.aborted; i++)
        if (await consul.kv.put(`acknowledged/${i}`, '1').catch(() => false))
          acknowledged.push(`acknowledged/${i}`);
    })();
    const index = await leaderOf(
      servers.map((server) => server.url),
      token,
    );
    await servers[index]?.kill();
    const before = acknowledged.length;
    await expect.poll(() => acknowledged.length, { timeout: 20_000 }).toBeGreaterThan(before + 10);
    over.abort();
    await writing;
    const { entries } = await consul.kv.list('acknowledged/');
    const kept = new Set(entries.map(({ key }) => key));
    expect(acknowledged.filter((key) => !kept.has(key))).toEqual([]);
    await group.restart(index);
    await consul.close();
  }, 120_000);
});

/** Returns the index of the leader in `urls`. */
async function leaderOf(urls: readonly string[], token: string): Promise<number> {
  const states = urls.map(async (url) => {
    const consul = new Consul({ url, token });
    const { stats } = await consul.agent.info();
    await consul.close();
    return stats['raft']?.['state'];
  });
  return (await Promise.all(states)).indexOf('Leader');
}
