/**
 * Connects the page's stores to the live client, and exposes its state as a signal.
 *
 * A hidden tab receives one update every HIDDEN_EVERY_MS. When the tab is shown again, its subscriptions
 * resume at the full rate, and the sinks that missed reports query their history again.
 */
import { signal, type ReadonlySignal } from '@preact/signals';
import { toFault, type Fault } from '@ringwatch/kernel';
import type {
  ConnectionState,
  Filters,
  LiveClient,
  LiveEvent,
  SubscriptionHandle,
} from '@ringwatch/live-client';
import type { SubscriptionSink } from './subscription.ts';

export const HIDDEN_EVERY_MS = 10_000;
/** The time that a tab has, after it is shown, to receive the reports since its last update. */
const CATCH_UP_MS = 2_000;

export type FeedClient = Pick<LiveClient, 'state' | 'heardAtMs' | 'onState' | 'listen'>;

export class PageFeed {
  readonly #state;
  readonly #rejected = signal<Fault | undefined>(undefined);
  readonly #handles = new Map<SubscriptionSink, SubscriptionHandle>();
  /** The sinks that missed reports because of the rate limit. */
  readonly #incomplete = new Set<SubscriptionSink>();
  #everyMs = 0;
  #shownAtMs = -Infinity;

  constructor(
    private readonly client: FeedClient,
    private readonly nowMs: () => number,
  ) {
    this.#state = signal(client.state);
    client.onState((state) => void (this.#state.value = state));
  }

  get state(): ReadonlySignal<ConnectionState> {
    return this.#state;
  }

  /** Why a subscription of the current view was rejected, for example a filter above a limit. */
  get rejected(): ReadonlySignal<Fault | undefined> {
    return this.#rejected;
  }

  /** Until when the page has all reports, in its wall time. Hosts are not late for a rate-limited page. */
  get heardAtMs(): number {
    const { heardAtMs, state } = this.client;
    const isBehind = this.#everyMs > 0 || this.nowMs() - this.#shownAtMs < CATCH_UP_MS;
    return isBehind ? (state.dataAtMs ?? heardAtMs) : heardAtMs;
  }

  /** Feeds `sink` until the returned function is called. */
  subscribe(filters: Filters, sink: SubscriptionSink): () => void {
    let fault: Fault | undefined;
    try {
      const listener = { event: (event: LiveEvent): void => this.#deliver(event, sink) };
      this.#handles.set(sink, this.client.listen(filters, listener, { everyMs: this.#everyMs }));
    } catch (error) {
      this.#rejected.value = fault = toFault(error);
    }
    return () => {
      if (this.#rejected.peek() === fault) this.#rejected.value = undefined;
      this.#handles.get(sink)?.close();
      this.#handles.delete(sink);
      this.#incomplete.delete(sink);
    };
  }

  setHidden(hidden: boolean): void {
    if (!hidden && this.#everyMs > 0) this.#shownAtMs = this.nowMs();
    this.#everyMs = hidden ? HIDDEN_EVERY_MS : 0;
    for (const handle of this.#handles.values()) handle.setEveryMs(this.#everyMs);
    if (hidden) return;
    for (const sink of this.#incomplete) sink.refill?.();
    this.#incomplete.clear();
  }

  #deliver(event: LiveEvent, sink: SubscriptionSink): void {
    switch (event.type) {
      case 'snapshot':
        if (event.first) sink.reset();
        return sink.receive(event.hosts, event.reports);
      case 'reports':
        return sink.receive(event.hosts, event.reports);
      case 'deleted':
        return sink.forget(event.hosts);
      case 'gap':
        if (event.reason === 'every_ms') this.#incomplete.add(sink);
        return;
      case 'reset':
        return; // A snapshot follows.
    }
  }
}
