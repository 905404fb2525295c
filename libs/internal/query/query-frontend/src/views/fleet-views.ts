/**
 * Selects a client's {@link FleetView} by its host scope.
 *
 * 1. The view of all hosts always exists. Other views open on first use, and close after IDLE_MS without use.
 * 2. At most VIEWS_MAX views are open, because each has its own subscription to the brokers.
 *
 * Tested by fleet-views.spec.ts.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { HostScope, type Identity } from '@ringwatch/access';
import { Fault, type Clock } from '@ringwatch/kernel';
import type { LiveCounts } from '@ringwatch/live';
import type { FleetView } from './fleet-view.ts';

export interface FleetViewsOptions {
  /** `all` is the view of all hosts, and undefined while that view is opened. */
  readonly open: (scope: HostScope, signal: AbortSignal, all: FleetView | undefined) => FleetView;
  readonly clock: Clock;
  /** Default: every client may read all hosts. */
  readonly access?: { identify(headers: IncomingHttpHeaders): Identity } | undefined;
}

export const VIEWS_MAX = 16;
const IDLE_MS = 600_000;
const IDLE_CHECK_MS = 60_000;

interface OpenView {
  readonly view: FleetView;
  readonly end: AbortController;
  usedMs: number;
}

export class FleetViews {
  readonly #options: FleetViewsOptions;
  readonly #views = new Map<string, OpenView>();
  readonly #all: FleetView;
  #cancel = (): void => undefined;

  constructor(options: FleetViewsOptions) {
    this.#options = options;
    this.#all = this.#open(HostScope.ALL);
    this.#scheduleIdleCheck();
  }

  /** The view of all hosts. */
  get all(): FleetView {
    return this.#all;
  }

  /** The counts of all hubs, summed. */
  get counts(): LiveCounts {
    const counts = [...this.#views.values()].map(({ view }) => view.hub.counts);
    const sum = (read: (count: LiveCounts) => number): number =>
      counts.reduce((total, count) => total + read(count), 0);
    return {
      viewers: sum(({ viewers }) => viewers),
      channels: sum(({ channels }) => channels),
      framesEncoded: sum(({ framesEncoded }) => framesEncoded),
      framesSent: sum(({ framesSent }) => framesSent),
    };
  }

  /**
   * The view of an authenticated client.
   * @throws {Fault} `resource_exhausted` with the reason `too_many_views`, and as `access.identify`.
   */
  of(headers: IncomingHttpHeaders): FleetView {
    const scope = this.#options.access?.identify(headers).reads ?? HostScope.ALL;
    const known = this.#views.get(scope.key);
    if (known === undefined) return this.#open(scope);
    known.usedMs = this.#options.clock.monotonicMs();
    return known.view;
  }

  /** Like {@link of}, but waits for the view's first snapshot. */
  async begun(headers: IncomingHttpHeaders): Promise<FleetView> {
    const view = this.of(headers);
    if (view !== this.#all) await view.begun;
    return view;
  }

  /** Disconnects all viewers. */
  stop(): void {
    this.#cancel();
    for (const { view } of this.#views.values()) view.hub.stop();
  }

  /** Resolves when all subscriptions have ended. */
  async close(): Promise<void> {
    for (const { end } of this.#views.values()) end.abort();
    await Promise.all([...this.#views.values()].map(({ view }) => view.ended));
  }

  /** Iterates over the open views. */
  *[Symbol.iterator](): Generator<FleetView> {
    for (const { view } of this.#views.values()) yield view;
  }

  #open(scope: HostScope): FleetView {
    if (this.#views.size >= VIEWS_MAX) {
      const detail = `the gateway already serves its limit of ${VIEWS_MAX} host scopes; retry later`;
      throw new Fault('resource_exhausted', detail, {
        reason: 'too_many_views',
        retryAfterMs: IDLE_CHECK_MS,
      });
    }
    const end = new AbortController();
    const view = this.#options.open(scope, end.signal, scope.isAll ? undefined : this.#all);
    this.#views.set(scope.key, { view, end, usedMs: this.#options.clock.monotonicMs() });
    return view;
  }

  #scheduleIdleCheck(): void {
    this.#cancel = this.#options.clock.after(IDLE_CHECK_MS, () => {
      this.#closeIdle();
      this.#scheduleIdleCheck();
    });
  }

  #closeIdle(): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const [key, open] of this.#views) {
      const { view, end } = open;
      if (view.hub.counts.viewers > 0) open.usedMs = nowMs;
      if (view === this.#all || open.usedMs > nowMs - IDLE_MS) continue;
      view.hub.stop();
      end.abort();
      this.#views.delete(key);
    }
  }
}
