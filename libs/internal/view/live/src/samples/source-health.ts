/** Tracks why the samples of one subscription are delayed. This module is pure. */
import type { Fault } from '@ringwatch/kernel';
import { UNAVAILABLE_AFTER_MS, unreachableTexts, type FeedEvent } from '../hub/report-feed.ts';

export class SourceHealth {
  readonly #unreachable = new Set<number>();
  /** The brokers that have refused the subscription during the current outage. */
  readonly #refusing = new Set<string>();
  #outage: { readonly cause: string; readonly sinceMs: number } | undefined;

  constructor(private readonly describeFault: (fault: Fault) => string) {}

  /** @throws {Fault} a broker's second refusal, because every other broker has failed since its first. */
  record(event: FeedEvent, monotonicMs: number): void {
    if (event.kind === 'disconnected') return this.#recordFailure(event.broker, event.fault, monotonicMs);
    this.#outage = undefined;
    this.#refusing.clear();
    if (event.kind !== 'idle') this.#unreachable.delete(event.partition);
    else if (event.reached !== undefined) this.#unreachable.delete(event.reached.partition);
    else if (event.unreachable !== undefined) this.#unreachable.add(event.unreachable);
  }

  /** Returns the current causes of a delay. A quick failover is not reported. */
  missing(monotonicMs: number): string[] {
    const outage = this.#outage;
    if (outage !== undefined && monotonicMs - outage.sinceMs >= UNAVAILABLE_AFTER_MS) return [outage.cause];
    return unreachableTexts(this.#unreachable).map(
      (text) => `${text} that streams samples; start the brokers`,
    );
  }

  #recordFailure(broker: string, fault: Fault, monotonicMs: number): void {
    if (fault.code === 'invalid_argument') {
      if (this.#refusing.has(broker)) throw fault;
      this.#refusing.add(broker);
    }
    const cause = `broker ${broker} sends no samples: ${this.describeFault(fault)}`;
    this.#outage = { cause, sinceMs: this.#outage?.sinceMs ?? monotonicMs };
    this.#unreachable.clear();
  }
}
