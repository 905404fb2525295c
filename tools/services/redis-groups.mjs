// Several real Redis servers that belong together: behind Sentinels, or as a Redis Cluster.
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { ensureRedis } from './programs.mjs';
import { startRedis } from './redis.mjs';
import { dataFolder, freePort, startProcess } from './server-process.mjs';

const PRIMARY = 'ringwatch';
const TOGETHER_TIMEOUT_MS = 30_000;
const POLL_MS = 100;

/**
 * Starts a primary with replicas, and Sentinels that watch them.
 * @param options.replicas default 1
 * @param options.sentinels default 3
 * @param options.downAfterMs how long a server may be silent; default 1000
 * @param options.args further arguments of every redis-server
 * @returns `{ url, servers, restart(i), stop() }`, the first server being the primary, each as startRedis
 * tells
 *   it; or `{ reason }` when there is no redis-server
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
    // After a vote that was split they wait for twice this; a promotion that takes longer is given up.
    `sentinel failover-timeout ${PRIMARY} 3000`,
  ];
  return together([primary], args, async (started) => {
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
 * @param options.primaries default 3, the least there can be
 * @param options.replicas of each; default 1
 * @param options.nodeTimeoutMs how long a node may be silent; default 2000
 * @param options.args further arguments of every redis-server
 * @returns `{ url, servers, restart(i), stop() }`, the primaries first; or `{ reason }` when there is no
 * redis-server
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
  return together([], nodeArgs, async (started) => {
    for (let i = 0; i < primaries * (1 + replicas); i++) started.push(await startRedis({ args: nodeArgs }));
    const places = started.map(({ port }) => `127.0.0.1:${port}`);
    await cli('--cluster', 'create', ...places, '--cluster-replicas', String(replicas), '--cluster-yes');
    await until(async () => {
      const known = await Promise.all(started.map(({ port }) => ask(port, 'cluster', 'nodes')));
      const roles = await Promise.all(started.map(({ port }) => ask(port, 'info', 'replication')));
      const following = roles.filter((text) => text.includes('master_link_status:up')).length;
      // Every node has to know the replicas, and these to have what their primary has.
      const isKnown = known.every((text) => (text.match(/\bslave\b/g) ?? []).length === primaries * replicas);
      return isKnown && following === primaries * replicas;
    });
    return { url: `redis-cluster://${places.slice(0, primaries).join(',')}`, servers: [...started] };
  });
}

/** Starts a Sentinel with these lines in its configuration, where a Redis was started before. */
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
 * A group that `start` makes, of which all is ended when a part does not start. A server of it that was
 * killed is started again by `restart`, where it was, with what it had on disk.
 */
async function together(started, args, start) {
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
  const untilMs = Date.now() + TOGETHER_TIMEOUT_MS;
  while (!(await isSo().catch(() => false))) {
    if (Date.now() > untilMs) throw new Error('the Redis servers do not find together');
    await delay(POLL_MS);
  }
}

/** What redis-cli prints for a command. */
export function ask(port, ...command) {
  return cli('-p', String(port), ...command);
}

async function cli(...args) {
  return (await promisify(execFile)('redis-cli', args)).stdout;
}

/** A number from a reply that lists names and values, a line each. */
function fieldOf(text, name) {
  const lines = text.split('\n');
  return Number(lines[lines.indexOf(name) + 1]);
}
