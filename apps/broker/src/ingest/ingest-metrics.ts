import type { IngestResult } from '@ringwatch/ingest';
import type { Metrics } from '@ringwatch/service';
import type { Counter } from 'prom-client';

/** Counters of the reports that were received. */
export class IngestMetrics {
  readonly #reports: Counter<'outcome'>;
  readonly #refused: Counter<'reason'>;

  constructor(private readonly metrics: Metrics) {
    this.#reports = metrics.counter('ringwatch_reports_total', 'Received reports by outcome', ['outcome']);
    this.#refused = metrics.counter('ringwatch_reports_refused_total', 'Refused reports by reason', [
      'reason',
    ]);
  }

  publishHeldBack(read: () => number): void {
    const help = 'Reports that were delayed or rejected by a client rate limit';
    this.metrics.counter('ringwatch_reports_held_back_total', help, [], read);
  }

  count({ accepted, duplicates, late, refusals }: IngestResult): void {
    if (accepted > 0) this.#reports.inc({ outcome: 'accepted' }, accepted);
    if (duplicates > 0) this.#reports.inc({ outcome: 'duplicate' }, duplicates);
    if (late > 0) this.#reports.inc({ outcome: 'late' }, late);
    if (refusals.length > 0) this.#reports.inc({ outcome: 'refused' }, refusals.length);
    for (const { fault } of refusals) this.#refused.inc({ reason: fault.reason });
  }
}
