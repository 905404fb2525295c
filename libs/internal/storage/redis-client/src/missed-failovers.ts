/**
 * Detects a failover that a Sentinel announced while its subscription was down. ioredis would stay on the
 * previous primary for as long as that server responds, and the writes to it would be lost.
 *
 * Tested by network-faults.contract.spec.ts.
 */
import type { Redis } from 'ioredis';
import type { SentinelConnector } from './connection-defaults.ts';
import type { RedisNode } from './redis-url.ts';

/** Must be called before `redis` connects. */
export function followMissedFailovers(redis: Redis): void {
  const { sentinels, name = '' } = redis.options;
  if (!sentinels) return;
  const { connector } = redis as unknown as { readonly connector: SentinelConnector };
  let primary: RedisNode | null = null;
  const resolve = connector.resolve.bind(connector);
  connector.resolve = async (sentinel) => {
    primary = await resolve(sentinel);
    return primary;
  };
  const verifyPrimary = async (sentinel: Redis): Promise<void> => {
    // ioredis restores only a subscription that once succeeded. RESP3 allows other commands beside it.
    await sentinel.subscribe('+switch-master');
    const [host, port] = (await sentinel.call('sentinel', 'get-master-addr-by-name', name)) as string[];
    const hasMoved = host !== primary?.host || Number(port) !== primary?.port;
    if (hasMoved && redis.status === 'ready') redis.disconnect(true);
  };
  const connect = connector.connectToSentinel.bind(connector);
  connector.connectToSentinel = (...args) => {
    const sentinel = connect(...args);
    // The first connection is exempt, or a Sentinel with an outdated view would cause endless reconnects.
    sentinel.once('reconnecting', () => {
      sentinel.on('ready', () => void verifyPrimary(sentinel).catch(() => undefined));
    });
    return sentinel;
  };
}
