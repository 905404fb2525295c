/**
 * Load balancing and failover of queries.
 *
 * 1. Brokers of equal rank are used in round-robin order, except those whose circuit breaker is open.
 * 2. An attempt may use all the time that is left until the deadline, so a slow query runs once.
 * 3. A call makes at most three attempts, on different brokers where possible. It retries after a retryable
 *    fault, and after a partial response that another broker may be able to complete. If no attempt is
 *    complete, the first partial response is returned.
 * 4. Retries spend the retry budget. Failover from a broker that is dead or frozen does not, because all the
 *    calls in flight there need it at the same moment.
 * 5. A busy replica that timed out while it caught up is usually current a moment later. Its partial response
 *    is retried although it was slow, on the same broker if there is no other.
 * 6. A silent broker is abandoned early only while another one's breaker is closed, so a pause of all
 *    brokers does not open every breaker.
 * 7. With `triesAllBrokers`, a gap or a `data_loss` fault stands only after every broker was tried, whatever
 *    the budget and the latency. A broker prefers its own replica, so the call reaches every replica.
 * 8. A broker that is cut off from its peers or its store responds, so its breaker stays closed. It becomes
 *    the last choice for a while instead, or its partial responses would exhaust the retry budget.
 * 9. A broker may decline a query while another broker has spare capacity. That is no attempt, and the
 *    broker must serve the query if the others fail or are overloaded. Until it accepts a trivial query in
 *    the background, it ranks by the delay that it has named. A broker that was down ranks last among these,
 *    because it returns cold.
 */
import type { ChannelCredentials } from '@grpc/grpc-js';
import type { Completeness, Missing } from '@ringwatch/contracts';
import { checkInteger, Fault, type Clock, type Random } from '@ringwatch/kernel';
import { causeOfGap } from '@ringwatch/metrics';
import { Breaker, type BreakerState } from './breaker.ts';
import {
  BROKER_SILENT,
  BrokerLink,
  cancelledFault,
  isDeclined,
  type AttemptLimits,
  type Rpc,
} from './broker-link.ts';
import { brokersIn, type BrokerList } from './channel.ts';
import { isTransportError, NO_CONNECTION } from './grpc-fault.ts';
import type { Connect } from './monitor-connection.ts';
import { RetryBudget } from './retry-budget.ts';

export interface BrokerPoolOptions {
  readonly brokers: BrokerList;
  readonly credentials: ChannelCredentials;
  readonly connect: Connect;
  readonly clock: Clock;
  readonly random: Random;
  /** See invariant 7. */
  readonly triesAllBrokers?: boolean;
}

export interface CallLimits {
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
  /** A second attempt would repeat the call's effect, so a silent broker is not abandoned early. */
  readonly hasSideEffects?: boolean;
}

const ATTEMPTS_MAX = 3;
/** A broker that is silent for this long, or for a third of the deadline, is abandoned for another. */
const SILENCE_MS = 1_500;
/** With no other broker to try, it pays to wait longer for a pause to end. */
const LAST_BROKER_SILENCE_MS = 5_000;
/** A partial response is retried only if it took less than this, or less than a tenth of the deadline. */
const FAST_RESPONSE_MS = 1_000;
/** A replica waits at least this long for Raft's read index before it reports that it may be behind. */
const READ_INDEX_WAIT_MS = 600;
/** Such a response is retried if it took less than this share of the deadline. */
const BEHIND_RETRY_SHARE = 2 / 3;
/** A broker with this many calls of the pool in flight has no spare capacity. */
const OVERLOADED_CALLS = 16;
const RANK = { decliningMax: 60_000, overloaded: 60_001, avoided: 60_002 };
const CUT_OFF_CAUSES: ReadonlySet<string | undefined> = new Set(['behind', 'unavailable', 'unreachable']);

export class BrokerPool {
  readonly #options: BrokerPoolOptions;
  readonly #budget = new RetryBudget();
  #links: readonly BrokerLink[] = [];
  #nextIndex = 0;
  #isClosed = false;

  constructor(options: BrokerPoolOptions) {
    this.#options = options;
    this.#refresh();
  }

