/**
 * Collects the load and the move progress of all brokers, for the cluster status and for plans.
 *
 * 1. The result is advisory. A broker that does not respond in time is absent from
 *    it.
 * 2. Requests share one collection for {@link CACHE_MS}, so the number of viewers does not affect the peers.
 */
import type { ClusterMember, ControlState } from '@ringwatch/cluster';
import type { BrokerLoad, ClusterLoad } from '@ringwatch/contracts';
import type { Clock } from '@ringwatch/kernel';
import { listMoves } from './partition-moves.ts';

export interface ClusterLoadsOptions {
  /** This broker's member id. */
  readonly self: string;
  readonly state: () => Pick<
    ControlState,
    'members' | 'map' | 'placements' | 'copiesOf' | 'arePaused' | 'copyBytesPerSecond'
  >;
  readonly readOwn: () => BrokerLoad;
  /** Must reject after `timeoutMs`. */
  readonly readPeer: (member: ClusterMember, timeoutMs: number) => Promise<BrokerLoad>;
  readonly clock: Clock;
}

const CACHE_MS = 500;
/** Well below the 3 s that a gateway waits for the cluster status. */
const PEER_TIMEOUT_MS = 1_000;

export class ClusterLoads {
  #brokers: Promise<BrokerLoad[]> | undefined;
  #expiresAtMs = -Infinity;

  constructor(private readonly options: ClusterLoadsOptions) {}

  readOwn(): BrokerLoad {
    return this.options.readOwn();
  }

  /** Never rejects. */
  async read(): Promise<ClusterLoad> {
    const { clock, state } = this.options;
    if (this.#brokers === undefined || clock.monotonicMs() >= this.#expiresAtMs) {
      this.#expiresAtMs = Infinity;
      this.#brokers = this.#collect().finally(() => (this.#expiresAtMs = clock.monotonicMs() + CACHE_MS));
    }
    const brokers = await this.#brokers;
    return { brokers, moves: listMoves(state(), brokers) };
  }

  async #collect(): Promise<BrokerLoad[]> {
    const { self, state, readPeer } = this.options;
    const reads = Array.from(state().members.values(), async (member): Promise<BrokerLoad[]> => {
      if (member.id === self) return [this.readOwn()];
      if (member.state === 'down') return [];
      const load = await readPeer(member, PEER_TIMEOUT_MS);
      // A replacement may have taken over the member's address.
      return load.id === member.id ? [load] : [];
    });
    const results = await Promise.allSettled(reads);
    return results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  }
}
