/** Tracks how long the access rules in force have been unconfirmed. Tested by access.spec.ts. */
import { Fault, type Clock } from '@ringwatch/kernel';
import type { RulesSource } from './configured-rules.ts';

export class RulesAge {
  readonly #rules: Pick<RulesSource, 'problem'>;
  readonly #clock: Clock;
  readonly #maxMs: number;
  #sourceAgeMs = (): number => 0;
  /** Monotonic. */
  #confirmedAtMs: number;

  /** @param maxMs the age from which the rules are not in force; 0 for no limit. */
  constructor(rules: Pick<RulesSource, 'problem'>, clock: Clock, maxMs: number) {
    this.#rules = rules;
    this.#clock = clock;
    this.#maxMs = maxMs;
    this.#confirmedAtMs = clock.monotonicMs();
  }

  /** @param sourceAgeMs returns the time since a remote source last responded. */
  follow(sourceAgeMs: () => number): void {
    this.#sourceAgeMs = sourceAgeMs;
    this.update();
  }

  /** Call it periodically. A source whose document is missing or invalid confirms nothing. */
  update(): void {
    if (this.#rules.problem !== undefined) return;
    this.#confirmedAtMs = this.#clock.monotonicMs() - this.#sourceAgeMs();
  }

  get ms(): number {
    return this.#clock.monotonicMs() - this.#confirmedAtMs;
  }

  /** The refusal of every client, while the rules are older than the limit. */
  get fault(): Fault | undefined {
    if (this.#maxMs === 0 || this.ms <= this.#maxMs) return undefined;
    const detail =
      `cannot authorize clients: the access rules were last confirmed ${Math.round(this.ms)} ms ago, and ` +
      `--access-stale-max-ms is ${this.#maxMs}; make the rules readable for this process`;
    return new Fault('unavailable', detail, { reason: 'access_rules_stale' });
  }
}
