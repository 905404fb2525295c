/**
 * Decides which replica of a Prometheus HA pair is accepted, and from which timestamp.
 *
 * 1. Elections are in the control log, so all brokers agree. A takeover is a compare-and-swap on the last
 *    renewal, and each broker times that renewal on its own monotonic clock.
 * 2. A sample beyond the committed lease waits for a renewal, so a lagging broker cannot interleave replicas.
 * 3. If the control group does not respond, the elected replica writes anyway. Its broker repeats the
 *    renewal, and takeovers wait until a leader has had time to commit it.
 * 4. Any other request whose outcome is unknown fails, so that its sender keeps the samples.
 */
import {
  admitsPair,
  HA_PAIRS_MAX,
  HA_REPLICAS_MAX,
  OTHER_REPLICA,
  STALE_LEASE,
  TOO_MANY_PAIRS,
  type HaChange,
  type HaElection,
  type ReplicaActivity,
} from '@ringwatch/cluster';
import { Fault, Holdings, isFromFuture, sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { LRUCache } from 'lru-cache';
import { SampleSummary } from './sample-summary.ts';

export interface ElectionLog {
  readonly state: { readonly elections: ReadonlyMap<string, HaElection> };
  readonly stableForMs: number;
  propose(entry: HaChange & { readonly by?: string | undefined }): Promise<void>;
  onChange(listener: () => void): void;
}

/** The samples of one replica in one request. */
export interface Offer {
  readonly pair: string;
  readonly replica: string;
  readonly client: string;
  readonly failoverMs: number;
  readonly futureMaxMs: number;
  readonly samples: SampleSummary;
}

export type Verdict =
  /** Another replica has covered the time up to `afterMs`. It is 0 before the first failover. */
  | { readonly kind: 'elected'; readonly afterMs: number }
  /** `full`: the pair exceeds its client's share. */
  | { readonly kind: 'standby' | 'full' };

/** This broker's state for one replica. */
interface Sender {
  /** The samples since the last entry. */
  unreported: SampleSummary;
  reportedMs: number;
  claim?: { readonly untilMs: number; readonly verdict: Promise<Verdict> } | undefined;
  /** The newest offer that was accepted beyond the lease. */
  unleased?: Offer | undefined;
}

const RENEWALS_PER_FAILOVER = 6;
const SLACK_MS_MAX = 10_000;
const RENEWAL_WAIT_MS = 2_000;
const RENEWAL_RETRY_MS = 1_000;
const STABLE_LEADER_MS = 10_000;
const STANDBY_REPORT_MS = 10_000;
const CLAIMS_PER_CLIENT_MAX = 2 * HA_PAIRS_MAX;
const SENDERS_MAX = 20_000;

export class ReplicaElection {
  /** When this broker applied each election, by its log index. */
  #appliedMs = new Map<number, number>();
  readonly #senders = new LRUCache<string, Sender>({ maxSize: SENDERS_MAX, sizeCalculation: () => 1 });
  readonly #claimsInFlight = new Holdings();

  constructor(
    private readonly log: ElectionLog,
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {
    log.onChange(() => this.#observe());
    this.#observe();
  }

  /** @throws {Fault} `unavailable` if an election is due, and the control group does not confirm it. */
  async decide(offer: Offer): Promise<Verdict> {
    const current = this.log.state.elections.get(offer.pair);
    if (current === undefined && !this.#hasCapacity(offer)) return { kind: 'full' };
    const id = JSON.stringify([offer.pair, offer.replica]);
    const sender = this.#senders.get(id) ?? { unreported: new SampleSummary(), reportedMs: -Infinity };
    this.#senders.set(id, sender);
    sender.unreported.merge(offer.samples.activity);
    if (current === undefined) return this.#claim(sender, offer, undefined, 0);
    if (this.#mustRestart(offer, current)) return this.#claim(sender, offer, current, 0);
    if (current.replica === offer.replica) return this.#decideElected(sender, offer, current);
    return this.#decideStandby(sender, offer, current);
  }

  /** A lease from the future would drop all samples, or prevent every takeover, until its time has come. */
  #mustRestart({ samples, futureMaxMs }: Offer, current: HaElection | undefined): boolean {
    if (current?.lease === undefined) return false;
    const nowMs = this.clock.nowMs();
    const isClockConfirmed = !isFromFuture(nowMs, samples.newestMs);
    // Both the lease and the margin of a failover may be ahead by `futureMaxMs`.
    return isClockConfirmed && isFromFuture(current.lease.untilMs, nowMs + 2 * futureMaxMs);
  }

  async #decideElected(sender: Sender, offer: Offer, current: HaElection): Promise<Verdict> {
    const { afterMs = 0, untilMs = 0 } = current.lease ?? {};
    const renew = (): Promise<Verdict> => this.#claim(sender, offer, current, afterMs);
    if (offer.samples.newestMs <= untilMs) {
      const isDue = this.#ageOf(current) >= offer.failoverMs / RENEWALS_PER_FAILOVER;
      // The next request repeats a failed renewal.
      if (isDue && sender.claim === undefined) renew().catch(() => undefined);
      return { kind: 'elected', afterMs };
    }
    const verdict = await this.#awaitRenewal(renew());
    if (verdict !== undefined) return verdict;
    void this.#leaseLater(sender, offer);
    return { kind: 'elected', afterMs };
  }

  /** Returns undefined if the control group does not respond. */
  async #awaitRenewal(renewal: Promise<Verdict>): Promise<Verdict | undefined> {
    const timer = new AbortController();
    try {
      return await Promise.race([
        renewal,
        sleep(this.clock, RENEWAL_WAIT_MS, timer.signal).then(() => undefined),
      ]);
    } catch (error) {
      if (toFault(error).reason === STALE_LEASE) throw error;
      return undefined;
    } finally {
      timer.abort();
    }
  }

  /** See invariant 3. It ends when the control group responds, or the replica is no longer elected. */
  async #leaseLater(sender: Sender, accepted: Offer): Promise<void> {
    const waiting = sender.unleased;
    if (accepted.samples.newestMs > (waiting?.samples.newestMs ?? 0)) sender.unleased = accepted;
    if (waiting !== undefined) return;
    while (sender.unleased !== undefined) {
      await sleep(this.clock, RENEWAL_RETRY_MS);
      const offer: Offer = sender.unleased;
      const current = this.log.state.elections.get(offer.pair);
      if (current?.replica !== offer.replica) break;
      const renewal = this.#claim(sender, offer, current, current.lease?.afterMs ?? 0);
      const verdict = await renewal.catch(() => undefined);
      if (verdict !== undefined && sender.unleased === offer) break;
    }
    sender.unleased = undefined;
  }

  async #decideStandby(sender: Sender, offer: Offer, current: HaElection): Promise<Verdict> {
    const { failoverMs, samples } = offer;
    const marginMs = computeMarginMs(failoverMs, samples.newestMs - this.clock.nowMs());
    const afterMs = current.lease === undefined ? 0 : current.lease.untilMs + marginMs;
    if (this.#ageOf(current) < failoverMs || samples.newestMs <= afterMs) {
      this.#reportStandby(sender, offer, current);
      return { kind: 'standby' };
    }
    if (this.log.stableForMs < STABLE_LEADER_MS)
      throw electionFault(offer, { reason: 'no_leader', detail: 'the control group has no stable leader' });
    return this.#claim(sender, offer, current, afterMs);
  }

  #reportStandby(sender: Sender, { pair, replica }: Offer, { replicas = [] }: HaElection): void {
    if (this.clock.monotonicMs() - sender.reportedMs < STANDBY_REPORT_MS) return;
    const recent = replicas.filter(({ seenMs }) => Math.abs(this.clock.nowMs() - seenMs) < STANDBY_REPORT_MS);
    if (recent.length === HA_REPLICAS_MAX || recent.some(({ name }) => name === replica)) return;
    // A later request repeats a failed report.
    this.log
      .propose({ kind: 'standby', pair, replica, activity: this.#takeActivity(sender) })
      .catch(() => undefined);
  }

  #takeActivity(sender: Sender): ReplicaActivity {
    const { activity } = sender.unreported;
    sender.unreported = new SampleSummary();
    sender.reportedMs = this.clock.monotonicMs();
    return activity;
  }

  #observe(): void {
    const nowMs = this.clock.monotonicMs();
    const appliedMs = new Map<number, number>();
    for (const { index } of this.log.state.elections.values())
      appliedMs.set(index, this.#appliedMs.get(index) ?? nowMs);
    this.#appliedMs = appliedMs;
  }

  #ageOf({ index }: HaElection, nowMs = this.clock.monotonicMs()): number {
    return nowMs - (this.#appliedMs.get(index) ?? nowMs);
  }

  #hasCapacity({ client, failoverMs }: Offer): boolean {
    if ((this.#claimsInFlight.get(client) ?? 0) >= CLAIMS_PER_CLIENT_MAX) return false;
    const { elections } = this.log.state;
    const nowMs = this.clock.monotonicMs();
    const isLive = (election: HaElection): boolean => this.#ageOf(election, nowMs) < failoverMs;
    return admitsPair(elections, isLive, client);
  }

  /** Joins the claim in flight if its lease covers the offer. */
  async #claim(
    sender: Sender,
    offer: Offer,
    current: HaElection | undefined,
    afterMs: number,
  ): Promise<Verdict> {
    const { newestMs } = offer.samples;
    if (sender.claim !== undefined && newestMs <= sender.claim.untilMs) return sender.claim.verdict;
    const untilMs = newestMs + computeSlackMs(offer.failoverMs);
    const claim = {
      untilMs,
      verdict: this.#propose(offer, current, { afterMs, untilMs, activity: this.#takeActivity(sender) }),
    };
    sender.claim = claim;
    this.#claimsInFlight.add(offer.client, 1);
    try {
      return await claim.verdict;
    } finally {
      this.#claimsInFlight.add(offer.client, -1);
      if (sender.claim === claim) sender.claim = undefined;
    }
  }

  async #propose(
    offer: Offer,
    current: HaElection | undefined,
    terms: { readonly afterMs: number; readonly untilMs: number; readonly activity: ReplicaActivity },
  ): Promise<Verdict> {
    const { pair, replica, client, failoverMs, samples } = offer;
    const oldestMs = Math.min(samples.oldestMs, Math.floor(this.clock.nowMs()));
    const lease = { ...terms, client, failoverMs, oldestMs };
    const restart = this.#mustRestart(offer, current) && { restarts: true as const };
    try {
      await this.log.propose({
        kind: 'elect',
        pair,
        replica,
        afterIndex: current?.index ?? 0,
        lease,
        ...restart,
      });
    } catch (error) {
      const fault = toFault(error);
      if (fault.reason === OTHER_REPLICA) return { kind: 'standby' };
      if (fault.reason === TOO_MANY_PAIRS) return { kind: 'full' };
      throw electionFault(offer, fault);
    }
    if (current?.replica !== replica)
      this.logger.info({ pair, replica, previous: current?.replica }, 'elected a replica of an HA pair');
    return { kind: 'elected', afterMs: terms.afterMs };
  }
}

/**
 * The distance between two leases. A replica whose clock is ahead gives an older value a later timestamp,
 * which would look like a counter reset.
 * @param aheadMs how far the new replica's samples are known to lie in the future.
 */
export function computeMarginMs(failoverMs: number, aheadMs: number): number {
  return computeSlackMs(failoverMs) + Math.max(0, Math.ceil(aheadMs));
}

/** A lease and a margin each take this long, so both fit into the silence that precedes a takeover. */
function computeSlackMs(failoverMs: number): number {
  return Math.min(SLACK_MS_MAX, Math.floor(failoverMs / 3));
}

function electionFault({ pair }: Offer, { reason, detail }: Pick<Fault, 'reason' | 'detail'>): Fault {
  return new Fault('unavailable', `cannot elect a replica of the HA pair ${pair}: ${detail}`, { reason });
}
