/** The messages of the membership protocol, and the ports through which a broker exchanges them. */
import type { AnyControlEntry, Delay, Greeting, MemberProfile } from '@ringwatch/cluster';
import type { NodeId } from '@ringwatch/raft';
import type { SeriesUsage } from '@ringwatch/replica';
import type { FoundLoss } from '../losses/found-loss.ts';
import type { RedisReport } from '../store-switch/switch-obstacles.ts';

/** By peer: the milliseconds since it confirmed that Raft messages reach it. */
export type PeerSilences = readonly (readonly [NodeId, number])[];

/** A storage cluster that is so far behind a partition's log that the leader refuses writes to it. */
export type FullStore = readonly [partition: number, storageCluster: string];

/** The findings of a broker that all brokers act on. */
export interface BrokerCondition {
  readonly seriesUsage: SeriesUsage;
  readonly losses: readonly FoundLoss[];
  readonly peerSilences: PeerSilences;
  readonly fullStores: readonly FullStore[];
  /** The size limit of the broker's own log. Release 0.5.0 does not report it. */
  readonly logBytesMax?: number | undefined;
  readonly delay: Delay;
  /** True while the broker loads its head. */
  readonly isCold: boolean;
  /** Present while the broker has both an embedded store and the address of a Redis. */
  readonly redis?: RedisReport | undefined;
}

/** The sender of a greeting. It carries its own addresses, because they may have changed. */
export interface GreetingRequest {
  readonly member: MemberProfile;
  /** The sender's cluster. */
  readonly clusterId?: string | undefined;
  /** The sender's Raft node id. */
  readonly nodeId?: NodeId;
  /** Milliseconds since the sender last heard from each other member, by id. */
  readonly silentMs?: Readonly<Record<string, number>>;
  /** The sender's embedded store has a gap up to this time, in Unix seconds. */
  readonly lacksUntil?: number | undefined;
  /** Absent until the sender has opened its partitions. */
  readonly condition?: BrokerCondition | undefined;
  /** The generation of the sender's data directory: see rollback-guard.ts. */
  readonly generation?: number;
  /** True if the sender's data directory was rolled back. The sender is about to exit. */
  readonly isRolledBack?: boolean;
  /** True once the sender serves requests. */
  readonly hasStarted?: boolean;
}

/** A cluster change that is sent to the leader of the control group. */
export interface Proposal {
  readonly clusterId: string;
  readonly entry: AnyControlEntry;
  /** True if a member has already forwarded the proposal. It is not forwarded again. */
  readonly isHandedOn: boolean;
}

/** A greeting with the offset of its sender's clock from ours, in milliseconds; NaN if unknown. */
export type Answer = Greeting & { readonly offsetMs: number };

export type PeerTime = Pick<Greeting, 'timeMs' | 'guardedMs'>;

/** Supplies this broker's guarded time for its responses, and receives the times of its peers. */
export interface TimeExchange {
  readonly guardedMs: number | undefined;
  compare(peers: readonly PeerTime[]): void;
}

/** Handles membership requests from other brokers. */
export interface GreetingHandler {
  readonly greet: (asker: GreetingRequest) => Greeting;
  /** @throws {Fault} if the change is rejected. */
  readonly propose: (proposal: Proposal) => Promise<void>;
}

/** Sends membership requests to the cluster ports of other brokers. */
export interface GreetingClient {
  /** Greets each `host:port`. The result is undefined for a broker without a valid response in 1 s. */
  ask(asker: GreetingRequest, addresses: readonly string[]): Promise<ReadonlyMap<string, Answer | undefined>>;
  /** @throws {Fault} the proposal's rejection, or `deadline_exceeded` on no response. */
  propose(address: string, proposal: Proposal): Promise<void>;
  close(): void;
}
