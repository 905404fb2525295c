/** The definition of a service and its health checks. */
import { hostname } from 'node:os';
import { checkInteger, checkIntegers, Fault, TIMER_MAX_MS } from '@ringwatch/kernel';
import type { HealthStatus } from './instance.ts';

export interface ServiceDefinition {
  readonly name: string;
  /**
   * Must be unique per agent, ideally globally. The default combines the name, hostname and port or process
   * ID.
   */
  readonly id?: string;
  /** The id that the Nest module uses while an instance at another address has `id`. */
  readonly fallbackId?: string;
  /** Defaults to the address of the agent's node. */
  readonly address?: string;
  readonly port?: number;
  readonly tags?: readonly string[];
  readonly meta?: Readonly<Record<string, string>>;
  /** Relative share of calls for each health status. Default 1 each. */
  readonly weights?: { readonly passing: number; readonly warning: number };
  /** Defaults to a single `ttl` check. */
  readonly checks?: readonly CheckDefinition[];
  /**
   * Consul deregisters the service after it is critical for this many milliseconds. Minimum and default
   * 60,000.
   */
  readonly deregisterAfterMs?: number;
}

/** The current health of a service. */
export interface Health {
  readonly status: HealthStatus;
  /** Shown by Consul's own tools. */
  readonly output?: string;
}

interface Probe {
  /** Interval between probes in milliseconds. Default 10,000. */
  readonly intervalMs?: number;
  /** Probe timeout in milliseconds. Defaults to Consul's 10,000. */
  readonly timeoutMs?: number;
}

export type CheckDefinition =
  /**
   * The process reports its own health. The check turns critical after `ttlMs` (default 15,000) of silence.
   */
  | { readonly kind: 'ttl'; readonly ttlMs?: number; readonly health?: () => Health | Promise<Health> }
  /** The agent sends an HTTP request: 2xx is passing, 429 is warning, anything else is critical. */
  | ({
      readonly kind: 'http';
      readonly url: string;
      readonly method?: string;
      readonly headers?: Readonly<Record<string, string>>;
    } & Probe)
  /** The agent calls the standard gRPC health service at `host:port` or `host:port/service`. */
  | ({ readonly kind: 'grpc'; readonly address: string; readonly tls?: boolean } & Probe)
  /** The agent opens a TCP connection to `host:port`. */
  | ({ readonly kind: 'tcp'; readonly address: string } & Probe)
  /** The agent runs a program: exit code 0 is passing, 1 is warning. The agent must allow script checks. */
  | ({ readonly kind: 'script'; readonly args: readonly string[] } & Probe);

/** A check of the agent's node, without a service. While it is critical, so is every service on the node. */
export type NodeCheckDefinition = CheckDefinition & {
  readonly name: string;
  /** Must be unique per agent. Defaults to the name. */
  readonly id?: string;
};

export type TtlCheck = Extract<CheckDefinition, { kind: 'ttl' }>;

export const TTL_MS = 15_000;
const KINDS: readonly string[] = ['ttl', 'http', 'grpc', 'tcp', 'script'] satisfies CheckDefinition['kind'][];
const INTERVAL_MS = 10_000;
const DEREGISTER_AFTER_MS = 60_000;

export function serviceIdOf({ id, name, port }: ServiceDefinition): string {
  return id ?? [name, hostname(), port ?? `process-${process.pid}`].join('-');
}

/** Returns the service's checks with their IDs. */
export function checksWithIds(
  definition: ServiceDefinition,
): readonly (readonly [id: string, check: CheckDefinition])[] {
  const { checks = [{ kind: 'ttl' }] } = definition;
  return checks.map((check, i) => [`service:${serviceIdOf(definition)}:${i + 1}`, check]);
}

/**
 * Builds the body of a registration request.
 * @throws {Fault} `invalid_argument` for an invalid definition.
 */
export function registrationOf(definition: ServiceDefinition): object {
  const { name, address, port, tags, meta, weights, deregisterAfterMs = DEREGISTER_AFTER_MS } = definition;
  checkInteger('deregisterAfterMs', deregisterAfterMs, { min: DEREGISTER_AFTER_MS });
  checkIntegers({ port }, { port: { max: 65_535 } });
  return {
    ID: serviceIdOf(definition),
    Name: name,
    Address: address,
    Port: port,
    Tags: tags,
    Meta: meta,
    Weights: weights && { Passing: weights.passing, Warning: weights.warning },
    Checks: checksWithIds(definition).map(([id, check]) => ({
      CheckID: id,
      Name: `${check.kind} check of ${name}`,
      DeregisterCriticalServiceAfter: `${deregisterAfterMs}ms`,
      ...checkOf(check),
    })),
  };
}

/** Builds the fields of a check. @throws {Fault} `invalid_argument` for an invalid definition. */
export function checkOf(check: CheckDefinition): object {
  if (!KINDS.includes(check.kind))
    throw refused(`unknown check kind ${check.kind as string}: expected one of ${KINDS.join(', ')}`);
  if (check.kind === 'http' && !/^https?:\/\//.test(check.url))
    throw refused(`not an HTTP URL: ${check.url}`);
  if (check.kind === 'ttl') {
    const { ttlMs = TTL_MS } = check;
    checkInteger('ttlMs', ttlMs, { min: 1, max: TIMER_MAX_MS });
    return { TTL: `${ttlMs}ms` };
  }
  const { intervalMs = INTERVAL_MS, timeoutMs } = check;
  checkIntegers({ intervalMs, timeoutMs }, { intervalMs: { min: 1 }, timeoutMs: { min: 1 } });
  const probe = {
    Interval: `${intervalMs}ms`,
    Timeout: timeoutMs === undefined ? undefined : `${timeoutMs}ms`,
  };
  switch (check.kind) {
    case 'http': {
      const headers = Object.entries(check.headers ?? {}).map(([name, value]) => [name, [value]]);
      return { ...probe, HTTP: check.url, Method: check.method, Header: Object.fromEntries(headers) };
    }
    case 'grpc':
      return { ...probe, GRPC: check.address, GRPCUseTLS: check.tls };
    case 'tcp':
      return { ...probe, TCP: check.address };
    case 'script':
      return { ...probe, Args: check.args };
  }
}

function refused(detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason: 'service_invalid' });
}
