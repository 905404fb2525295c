/** Keeps the gateway's subscriptions equal to the client's, within the gateway's rate limit. */
import { Fault, TokenBucket, type Clock } from '@ringwatch/kernel';
import { SUBSCRIBES_BURST, SUBSCRIBES_PER_SECOND, SUBSCRIPTIONS_MAX } from '@ringwatch/live/client';
import type { Link } from './link.ts';
import type { Subscription } from './subscription.ts';

interface Attachment {
  readonly link: Link;
  readonly bucket: TokenBucket;
}

export class SubscriptionTable {
  /** In the order in which they get their next `subscribe` frame. */
  readonly #subscriptions = new Set<Subscription>();
  #attachment: Attachment | undefined;
  #lastId = 0;
  #cancelTimer = (): void => undefined;

  constructor(private readonly clock: Clock) {}

  get all(): Subscription[] {
    return [...this.#subscriptions];
  }

  find(wireId: string): Subscription | undefined {
    return this.all.find((subscription) => subscription.wireId === wireId);
  }

  /** @throws {Fault} `resource_exhausted` at SUBSCRIPTIONS_MAX. */
  add(subscription: Subscription): void {
    if (this.#subscriptions.size >= SUBSCRIPTIONS_MAX) {
      const detail = `cannot subscribe: a client has at most ${SUBSCRIPTIONS_MAX} subscriptions; close one`;
      throw new Fault('resource_exhausted', detail, { reason: 'too_many_subscriptions' });
    }
    this.#subscriptions.add(subscription);
    this.#sendPending();
  }

  remove(subscription: Subscription): void {
    this.#subscriptions.delete(subscription);
    this.#unsubscribe(subscription);
  }

  /** Ends the subscription at the gateway. Unless it is paused, it starts again with its current settings. */
  renew(subscription: Subscription): void {
    if (!this.#subscriptions.has(subscription)) return;
    this.remove(subscription);
    this.add(subscription);
  }

  /** Retries a subscription that the gateway rejected for its rate limit. */
  postpone(subscription: Subscription): void {
    const nowMs = this.clock.monotonicMs();
    const bucket = this.#attachment?.bucket;
    while (bucket?.tryTake(1, nowMs) === true);
    subscription.wireId = undefined;
    this.#sendPending();
  }

  /** Starts all subscriptions on a link that has received `welcome`. */
  attach(link: Link): void {
    this.detach();
    const bucket = new TokenBucket(SUBSCRIBES_PER_SECOND, this.clock.monotonicMs(), SUBSCRIBES_BURST);
    this.#attachment = { link, bucket };
    this.#sendPending();
  }

  detach(): void {
    this.#cancelTimer();
    this.#attachment = undefined;
    for (const subscription of this.#subscriptions) subscription.wireId = undefined;
  }

  #unsubscribe(subscription: Subscription): void {
    const id = subscription.wireId;
    subscription.wireId = undefined;
    if (id !== undefined) this.#attachment?.link.send({ type: 'unsubscribe', id });
  }

  #sendPending(): void {
    this.#cancelTimer();
    if (this.#attachment === undefined) return;
    const { link, bucket } = this.#attachment;
    const nowMs = this.clock.monotonicMs();
    for (const subscription of this.#subscriptions) {
      if (subscription.wireId !== undefined || subscription.paused) continue;
      if (!bucket.tryTake(1, nowMs)) {
        this.#cancelTimer = this.clock.after(Math.ceil(bucket.waitMs(nowMs, 1)), () => this.#sendPending());
        return;
      }
      link.send(subscription.request(`s${++this.#lastId}`));
    }
  }
}
