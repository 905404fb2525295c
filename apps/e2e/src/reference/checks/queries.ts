/**
 * Queries equal those of Prometheus throughout. During the outage a query may fail or have a warning, but a
 * response that claims to be complete must still be equal. Slow queries are only printed.
 */
import { describeRequest, send, type ApiRequest } from '../../prometheus/api-client.ts';
import { findDifference, resultOf } from '../../prometheus/compare-responses.ts';
import type { Check } from '../check.ts';
import { forwardedUntilMs } from '../forwarding.ts';
import type { ReferenceSystem } from '../reference-system.ts';
import type { Trial } from '../trial.ts';
import { allSampleRequests, roundRequests, type Span } from './compared-requests.ts';

const CHECK = 'queries';
const SLOW_MS = 1_000;
/** A query that fails after this time has reached `--query-timeout-ms`, whose timer can fire early. */
export const QUERY_TIMEOUT_MS = 29_900;
/** Without this limit, a stalled ingest would keep the comparisons on old samples. */
const FORWARDING_LAG_MS_MAX = 60_000;

export function checkQueries(trial: Trial, system: ReferenceSystem): Check {
  const check = new QueryCheck(trial, system);
  trial.repeat(CHECK, trial.plan.queryPauseMs, () => check.compareRound());
  return check;
}

class QueryCheck implements Check {
  readonly #trial: Trial;
  readonly #system: ReferenceSystem;
  readonly #latenciesMs = { ringwatch: [] as number[], Prometheus: [] as number[] };
  /** The highest latency of each expression that was slow. */
  readonly #slowestMs = new Map<string, number>();
  readonly #counts = { equal: 0, timedOut: 0, incomplete: 0 };
  #rounds = 0;
  #forwardedUntilMs: number;

  constructor(trial: Trial, system: ReferenceSystem) {
    this.#trial = trial;
    this.#system = system;
    this.#forwardedUntilMs = trial.startedAtMs;
  }

  async compareRound(): Promise<void> {
    const requests = roundRequests(this.#rounds, await this.#span());
    this.#rounds++;
    for (const request of requests) await this.#compare(request);
  }

  /** The periodic rounds would usually miss the elections. */
  afterKill(): Promise<void> {
    return this.compareRound();
  }

  async finish(): Promise<void> {
    const span = await this.#span();
    for (const request of [...roundRequests(0, span), ...allSampleRequests(span)])
      await this.#compare(request, { needsResult: true });
    const { equal, timedOut } = this.#counts;
    if (timedOut > equal)
      this.#trial.fail(CHECK, `too few comparisons: ${timedOut} timeouts, ${equal} results`);
    this.#printFigures();
  }

  async #span(): Promise<Span> {
    const nowMs = Date.now();
    this.#forwardedUntilMs = Math.max(this.#forwardedUntilMs, await forwardedUntilMs(this.#system.api));
    const lagMs = nowMs - this.#forwardedUntilMs;
    if (lagMs > FORWARDING_LAG_MS_MAX)
      this.#trial.fail(CHECK, `a target's newest sample is ${lagMs} ms old (limit ${FORWARDING_LAG_MS_MAX})`);
    return { start: Math.floor(this.#trial.startedAtMs / 1_000), end: this.#forwardedUntilMs / 1_000 };
  }

  /** Early rounds have too few samples for a rate, so only the last round needs results. */
  async #compare(request: ApiRequest, { needsResult = false } = {}): Promise<void> {
    const startMs = Date.now();
    const theirs = await send(this.#system.prometheus.url, request);
    const sentAtMs = Date.now();
    const ours = await send(this.#system.api, request);
    const latencyMs = Date.now() - sentAtMs;
    this.#latenciesMs.Prometheus.push(sentAtMs - startMs);
    this.#recordLatency(String(request.params?.['query']), latencyMs);
    if (needsResult && resultOf(theirs).length === 0)
      this.#trial.fail(CHECK, `${describeRequest(request)} has no result in Prometheus`);
    const hasFailed = ours.status !== 200;
    if (hasFailed && latencyMs >= QUERY_TIMEOUT_MS) {
      this.#counts.timedOut++;
      return;
    }
    if ((hasFailed || ours.body.warnings !== undefined) && this.#trial.overlapsOutage(sentAtMs)) {
      this.#counts.incomplete++;
      return;
    }
    const difference = findDifference(request, ours, theirs);
    if (difference === undefined) this.#counts.equal++;
    else this.#trial.fail(CHECK, `${describeRequest(request)}: ${difference}`);
  }

  #recordLatency(expression: string, latencyMs: number): void {
    this.#latenciesMs.ringwatch.push(latencyMs);
    if (latencyMs > (this.#slowestMs.get(expression) ?? SLOW_MS)) this.#slowestMs.set(expression, latencyMs);
  }

  #printFigures(): void {
    const trial = this.#trial;
    const { equal, timedOut, incomplete } = this.#counts;
    trial.print(`queries: ${equal} equal, ${timedOut} timed out, ${incomplete} incomplete during the outage`);
    for (const [name, latenciesMs] of Object.entries(this.#latenciesMs)) {
      const sorted = latenciesMs.toSorted((a, b) => a - b);
      const median = sorted[Math.floor(sorted.length / 2)];
      const slow = sorted.filter((ms) => ms > SLOW_MS).length;
      trial.print(`  ${name}: median ${median} ms, maximum ${sorted.at(-1)} ms, ${slow} over ${SLOW_MS} ms`);
    }
    for (const [expression, ms] of this.#slowestMs) trial.print(`  slow, up to ${ms} ms: ${expression}`);
  }
}
