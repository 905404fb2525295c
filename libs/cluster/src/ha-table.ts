/** The accepted replica of each Prometheus HA pair: a part of the control group's state. */
import { Fault } from '@ringwatch/kernel';

export interface HaElection {
  readonly pair: string;
  readonly replica: string;
  /** The log index of the last renewal. */
  readonly index: number;
}

/** Renews the election of `replica`, or replaces the election whose index is `afterIndex`. */
export interface HaClaim {
  readonly pair: string;
  readonly replica: string;
  readonly afterIndex: number;
}

export const HA_PAIRS_MAX = 1_000;
export const OTHER_REPLICA = 'other_replica';

export class HaTable {
  readonly #byPair: Map<string, HaElection>;

  constructor(snapshot: readonly HaElection[] = []) {
    this.#byPair = new Map(snapshot.map((election) => [election.pair, election]));
  }

  /** Least recently renewed first. A renewal replaces the election object. */
  get byPair(): ReadonlyMap<string, HaElection> {
    return this.#byPair;
  }

  /** @returns the refusal, if another replica was elected or renewed after the claim was made. */
  apply(index: number, { pair, replica, afterIndex }: HaClaim): Fault | undefined {
    const current = this.#byPair.get(pair);
    if (current !== undefined && current.replica !== replica && current.index !== afterIndex)
      return new Fault('failed_precondition', 'another replica of the pair is elected', {
        reason: OTHER_REPLICA,
      });
    this.#byPair.delete(pair);
    this.#byPair.set(pair, { pair, replica, index });
    const [oldest = ''] = this.#byPair.keys();
    if (this.#byPair.size > HA_PAIRS_MAX) this.#byPair.delete(oldest);
    return undefined;
  }
}
