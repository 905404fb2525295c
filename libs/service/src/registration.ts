/** How processes are told apart by those who look for them: for Consul, which this package does not know. */
import type { ConsulLogin } from './consul-login.ts';
import { reachableAddress } from './reachable-address.ts';
import type { Readiness } from './readiness.ts';

interface Health {
  readonly status: 'passing' | 'warning' | 'critical';
  readonly output: string;
}

/** A process as health checkers know it: one that is degraded takes work still. */
export function healthOf(readiness: Readiness): Health {
  const { status, checks } = readiness.report();
  const said = Object.entries(checks).filter(([, { state }]) => state !== 'ok');
  return {
    status: status === 'ready' ? 'passing' : status === 'degraded' ? 'warning' : 'critical',
    output: said.map(([name, { state }]) => `${name} ${state}`).join(', '),
  };
}

interface Registration extends ConsulLogin {
  readonly service: {
    readonly name: string;
    readonly address: string;
    readonly port: number;
    readonly checks: readonly [{ readonly kind: 'ttl'; readonly health: () => Health }];
  };
}

/** What a process with an HTTP listener is registered as; undefined where no Consul is configured. */
export function registrationOf(
  name: string,
  consul: ConsulLogin | undefined,
  { listen, httpPort: port }: { readonly listen: string; readonly httpPort: number },
  readiness: Readiness,
): Registration | undefined {
  if (consul === undefined) return undefined;
  const checks = [{ kind: 'ttl', health: () => healthOf(readiness) }] as const;
  return { ...consul, service: { name, address: reachableAddress(listen), port, checks } };
}
