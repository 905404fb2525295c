/**
 * The record of notifications: a part of the control group's state. It has the latest state of each alert at
 * each receiver, and the latest messages. `@ringwatch/alerting` decides what to send.
 */

/**
 * - `due`: the receiver must get the firing alert, even if the alert ends first.
 * - `attempted`: the receiver may have got the firing alert.
 * - `firing`: the receiver has accepted the firing alert.
 * - `resolved`: the receiver needs no further message about this period of the alert.
 */
export type DeliveryState = 'due' | 'attempted' | 'firing' | 'resolved';

/** Times are Unix milliseconds. */
export interface Delivery {
  readonly state: DeliveryState;
  /** When the alert began to fire. */
  readonly startsAtMs: number;
  /** When the state was recorded. */
  readonly atMs: number;
}

/** The key identifies a receiver and a label set. */
export type DeliveryUpdate = readonly [key: string, state: DeliveryState, startsAtMs: number];

export interface MessageOutcome {
  readonly receiver: string;
  /** The labels of the message's group, as text. */
  readonly group: string;
  readonly firing: number;
  readonly resolved: number;
  readonly isDelivered: boolean;
  readonly problem?: string | undefined;
}

export interface RecentMessage extends MessageOutcome {
  /** The time of the last attempt. */
  readonly atMs: number;
  /** Consecutive failures of one group are one record. */
  readonly attempts: number;
}

export interface DeliveriesChange {
  /** Increases with each change, so a change that is proposed twice takes effect once. */
  readonly sequence: number;
  /** The proposer's wall time. */
  readonly atMs: number;
  readonly updates: readonly DeliveryUpdate[];
  readonly outcome?: MessageOutcome | undefined;
}

export interface DeliveriesSnapshot {
  readonly sinceMs: number;
  readonly sequence: number;
  readonly deliveries: readonly (readonly [...DeliveryUpdate, atMs: number])[];
  readonly recent: readonly RecentMessage[];
}

const RECENT_MAX = 200;
/** More than all alerts at all receivers. */
const DELIVERIES_MAX = 1_000_000;
/** Longer than a leader repeats a resolution. */
const RESOLVED_AGE_MS_MAX = 30 * 60_000;
/** Longer than any silence. Only the records of removed receivers get this old. */
const OPEN_AGE_MS_MAX = 400 * 86_400_000;

export class DeliveryTable {
  /** Both maps are in the order of the updates. */
  readonly #open = new Map<string, Delivery>();
  readonly #resolved = new Map<string, Delivery>();
  #recent: readonly RecentMessage[];
  #sinceMs: number;
  #sequence: number;

  constructor({ sinceMs = 0, sequence = 0, deliveries = [], recent = [] }: Partial<DeliveriesSnapshot> = {}) {
    this.#sinceMs = sinceMs;
    this.#sequence = sequence;
    this.#recent = recent;
    for (const [key, state, startsAtMs, atMs] of deliveries) this.#set(key, { state, startsAtMs, atMs });
  }

  /** Earlier messages are not recorded, so a receiver may know an earlier alert that has no record. */
  get sinceMs(): number {
    return this.#sinceMs;
  }

  get sequence(): number {
    return this.#sequence;
  }

  /** Oldest first. */
  get recent(): readonly RecentMessage[] {
    return this.#recent;
  }

  get isPristine(): boolean {
    return this.#sinceMs === 0 && this.#sequence === 0;
  }

  read(key: string): Delivery | undefined {
    return this.#open.get(key) ?? this.#resolved.get(key);
  }

  /** Call it when a migrated cluster starts to record its deliveries. */
  begin(timeMs: number): void {
    this.#sinceMs = timeMs;
  }

  apply({ sequence, atMs, updates, outcome }: DeliveriesChange): undefined {
    if (sequence <= this.#sequence) return;
    this.#sequence = sequence;
    for (const [key, state, startsAtMs] of updates) this.#set(key, { state, startsAtMs, atMs });
    removeOldest(this.#open, atMs - OPEN_AGE_MS_MAX);
    removeOldest(this.#resolved, atMs - RESOLVED_AGE_MS_MAX);
    if (outcome !== undefined) this.#addOutcome(outcome, atMs);
  }

  snapshot(): DeliveriesSnapshot {
    const deliveries = [...this.#open, ...this.#resolved].map(
      ([key, { state, startsAtMs, atMs }]) => [key, state, startsAtMs, atMs] as const,
    );
    return { sinceMs: this.#sinceMs, sequence: this.#sequence, deliveries, recent: this.#recent };
  }

  #set(key: string, delivery: Delivery): void {
    this.#open.delete(key);
    this.#resolved.delete(key);
    const deliveries = delivery.state === 'resolved' ? this.#resolved : this.#open;
    deliveries.set(key, delivery);
  }

  #addOutcome(outcome: MessageOutcome, atMs: number): void {
    const last = this.#recent.findLast(
      ({ receiver, group }) => receiver === outcome.receiver && group === outcome.group,
    );
    const replaced = last?.isDelivered === false && !outcome.isDelivered ? last : undefined;
    const attempts = (replaced?.attempts ?? 0) + 1;
    const others = this.#recent.filter((message) => message !== replaced);
    this.#recent = [...others.slice(1 - RECENT_MAX), { ...outcome, atMs, attempts }];
  }
}

function removeOldest(deliveries: Map<string, Delivery>, beforeMs: number): void {
  for (const [key, { atMs }] of deliveries) {
    if (atMs >= beforeMs && deliveries.size <= DELIVERIES_MAX) return;
    deliveries.delete(key);
  }
}
