/**
 * The state shared by clients with the same host scope: a subscription, the latest reports, live updates and
 * queries. All of them behave as if no other hosts existed.
 */
import { subscribe, type SubscribeOptions } from '@ringwatch/broker-client';
import type { HostScope } from '@ringwatch/access';
import { sleep, type Clock } from '@ringwatch/kernel';
import { LiveView, type LiveViewOptions } from '@ringwatch/live';
import { brokerTrouble } from '../broker-fault.ts';
import { KnownNames } from '../typed/known-names.ts';
import { Queries, type QueryBrokers } from '../typed/queries.ts';

export interface FleetViewOptions extends Omit<
  LiveViewOptions,
  'intervalMs' | 'scope' | 'subscribe' | 'describeFault'
> {
  /** The subscription to the brokers. Its signal closes the view. */
  readonly stream: SubscribeOptions;
  readonly brokers: QueryBrokers;
  readonly settings: { readonly intervalMs: number };
  /** The view of all hosts. Unset for that view itself. */
  readonly all: LiveView | undefined;
}

/** How long a request waits for the brokers' snapshot. */
const LOAD_MS_MAX = 2_000;
const LOAD_POLL_MS = 10;

export class FleetView extends LiveView {
  readonly queries: Queries;
  /** Resolves when the first snapshot has arrived, or after LOAD_MS_MAX. */
  readonly begun: Promise<void>;
  /** Resolves when the subscription has ended. */
  readonly ended: Promise<void>;
  readonly #clock: Clock;

  constructor(scope: HostScope, { stream, brokers, settings, all, ...options }: FleetViewOptions) {
    const lastBroker = {};
    super({
      ...options,
      intervalMs: () => settings.intervalMs,
      scope: all && { has: (hostId) => scope.has(hostId), all },
      subscribe: (request) => subscribe({ ...stream, lastBroker, ...request }),
      describeFault: brokerTrouble,
    });
    this.#clock = options.clock;
    this.queries = new Queries({ brokers, view: this, scope });
    let begin = (): void => undefined;
    const begun = new Promise<void>((resolve) => (begin = resolve));
    this.begun = Promise.race([begun, sleep(options.clock, LOAD_MS_MAX, stream.signal)]);
    this.ended = this.follow(stream.signal, begin);
  }

  /** Wakes the view, and returns its names once the table is current, or after LOAD_MS_MAX. */
  async loadNames(): Promise<KnownNames> {
    const deadlineMs = this.#clock.monotonicMs() + LOAD_MS_MAX;
    this.wake();
    while (this.isLoading && this.#clock.monotonicMs() < deadlineMs) await sleep(this.#clock, LOAD_POLL_MS);
    return new KnownNames(this.latest, this.feed);
  }
}
