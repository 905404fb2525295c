/**
 * Lists metric names and labels from the latest report of each host, without querying a broker. If the feed
 * is incomplete, the response states what is missing and how stale it is.
 */
import { Fault } from '@ringwatch/kernel';
import type { LatestTable, ReportFeed } from '@ringwatch/live';
import type { z } from 'zod';
import type { GapFields } from './gap-fields.ts';
import type { labelsResponse, metricNamesResponse } from './response-schemas.ts';
import type { labelsQuery, metricNamesQuery } from './rest-schemas.ts';

export class KnownNames {
  constructor(
    private readonly latest: Pick<LatestTable, 'names'>,
    private readonly feed: Pick<ReportFeed, 'ageMs' | 'isReloaded' | 'status'>,
  ) {}

  /** @throws {Fault} `unavailable` with the reason `no_broker_yet`, until a broker has responded. */
  metrics(query: z.output<typeof metricNamesQuery>): z.output<typeof metricNamesResponse> {
    const completeness = this.#completeness();
    const { items, ...next } = this.latest.names.metrics(query);
    return { metrics: [...items], ...next, ...completeness };
  }

  /** @throws as {@link metrics}. */
  labels(query: z.output<typeof labelsQuery>): z.output<typeof labelsResponse> {
    const completeness = this.#completeness();
    const { items, ...next } = this.latest.names.labels(query);
    return { labels: [...items], ...next, ...completeness };
  }

  #completeness(): GapFields & { partial: boolean; stalenessMs: number } {
    const { ageMs, isReloaded, status } = this.feed;
    if (!Number.isFinite(ageMs)) {
      throw new Fault('unavailable', 'no broker has responded yet; retry shortly', {
        reason: 'no_broker_yet',
      });
    }
    const missing = [...status.missing];
    if (!isReloaded) missing.push('the brokers have not sent all hosts yet');
    const partial = missing.length > 0;
    // The names come from the gateway's copy of the latest reports, which lags for any of these reasons.
    const gaps = missing.map(() => ({ cause: 'behind' as const }));
    return { partial, missing, ...(partial && { gaps }), stalenessMs: Math.round(ageMs) };
  }
}
