import { Fault, toFault } from '@ringwatch/kernel';
import type { HostFilter, MetricFilter, SubscribeFrame } from '@ringwatch/live';
import { encodeFrame, parseOwnFrame } from '@ringwatch/live/client';
import type { Decoder } from './event-decoder.ts';
import type { LiveEvent } from './live-event.ts';

/** Selects hosts and series. An absent filter selects all. */
export interface Filters {
  readonly hosts?: HostFilter;
  readonly metrics?: MetricFilter;
}

/** Receives the events of a subscription synchronously. Its methods must not throw. */
export interface Listener {
  event(event: LiveEvent): void;
  /**
   * Reports a permanent error. If the gateway rejected only this subscription, the subscription has ended.
   * If it rejected the connection, the subscription continues after the next `connect()`.
   */
  error?(fault: Fault): void;
  /** The client was closed. */
  end?(): void;
}

export interface SubscriptionHandle {
  /** Replaces the filters. A `reset` event and a snapshot follow. @throws {Fault} if they are invalid. */
  setFilters(filters: Filters): void;
  /** Limits the rate to one update per period, with the latest report of each host. 0 removes the limit. */
  setEveryMs(everyMs: number): void;
  close(): void;
}

type EventListener<Event> = Omit<Listener, 'event'> & { event(event: Event): void };

/** The client's record of one subscription. It outlives connections. */
export class Subscription<Event = unknown> {
  /** The id on the current connection. Each `subscribe` frame gets a new id, so stale frames are ignored. */
  wireId: string | undefined;
  /** True while the consumer's queue is full. */
  paused = false;
  /** True if the last `subscribe` frame had `everyMs`. */
  isRateLimited = false;
  filters: Filters;

  /** @throws {Fault} `invalid_argument` for invalid filters or an invalid `everyMs`. */
  constructor(
    filters: Filters,
    public everyMs: number,
    readonly listener: EventListener<Event>,
    readonly decoder: Decoder<Event>,
  ) {
    this.filters = checkRequest(filters, everyMs);
  }

  /** Assigns `id`, and returns the frame that starts the subscription. */
  request(id: string): SubscribeFrame {
    const { position } = this.decoder;
    this.wireId = id;
    this.isRateLimited = this.everyMs > 0;
    return {
      type: 'subscribe',
      id,
      ...this.filters,
      ...(this.decoder.content === 'samples' && { samples: true }),
      ...(position === undefined ? { resumable: true } : { from: position }),
      ...(this.isRateLimited && { everyMs: this.everyMs }),
    };
  }
}

/**
 * Validates a request with the gateway's own parser, whose errors would not name the subscription.
 * @returns a copy of the filters.
 */
export function checkRequest(filters: Filters, everyMs: number): Filters {
  try {
    const unknown = Object.keys(filters).find((field) => field !== 'hosts' && field !== 'metrics');
    if (unknown !== undefined) throw new Error(`unknown filter "${unknown}"; use hosts or metrics`);
    const frame = parseOwnFrame(encodeFrame({ ...filters, type: 'subscribe', id: 'check', everyMs }));
    const { hosts, metrics } = frame as SubscribeFrame;
    return { ...(hosts && { hosts }), ...(metrics && { metrics }) };
  } catch (error) {
    const { detail, reason } = toFault(error, 'invalid_argument');
    throw new Fault('invalid_argument', `cannot subscribe: ${detail}`, { reason });
  }
}
