/**
 * The accepted replica of each Prometheus HA pair: a part of the control group's state.
 *
 * 1. From cluster version 9, the elected replica leases a range of sample timestamps. The leases of
 *    successive replicas do not overlap.
 * 2. A claim without a lease, as in logs of cluster version 8, only elects its replica.
 */
import { Fault, Holdings, RESERVE_FRACTION, Shares, UNKNOWN_CLIENT } from '@ringwatch/kernel';
import { recordActivity, type ReplicaActivity, type ReplicaStatus } from './ha-replicas.ts';

/** Sample timestamps in Unix milliseconds: afterMs < time <= untilMs. */
interface Lease {
  readonly afterMs: number;
  readonly untilMs: number;
  /** The client to whose share the pair counts. */
  readonly client: string;
}

export interface HaElection {
  readonly pair: string;
  readonly replica: string;
  /** The log index of the last renewal. */
  readonly index: number;
  readonly lease?: Lease & { readonly renewedMs: number };
  readonly replicas?: readonly ReplicaStatus[];
  /** The first accepted sample. Absent for a pair that began before cluster version 9. */
  readonly first?: { readonly replica: string; readonly timeMs: number };
}

interface LeaseRequest extends Lease {
  readonly failoverMs: number;
  /** The oldest sample of the request. */
  readonly oldestMs: number;
  readonly activity: ReplicaActivity;
}

/** Renews the election of `replica`, or replaces the election whose index is `afterIndex`. */
export interface HaClaim {
  readonly pair: string;
  readonly replica: string;
  readonly afterIndex: number;
  readonly lease?: LeaseRequest | undefined;
  /** Discards the election at `afterIndex` first, because its lease was granted while the clock was ahead. */
  readonly restarts?: true;
}

interface StandbyReport {
  readonly pair: string;
  readonly replica: string;
  readonly activity: ReplicaActivity;
}

interface Failover {
  readonly pair: string;
  readonly replica: string;
  /** The distance between the two leases. */
  readonly marginMs: number;
}

export type HaChange =
  | ({ readonly kind: 'elect' } & HaClaim)
  | ({ readonly kind: 'standby' } & StandbyReport)
  | ({ readonly kind: 'failover' } & Failover);

export const HA_PAIRS_MAX = 1_000;
export const OTHER_REPLICA = 'other_replica';
export const STALE_LEASE = 'stale_lease';
export const TOO_MANY_PAIRS = 'too_many_ha_pairs';
const PAIRS_WITH_RESERVE_MAX = HA_PAIRS_MAX * (1 + RESERVE_FRACTION);

export class HaTable {
  readonly #byPair: Map<string, HaElection>;

  constructor(snapshot: readonly HaElection[] = []) {
    this.#byPair = new Map(snapshot.map((election) => [election.pair, election]));
  }

  /** Least recently renewed first. */
  get byPair(): ReadonlyMap<string, HaElection> {
    return this.#byPair;
  }

  /** @returns the refusal, if the change has no effect. */
  apply(index: number, change: HaChange, timeMs: number): Fault | undefined {
    const current = this.#byPair.get(change.pair);
    if (change.kind === 'elect') return this.#elect(index, change, timeMs);
    if (current === undefined)
      return new Fault('not_found', 'the HA pair has expired', { reason: 'unknown_ha_pair' });
    if (change.kind === 'failover') this.#failOver(index, current, change, timeMs);
    else {
      const replicas = recordActivity(current.replicas ?? [], current.replica, change, timeMs);
      this.#byPair.set(change.pair, { ...current, replicas });
    }
    return undefined;
  }

  #elect(index: number, claim: HaClaim, timeMs: number): Fault | undefined {
    const { pair, replica, afterIndex, lease: request } = claim;
    if (claim.restarts && this.#byPair.get(pair)?.index === afterIndex) this.#byPair.delete(pair);
    const current = this.#byPair.get(pair);
    if (current !== undefined && current.replica !== replica && current.index !== afterIndex)
      return refusal(OTHER_REPLICA, 'another replica of the pair is elected');
    if (request === undefined) {
      this.#store({ ...current, pair, replica, index }, HA_PAIRS_MAX);
      return undefined;
    }
    const { afterMs, client, activity } = request;
    if (afterMs < (current?.lease?.afterMs ?? 0))
      return refusal(STALE_LEASE, 'this broker has not applied the last failover yet; retry');
    const isLive = ({ lease }: HaElection): boolean => timeMs - (lease?.renewedMs ?? 0) < request.failoverMs;
    // A silent pair that returns is admitted again, or else one client could fill the reserve.
    const isAdded = current === undefined || !isLive(current);
    if (isAdded && !admitsPair(this.#byPair, isLive, client))
      return refusal(TOO_MANY_PAIRS, 'the client has used its share of HA pairs');
    const untilMs = Math.max(request.untilMs, current?.lease?.untilMs ?? 0);
    const lease = { afterMs, untilMs, client, renewedMs: timeMs };
    const replicas = recordActivity(current?.replicas ?? [], replica, { replica, activity }, timeMs);
    const kept = current ?? { first: { replica, timeMs: request.oldestMs } };
    this.#store({ ...kept, pair, replica, index, lease, replicas }, PAIRS_WITH_RESERVE_MAX);
    return undefined;
  }

  #failOver(index: number, current: HaElection, { replica, marginMs }: Failover, timeMs: number): void {
    if (current.replica === replica) return;
    const afterMs = (current.lease?.untilMs ?? timeMs) + marginMs;
    const client = current.lease?.client ?? UNKNOWN_CLIENT;
    const lease = { afterMs, untilMs: afterMs, client, renewedMs: timeMs };
    this.#store({ ...current, replica, index, lease }, PAIRS_WITH_RESERVE_MAX);
  }

  #store(election: HaElection, pairsMax: number): void {
    this.#byPair.delete(election.pair);
    this.#byPair.set(election.pair, election);
    const [oldest = ''] = this.#byPair.keys();
    if (this.#byPair.size > pairsMax) this.#byPair.delete(oldest);
  }
}

/** Whether the client's share allows a new pair. Silent pairs do not count, and are evicted first. */
export function admitsPair(
  elections: ReadonlyMap<string, HaElection>,
  isLive: (election: HaElection) => boolean,
  client: string,
): boolean {
  if (elections.size < HA_PAIRS_MAX) return true;
  const holdings = new Holdings();
  for (const election of elections.values())
    if (isLive(election)) holdings.add(election.lease?.client ?? UNKNOWN_CLIENT, 1);
  return new Shares(HA_PAIRS_MAX, holdings.total, () => holdings).admits(client);
}

function refusal(reason: string, detail: string): Fault {
  return new Fault('failed_precondition', detail, { reason });
}
