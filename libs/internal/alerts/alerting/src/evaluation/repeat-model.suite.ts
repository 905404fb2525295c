/** Checks what one direct receiver gets: no repeats, and no resolution of an alert that it never got. */
import type { Clock } from '@ringwatch/kernel';

export interface ReceivedAlert {
  readonly series: string;
  readonly startsAtMs: number;
  readonly isResolved: boolean;
}

/** A request is in flight from its start until its outcome is committed, despite some lost commits. */
const IN_FLIGHT_MS_MAX = 12_000;

export class RepeatModel {
  /** The monotonic times at which a leader ended. */
  readonly failovers: number[] = [];
  /** By alert and state: the time of its last delivery. */
  readonly #deliveredAtMs = new Map<string, number>();
  readonly #open = new Set<string>();
  /** By series: the time of its last resolution. */
  readonly #resolvedAtMs = new Map<string, number>();

  /** @param isPerson a message lists known alerts beside new ones. */
  constructor(
    private readonly clock: Clock,
    private readonly isPerson: boolean,
  ) {}

  /** @returns the violations. */
  receive(alerts: readonly ReceivedAlert[]): string[] {
    const repeats = alerts.filter((alert) => this.#isRepeat(alert));
    const unknown = alerts.filter((alert) => alert.isResolved && !this.#mayResolve(alert));
    for (const alert of alerts) {
      this.#deliveredAtMs.set(keyOf(alert), this.clock.monotonicMs());
      if (alert.isResolved) this.#resolvedAtMs.set(alert.series, this.clock.monotonicMs());
      if (alert.isResolved) this.#open.delete(alert.series);
      else this.#open.add(alert.series);
    }
    const isNews = this.isPerson && repeats.length < alerts.length;
    return [
      ...repeats
        .filter(({ isResolved }) => isResolved || !isNews)
        .map((alert) => `${keyOf(alert)} was repeated`),
      ...unknown.map((alert) => `${keyOf(alert)} ends an alert that was never sent`),
    ];
  }

  #isRepeat(alert: ReceivedAlert): boolean {
    const atMs = this.#deliveredAtMs.get(keyOf(alert));
    return atMs !== undefined && !this.#wasInFlight(atMs);
  }

  /** A resolution that a failover repeats has the start of the series' latest period. */
  #mayResolve(alert: ReceivedAlert): boolean {
    if (this.#open.has(alert.series) || this.#deliveredAtMs.has(keyOf(alert))) return true;
    return this.#wasInFlight(this.#resolvedAtMs.get(alert.series) ?? -Infinity);
  }

  #wasInFlight(atMs: number): boolean {
    return this.failovers.some((endMs) => endMs > atMs - 100 && endMs < atMs + IN_FLIGHT_MS_MAX);
  }
}

function keyOf({ series, startsAtMs, isResolved }: ReceivedAlert): string {
  return `${series} ${startsAtMs} ${isResolved ? 'resolved' : 'firing'}`;
}
