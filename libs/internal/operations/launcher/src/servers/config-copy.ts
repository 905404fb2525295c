/** The Redis that holds the copy of the configuration. */
import { redisGroupOf, withoutSecrets } from './server-urls.ts';
import type { StartOptions } from '../start-options.ts';

type RedisOptions = Pick<StartOptions, 'redis' | 'configRedis'>;

/** The copy in a Redis Cluster is opt-in, because the cluster's user may lack access to its keys. */
export function chooseCopyUrl({ redis, configRedis }: RedisOptions): string | undefined {
  const isCluster = redisGroupOf(redis ?? '')?.kind === 'cluster';
  return configRedis ?? (isCluster ? undefined : redis);
}

/** Returns the end of the summary's line about the configuration. */
export function describeCopy(options: RedisOptions): string {
  const url = chooseCopyUrl(options);
  if (url === undefined && options.redis === undefined) return '';
  if (url === undefined) return ", no copy in Redis; add --config-redis-url with the cluster's URL";
  return url === options.redis ? ', fast copy in Redis' : `, fast copy in Redis at ${withoutSecrets(url)}`;
}
