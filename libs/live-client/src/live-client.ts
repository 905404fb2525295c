import { checkInteger, Fault } from '@ringwatch/kernel';
import type { ServerFrame } from '@ringwatch/live';
import { StateTracker, type ConnectionState } from './connection-state.ts';
import { Connector } from './connector.ts';
import { EventDecoder, type Decoder, type SubscriptionFrame } from './event-decoder.ts';
import { EventQueue } from './event-queue.ts';
import type { LiveEvent, SampleEvent } from './live-event.ts';
import { resolveOptions, type LiveClientOptions, type Settings, type TransportChoice } from './options.ts';
import { SampleDecoder } from './sample-decoder.ts';
import { SubscriptionTable } from './subscription-table.ts';
import {
  checkRequest,
  Subscription,
  type Filters,
  type Listener,
  type SubscriptionHandle,
} from './subscription.ts';

const QUEUE_REPORTS_DEFAULT = 20_000;
/** A subscription pauses while this many samples are queued. */
const QUEUE_SAMPLES = 100_000;
/** The default and minimum. It covers several interrupted log entries of 32,768 samples. */
const REMEMBERED_SAMPLES = 200_000;

export interface SubscribeOptions {
  /** Ends the subscription. The iterator then finishes without an error. */
  readonly signal?: AbortSignal | undefined;
  /** At most one update per period, with the latest report of each host. */
  readonly everyMs?: number | undefined;
  /** The subscription pauses while this many reports are queued. Default: 20,000. */
  readonly queueReportsMax?: number | undefined;
}

/** The events of a subscription. Leaving a `for await` loop closes the subscription. */
export interface LiveEvents extends AsyncIterableIterator<LiveEvent>, SubscriptionHandle {}

export interface SampleOptions extends Pick<SubscribeOptions, 'signal'> {
  /** A repeat is dropped if it follows within this many samples. Default and minimum: 200,000. */
  readonly rememberedSamples?: number | undefined;
}

interface EventIterator<Event> extends AsyncIterableIterator<Event> {
  close(): void;
}

/** The events of a subscription to samples. Leaving a `for await` loop closes the subscription. */
export type SampleEvents = EventIterator<SampleEvent>;

/** Receives live updates from one of several gateways. All subscriptions share one connection. */
export class LiveClient {
  readonly #settings: Settings;
  readonly #table: SubscriptionTable;
  readonly #tracker: StateTracker;
  readonly #connector: Connector;
  /** True after `connect()`: the connection stays open without subscriptions. */
  #keepOpen = false;

