/**
 * Detects an ACL that loses data at the next restart. Some servers replay the transactions of the append-only
 * file as the user `default`, and drop those that it may not run (valkey#3983). Scripts are transactions.
 */
import { isReply } from './redis-fault.ts';
import { isAtLeast, type RedisCaller, type ServerInfo } from './server-info.ts';

/** The oldest tested version that replays the file without checks. Valkey reports version 7.2. */
const FIXED_VERSION = '8.8.0';

/**
 * Returns false also if the server does not tell, because it lacks or denies ACL DRYRUN.
 * @param key a key that scripts write. @throws the error of `redis` if the server is unreachable.
 */
export async function dropsScriptsAtRestart(
  redis: RedisCaller,
  { hasAof = false, version = '0' }: ServerInfo,
  key: string,
): Promise<boolean> {
  if (!hasAof || isAtLeast(version, FIXED_VERSION)) return false;
  try {
    return (await redis.call('acl', 'dryrun', 'default', 'hset', key, 'field', 'value')) !== 'OK';
  } catch (error) {
    if (isReply(error)) return false;
    throw error;
  }
}
