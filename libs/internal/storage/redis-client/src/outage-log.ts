/** Logs the changes of a client's connection state, instead of every failed attempt. */
import type { Logger } from '@ringwatch/kernel';
import type { Cluster, Redis } from 'ioredis';

/** A silent server causes these errors in turn. ioredis gives most of them no code. */
const UNREACHABLE = /timed? ?out|ECONNRE|EPIPE|UNREACH|closed|isn't writeable|refresh slots/i;
/** An outage without a further error for this long is dropped: its node may have left the cluster. */
const OUTAGE_EXPIRY_MS = 60_000;
/** Further causes of one outage are not logged. */
const CAUSES_MAX = 8;

interface Outage {
  readonly causes: Set<string>;
  readonly lastErrorMs: number;
}

export function logOutages(client: Redis | Cluster, logger: Logger): void {
  /** By the `host:port` of a cluster's node. The key of the whole client is undefined. */
  const outages = new Map<string | undefined, Outage>();
  const onError = ({ message }: Error, node?: string): void => {
    const nowMs = performance.now();
    for (const [key, { lastErrorMs }] of outages)
      if (nowMs - lastErrorMs > OUTAGE_EXPIRY_MS) outages.delete(key);
    const causes = outages.get(node)?.causes ?? new Set();
    outages.set(node, { causes, lastErrorMs: nowMs });
    const cause = UNREACHABLE.test(message) ? 'unreachable' : message;
    if (causes.has(cause) || causes.size >= CAUSES_MAX) return;
    causes.add(cause);
    logger.warn({ node, detail: message }, 'no connection to redis');
  };
  const onReady = (node?: string): void => {
    if (!outages.has(node)) return;
    outages.delete(node);
    logger.info({ node }, 'connected to redis');
  };
  client.on('error', onError);
  client.on('node error', onError);
  client.on('ready', () => onReady());
  client.on('+node', (node: Redis) => {
    node.on('ready', () => onReady(`${node.options.host}:${node.options.port}`));
  });
}
