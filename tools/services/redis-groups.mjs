// Groups of real Redis servers: with Sentinels, or as a Redis Cluster.
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { ensureRedis } from './programs.mjs';
import { startRedis } from './redis.mjs';
import { dataFolder, freePort, startProcess } from './server-process.mjs';

const PRIMARY = 'ringwatch';
const GROUP_TIMEOUT_MS = 30_000;
const POLL_MS = 100;

/**
 * Starts a primary with replicas, and Sentinels that monitor them.
 * @param options.replicas default 1
 * @param options.sentinels default 3
 * @param options.downAfterMs time without a response before a server counts as down; default 1000
 * @param options.args extra arguments for every redis-server
 * @returns `{ url, servers, restart(i), stop() }`, with the primary first and each server as startRedis
 * returns it; or `{ reason }` if redis-server is unavailable
 */
export async function startRedisSentinel({
  replicas = 1,
  sentinels = 3,
  downAfterMs = 1_000,
  args = [],
} = {}) {
  const primary = await startRedis({ args });
  if (primary.reason !== undefined) return primary;
  const follow = ['--replicaof', '127.0.0.1', String(primary.port)];
  const monitor = [
    `sentinel monitor ${PRIMARY} 127.0.0.1 ${primary.port} ${Math.floor(sentinels / 2) + 1}`,
    `sentinel down-after-milliseconds ${PRIMARY} ${downAfterMs}`,
    // After a split vote, Sentinels wait twice this time. A slower promotion is aborted.
    `sentinel failover-timeout ${PRIMARY} 3000`,
  ];
  return startGroup([primary], args, async (started) => {
    const replicaArgs = { args: [...follow, ...args] };
    for (let i = 0; i < replicas; i++) started.push(await startRedis(replicaArgs));
    const servers = [...started];
    for (let i = 0; i < sentinels; i++) started.push(await startSentinel(monitor));
    const watching = started.slice(servers.length);
    await until(async () => {
      const known = await Promise.all(watching.map(({ port }) => ask(port, 'sentinel', 'master', PRIMARY)));
      return known.every(
        (text) =>
          fieldOf(text, 'num-slaves') === replicas && fieldOf(text, 'num-other-sentinels') === sentinels - 1,
      );
    });
    const places = watching.map(({ port }) => `127.0.0.1:${port}`);
    return { url: `redis-sentinel://${places.join(',')}#${PRIMARY}`, servers };
  });
}

/**
 * Starts a Redis Cluster.
 * @param options.primaries default 3, which is the minimum
 * @param options.replicas replicas per primary; default 1
 * @param options.nodeTimeoutMs time without a response before a node counts as failed; default 2000
 * @param options.args extra arguments for every redis-server
 * @returns `{ url, servers, restart(i), stop() }`, primaries first; or `{ reason }` if redis-server is
 * unavailable
 */
export async function startRedisCluster({
  primaries = 3,
  replicas = 1,
  nodeTimeoutMs = 2_000,
  args = [],
} = {}) {
  const program = await ensureRedis();
  if (program.reason !== undefined) return program;
  const nodeArgs = ['--cluster-enabled', 'yes', '--cluster-node-timeout', String(nodeTimeoutMs), ...args];
  return startGroup([], nodeArgs, async (started) => {
    for (let i = 0; i < primaries * (1 + replicas); i++) started.push(await startRedis({ args: nodeArgs }));
    const places = started.map(({ port }) => `127.0.0.1:${port}`);
    await cli('--cluster', 'create', ...places, '--cluster-replicas', String(replicas), '--cluster-yes');
    await until(async () => {
      const known = await Promise.all(started.map(({ port }) => ask(port, 'cluster', 'nodes')));
      const roles = await Promise.all(started.map(({ port }) => ask(port, 'info', 'replication')));
      const following = roles.filter((text) => text.includes('master_link_status:up')).length;
      // Every node must know all replicas, and every replica must be in sync with its primary.
      const isKnown = known.every((text) => (text.match(/\bslave\b/g) ?? []).length === primaries * replicas);
      return isKnown && following === primaries * replicas;
    });
    return { url: `redis-cluster://${places.slice(0, primaries).join(',')}`, servers: [...started] };
  });
}

/** Starts a Sentinel with these configuration lines. A Redis must have been started before. */
export async function startSentinel(lines) {
  const { path } = await ensureRedis();
  const folder = await dataFolder(undefined, 'sentinel');
  const port = await freePort();
  const file = join(folder.path, 'sentinel.conf');
  await writeFile(file, [`port ${port}`, 'bind 127.0.0.1', ...lines, ''].join('\n'));
  const probe = async () => (await ask(port, 'ping')).startsWith('PONG');
  return { port, ...(await startProcess({ path, args: [file, '--sentinel'], probe, folder })) };
}

/**
 * Builds a group with `start`, and stops all its servers if one fails to start. `restart` starts a killed
 * server on the same port with its data.
 */
async function startGroup(started, args, start) {
  const stop = async () => {
    await Promise.all(started.map((server) => server.stop()));
  };
  try {
    const group = await start(started);
    const restart = async (i) => {
      const { port, folder } = group.servers[i];
      group.servers[i] = await startRedis({ port, folder, args });
      started.push(group.servers[i]);
    };
    return { ...group, restart, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function until(isSo) {
  const untilMs = Date.now() + GROUP_TIMEOUT_MS;
  while (!(await isSo().catch(() => false))) {
    if (Date.now() > untilMs) throw new Error('the Redis servers did not form a group in time');
    await delay(POLL_MS);
  }
}

/** Runs a command with redis-cli and returns the output. */
export function ask(port, ...command) {
  return cli('-p', String(port), ...command);
}

async function cli(...args) {
  return (await promisify(execFile)('redis-cli', args)).stdout;
}

/** Reads a number from a reply whose lines alternate between names and values. */
function fieldOf(text, name) {
  const lines = text.split('\n');
  return Number(lines[lines.indexOf(name) + 1]);
}
