/**
 * Delivers alerts to Alertmanagers and webhooks.
 *
 * 1. `send` never blocks or throws. Each receiver has its own queue, so a slow receiver delays no other.
 * 2. Delivery is at least once, provided that the caller repeats its alerts about every minute.
 */
import { NotifierQueue, type DeliveryOptions, type DeliveryStats } from './notifier-queue.ts';
import type { Receiver } from './notifier-payloads.ts';
import type { AlertLabels, AlertNotice } from './rule.ts';

export interface NotifierOptions extends DeliveryOptions {
  readonly receivers: readonly Receiver[];
  /** Added to each alert that lacks them. */
  readonly externalLabels?: AlertLabels;
}

export class Notifier {
  readonly #queues: readonly NotifierQueue[];

  constructor(private readonly options: NotifierOptions) {
    this.#queues = options.receivers.map((receiver) => new NotifierQueue(receiver, options));
  }

  /** In the order of the receivers. */
  get stats(): readonly DeliveryStats[] {
    return this.#queues.map((queue) => queue.stats);
  }

  send(alerts: readonly AlertNotice[]): void {
    const { externalLabels } = this.options;
    const labelled = alerts.map((alert) => ({ ...alert, labels: { ...externalLabels, ...alert.labels } }));
    for (const queue of this.#queues) queue.add(labelled);
  }

  /**
   * Drops all undelivered alerts and cancels requests: another process is responsible now, or this one stops.
   */
  clear(): void {
    for (const queue of this.#queues) queue.clear();
  }
}
