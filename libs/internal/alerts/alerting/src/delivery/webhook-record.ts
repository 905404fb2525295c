/** Decides which changes a plain webhook needs, from its record in the ledger. */
import { isFromFuture } from '@ringwatch/kernel';
import type { Delivery, DeliveryUpdate, MessageOutcome } from '@ringwatch/cluster';
import type { AlertNotice } from '../rule.ts';
import { FiringAlerts } from './firing-alerts.ts';
import type { ApiReceiver } from './receiver.ts';
import { keyPrefixOf, type OutgoingAlert, type QueueContext } from './receiver-queue.ts';

/** A webhook is reminded of a firing alert at Alertmanager's default `repeat_interval`. */
const REMINDER_MS = 4 * 3_600_000;
/** Stands for a fingerprint in the key of the record whose start is the time when the receiver was added. */
const ADDED = 'added';

export class WebhookRecord {
  readonly firing = new FiringAlerts();
  readonly #keyPrefix: string;
  readonly #openedAtMs: number;

  constructor(
    private readonly queue: { readonly receiver: ApiReceiver },
    private readonly context: QueueContext,
  ) {
    this.#keyPrefix = keyPrefixOf(queue.receiver);
    this.#openedAtMs = context.clock.nowMs();
  }

  isDelivered(alert: OutgoingAlert): boolean {
    const delivery = this.#read(alert);
    if (delivery === undefined || delivery.startsAtMs < alert.startsAtMs) return false;
    if (isFromFuture(delivery.atMs, this.context.clock.nowMs())) return false;
    if (alert.isResolved) return delivery.state === 'resolved';
    return delivery.state === 'firing' && this.context.clock.nowMs() - delivery.atMs < REMINDER_MS;
  }

  /** Records since when the receiver exists, unless an earlier leader has. */
  register(): void {
    const ledger = this.context.ledger();
    const key = this.#keyPrefix + ADDED;
    if (ledger.read(key) === undefined) ledger.record([[key, 'due', this.#openedAtMs]]);
  }

  /** Whether the receiver needs an alert that has ended before it was confirmed, as during a failover. */
  isMissed(alert: OutgoingAlert): boolean {
    if (!alert.isResolved || this.isDelivered(alert)) return false;
    const ledger = this.context.ledger();
    const state = this.#read(alert)?.state;
    if (state !== undefined) return state !== 'firing';
    const addedAtMs = ledger.read(this.#keyPrefix + ADDED)?.startsAtMs ?? Infinity;
    return ledger.covers(alert) && alert.endsAtMs >= addedAtMs;
  }

  /**
   * Returns the alerts that the receiver gets. A withheld firing alert returns with its next repetition.
   * @param latestOf returns the resolution of a firing alert that has ended, whose verdict it shares.
   */
  async select(
    alerts: readonly OutgoingAlert[],
    latestOf: (alert: OutgoingAlert) => OutgoingAlert,
  ): Promise<Set<OutgoingAlert>> {
    const { sendsResolved = true } = this.queue.receiver;
    const ledger = this.context.ledger();
    const latest = alerts.map(latestOf);
    const withheld = await this.#findWithheld(latest);
    const selected = new Set(
      alerts.filter((alert, i) => {
        const isWithheld = withheld.has(latest[i] as OutgoingAlert);
        if (!alert.isResolved) return !isWithheld;
        const precedesLedger = this.#read(alert) === undefined && !ledger.covers(alert);
        return sendsResolved && (this.#isOpen(alert) || (precedesLedger && !isWithheld));
      }),
    );
    const dismissed = alerts.filter((alert) => alert.isResolved && !selected.has(alert));
    ledger.record(dismissed.map((alert) => this.#toUpdate(alert, 'resolved')));
    return selected;
  }

  /** An alert keeps its group firing only if the receiver will also get its resolution. */
  async isFiring(name: string): Promise<boolean> {
    const nowMs = this.context.clock.nowMs();
    const firing = this.firing.list(name, nowMs);
    if (firing.some((alert) => this.#isOpen(alert))) return true;
    const ends = firing.map((alert) => ({ ...alert, isResolved: true, endsAtMs: nowMs }));
    return ends.length > (await this.#findWithheld(ends)).size;
  }

  /** @returns false if this broker may no longer be the leader. */
  prepare(alerts: readonly OutgoingAlert[]): Promise<boolean> {
    const unsent = alerts.filter((alert) => !alert.isResolved && !this.#isOpen(alert));
    return this.context.ledger().prepare(unsent.map((alert) => this.#toUpdate(alert, 'attempted')));
  }

  recordDelivery(alerts: readonly OutgoingAlert[], outcome: MessageOutcome): void {
    const updates = alerts.map((alert) => this.#toUpdate(alert, alert.isResolved ? 'resolved' : 'firing'));
    this.context.ledger().record(updates, outcome);
  }

  #findWithheld(alerts: readonly OutgoingAlert[]): Promise<ReadonlySet<AlertNotice>> {
    const ledger = this.context.ledger();
    const hasEnded = (alert: OutgoingAlert): boolean =>
      ledger.covers(alert) || this.#read(alert) !== undefined;
    return this.context.findWithheld(alerts, hasEnded, this.queue.receiver.filter);
  }

  #read({ fingerprint }: OutgoingAlert): Delivery | undefined {
    return this.context.ledger().read(this.#keyPrefix + fingerprint);
  }

  #isOpen(alert: OutgoingAlert): boolean {
    const state = this.#read(alert)?.state;
    return state === 'firing' || state === 'attempted';
  }

  /** Two rules may yield equal labels with different starts. The later start stands for both. */
  #toUpdate(alert: OutgoingAlert, state: Delivery['state']): DeliveryUpdate {
    const known = this.#read(alert);
    const isShared = known?.state === state && !isFromFuture(known.startsAtMs, this.context.clock.nowMs());
    const startsAtMs = Math.max(alert.startsAtMs, isShared ? known.startsAtMs : -Infinity);
    return [this.#keyPrefix + alert.fingerprint, state, startsAtMs];
  }
}
