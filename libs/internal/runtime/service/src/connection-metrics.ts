/** The state and the errors of a process's connections, as one series per target. */
import { Counter } from 'prom-client';
import type { ConsulLogin } from './consul-login.ts';
import type { Metrics } from './metrics.ts';

/** docs/reference/metrics.md defines each target. */
export type ConnectionTarget = 'redis' | 'redis_config' | 'consul' | 'broker' | 'peer';

export interface ConnectionState {
  readonly isUp: boolean;
  /** Errors since startup. */
  readonly errors: number;
}

type Connections = Map<ConnectionTarget, () => ConnectionState>;

const connectionsByProcess = new WeakMap<Metrics, Connections>();

/** Exports the connection to `target`. `read` is called at each scrape. */
export function publishConnection(
  metrics: Metrics,
  target: ConnectionTarget,
  read: () => ConnectionState,
): void {
  (connectionsByProcess.get(metrics) ?? register(metrics)).set(target, read);
}

/** Returns undefined if the process has no connection to `target`. */
export function readConnection(metrics: Metrics, target: ConnectionTarget): ConnectionState | undefined {
  return connectionsByProcess.get(metrics)?.get(target)?.();
}

/** Exports the connection to Consul. Returns the login whose clients update it. */
export function observeConsul(metrics: Metrics, login: ConsulLogin | undefined): ConsulLogin | undefined {
  if (login === undefined) return undefined;
  const state = { isUp: true, errors: 0 };
  publishConnection(metrics, 'consul', () => state);
  const onResult = (isReachable: boolean): void => {
    state.isUp = isReachable;
    if (!isReachable) state.errors++;
  };
  return { ...login, onResult };
}

/** Exports the connection to the Redis copy of the configuration, if `reader` follows one. */
export function publishConfigCopy(
  metrics: Metrics,
  reader: { readonly copyConnection: ConnectionState | undefined },
): void {
  const initial = reader.copyConnection;
  if (initial !== undefined)
    publishConnection(metrics, 'redis_config', () => reader.copyConnection ?? initial);
}

function register(metrics: Metrics): Connections {
  const connections: Connections = new Map();
  connectionsByProcess.set(metrics, connections);
  metrics.gauges('ringwatch_connection_up', 'Whether the connection to the target works', ['target'], () =>
    Array.from(connections, ([target, read]) => [{ target }, Number(read().isUp)] as const),
  );
  const errors = new Counter({
    name: 'ringwatch_connection_errors_total',
    help: 'Failed requests and connection attempts',
    labelNames: ['target'],
    registers: [],
    collect() {
      this.reset();
      for (const [target, read] of connections) this.inc({ target }, read().errors);
    },
  });
  metrics.registry.registerMetric(errors);
  return connections;
}
