/** The launcher's Redis: one server, or a primary with two replicas and three Sentinels. */
import type { Ports } from '../ports.ts';
import { redisReplies } from '../servers/server-probe.ts';
import type { PlannedService, ServiceHealth } from './service-process.ts';
import type { ServiceSecret } from './service-secrets.ts';
import { REDIS_NAMES, SENTINEL_NAMES, type ServicesMode } from './services-state.ts';

export const REDIS_CONFIG_FILE = 'redis.conf';

const GROUP = 'ringwatch';
const FIRST_REDIS_PORT = 7601;
const FIRST_SENTINEL_PORT = 7701;
const QUORUM = 2;
const DOWN_AFTER_MS = 2_000;
/** After a split vote, the Sentinels wait twice this time. */
const FAILOVER_TIMEOUT_MS = 3_000;
const STORE_SETTINGS = [
  'appendonly yes',
  'appendfsync everysec',
  'save ""',
  'maxmemory-policy noeviction',
  'repl-diskless-sync-delay 0',
];

export interface RedisLayout {
  readonly mode: ServicesMode;
  readonly primary: string;
}

export interface RedisPlan {
  readonly url: string;
  /** Each stage starts when the previous stage is ready, so no Sentinel can promote a stale replica. */
  readonly stages: readonly (readonly PlannedService[])[];
}

export function standardRedisPorts({ mode, primary }: RedisLayout): Ports {
  if (mode === 'standalone') return { [primary]: FIRST_REDIS_PORT };
  return Object.fromEntries([
    ...REDIS_NAMES.map((name, i) => [name, FIRST_REDIS_PORT + i] as const),
    ...SENTINEL_NAMES.map((name, i) => [name, FIRST_SENTINEL_PORT + i] as const),
  ]);
}

export function planRedis(
  program: string,
  { mode, primary }: RedisLayout,
  ports: Ports,
  { file, value: password }: ServiceSecret,
): RedisPlan {
  const login = `?password-file=${encodeURIComponent(file)}`;
  const store = [...STORE_SETTINGS, `masterauth ${password}`];
  const plan = (name: string, settings: readonly string[], readyText: string): PlannedService => {
    const port = ports[name] as number;
    // With `user default off` instead, Redis would drop the writes of scripts when it loads its data.
    const lines = ['bind 127.0.0.1', `port ${port}`, `requirepass ${password}`, ...settings];
    return {
      name,
      port,
      command: [program, REDIS_CONFIG_FILE, ...(SENTINEL_NAMES.includes(name) ? ['--sentinel'] : [])],
      config: { file: REDIS_CONFIG_FILE, text: `${lines.join('\n')}\n` },
      probe: (pid) => probeOwnRedis(port, password, pid, readyText),
    };
  };
  const first = plan(primary, store, 'role:master');
  if (mode === 'standalone') return { url: `redis://127.0.0.1:${first.port}${login}`, stages: [[first]] };
  const replicas = REDIS_NAMES.filter((name) => name !== primary).map((name) =>
    plan(name, [...store, `replicaof 127.0.0.1 ${first.port}`], 'master_link_status:up'),
  );
  const monitor = [
    `sentinel monitor ${GROUP} 127.0.0.1 ${first.port} ${QUORUM}`,
    `sentinel auth-pass ${GROUP} ${password}`,
    `sentinel down-after-milliseconds ${GROUP} ${DOWN_AFTER_MS}`,
    `sentinel failover-timeout ${GROUP} ${FAILOVER_TIMEOUT_MS}`,
  ];
  const wholeGroup = `slaves=${replicas.length},sentinels=${SENTINEL_NAMES.length}`;
  const sentinels = SENTINEL_NAMES.map((name) => plan(name, monitor, wholeGroup));
  const addresses = sentinels.map(({ port }) => `127.0.0.1:${port}`);
  const url = `redis-sentinel://${addresses.join(',')}${login}#${GROUP}`;
  return { url, stages: [[first], replicas, sentinels] };
}

/** @param readyText a part of the INFO of a server that is ready. */
async function probeOwnRedis(
  port: number,
  password: string,
  pid: number,
  readyText: string,
): Promise<ServiceHealth> {
  const [, info = ''] = await redisReplies(new URL(`redis://127.0.0.1:${port}`), [
    ['AUTH', password],
    ['INFO'],
  ]);
  if (!info.includes(`\nprocess_id:${pid}\r`)) return 'starting';
  if (/^(loading|master_sync_in_progress):1/m.test(info)) return 'loading';
  return info.includes(readyText) ? 'ready' : 'starting';
}
