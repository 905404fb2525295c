import type { IngestResult } from '@ringwatch/ingest';
import { durationHistogram, type Metrics } from '@ringwatch/service';
import type { Counter } from 'prom-client';

const OUTCOMES = ['accepted', 'duplicate', 'late', 'refused'];

/** Counters of the reports that were received, and the latency of their acknowledgements. */
export class IngestMetrics {
  readonly recordAcknowledgement: (ms: number) => void;
  readonly #reports: Counter<'outcome'>;
  readonly #refused: Counter<'reason'>;

  constructor(private readonly metrics: Metrics) {
    this.#reports = metrics.counter('ringwatch_reports_total', 'Received reports by outcome', ['outcome']);
    this.#refused = metrics.counter('ringwatch_reports_refused_total', 'Refused reports by reason', [
      'reason',
    ]);
    // `rate` misses the first increase of a series that did not start at 0.
    for (const outcome of OUTCOMES) this.#reports.inc({ outcome }, 0);
    this.recordAcknowledgement = durationHistogram(
      metrics,
      'ringwatch_acknowledgement_duration_seconds',
      'Time from the arrival of a request with reports to its acknowledgement',
    );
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
