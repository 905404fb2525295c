import type { Metrics, Readiness } from '@ringwatch/service';
import type { z } from 'zod';
import type { GatewaySettings } from './gateway-settings.ts';
import type { FleetView } from './fleet-view.ts';
import type { FleetViews } from './fleet-views.ts';
import type { QueryBrokers } from './queries.ts';
import type { statusAnswer } from './rest-schemas.ts';

export interface GatewayStatusParts {
  readonly views: FleetViews;
  readonly brokers: QueryBrokers;
  readonly settings: GatewaySettings;
  readonly backends: Readonly<Record<string, string>>;
}

/**
 * A closed breaker is one that lets queries through: the electrician's word, which others read the other way.
 */
const QUERY_STATES = { closed: 'ok', open: 'failing', probing: 'probing' } as const;

/** How the gateway stands: for people, for readiness and for Prometheus. */
export class GatewayStatus {
  readonly #parts: GatewayStatusParts;

  constructor(parts: GatewayStatusParts) {
    this.#parts = parts;
  }

  /** For those who have `view`. */
  read({ feed, hub, latest }: FleetView): Omit<z.output<typeof statusAnswer>, 'rights' | 'client'> {
    const { brokers, settings, backends } = this.#parts;
    const { state, sinceMs, missing } = feed.status;
    return {
      brokers: {
        state,
        sinceMs,
        since: sinceMs / 1_000,
        missing: [...missing],
        httpAddress: feed.httpAddress ?? null,
        queries: Object.fromEntries(
          Object.entries(brokers.states).map(([broker, breaker]) => [broker, QUERY_STATES[breaker]]),
        ),
      },
      live: { ...hub.counts, hosts: latest.size, hostsTotal: latest.limit?.total ?? latest.size },
      settings: settings.describe(),
      backends: { ...backends },
    };
  }

  /** A gateway without brokers stays ready: it serves the page and says what is wrong. */
  publish(metrics: Metrics, readiness: Readiness): void {
    const { views, settings } = this.#parts;
    const { feed, latest } = views.all;
    readiness.watch('brokers', () => {
      const { state, missing } = feed.status;
      if (state === 'live') return { state: 'ok' };
      return { state: 'degraded', detail: missing.join('; ') || state };
    });
    readiness.watch('settings', () => settings.check());
    const gauge = (name: string, help: string, read: () => number): void => {
      metrics.gauge(name, help, [], read);
    };
    gauge('ringwatch_live_viewers', 'Open sockets', () => views.counts.viewers);
    gauge('ringwatch_live_channels', 'Distinct subscriptions', () => views.counts.channels);
    gauge('ringwatch_live_hosts', 'Hosts whose newest report is known', () => latest.size);
  }
}
