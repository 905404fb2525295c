/** The machines of the network trial, and the settings of one deployment on them. */
import type { StoreKind } from '../trial.ts';

export const BROKERS = ['b1', 'b2', 'b3'] as const;
export const GATEWAYS = ['g1', 'g2'] as const;
/** Each agent starts on the broker with the same index. */
export const AGENTS = ['a1', 'a2', 'a3'] as const;
export const REDIS_SERVERS = ['r1', 'r2', 'r3'] as const;
export const CONSUL_SERVERS = ['c1', 'c2', 'c3'] as const;
export const SERVERS = ['sync', ...BROKERS, ...GATEWAYS] as const;
export const BACKENDS = [...REDIS_SERVERS, ...CONSUL_SERVERS] as const;
/** The probes and the webhook receiver run on `client`. */
export const MACHINES = [...BROKERS, ...GATEWAYS, 'sync', ...AGENTS, ...BACKENDS, 'client'] as const;

export type Machine = (typeof MACHINES)[number];

/** Faults hit this broker, because a gateway subscribes to the first broker of its list. */
export const TARGET = 'b1';
export const PEERS = ['b2', 'b3'] as const;

export const PORTS = {
  brokerHttp: 7101,
  brokerGrpc: 7102,
  raft: 7104,
  gateway: 7301,
  agent: 7401,
  redis: 6379,
  sentinel: 26379,
  consul: 8501,
  consulGossip: 8301,
  webhook: 9099,
} as const;

/** `names` has host names in the inventory, and `mixed` runs some processes of the previous release. */
export const VARIANTS = ['ipv4', 'names', 'ipv6', 'mixed'] as const;

export type Variant = (typeof VARIANTS)[number];

export interface Plan {
  readonly variant: Variant;
  readonly store: StoreKind;
  readonly parts: readonly string[];
  /** The number of firewall restarts. */
  readonly rounds: number;
  readonly isShort: boolean;
  readonly namespacePrefix: string;
  readonly dataFolder: string;
  readonly logFolder: string;
  /** The built checkout of each machine that does not run the current programs. */
  readonly checkouts: Readonly<Partial<Record<Machine, string>>>;
  /** The paths of the servers. Absent with the embedded store. */
  readonly backends?: { readonly redis: string; readonly consul: string } | undefined;
}
