/**
 * The addresses of `--broker` or `--gateway`, and the failover between them.
 *
 * 1. A request goes to each server at most once. A write goes to another only if it had no effect.
 * 2. The selected server stays until it fails a request or another is in a better condition.
 * 3. If no server does better, the first response counts, so commands work without a quorum.
 */
import { sleep, type Clock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import type { HttpResponse } from './http-request.ts';
import {
  CONDITION,
  judgeFailure,
  judgeProbeError,
  judgeReadiness,
  judgeResponse,
  type Condition,
} from './server-condition.ts';

/** A server is probed at this interval while its response is due. */
const PROBE_EVERY_MS = 1_000;
/** An isolated broker serves its stale view without an error, so a long command probes it again. */
const SELECTION_MS = 2_000;
/** A silent server is no alternative for this long, so that its probes do not delay every request. */
const SILENT_SKIP_MS = 10_000;
/** A write cannot be repeated, so its server may miss this many probes in a row. */
const WRITE_MISSED_PROBES_MAX = 4;

type Send = (url: string, signal?: AbortSignal) => Promise<HttpResponse>;

interface Candidate {
  readonly url: string;
  readonly condition: Condition;
}

export class BrokerAddresses {
  readonly #urls: readonly string[];
  readonly #readReadiness: Send;
  readonly #clock: Clock;
  readonly #skippedUntilMs = new Map<string, number>();
  #current: string;
  #selection: Promise<void> | undefined;
  #selectedUntilMs = Infinity;

  /** @param readReadiness requests `/readyz` with a short timeout. It is not called for a single address. */
  constructor(urls: readonly string[], readReadiness: Send, clock: Clock = systemClock) {
    this.#urls = urls;
    this.#readReadiness = readReadiness;
    this.#clock = clock;
    this.#current = urls[0] as string;
  }

  /** The selected address; the first one until a request has been made. */
  get current(): string {
    return this.#current;
  }

  /** Selects the first server that responds, even if it is cut off from the cluster. */
  async selectResponding(): Promise<string> {
    if (this.#urls.length > 1) await this.#select(CONDITION.cutOff);
    return this.#current;
  }

  /** @param send rejects with the socket's error as the `cause`. */
  async request(isRead: boolean, send: Send): Promise<HttpResponse> {
    if (this.#urls.length === 1) return send(this.#current);
    await this.#ensureSelected();
    const untried = new Set(this.#urls);
    const outcomes: (HttpResponse | Error)[] = [];
    let url: string | undefined = this.#current;
    while (url !== undefined) {
      untried.delete(url);
      const outcome: HttpResponse | Error = await this.#attempt(url, isRead, untried, send);
      const verdict = outcome instanceof Error ? judgeFailure(outcome) : judgeResponse(outcome);
      if (outcome instanceof Error) this.#selection = undefined;
      if (verdict === 'final') this.#use(url);
      const isRepeatable = isRead || verdict === 'refused';
      if (verdict === 'final' || !isRepeatable) return unwrap(outcome);
      const own: Condition = verdict === 'unclear' ? await this.#probe(url) : CONDITION.silent;
      // A server in contact with the cluster gives the response that any other would give.
      if (own === CONDITION.serving) {
        this.#use(url);
        return unwrap(outcome);
      }
      outcomes.push(outcome);
      url = await this.#findBetter(own, untried);
    }
    return unwrap(outcomes.find((outcome) => !(outcome instanceof Error)) ?? (outcomes[0] as Error));
  }

  async #attempt(
    url: string,
    isRead: boolean,
    others: ReadonlySet<string>,
    send: Send,
  ): Promise<HttpResponse | Error> {
    const attempt = new AbortController();
    const { signal } = attempt;
    const watch = isRead ? this.#watchRead(url, others, signal) : this.#watchWrite(url, signal);
    const outcome = await Promise.race([send(url, signal).catch((error: Error) => error), watch]);
    attempt.abort();
    return outcome;
  }

  /** Resolves when one of `others` is in a better condition than `url`. A slow query alone is no reason. */
  async #watchRead(url: string, others: ReadonlySet<string>, signal: AbortSignal): Promise<Error> {
    for await (const own of this.#probeRepeatedly(url, signal)) {
      const better = await this.#findBetter(own, others, signal);
      if (better !== undefined) break;
    }
    return new Error(`cannot read from ${url}: it is silent, or cut off from the cluster`);
  }

  /** Resolves when `url` has fallen silent. A draining server refuses probes, but still responds. */
  async #watchWrite(url: string, signal: AbortSignal): Promise<Error> {
    let missed = 0;
    for await (const own of this.#probeRepeatedly(url, signal)) {
      missed = own === CONDITION.silent ? missed + 1 : 0;
      if (missed === WRITE_MISSED_PROBES_MAX) break;
    }
    return new Error(
      `${url} has stopped responding; check whether the change took effect before you repeat it`,
    );
  }

  async *#probeRepeatedly(url: string, signal: AbortSignal): AsyncGenerator<Condition> {
    for (;;) {
      await sleep(this.#clock, PROBE_EVERY_MS, signal);
      if (signal.aborted) return;
      const condition = await this.#probe(url, signal);
      if (!signal.aborted) yield condition;
    }
  }

  /** Concurrent requests share one selection. A failed selection is repeated by the next request. */
  async #ensureSelected(): Promise<void> {
    if (this.#selection !== undefined && this.#clock.monotonicMs() < this.#selectedUntilMs)
      return this.#selection;
    this.#selectedUntilMs = Infinity;
    this.#selection = this.#select(CONDITION.serving);
    try {
      await this.#selection;
      this.#selectedUntilMs = this.#clock.monotonicMs() + SELECTION_MS;
    } catch (error) {
      this.#selection = undefined;
      throw error;
    }
  }

  /** If no address responds, selects one that may have a server, so that the request reports the cause. */
  async #select(sufficient: Condition): Promise<void> {
    const candidates = new Set([this.#current, ...this.#withoutSkipped(this.#urls)]);
    const { url, condition } = await this.#findBest(candidates, sufficient);
    if (condition === CONDITION.absent)
      throw new Error(`cannot reach ${this.#urls.join(' or ')}; start a broker, or name one with --broker`);
    this.#use(url);
  }

  /** Returns a server that responds, and whose condition is better than `own`. */
  async #findBetter(
    own: Condition,
    urls: Iterable<string>,
    signal?: AbortSignal,
  ): Promise<string | undefined> {
    if (own === CONDITION.serving) return undefined;
    const { url, condition } = await this.#findBest(this.#withoutSkipped(urls), CONDITION.serving, signal);
    return condition < Math.min(own, CONDITION.silent) ? url : undefined;
  }

  /** Probes the servers in order, up to the first in a `sufficient` condition. */
  async #findBest(urls: Iterable<string>, sufficient: Condition, signal?: AbortSignal): Promise<Candidate> {
    let best: Candidate = { url: this.#current, condition: CONDITION.absent };
    for (const url of urls) {
      const condition = await this.#probe(url, signal);
      if (condition < best.condition) best = { url, condition };
      if (condition <= sufficient) break;
    }
    return best;
  }

  async #probe(url: string, signal?: AbortSignal): Promise<Condition> {
    const condition = await this.#readReadiness(url, signal).then(judgeReadiness, judgeProbeError);
    const isAborted = signal?.aborted ?? false;
    if (condition === CONDITION.silent && !isAborted)
      this.#skippedUntilMs.set(url, this.#clock.monotonicMs() + SILENT_SKIP_MS);
    return condition;
  }

  #withoutSkipped(urls: Iterable<string>): string[] {
    const nowMs = this.#clock.monotonicMs();
    return [...urls].filter((url) => nowMs >= (this.#skippedUntilMs.get(url) ?? -Infinity));
  }

  #use(url: string): void {
    if (url !== this.#current) process.stderr.write(`warning: using ${url} instead of ${this.#current}\n`);
    this.#current = url;
  }
}

function unwrap(outcome: HttpResponse | Error): HttpResponse {
  if (outcome instanceof Error) throw outcome;
  return outcome;
}
