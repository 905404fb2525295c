// Several real Consuls that belong together: servers of one data center, or two data centers.
import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { startConsul } from './consul.mjs';
import { dataFolder, freePort } from './server-process.mjs';

const TOGETHER_TIMEOUT_MS = 30_000;
const POLL_MS = 100;

/**
 * Starts three servers that allow nothing without a token.
 * @returns `{ url, token, servers, restart(i), stop() }`: the addresses of all with commas between them, a
 * token
 *   that may do everything, and each server as startConsul tells it; or `{ reason }` when there is no consul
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
  const group = await together(members);
  return group.reason === undefined ? { ...group, token } : group;
}

/**
 * Starts one Consul whose default ACL policy is `deny`.
 * @returns as startConsul, with `token`, which may do everything, and `createToken(rules)`, which resolves to
 *   `{ token, setRules(rules) }`
 */
export async function startConsulWithAcls() {
  const token = randomUUID();
  const tokens = `tokens { master = "${token}", agent = "${token}" }`;
  const acl = `acl { enabled = true, default_policy = "deny", ${tokens} }`;
  const server = await startConsul({ token, args: [`-hcl=${acl}`] });
  if (server.reason !== undefined) return server;
  const put = async (path, body) => {
    const request = { method: 'PUT', headers: { 'x-consul-token': token }, body: JSON.stringify(body) };
    const response = await fetch(`${server.url}/v1/acl/${path}`, request);
    if (!response.ok) throw new Error(`PUT /v1/acl/${path} failed: ${await response.text()}`);
    return response.json();
  };
  const createToken = async (rules) => {
    const { ID, Name } = await put('policy', { Name: randomUUID(), Rules: rules });
    const { SecretID } = await put('token', { Policies: [{ ID }] });
    return { token: SecretID, setRules: async (Rules) => void (await put(`policy/${ID}`, { Name, Rules })) };
  };
  return { ...server, token, createToken };
}

/**
 * Starts two agents, each a data center of its own (`dc1`, `dc2`) that knows the other one.
 * @returns as {@link startConsulServers}, `url` being that of the first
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
  const group = await together(members);
  if (group.reason !== undefined) return group;
  const untilMs = Date.now() + TOGETHER_TIMEOUT_MS;
  for (const { url } of group.servers) {
    while ((await (await fetch(`${url}/v1/catalog/datacenters`)).json()).length < 2) {
      if (Date.now() > untilMs) throw new Error('the data centers do not find each other');
      await delay(POLL_MS);
    }
  }
  return { ...group, url: group.servers[0].url };
}

/** Starts all, or none. */
async function together(members) {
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
