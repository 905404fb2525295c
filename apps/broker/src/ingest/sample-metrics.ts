import type { SampleResult } from '@ringwatch/ingest';
import type { SampleRequest } from '@ringwatch/samples';
import type { Metrics } from '@ringwatch/service';

const UNSUPPORTED_KINDS = ['native_histogram', 'exemplar', 'delta'] as const;

/** Registers the counters of imported samples. @returns a function that counts one completed request. */
export function sampleCounter(metrics: Metrics): (result: SampleResult, request: SampleRequest) => void {
  const samples = metrics.counter('ringwatch_samples_total', 'Received samples by outcome', ['outcome']);
  const refusals = metrics.counter(
    'ringwatch_sample_requests_refused_total',
    'Requests with refused samples, by the reason of the first',
    ['reason'],
  );
  const unsupported = metrics.counter(
    'ringwatch_samples_unsupported_total',
    'Received data that is not stored, by kind',
    ['kind'],
  );
  // `rate` misses the first increase of a series that did not start at 0.
  for (const outcome of ['accepted', 'refused']) samples.inc({ outcome }, 0);
  for (const kind of UNSUPPORTED_KINDS) unsupported.inc({ kind }, 0);
  return ({ written, refused, firstFault }, request) => {
    samples.inc({ outcome: 'accepted' }, written);
    if (refused > 0) samples.inc({ outcome: 'refused' }, refused);
    if (firstFault !== undefined) refusals.inc({ reason: firstFault.reason });
    for (const [kind, count] of Object.entries(request.unsupported)) unsupported.inc({ kind }, count);
  };
}