  /** @throws {Fault} `invalid_argument` for an invalid address or token. */
  constructor(options: LiveClientOptions) {
    this.#settings = resolveOptions(options);
    this.#table = new SubscriptionTable(this.#settings.clock);
    this.#tracker = new StateTracker(this.#settings.clock, () => this.#table.all);
    this.#connector = new Connector(this.#settings, this.#table, this.#tracker, {
      frame: (frame) => this.#onFrame(frame),
      refused: (fault) => {
        for (const { listener } of this.#table.all) listener.error?.(fault);
      },
    });
    this.#connector.choose(options.transport ?? 'auto');
  }

  get state(): ConnectionState {
    return this.#tracker.state;
  }

  /** When the last frame arrived, on the client's wall clock. */
  get heardAtMs(): number {
    return this.#connector.heardAtMs;
  }

  /** Calls `listener` after each change of {@link state}, until the returned function is called. */
  onState(listener: (state: ConnectionState) => void): () => void {
    return this.#tracker.listen(listener);
  }

  /**
   * Connects now, skipping any backoff, and stays connected until {@link close}. Without this call, the
   * client is connected while it has subscriptions.
   */
  connect(): void {
    this.#keepOpen = true;
    this.#connector.connect();
  }

  /** Changes the transport without a gap. */
  setTransport(choice: TransportChoice): void {
    this.#connector.choose(choice);
  }

  /** Ends all subscriptions and closes the connection. */
  close(): void {
    this.#keepOpen = false;
    this.#connector.stop();
    for (const subscription of this.#table.all) {
      this.#table.remove(subscription);
      subscription.listener.end?.();
    }
  }

  /**
   * Subscribes, and returns the events as an async iterator, which throws a {@link Fault} on a permanent
   * error. While the queue is full, the subscription is suspended at the gateway. It then resumes from its
   * position, or starts again with a `reset` event.
   * @throws {Fault} `invalid_argument` for invalid filters or options.
   */
  subscribe(filters: Filters = {}, options: SubscribeOptions = {}): LiveEvents {
    const { signal, everyMs = 0, queueReportsMax = QUEUE_REPORTS_DEFAULT } = options;
    checkInteger('queueReportsMax', queueReportsMax, { min: 1 });
    const decoder = new EventDecoder();
    const { events, subscription } = this.#iterate(filters, decoder, queueReportsMax, { signal, everyMs });
    return Object.assign(events, this.#settersOf(subscription, decoder));
  }

  /**
   * Like {@link subscribe}, for the new samples of imported series. There is no snapshot.
   * @throws {Fault} `invalid_argument` for invalid filters or options.
   */
  subscribeSamples(filters: Filters = {}, options: SampleOptions = {}): SampleEvents {
    const { signal, rememberedSamples = REMEMBERED_SAMPLES } = options;
    checkInteger('rememberedSamples', rememberedSamples, { min: REMEMBERED_SAMPLES, max: 10_000_000 });
    return this.#iterate(filters, new SampleDecoder(rememberedSamples), QUEUE_SAMPLES, { signal }).events;
  }

  #iterate<Event extends LiveEvent | SampleEvent>(
    filters: Filters,
    decoder: Decoder<Event>,
    queueMax: number,
    { signal, everyMs = 0 }: SubscribeOptions,
  ): { events: EventIterator<Event>; subscription: Subscription } {
    const queue = new EventQueue<Event>(queueMax, (paused) => {
      subscription.paused = paused;
      this.#table.renew(subscription);
    });
    const end = (fault?: Fault): void => {
      signal?.removeEventListener('abort', close);
      queue.end(fault);
      this.#remove(subscription);
    };
    const close = (): void => end();
    const listener = { event: (event: Event): void => queue.push(event), error: end, end: close };
    const subscription = new Subscription(filters, everyMs, listener, decoder);
    if (signal?.aborted === true) queue.end();
    else {
      this.#add(subscription);
      // After a permanent error, the iterator would otherwise wait forever instead of throwing.
      if (!this.#connector.running) this.#connector.connect();
      signal?.addEventListener('abort', close);
    }
    const events: EventIterator<Event> = {
      close,
      next: () => queue.next(),
      return: () => {
        close();
        return queue.next();
      },
      [Symbol.asyncIterator]: () => events,
    };
    return { events, subscription };
  }

  /**
   * Subscribes without a queue: `listener` gets each event as it arrives. Suits a user interface.
   * @throws {Fault} `invalid_argument` for invalid filters.
   */
  listen(
    filters: Filters,
    listener: Listener,
    options: Pick<SubscribeOptions, 'everyMs'> = {},
  ): SubscriptionHandle {
    const decoder = new EventDecoder();
    const subscription = new Subscription(filters, options.everyMs ?? 0, listener, decoder);
    this.#add(subscription);
    return { ...this.#settersOf(subscription, decoder), close: () => this.#remove(subscription) };
  }

  #add(subscription: Subscription): void {
    this.#table.add(subscription);
    if (this.#connector.running) this.#tracker.expectData();
    else if (!this.#keepOpen) this.#connector.connect();
  }

  #remove(subscription: Subscription): void {
    this.#table.remove(subscription);
    if (!this.#keepOpen && this.#connector.running && this.#table.all.length === 0) this.#connector.stop();
  }

  #settersOf(subscription: Subscription, decoder: EventDecoder): Omit<SubscriptionHandle, 'close'> {
    return {
      setFilters: (filters) => {
        subscription.filters = checkRequest(filters, subscription.everyMs);
        decoder.changeFilters();
        this.#table.renew(subscription);
      },
      setEveryMs: (everyMs) => {
        checkRequest({}, everyMs);
        if (everyMs === subscription.everyMs) return;
        subscription.everyMs = everyMs;
        this.#table.renew(subscription);
        this.#tracker.expectData();
      },
    };
  }

  #onFrame(frame: ServerFrame): void {
    switch (frame.type) {
      case 'settings':
        return this.#tracker.set({ intervalMs: frame.intervalMs });
      case 'status':
        if (frame.status.state === 'live') return this.#tracker.set({ source: frame.status });
        return this.#tracker.step('silence', { source: frame.status });
      case 'snapshot':
      case 'update':
      case 'samples':
      case 'resumed':
      case 'reset':
        return this.#onSubscriptionFrame(frame);
      case 'error':
        return this.#onError(frame);
      case 'welcome':
      case 'closing':
      case 'pong':
        return;
    }
  }

  #onSubscriptionFrame(frame: SubscriptionFrame): void {
    const subscription = this.#table.find(frame.id);
    if (subscription === undefined) return; // Sent before the gateway saw the unsubscribe.
    const { clock } = this.#settings;
    const at = { wallMs: clock.nowMs(), monotonicMs: clock.monotonicMs() };
    const events = subscription.decoder.decode(frame, at, subscription.isRateLimited);
    for (const event of events)
      if (this.#table.all.includes(subscription)) subscription.listener.event(event);
    if (frame.type === 'snapshot' || frame.type === 'update') this.#tracker.noteData(frame, subscription);
    else if (frame.type === 'samples') this.#tracker.noteSamples(frame);
  }

  #onError({ id, code, reason, detail }: Extract<ServerFrame, { type: 'error' }>): void {
    const fault = new Fault(code, detail, { reason });
    // The rejected frame is unknown, so the link is replaced, which renews all subscriptions.
    if (id === undefined) throw fault;
    const subscription = this.#table.find(id);
    if (subscription === undefined) return;
    if (!fault.retryable) return this.#fail(subscription, fault);
    this.#table.postpone(subscription);
    for (const event of subscription.decoder.noteDelay?.([detail]) ?? []) subscription.listener.event(event);
  }

  #fail(subscription: Subscription, fault: Fault): void {
    this.#remove(subscription);
    this.#tracker.set({ fault });
    subscription.listener.error?.(fault);
  }
}
