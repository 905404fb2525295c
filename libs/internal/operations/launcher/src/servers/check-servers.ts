/**
 * Decides whether a system may start on the Redis and the Consul that it is given.
 *
 * 1. A server that the folder has used may be down. Any other server must respond, and every server that
 *    responds must accept the credentials.
 * 2. A folder refuses a Redis database that belongs to another system.
 * 3. A Redis at another address must have the folder's history.
 */
import { readUnfinishedRestore } from '@ringwatch/operator-client';
import { consulSecretsOf } from './consul-probe.ts';
import { hasCluster, readsFromRedis } from '../folder/data-folder.ts';
import { readLastStart, type LastStart } from '../folder/last-start.ts';
import { releaseConsul } from './release-consul.ts';
import { probeServer } from './server-probe.ts';
import { toAddress, withoutSecrets, type ServerKind } from './server-urls.ts';
import { ranOnExternalServers } from '../services/services-option.ts';
import type { StartOptions } from '../start-options.ts';

interface Server {
  readonly kind: ServerKind;
  readonly url: string | undefined;
  readonly flag: string;
  /** The result of omitting the flag. */
  readonly alternative: string;
  /** The state of the system while the server is down. */
  readonly outage: string;
}

/** @returns the warnings, as for a server that is down. @throws an error with the remedy. */
export async function checkServers(options: StartOptions, env: NodeJS.ProcessEnv): Promise<string[]> {
  const { data, taken = [] } = options;
  const last = readLastStart(data);
  const check = async ({ kind, url, flag, alternative, outage }: Server): Promise<string[]> => {
    if (url === undefined) return [];
    const { refusal, isTransient } = await probeServer(kind, url, consulSecretsOf(env));
    if (refusal === undefined) return [];
    const problem = `${kind} at ${withoutSecrets(url)} ${refusal}`.replace(/\.$/, '');
    const isKnown = wasUsed(url, data, last);
    if (isTransient && isKnown) return [`${problem}. Until it returns, ${outage}`];
    const hidesData = isKnown || (flag === 'redis' && readsFromRedis(data));
    const omit = taken.includes(flag) ? `give --unset ${flag}` : `omit --${flag}`;
    throw new Error(`${problem}. Fix that${hidesData ? '' : `, or ${omit} ${alternative}`}.`);
  };
  const outcomes = await Promise.allSettled(listServers(options).map(check));
  const warnings = outcomes.flatMap((outcome) => {
    if (outcome.status === 'rejected') throw outcome.reason;
    return outcome.value;
  });
  const { redis, consul } = options;
  // The first server is the Redis of the history. Its client stays in memory, so it is loaded only if needed.
  const [redisOutcome] = outcomes;
  const isDown = redisOutcome?.status === 'fulfilled' && redisOutcome.value.length > 0;
  let former: string | undefined;
  if (redis !== undefined && !isDown) {
    const { checkRedisOwner } = await import('./redis-owner.ts');
    if (await checkRedisOwner(redis, options, last)) former = describeTakeover(toAddress(redis), data);
  }
  const isRestored = !hasCluster(data) && readUnfinishedRestore(data) !== undefined;
  if (isRestored && consul !== undefined) await releaseConsul(consul, consulSecretsOf(env));
  return isRestored || former === undefined ? warnings : [...warnings, former];
}

function listServers({ redis, configRedis, consul }: StartOptions): Server[] {
  const alternative = 'to use the embedded store';
  return [
    {
      kind: 'Redis',
      url: redis,
      flag: 'redis',
      alternative,
      outage: 'the brokers keep new data in their logs, and queries mark older history as unreachable',
    },
    {
      kind: 'Redis',
      url: configRedis,
      flag: 'config-redis-url',
      alternative: '(RINGWATCH_CONFIG_REDIS_URL)',
      outage: 'the configuration has no fast copy',
    },
    {
      kind: 'Consul',
      url: consul,
      flag: 'consul',
      alternative,
      outage: 'the last configuration stays in force and cannot be changed, and dashboards are unavailable',
    },
  ];
}

function wasUsed(url: string, data: string, last: LastStart | undefined): boolean {
  // A folder without recorded addresses may still have used this server.
  if (last === undefined) return ranOnExternalServers(data);
  return [last.redis, last.configRedis, last.consul].includes(toAddress(url));
}

function describeTakeover(address: string, data: string): string {
  return (
    `${address} has the history of another data folder, which this new system takes over. That folder had ` +
    'the receivers, and the secrets that joined machines trust. To replace a lost server, stop this ' +
    `system, delete ${data}, and run "ringwatch store restore BACKUP --server-files --recovery-key FILE"`
  );
}
