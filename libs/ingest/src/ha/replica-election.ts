/**
 * Decides which replica of a Prometheus HA pair is accepted.
 *
 * 1. Elections are in the control log, so all brokers agree. A takeover is a compare-and-swap on the last
 *    renewal, and each broker times that renewal on its own monotonic clock.
 * 2. The elected replica never waits for the control group.
 * 3. A request whose outcome is unknown fails, so that its sender keeps the samples.
 */
import { HA_PAIRS_MAX, OTHER_REPLICA, type HaClaim, type HaElection } from '@ringwatch/cluster/internal';
import { Fault, toFault, type Clock, type Logger } from '@ringwatch/kernel';

export interface ElectionLog {
  readonly state: { readonly elections: ReadonlyMap<string, HaElection> };
  propose(entry: { readonly kind: 'elect' } & HaClaim): Promise<void>;
  onChange(listener: () => void): void;
}

/** `full`: the pair is new, and the limit of pairs is reached. */
export type Verdict = 'elected' | 'standby' | 'full';

const RENEWALS_PER_FAILOVER = 6;

export class ReplicaElection {
  /** When this broker applied each election. */
  readonly #appliedMs = new WeakMap<HaElection, number>();
  readonly #claims = new Map<string, Promise<Verdict>>();

  constructor(
    private readonly log: ElectionLog,
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {
    log.onChange(() => this.#observe());
    this.#observe();
  }

  /** @throws {Fault} `unavailable` if an election is due, and the control group does not confirm it. */
  async decide(pair: string, replica: string, failoverMs: number): Promise<Verdict> {
    const current = this.log.state.elections.get(pair);
    if (current === undefined) return this.#hasRoom(failoverMs) ? this.#claim(pair, replica) : 'full';
    const ageMs = this.#ageOf(current);
    if (current.replica !== replica) return ageMs < failoverMs ? 'standby' : this.#claim(pair, replica);
    // The next request repeats a failed renewal.
    if (ageMs >= failoverMs / RENEWALS_PER_FAILOVER) this.#claim(pair, replica).catch(() => undefined);
    return 'elected';
  }

  #observe(): void {
    const nowMs = this.clock.monotonicMs();
    for (const election of this.log.state.elections.values())
      if (!this.#appliedMs.has(election)) this.#appliedMs.set(election, nowMs);
  }

  #ageOf(election: HaElection): number {
    const nowMs = this.clock.monotonicMs();
    return nowMs - (this.#appliedMs.get(election) ?? nowMs);
  }

  /** A full table evicts its oldest pair, which must be silent. */
  #hasRoom(failoverMs: number): boolean {
    const { elections } = this.log.state;
    const [oldest] = elections.values();
    if (this.#claims.size >= 2 * HA_PAIRS_MAX) return false;
    return oldest === undefined || elections.size < HA_PAIRS_MAX || this.#ageOf(oldest) >= failoverMs;
  }

  #claim(pair: string, replica: string): Promise<Verdict> {
    const id = JSON.stringify([pair, replica]);
    const claim = this.#claims.get(id) ?? this.#propose(pair, replica).finally(() => this.#claims.delete(id));
    this.#claims.set(id, claim);
    return claim;
  }

  async #propose(pair: string, replica: string): Promise<Verdict> {
    const current = this.log.state.elections.get(pair);
    try {
      await this.log.propose({ kind: 'elect', pair, replica, afterIndex: current?.index ?? 0 });
    } catch (error) {
      const { reason, detail } = toFault(error);
      if (reason === OTHER_REPLICA) return 'standby';
      throw new Fault('unavailable', `cannot elect a replica of the HA pair ${pair}: ${detail}`, { reason });
    }
    if (current?.replica !== replica)
      this.logger.info({ pair, replica, previous: current?.replica }, 'elected a replica of an HA pair');
    return 'elected';
  }
}
