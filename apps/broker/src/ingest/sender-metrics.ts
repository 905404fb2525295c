/** Exports the series budget, and the senders that use it or lose data. */
import type { INestApplication } from '@nestjs/common';
import { RecentDrops, senderNameOf, shortenLabel, type HaPairs } from '@ringwatch/ingest';
import type { SeriesBudget } from '@ringwatch/replica';
import type { Metrics } from '@ringwatch/service';
import type { FastifyInstance } from 'fastify';
import type { Reporters } from './reporters.ts';

const NAMED_PAIRS_PER_CLIENT_MAX = 5;
const NAMED_PAIRS_MAX = 30;
const WRITE_ROUTES = /\/(reports|write|v1\/metrics)$/;
/**
 * Below this use of the budget no sender is named, because each new name changes the self-report's schema.
 */
const NAMED_FROM_FRACTION = 0.5;

export function publishSenders(metrics: Metrics, budget: SeriesBudget, drops: RecentDrops): void {
  const { budgetBytes } = budget.usage;
  metrics.gauge('ringwatch_series_budget_bytes', 'Memory budget of active series').set(budgetBytes);
  metrics.gauge(
    'ringwatch_series_bytes',
    'Estimated memory of active series',
    [],
    () => budget.usage.usedBytes,
  );
  metrics.gauge(
    'ringwatch_series_histogram_bytes',
    'The part of ringwatch_series_bytes that stores native histograms, which counts for no sender',
    [],
    () => budget.usage.histogramBytes ?? 0,
  );
  metrics.gauges(
    'ringwatch_series_sender_bytes',
    'Estimated memory of the series that this broker admitted from its largest senders',
    ['sender'],
    () => {
      const { usedBytes, senders } = budget.usage;
      if (usedBytes < budgetBytes * NAMED_FROM_FRACTION) return [];
      return senders.map(([sender, bytes]) => [{ sender: shortenLabel(sender) }, bytes]);
    },
  );
  metrics.gauges(
    'ringwatch_sender_last_drop_timestamp_seconds',
    'When data of a sender was last refused or unsupported',
    ['reason', 'sender', 'metric'],
    () => drops.list().map(({ lastMs, ...labels }) => [labels, lastMs / 1_000]),
  );
}

export function publishHaPairs(metrics: Metrics, pairs: HaPairs): void {
  metrics.gauges(
    'ringwatch_ha_pair_problem',
    '1 while the elected replica of an HA pair is worse than a standby',
    ['pair', 'problem'],
    () => {
      const named: { pair: string; problem: string; client: string | undefined }[] = [];
      for (const { name, problem, client } of pairs.list()) {
        if (problem === undefined || named.length === NAMED_PAIRS_MAX) continue;
        const ofClient = named.filter((other) => other.client === client);
        if (ofClient.length < NAMED_PAIRS_PER_CLIENT_MAX)
          named.push({ pair: shortenLabel(name), problem, client });
      }
      return named.map(({ pair, problem }) => [{ pair, problem }, 1]);
    },
  );
}

/** Records the requests that never reach the write path, such as those with a revoked token. */
export function recordRejectedWrites(app: INestApplication, reporters: Reporters): void {
  const drops = app.get(RecentDrops);
  const fastify = app.getHttpAdapter().getInstance() as FastifyInstance;
  fastify.addHook('onResponse', ({ method, routeOptions, raw }, { statusCode }, done) => {
    if (statusCode >= 400 && method === 'POST' && WRITE_ROUTES.test(routeOptions.url ?? ''))
      drops.recordResponse(statusCode, senderNameOf(reporters.ofRejected(raw)));
    done();
  });
}
