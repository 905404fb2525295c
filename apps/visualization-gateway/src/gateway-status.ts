import { publishChecks } from '@ringwatch/health';
import { systemClock } from '@ringwatch/kernel/system';
import type { FleetView, FleetViews, QueryBrokers } from '@ringwatch/query-frontend';
import type { statusResponse } from '@ringwatch/query-frontend/response-schemas';
import type { Metrics, Readiness } from '@ringwatch/service';
import type { z } from 'zod';
import type { GatewaySettings } from './gateway-settings.ts';

export interface GatewayStatusParts {
  readonly views: FleetViews;
  readonly brokers: QueryBrokers;
  readonly settings: GatewaySettings;
  readonly backends: Readonly<Record<string, string>>;
}

/** Breaker states are renamed, because readers often take "closed" to mean that queries are blocked. */
const QUERY_STATES = { closed: 'ok', open: 'failing', probing: 'probing' } as const;

/** The gateway's state, for the status route, readiness and metrics. */
export class GatewayStatus {
  readonly #parts: GatewayStatusParts;

  constructor(parts: GatewayStatusParts) {
    this.#parts = parts;
  }

  /** The status as seen by the clients of one view. */
  read({ feed, hub, latest }: FleetView): Omit<z.output<typeof statusResponse>, 'rights' | 'client'> {
    const { brokers, settings, backends } = this.#parts;
    const { state, sinceMs, missing } = feed.status;
    return {
      brokers: {
        state,
        sinceMs,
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

  /** A gateway without brokers stays ready, so that it can serve the dashboard and report the problem. */
  publish(metrics: Metrics, readiness: Readiness): void {
    const { views, settings } = this.#parts;
    const { feed, latest } = views.all;
    readiness.watch('brokers', () => {
      const { state, missing } = feed.status;
      if (state === 'live') return { state: 'ok' };
      return { state: 'degraded', detail: missing.join('; ') || state };
    });
    readiness.watch('settings', () => settings.check());
    publishChecks(metrics, systemClock, () => ({ gateways: [{ name: 'gateway', ...readiness.report() }] }));
    const gauge = (name: string, help: string, read: () => number): void => {
      metrics.gauge(name, help, [], read);
    };
    gauge('ringwatch_live_viewers', 'Open sockets and QUIC sessions', () => views.counts.viewers);
    gauge('ringwatch_live_channels', 'Distinct subscriptions', () => views.counts.channels);
    gauge('ringwatch_live_hosts', 'Hosts whose newest report is known', () => latest.size);
  }
}
