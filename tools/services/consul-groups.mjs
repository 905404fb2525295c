// Groups of real Consul processes: the servers of one data center, or two data centers.
import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { startConsul } from './consul.mjs';
import { dataFolder, freePort } from './server-process.mjs';

const GROUP_TIMEOUT_MS = 30_000;
const POLL_MS = 100;

/**
 * Starts three servers with a default-deny ACL policy.
 * @returns `{ url, token, servers, restart(i), stop() }`: the comma-separated addresses, a management token,
 * and each server as startConsul returns it; or `{ reason }` if consul is unavailable
 */
export async function startConsulServers({ size = 3 } = {}) {
  const token = randomUUID();
  const ports = [];
  while (ports.length < size) ports.push(await freePort());
  const rules = `acl { enabled = true, default_policy = "deny", tokens { master = "${token}" } }`;
  const members = await Promise.all(
    ports.map(async (gossip, i) => ({
      token,
      port: await freePort(),
      folder: (await dataFolder(undefined, 'consul')).path,
      args: [
        `-bootstrap-expect=${size}`,
        `-node=server-${i}`,
        `-serf-lan-port=${gossip}`,
        ...ports.map((port) => `-retry-join=127.0.0.1:${port}`),
        '-retry-interval=1s',
        `-hcl=${rules}`,
      ],
    })),
  );
  const group = await startGroup(members);
  return group.reason === undefined ? { ...group, token } : group;
}

/**
 * Starts one Consul whose default ACL policy is `deny`.
 * @param options.hasKeyListPolicy whether a listing of keys needs the level `list`
 * @returns the result of startConsul, plus the management `token` and `createToken(rules)`, which resolves to
 * `{ token, setRules(rules), revoke() }`
 */
export async function startConsulWithAcls({ hasKeyListPolicy = false } = {}) {
  const token = randomUUID();
  const tokens = `tokens { master = "${token}", agent = "${token}" }`;
  const policies = `default_policy = "deny", enable_key_list_policy = ${hasKeyListPolicy}`;
  const acl = `acl { enabled = true, ${policies}, ${tokens} }`;
  const server = await startConsul({ token, args: [`-hcl=${acl}`] });
  if (server.reason !== undefined) return server;
  const send = async (method, path, body) => {
    const request = { method, headers: { 'x-consul-token': token }, body: JSON.stringify(body) };
    const response = await fetch(`${server.url}/v1/acl/${path}`, request);
    if (!response.ok) throw new Error(`${method} /v1/acl/${path} failed: ${await response.text()}`);
    return response.json();
  };
  const createToken = async (rules) => {
    const { ID, Name } = await send('PUT', 'policy', { Name: randomUUID(), Rules: rules });
    const { AccessorID, SecretID } = await send('PUT', 'token', { Policies: [{ ID }] });
    return {
      token: SecretID,
      setRules: async (Rules) => {
        await send('PUT', `policy/${ID}`, { Name, Rules });
      },
      revoke: async () => {
        await send('DELETE', `token/${AccessorID}`);
      },
    };
  };
  return { ...server, token, createToken };
}

/**
 * Starts two agents as the federated data centers `dc1` and `dc2`.
 * @returns like {@link startConsulServers}; `url` is that of the first agent
 */
export async function startConsulDataCenters() {
  const ports = [await freePort(), await freePort()];
  const members = await Promise.all(
    ports.map(async (gossip, i) => ({
      port: await freePort(),
      args: [
        `-datacenter=dc${i + 1}`,
        `-node=node-${i + 1}`,
        `-serf-wan-port=${gossip}`,
        `-retry-join-wan=127.0.0.1:${ports[1 - i]}`,
        '-retry-interval-wan=1s',
      ],
    })),
  );
  const group = await startGroup(members);
  if (group.reason !== undefined) return group;
  const untilMs = Date.now() + GROUP_TIMEOUT_MS;
  for (const { url } of group.servers) {
    while ((await (await fetch(`${url}/v1/catalog/datacenters`)).json()).length < 2) {
      if (Date.now() > untilMs) throw new Error('the data centers did not join in time');
      await delay(POLL_MS);
    }
  }
  return { ...group, url: group.servers[0].url };
}

/** Starts all members, or stops them all if one fails. */
async function startGroup(members) {
  const started = await Promise.allSettled(members.map((member) => startConsul(member)));
  const servers = started.filter(({ status }) => status === 'fulfilled').map(({ value }) => value);
  const stop = async () => {
    await Promise.all(servers.map((server) => server.stop?.()));
    await Promise.all(members.map(({ folder }) => folder && rm(folder, { recursive: true, force: true })));
  };
  const failed = started.find(({ status }) => status === 'rejected');
  const missing = servers.find(({ reason }) => reason !== undefined);
  if (failed !== undefined || missing !== undefined) {
    await stop();
    if (failed !== undefined) throw failed.reason;
    return missing;
  }
  const restart = async (i) => {
    servers[i] = await startConsul(members[i]);
  };
  return { url: servers.map(({ url }) => url).join(','), servers, restart, stop };
}
