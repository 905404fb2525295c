import { join } from 'node:path';
import type { Logger } from '@ringwatch/kernel';
import { BROKER_SERVICE } from './channel.ts';

/**
 * A broker that loses its quorum reports itself as critical, while its dead peers pass until their TTL of
 * 15 s has expired. The survivor must stay in use for longer than that.
 */
const CRITICAL_GRACE_MS = 20_000;

interface BrokerDiscovery {
  readonly service: string;
  readonly criticalGraceMs: number;
  readonly file: { readonly path: string; readonly logger: Logger };
}

/** Returns the options of `ServiceAddresses` with which every process finds the brokers in Consul. */
export function planBrokerDiscovery(dataDir: string, logger: Logger): BrokerDiscovery {
  const file = { path: join(dataDir, 'discovery', 'brokers.json'), logger };
  return { service: BROKER_SERVICE, criticalGraceMs: CRITICAL_GRACE_MS, file };
}
