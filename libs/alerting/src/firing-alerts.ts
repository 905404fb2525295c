/** Tracks the alerts that still fire, because a webhook request has only the alerts that have changed. */
import type { AlertNotice } from './rule.ts';

export class FiringAlerts {
  /** By alert name and label set: the time at which the alert expires unless it is repeated. */
  readonly #byName = new Map<string, Map<string, number>>();

  /** @param series identifies the label set. */
  record(series: string, { labels, isResolved, endsAtMs }: AlertNotice): void {
    const { alertname: name = '' } = labels;
    const group = this.#byName.get(name) ?? new Map<string, number>();
    if (isResolved) group.delete(series);
    else group.set(series, endsAtMs);
    if (group.size === 0) this.#byName.delete(name);
    else this.#byName.set(name, group);
  }

  has(name: string, nowMs: number): boolean {
    for (const endsAtMs of this.#byName.get(name)?.values() ?? []) if (endsAtMs > nowMs) return true;
    return false;
  }

  clear(): void {
    this.#byName.clear();
  }
}
