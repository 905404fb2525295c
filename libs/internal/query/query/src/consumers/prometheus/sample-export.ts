/** The queries `sample_hosts` and `samples`, with which backups and exports read imported series. */
import type { QueryRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { parseSelector } from '@ringwatch/promql';
import { toSampleLines } from '@ringwatch/samples';
import { compareHostIds } from '../../model/scan-order.ts';
import type { SampleSpan } from '../../port/host-batch.ts';
import { QUERY_LIMIT } from '../../runtime/query-limits.ts';
import { selectHosts } from '../../select/host-selection.ts';
import { select } from '../../select/select.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import type { JsonWriter } from './result-json.ts';

/** About 50 MB of JSON, which a client parses at once. */
const SAMPLES_MAX = 2_000_000;
/** The work that encoding one sample counts as. */
const SAMPLE_WORK = 10;

/** Lists the hosts that have imported series, in id order, with their oldest and newest timestamps. */
export async function listSampleHosts(request: QueryRequest, context: QueryContext): Promise<SampleSpan[]> {
  const read = { scope: request.onlyHosts?.patterns, metrics: [], needsSampleSpans: true };
  const { sampleSpans } = await selectHosts(context, read);
  return sampleSpans.toSorted((a, b) => compareHostIds(a.hostId, b.hostId));
}

/**
 * Writes the imported series of the host `request.name` as a JSON array of sample lines. Unlike PromQL, it
 * keeps staleness markers, and an expired range is not a gap.
 * @throws {Fault} `out_of_range` if the range has too many samples.
 */
export async function writeSamples(
  request: QueryRequest,
  context: QueryContext,
  out: JsonWriter,
): Promise<void> {
  const { name: hostId, startMs, endMs, selectors, onlyHosts } = request;
  if (hostId === '' || startMs === undefined || endMs === undefined || selectors.length > 1) {
    const detail = 'a query of samples needs a host in name, start_ms, end_ms and at most one selector';
    throw new Fault('invalid_argument', detail, { reason: 'query_invalid' });
  }
  const selection = select(context, {
    startMs,
    endMs,
    scope: onlyHosts?.patterns,
    hostIds: [hostId],
    matchers: selectors.flatMap(parseSelector),
    origin: 'imported',
    ignoresExpiry: true,
    // A backup must contain the stored data, and report its gaps.
    isDurable: true,
  });
  let samples = 0;
  out.write('[');
  for await (const batches of selection) {
    for (const series of batches.flatMap((batch) => batch.series)) {
      for (const line of toSampleLines(series)) {
        out.write((samples === 0 ? '' : ',') + JSON.stringify(line));
        samples += line.values.length;
        if (samples > SAMPLES_MAX) throw tooManySamples(hostId);
        await context.checkpoint(line.values.length * SAMPLE_WORK);
      }
    }
  }
  out.write(']');
}

function tooManySamples(hostId: string): Fault {
  const detail = `the range has more than ${SAMPLES_MAX} samples of ${hostId}; select a shorter range`;
  return new Fault('out_of_range', detail, { reason: QUERY_LIMIT });
}
