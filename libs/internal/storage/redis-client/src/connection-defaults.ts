/**
 * Supplies three defaults that ioredis 6.2.0 lacks: the TLS server name (SNI), the login for Sentinels, and
 * the address of a cluster node that does not know its own.
 *
 * Tested by topologies.contract.spec.ts and redis-tls.contract.spec.ts.
 */
import { isIP } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import type { Redis, RedisOptions } from 'ioredis';
import type { RedisNode } from './redis-url.ts';

/** The private methods of ioredis' SentinelConnector. */
export interface SentinelConnector {
  resolve: (sentinel: RedisNode) => Promise<RedisNode | null>;
  connectToSentinel: (sentinel: RedisNode, options?: RedisOptions) => Redis;
}

/** A row of CLUSTER SLOTS: a slot range, then its primary and replicas. */
type SlotRange = [first: number, last: number, ...nodes: [host: string | null, port: number][]];
type SlotsCallback = (error: Error | null, ranges?: SlotRange[]) => void;

/**
 * On a maintenance notification, ioredis would extend the timeouts to 10 s and replace the guarded connector.
 */
export const NO_HANDOFFS = { maintNotifications: 'disabled' } as const satisfies RedisOptions;

const LOGIN_REFUSED = /^(?:NOAUTH|WRONGPASS)\b/;

/** Must be called before `redis` connects. Changes this instance only. */
export function applyConnectionDefaults(redis: Redis): void {
  const { options } = redis;
  if (options.sentinels) return configureSentinels(redis);
  if (typeof options.tls === 'object') options.tls = withServerName(options.tls, options.host);
  fillUnknownHosts(redis);
}

/** TLS proxies route by SNI, and Node sends it only when asked. RFC 6066 forbids an IP address there. */
function serverNameOf(host: string | undefined): { readonly servername?: string } {
  return host === undefined || isIP(host) !== 0 ? {} : { servername: host.replace(/\.$/, '') };
}

/** Copies property descriptors, because the getter that reloads the certificates must remain a getter. */
function withServerName(tls: ConnectionOptions, host: string | undefined): ConnectionOptions {
  return Object.defineProperties({ ...serverNameOf(host) }, Object.getOwnPropertyDescriptors(tls));
}

function configureSentinels(redis: Redis): void {
  const { options } = redis;
  const { connector } = redis as unknown as { readonly connector: SentinelConnector };
  let login: RedisOptions = {};
  const connect = connector.connectToSentinel.bind(connector);
  connector.connectToSentinel = (sentinel, overrides) => {
    const tls = options.sentinelTLS && { tls: withServerName(options.sentinelTLS, sentinel.host) };
    return connect(sentinel, { ...NO_HANDOFFS, ...login, ...tls, ...overrides });
  };
  const resolve = connector.resolve.bind(connector);
  connector.resolve = async (sentinel) => {
    let refusal: unknown;
    for (login of sentinelLogins(options)) {
      try {
        const primary = await resolve(sentinel);
        return primary && { ...primary, ...serverNameOf(primary.host) };
      } catch (error) {
        if (!LOGIN_REFUSED.test((error as Error).message)) throw error;
        refusal = error;
      }
    }
    throw refusal;
  };
}

/**
 * Returns the logins to try on a Sentinel, in order. The first is the configured one, or none. A Sentinel
 * receives the password of the data servers only after it has demanded a login.
 */
function sentinelLogins({ sentinelPassword, username, password }: RedisOptions): readonly RedisOptions[] {
  if (sentinelPassword || !password) return [{}];
  return [{}, ...(username ? [{ username, password }] : []), { password }];
}

/**
 * A node that has never met another reports an empty host in CLUSTER SLOTS, and with
 * `cluster-preferred-endpoint-type unknown-endpoint` every node reports null. Both mean the host that was
 * queried, but ioredis skips such nodes.
 */
function fillUnknownHosts(redis: Redis): void {
  const commands = redis as unknown as { cluster: (...args: unknown[]) => unknown };
  const cluster = commands.cluster.bind(redis);
  commands.cluster = (...args) => {
    const [subcommand, callback] = args;
    if (subcommand !== 'SLOTS' || typeof callback !== 'function') return cluster(...args);
    const fill: SlotsCallback = (error, ranges) => {
      for (const [, , ...nodes] of ranges ?? [])
        for (const node of nodes) node[0] ||= redis.options.host ?? '';
      (callback as SlotsCallback)(error, ranges);
    };
    return cluster(subcommand, fill);
  };
}
