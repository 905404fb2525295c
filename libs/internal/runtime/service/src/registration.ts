/** Service registration for Consul, typed structurally so that this package needs no Consul client. */
import { hostname } from 'node:os';
import type { ConsulLogin } from './consul-login.ts';
import { reachableAddress } from '@ringwatch/kernel/system';
import type { Readiness } from './readiness.ts';

interface Health {
  readonly status: 'passing' | 'warning' | 'critical';
  readonly output: string;
}

/** Converts readiness to a Consul health status. A degraded process still accepts work. */
export function healthOf(readiness: Readiness): Health {
  const { status, checks } = readiness.report();
  const problems = Object.entries(checks).filter(([, { state }]) => state !== 'ok');
  return {
    status: status === 'ready' ? 'passing' : status === 'degraded' ? 'warning' : 'critical',
    output: problems.map(([name, { state }]) => `${name} ${state}`).join(', '),
  };
}

interface Registration extends ConsulLogin {
  readonly readiness: Readiness;
  readonly service: {
    readonly id?: string;
    readonly fallbackId?: string;
    readonly name: string;
    readonly address: string;
    readonly port: number;
    readonly meta?: Readonly<Record<string, string>>;
    readonly checks: readonly [{ readonly kind: 'ttl'; readonly health: () => Health }];
  };
}

/** Returns the registration of a process with an HTTP listener, or undefined without Consul. */
export function registrationOf(
  name: string,
  consul: ConsulLogin | undefined,
  config: { readonly listen: string; readonly advertise?: string | undefined; readonly httpPort: number },
  readiness: Readiness,
  meta?: Readonly<Record<string, string>>,
): Registration | undefined {
  if (consul === undefined) return undefined;
  const { listen, advertise: address = reachableAddress(listen), httpPort: port } = config;
  // Containers and cloned machines can share a host name, and processes on one machine can share port 0.
  const uniqueId = [name, hostname(), address, port === 0 ? `process-${process.pid}` : port].join('-');
  const ids = port === 0 ? { id: uniqueId } : { fallbackId: uniqueId };
  const checks = [{ kind: 'ttl', health: () => healthOf(readiness) }] as const;
  return {
    ...consul,
    readiness,
    service: { ...ids, name, address, port, checks, ...(meta && { meta }) },
  };
}
