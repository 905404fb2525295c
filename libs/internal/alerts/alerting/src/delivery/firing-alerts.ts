/** Tracks the alerts that still fire, because a webhook request has only the alerts that have changed. */
import type { OutgoingAlert } from './receiver-queue.ts';

export class FiringAlerts {
  /** By alert name and fingerprint: the latest notice. */
  readonly #byName = new Map<string, Map<string, OutgoingAlert>>();

  record(alert: OutgoingAlert): void {
    const { labels, isResolved, fingerprint } = alert;
    const { alertname: name = '' } = labels;
    const group = this.#byName.get(name) ?? new Map<string, OutgoingAlert>();
    if (isResolved) group.delete(fingerprint);
    else group.set(fingerprint, alert);
    if (group.size === 0) this.#byName.delete(name);
    else this.#byName.set(name, group);
  }

  list(name: string, nowMs: number): OutgoingAlert[] {
    return [...(this.#byName.get(name)?.values() ?? [])].filter(({ endsAtMs }) => endsAtMs > nowMs);
  }

  clear(): void {
    this.#byName.clear();
  }
}
