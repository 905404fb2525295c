/**
 * The state shared by clients with the same host scope: a subscription, the latest reports, live updates and
 * queries. All of them behave as if no other hosts existed.
 */
import { subscribe, type SubscribeOptions, type SubscriptionEvent } from '@ringwatch/broker-client';
import type { HostScope } from '@ringwatch/access';
import { sleep, type Clock } from '@ringwatch/kernel';
import { LatestTable } from '@ringwatch/live';
import type { GatewaySettings } from './gateway-settings.ts';
import { KnownNames } from './known-names.ts';
import { LiveHub } from './live-hub.ts';
import { Queries, type QueryBrokers } from './queries.ts';
import { ReportFeed } from './report-feed.ts';

export interface FleetViewOptions {
  readonly clock: Clock;
  /** The subscription to the brokers. Its signal closes the view. */
  readonly stream: SubscribeOptions;
  readonly brokers: QueryBrokers;
  readonly settings: Pick<GatewaySettings, 'intervalMs'>;
  readonly backends: Readonly<Record<string, string>>;
}

/** How long the first request waits for the brokers' snapshot. */
const BEGIN_MS_MAX = 2_000;
const IDLE_MS = 1_000;

export class FleetView {
  readonly latest = new LatestTable();
  readonly feed: ReportFeed;
  readonly hub: LiveHub;
  readonly queries: Queries;
  readonly names: KnownNames;
  /** Resolves when the first snapshot has arrived, or after BEGIN_MS_MAX. */
  readonly begun: Promise<void>;
  /** Resolves when the subscription has ended. */
  readonly ended: Promise<void>;

  constructor(scope: HostScope, { clock, stream, brokers, settings, backends }: FleetViewOptions) {
    const { latest } = this;
    const feed = new ReportFeed({ latest, clock });
    this.feed = feed;
    this.hub = new LiveHub({
      clock,
      latest,
      backends,
      ready: () => feed.primed,
      status: () => feed.status,
      intervalMs: () => settings.intervalMs,
    });
    this.queries = new Queries({ brokers, latest, feed, scope });
    this.names = new KnownNames(latest, feed);
    let begin = (): void => undefined;
    const begun = new Promise<void>((resolve) => (begin = resolve));
    this.begun = Promise.race([begun, sleep(clock, BEGIN_MS_MAX, stream.signal)]);
    this.ended = feed.follow(narrowed(subscribe(stream), scope, clock), {
      onReports: (reports) => this.hub.publish(reports),
      onForgotten: (hostIds) => this.hub.deleteHosts(hostIds),
      onSnapshot: () => {
        this.hub.restart();
        begin();
      },
      onStatus: (status) => this.hub.broadcast({ type: 'status', status }),
    });
    this.hub.start();
  }
}

/**
 * Filters `events` to the hosts in `scope`. Events that become empty are replaced by at most one idle event
 * per second, as from an idle broker, so that they do not reveal how much other hosts report.
 */
async function* narrowed(
  events: AsyncIterable<SubscriptionEvent>,
  scope: HostScope,
  clock: Clock,
): AsyncGenerator<SubscriptionEvent> {
  let lastYieldMs = Number.NEGATIVE_INFINITY;
  for await (const event of events) {
    const own = scope.isAll ? event : ownPart(event, scope);
    if (own === undefined && clock.monotonicMs() - lastYieldMs < IDLE_MS) continue;
    lastYieldMs = clock.monotonicMs();
    yield own ?? { kind: 'idle' };
  }
}

/** Returns undefined if the event concerns no host in `scope`. */
function ownPart(event: SubscriptionEvent, scope: HostScope): SubscriptionEvent | undefined {
  switch (event.kind) {
    case 'reset':
      return { ...event, reports: event.reports.filter(({ hostId }) => scope.has(hostId)) };
    case 'applied': {
      const reports = event.reports.filter(({ hostId }) => scope.has(hostId));
      return reports.length === 0 ? undefined : { ...event, reports };
    }
    case 'forgotten': {
      const hostIds = event.hostIds.filter((hostId) => scope.has(hostId));
      return hostIds.length === 0 ? undefined : { ...event, hostIds };
    }
    case 'idle':
      return undefined;
    case 'disconnected':
      return event;
  }
}
