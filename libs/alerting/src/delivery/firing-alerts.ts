/** Tracks the alerts that still fire, because a webhook request has only the alerts that have changed. */
import type { AlertNotice } from '../rule.ts';

export class FiringAlerts {
  /** By alert name and label set: the latest notice. */
  readonly #byName = new Map<string, Map<string, AlertNotice>>();

  /** @param series identifies the label set. */
  record(series: string, alert: AlertNotice): void {
    const { labels, isResolved } = alert;
    const { alertname: name = '' } = labels;
    const group = this.#byName.get(name) ?? new Map<string, AlertNotice>();
    if (isResolved) group.delete(series);
    else group.set(series, alert);
    if (group.size === 0) this.#byName.delete(name);
    else this.#byName.set(name, group);
  }

  list(name: string, nowMs: number): AlertNotice[] {
    return [...(this.#byName.get(name)?.values() ?? [])].filter(({ endsAtMs }) => endsAtMs > nowMs);
  }

  clear(): void {
    this.#byName.clear();
  }
}
