/**
 * Runs each rule query on the broker that {@link QueryPlacement} chooses. A query has no side effects, so the
 * leader repeats it unless a peer returns a complete result in time. A peer can therefore delay an
 * evaluation, but not fail it.
 */
import { Fault, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { Rule } from '../rule.ts';
import type { RulePeers, RuleQuery, RuleQueryResult, RunRuleQuery } from './ports.ts';
import { QueryPlacement } from './query-placement.ts';

const PLACE_EVERY_MS = 5_000;
/** A peer gets no query for this long after it failed a query that the leader completed. */
export const PEER_SKIP_MS = 60_000;
/** After its first failure, a peer returns sooner: it may only have been starting its query thread. */
const FIRST_SKIP_MS = 5_000;
const FAILURE_EXPIRY_MS = 300_000;
/** A peer may use this part of a rule's interval, which leaves the rest for the leader's query. */
const PEER_TIME_PART = 0.5;
/** A slow query may instead take this multiple of its last duration on the leader. */
const PEER_SLOWDOWN_MAX = 2;
const PEER_TIME_MS_MAX = 60_000;

export interface DispatchOptions {
  readonly query: RunRuleQuery;
  /** Without it, this broker runs every query. */
  readonly peers?: RulePeers;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class QueryDispatcher {
  readonly #placement = new QueryPlacement();
  /** By member id, in monotonic time. */
  readonly #skippedUntilMs = new Map<string, number>();
  /** The duration of the last query on this broker, by rule key. */
  readonly #durationsMs = new Map<string, number>();
  #placeAtMs = 0;

  /** @param signal aborts when the leader's term ends. */
  constructor(
    private readonly options: DispatchOptions,
    private readonly signal: AbortSignal,
  ) {}

  /** Never rejects. @param rule the first rule that uses the query. */
  async run(rule: Rule, request: RuleQuery): Promise<RuleQueryResult | Fault> {
    this.#place();
    const peer = this.#placement.peerOf(rule);
    const result = await (peer === undefined
      ? this.#runHere(rule, request)
      : this.#delegate(peer, rule, request));
    // A query that fails everywhere stays on the leader, so that it runs only once.
    if (problemOf(result) === undefined) this.#placement.record(rule, result as RuleQueryResult);
    else this.#placement.remove(rule.key);
    return result;
  }

  removeRule(key: string): void {
    this.#placement.remove(key);
    this.#durationsMs.delete(key);
  }

  #place(): void {
    const { peers, clock } = this.options;
    const nowMs = clock.monotonicMs();
    if (peers === undefined || nowMs < this.#placeAtMs) return;
    this.#placeAtMs = nowMs + PLACE_EVERY_MS;
    for (const [peer, untilMs] of this.#skippedUntilMs)
      if (untilMs + FAILURE_EXPIRY_MS <= nowMs) this.#skippedUntilMs.delete(peer);
    this.#placement.update(peers.available().filter((peer) => !this.#isSkipped(peer)));
  }

  #isSkipped(peer: string): boolean {
    return this.options.clock.monotonicMs() < (this.#skippedUntilMs.get(peer) ?? 0);
  }

  async #delegate(peer: string, rule: Rule, request: RuleQuery): Promise<RuleQueryResult | Fault> {
    const { clock, logger } = this.options;
    const remote = await this.#runAt(peer, rule, request);
    const fault = problemOf(remote);
    if (fault === undefined || this.signal.aborted) return remote;
    const local = await this.#runHere(rule, request);
    if (problemOf(local) !== undefined || this.#isSkipped(peer)) return local;
    const retryMs = this.#skippedUntilMs.has(peer) ? PEER_SKIP_MS : FIRST_SKIP_MS;
    logger.warn(
      { peer, rule: rule.key, fault, retryMs },
      'a broker failed a rule query; other brokers run its queries',
    );
    this.#skippedUntilMs.set(peer, clock.monotonicMs() + retryMs);
    this.#placeAtMs = 0;
    return local;
  }

  async #runHere({ key }: Rule, request: RuleQuery): Promise<RuleQueryResult | Fault> {
    const { query, clock } = this.options;
    const startMs = clock.monotonicMs();
    const result = await query(request, this.signal).catch(toFault);
    this.#durationsMs.set(key, clock.monotonicMs() - startMs);
    return result;
  }

  async #runAt(peer: string, rule: Rule, request: RuleQuery): Promise<RuleQueryResult | Fault> {
    const { peers, clock } = this.options;
    const slowMs = PEER_SLOWDOWN_MAX * (this.#durationsMs.get(rule.key) ?? 0);
    const timeoutMs = Math.min(Math.max(PEER_TIME_PART * rule.intervalMs, slowMs), PEER_TIME_MS_MAX);
    const call = new AbortController();
    const cancel = (): void => call.abort(this.signal.reason);
    const stopTimer = clock.after(timeoutMs, () =>
      call.abort(
        new Fault('deadline_exceeded', `the broker did not finish the query in ${Math.round(timeoutMs)} ms`),
      ),
    );
    this.signal.addEventListener('abort', cancel);
    const result = await (peers as RulePeers).query(peer, request, call.signal).catch(toFault);
    this.signal.removeEventListener('abort', cancel);
    stopTimer();
    return result;
  }
}

function problemOf(result: RuleQueryResult | Fault): string | undefined {
  return result instanceof Fault ? result.detail : result.gaps[0];
}
