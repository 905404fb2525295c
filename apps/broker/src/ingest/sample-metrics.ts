import type { SampleResult } from '@ringwatch/ingest';
import type { SampleRequest } from '@ringwatch/samples';
import type { Metrics } from '@ringwatch/service';

const UNSUPPORTED_KINDS = ['native_histogram', 'exemplar'] as const;
/** The values of the label `reason`. They are listed so that each series starts at 0. */
const REFUSAL_REASONS: ReadonlySet<string> = new Set([
  'delta_conflict',
  'host_id_invalid',
  'host_not_permitted',
  'host_reserved',
  'malformed_protobuf',
  'new_hosts_quota',
  'otlp_point_invalid',
  'samples_need_packed',
  'series_budget',
  'series_key_duplicate_label',
  'series_key_malformed',
  'series_key_reserved',
  'series_key_too_long',
  'series_limit',
  'timestamp_in_future',
  'timestamp_invalid',
  'timestamp_too_old',
  'other',
]);
const HISTOGRAM_REFUSAL_REASONS: ReadonlySet<string> = new Set([
  'delta_conflict',
  'histogram_invalid',
  'histogram_too_large',
  'series_budget',
  'series_limit',
  'too_many_reports_per_second',
  'too_many_samples',
  'other',
]);

/** Registers the counters of imported samples. @returns a function that counts one completed request. */
export function sampleCounter(metrics: Metrics): (result: SampleResult, request: SampleRequest) => void {
  const samples = metrics.counter('ringwatch_samples_total', 'Received samples by outcome', ['outcome']);
  const refusals = metrics.counter(
    'ringwatch_sample_requests_refused_total',
    'Requests with refused samples, by the reason of the first',
    ['reason'],
  );
  const refusedSamples = metrics.counter(
    'ringwatch_samples_refused_total',
    'Refused samples, by the reason of the first refusal in their request',
    ['reason'],
  );
  const unsupported = metrics.counter(
    'ringwatch_samples_unsupported_total',
    'Received data that is not stored, by kind',
    ['kind'],
  );
  const countHistograms = histogramCounter(metrics);
  // `rate` misses the first increase of a series that did not start at 0.
  for (const outcome of ['accepted', 'refused']) samples.inc({ outcome }, 0);
  for (const kind of UNSUPPORTED_KINDS) unsupported.inc({ kind }, 0);
  for (const reason of REFUSAL_REASONS) refusedSamples.inc({ reason }, 0);
  return ({ written, refused, firstFault, histograms }, request) => {
    if (histograms !== undefined) {
      countHistograms(histograms, request.histograms?.reduced ?? 0);
      unsupported.inc({ kind: 'native_histogram' }, histograms.refused);
    }
    samples.inc({ outcome: 'accepted' }, written);
    if (refused > 0) samples.inc({ outcome: 'refused' }, refused);
    if (firstFault !== undefined) {
      const { reason } = firstFault;
      refusals.inc({ reason });
      refusedSamples.inc({ reason: REFUSAL_REASONS.has(reason) ? reason : 'other' }, refused);
    }
    if (request.exemplars) unsupported.inc({ kind: 'exemplar' }, request.exemplars);
  };
}

function histogramCounter(metrics: Metrics): (result: SampleResult, reduced: number) => void {
  const accepted = metrics.counter(
    'ringwatch_histograms_accepted_total',
    'Accepted samples of native histograms',
  );
  const refusals = metrics.counter(
    'ringwatch_histograms_refused_total',
    'Refused samples of native histograms, by the reason of the first refusal in their request',
    ['reason'],
  );
  const reductions = metrics.counter(
    'ringwatch_histograms_reduced_total',
    'Samples of native histograms whose resolution was lowered to histogramSchemaMax or histogramBucketsMax',
  );
  accepted.inc(0);
  reductions.inc(0);
  for (const reason of HISTOGRAM_REFUSAL_REASONS) refusals.inc({ reason }, 0);
  return ({ written, refused, firstFault }, reduced) => {
    accepted.inc(written);
    reductions.inc(reduced);
    const reason = firstFault?.reason ?? 'other';
    refusals.inc({ reason: HISTOGRAM_REFUSAL_REASONS.has(reason) ? reason : 'other' }, refused);
  };
}

/** Registers the counter of the drop rules. @returns a function that counts dropped samples. */
export function dropCounter(metrics: Metrics): (origin: 'imported' | 'reported', count: number) => void {
  const dropped = metrics.counter(
    'ringwatch_samples_dropped_by_rule_total',
    'Samples of imported series and values of reports that the setting dropSeries has discarded',
    ['origin'],
  );
  for (const origin of ['imported', 'reported']) dropped.inc({ origin }, 0);
  return (origin, count) => dropped.inc({ origin }, count);
}