  get states(): Readonly<Record<string, BreakerState>> {
    return Object.fromEntries(this.#links.map(({ address, breaker }) => [address, breaker.state]));
  }

  /** Calls one broker, and others if that fails. */
  async callAny<R>(rpc: Rpc<R>, { deadlineMs, signal, hasSideEffects = false }: CallLimits): Promise<R> {
    const { clock, triesAllBrokers = false } = this.#options;
    const endMs = clock.monotonicMs() + checkInteger('deadlineMs', deadlineMs);
    const tried = new Set<BrokerLink>();
    const declined = new Set<BrokerLink>();
    this.#refresh();
    this.#budget.request();
    if (this.#links.length > 1) for (const link of this.#links) link.scout();
    const attemptsMax = triesAllBrokers ? Math.max(ATTEMPTS_MAX, this.#links.length) : ATTEMPTS_MAX;
    let best: R | Fault | undefined;
    let hasGap = false;
    for (let attempts = 0; attempts < attemptsMax && !isAborted(signal);) {
      const link = this.#pick(tried);
      if (link === undefined) break;
      const isFirst = !tried.has(link);
      tried.add(link);
      const startMs = clock.monotonicMs();
      const isLast = attempts + 1 === attemptsMax;
      const hasFallback = (): boolean => !isLast && !hasSideEffects && this.#hasHealthyUntried(tried);
      const limits = attemptLimits({ deadlineMs, signal }, endMs - startMs, hasFallback);
      const isLastResort = declined.has(link) || link.backOffMs > 0 || !this.#hasSpare(tried);
      const mayDecline = rpc.scout !== undefined && !isLastResort;
      const outcome = await link.attempt(this.#markChoice(rpc, mayDecline), limits);
      if (mayDecline && isDeclined(outcome)) {
        declined.add(link);
        if (isFirst) tried.delete(link);
        continue;
      }
      this.#learnFrom(link, rpc, outcome);
      const isSkipped = isFirst && outcome instanceof Fault && didNotRun(outcome);
      // Only the intact replica may exceed a limit. The caller must then narrow the query.
      if (triesAllBrokers && outcome instanceof Fault && outcome.code === 'out_of_range') throw outcome;
      if (best === undefined || isFinal(rpc, outcome) || (best instanceof Fault && !isSkipped))
        best = outcome;
      hasGap ||= !(outcome instanceof Fault) || outcome.code === 'data_loss';
      if (isFinal(rpc, outcome) || clock.monotonicMs() >= endMs) break;
      if (isSkipped) continue;
      if (++attempts === attemptsMax) break;
      if (triesAllBrokers && hasGap && tried.size < this.#links.length) continue;
      const tookMs = clock.monotonicMs() - startMs;
      const isFast = tookMs < Math.max(FAST_RESPONSE_MS, deadlineMs / 10);
      const hasWaited = tookMs >= READ_INDEX_WAIT_MS && isBehind(outcome);
      if (hasWaited && isFirst && tookMs < deadlineMs * BEHIND_RETRY_SHARE && this.#budget.spend(false))
        continue;
      if (!this.#mayRetry(outcome, { isFirst, isFast, tried })) break;
    }
    if (isAborted(signal)) throw cancelledFault(signal);
    if (best === undefined) throw this.#noHealthyBroker();
    if (best instanceof Fault) throw best;
    return best;
  }

  /** Calls every broker once. */
  async callAll<R>(rpc: Rpc<R>, limits: CallLimits): Promise<readonly (R | Fault)[]> {
    if (isAborted(limits.signal)) throw cancelledFault(limits.signal);
    this.#refresh();
    const each = attemptLimits(limits, limits.deadlineMs, () => false);
    return Promise.all(this.#links.map((link) => link.attempt(rpc, each)));
  }

  close(): void {
    this.#isClosed = true;
    for (const link of this.#links) link.close();
  }

  /** The field stays absent if the pool has only one broker, which then keeps its head for longer. */
  #markChoice<R>(rpc: Rpc<R>, mayDecline: boolean): Rpc<R> {
    if (rpc.scout === undefined || this.#links.length === 1) return rpc;
    return { ...rpc, request: { ...rpc.request, mayDecline } };
  }

  #learnFrom<R>(link: BrokerLink, rpc: Rpc<R>, outcome: R | Fault): void {
    if (isCutOff(rpc, outcome)) link.avoid();
    // A firewall that has forgotten one connection has probably forgotten all of them.
    if (outcome instanceof Fault && outcome.reason === BROKER_SILENT)
      for (const other of this.#links) if (other !== link) other.probe();
  }

  #mayRetry(
    outcome: unknown,
    { isFirst, isFast, tried }: { isFirst: boolean; isFast: boolean; tried: ReadonlySet<BrokerLink> },
  ): boolean {
    if (!(outcome instanceof Fault))
      return isFast && tried.size < this.#links.length && this.#budget.spend(false);
    // A broker that gives up early has timed out on something other than the query, such as an election.
    if (outcome.code === 'deadline_exceeded')
      return isFast && !isTransportError(outcome.cause) && this.#budget.spend();
    if (!outcome.retryable) return false;
    const isLost = outcome.reason === BROKER_SILENT || isTransportError(outcome.cause);
    if (isLost && isFirst && this.#hasUntried(tried)) return true;
    return outcome.reason !== BROKER_SILENT && this.#budget.spend();
  }

  #hasHealthyUntried(tried: ReadonlySet<BrokerLink>): boolean {
    return this.#links.some((link) => !tried.has(link) && link.breaker.state === 'closed');
  }

  #hasSpare(tried: ReadonlySet<BrokerLink>): boolean {
    const isSpare = ({ breaker, isAvoided, calls }: BrokerLink): boolean =>
      breaker.state === 'closed' && !isAvoided && calls < OVERLOADED_CALLS;
    return this.#links.some((link) => !tried.has(link) && isSpare(link));
  }

  #hasUntried(tried: ReadonlySet<BrokerLink>): boolean {
    return this.#links.some(
      (link) => !tried.has(link) && (link.breaker.state === 'closed' || link.breaker.admitLast()),
    );
  }

  /** Applies the current broker list. Brokers that stay keep their connection and their breaker. */
  #refresh(): void {
    if (this.#isClosed) return;
    const { brokers, connect, credentials, clock, random } = this.#options;
    const addresses = brokersIn(brokers);
    const isUnchanged =
      addresses.length === this.#links.length &&
      this.#links.every(({ address }, i) => address === addresses[i]);
    if (isUnchanged) return;
    const known = new Map(this.#links.map((link) => [link.address, link]));
    for (const link of this.#links) if (!addresses.includes(link.address)) link.close();
    this.#links = addresses.map(
      (address) =>
        known.get(address) ??
        new BrokerLink(address, new Breaker(clock, random), () => connect(address, credentials), clock),
    );
  }

  /** The next broker that its breaker admits. Brokers that this call has not tried come first. */
  #pick(tried: ReadonlySet<BrokerLink>): BrokerLink | undefined {
    const turn = this.#nextIndex++;
    const ranked = this.#links.toSorted((a, b) => rankOf(a) - rankOf(b));
    const ordered = [...Map.groupBy(ranked, rankOf).values()].flatMap((equals) => rotate(equals, turn));
    const untried = ordered.filter((link) => !tried.has(link));
    return (
      untried.find(({ breaker }) => breaker.admit()) ??
      untried.find(({ breaker }) => breaker.admitLast()) ??
      ordered.find((link) => tried.has(link) && link.breaker.admit())
    );
  }

  #noHealthyBroker(): Fault {
    const retryAfterMs = Math.min(...this.#links.map(({ breaker }) => breaker.waitMs));
    return new Fault('unavailable', 'no healthy broker', { reason: 'no_healthy_broker', retryAfterMs });
  }
}

/** The lowest rank is the first choice. */
function rankOf({ isAvoided, calls, backOffMs }: BrokerLink): number {
  if (isAvoided) return RANK.avoided;
  return calls >= OVERLOADED_CALLS ? RANK.overloaded : Math.min(backOffMs, RANK.decliningMax);
}

function rotate(links: readonly BrokerLink[], turn: number): BrokerLink[] {
  const start = turn % Math.max(1, links.length);
  return [...links.slice(start), ...links.slice(0, start)];
}

function attemptLimits(
  { deadlineMs, signal }: CallLimits,
  leftMs: number,
  hasFallback: () => boolean,
): AttemptLimits {
  const silenceMs = Math.max(1, Math.min(SILENCE_MS, deadlineMs / ATTEMPTS_MAX));
  const abandonMs = (): number => (hasFallback() ? silenceMs : LAST_BROKER_SILENCE_MS);
  return { timeoutMs: Math.max(1, leftMs), silenceMs, abandonMs, signal };
}

function isAborted(signal: AbortSignal | undefined): boolean {
  return signal?.aborted === true;
}

/**
 * The broker was unreachable or is leaving, or a proxy before it does not route the rpc. Such an attempt is
 * not counted.
 */
function didNotRun({ code, reason }: Fault): boolean {
  return reason === NO_CONNECTION || reason === 'leaving_cluster' || code === 'unimplemented';
}

/** True for a response that no other broker can improve: it is complete, or lacks only expired data. */
function isFinal<R>(rpc: Rpc<R>, outcome: R | Fault): boolean {
  if (outcome instanceof Fault || isCutOff(rpc, outcome)) return false;
  const { completeness } = outcome as { readonly completeness?: Completeness };
  if (completeness?.partial !== true) return true;
  return completeness.missing.length > 0 && completeness.missing.every(isExpired);
}

function isCutOff<R>({ mayBeCutOff }: Rpc<R>, outcome: R | Fault): boolean {
  if (outcome instanceof Fault) return outcome.reason === 'partition_unreachable';
  if (mayBeCutOff !== undefined) return mayBeCutOff(outcome);
  const { completeness } = outcome as { readonly completeness?: Completeness };
  return completeness?.missing.some((gap) => CUT_OFF_CAUSES.has(causeOfGap(gap))) ?? false;
}

function isBehind(outcome: unknown): boolean {
  const { completeness } = outcome as { readonly completeness?: Completeness };
  return completeness?.missing.some((gap) => gap.what === 'recent' && causeOfGap(gap) === 'behind') ?? false;
}

/** Eviction does not count, because another broker's store may still have the data. */
function isExpired(gap: Missing): boolean {
  return causeOfGap(gap) === 'expired';
}
