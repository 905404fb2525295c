/**
 * The state shared by clients with the same host scope: a subscription, the latest reports, live updates and
 * queries. All of them behave as if no other hosts existed.
 */
import { subscribe, type SubscribeOptions } from '@ringwatch/broker-client';
import type { HostScope } from '@ringwatch/access';
import { sleep } from '@ringwatch/kernel';
import { LiveView, type LiveViewOptions } from '@ringwatch/live';
import { brokerTrouble } from '../broker-fault.ts';
import { KnownNames } from '../typed/known-names.ts';
import { Queries, type QueryBrokers } from '../typed/queries.ts';

export interface FleetViewOptions extends Omit<LiveViewOptions, 'intervalMs' | 'inScope' | 'describeFault'> {
  /** The subscription to the brokers. Its signal closes the view. */
  readonly stream: SubscribeOptions;
  readonly brokers: QueryBrokers;
  readonly settings: { readonly intervalMs: number };
}

/** How long the first request waits for the brokers' snapshot. */
const BEGIN_MS_MAX = 2_000;

export class FleetView extends LiveView {
  readonly queries: Queries;
  readonly names: KnownNames;
  /** Resolves when the first snapshot has arrived, or after BEGIN_MS_MAX. */
  readonly begun: Promise<void>;
  /** Resolves when the subscription has ended. */
  readonly ended: Promise<void>;

  constructor(scope: HostScope, { stream, brokers, settings, ...options }: FleetViewOptions) {
    super({
      ...options,
      intervalMs: () => settings.intervalMs,
      inScope: scope.isAll ? undefined : (hostId) => scope.has(hostId),
      describeFault: brokerTrouble,
    });
    const { latest, feed } = this;
    this.queries = new Queries({ brokers, latest, feed, scope });
    this.names = new KnownNames(latest, feed);
    let begin = (): void => undefined;
    const begun = new Promise<void>((resolve) => (begin = resolve));
    this.begun = Promise.race([begun, sleep(options.clock, BEGIN_MS_MAX, stream.signal)]);
    this.ended = this.follow(subscribe(stream), begin);
  }
}
