/** The body of a stream: one line per report, and a final line with `end`. */
import type { MetricsStreamEvent } from '@ringwatch/broker-client';
import { jsonText } from '@ringwatch/live';
import type { z } from 'zod';
import { encodeGaps } from '../typed/gap-fields.ts';
import { LineEncoder } from './line-encoder.ts';
import type { ResponseWriter } from './response-writer.ts';
import type { streamEnd } from './stream-schemas.ts';

export const NDJSON_TYPE = 'application/x-ndjson';

type End = z.output<typeof streamEnd>['end'];
type Problem = NonNullable<End['error']>;

/** Writes `first` and the remaining `events`, and ends the response. A fault goes into the final line. */
export async function writeLines(
  writer: ResponseWriter,
  first: IteratorResult<MetricsStreamEvent>,
  events: AsyncIterator<MetricsStreamEvent>,
  problemOf: (error: unknown) => Problem,
): Promise<void> {
  const encoder = new LineEncoder();
  let reports = 0;
  let last: MetricsStreamEvent | undefined;
  let error: Problem | undefined;
  try {
    for (let next = first; next.done !== true; next = await events.next()) {
      last = next.value;
      if (last.kind === 'end') break;
      for (const report of last.reports) await writer.write(encoder.encode(report));
      reports += last.reports.length;
      await writer.flush();
    }
  } catch (thrown) {
    error = problemOf(thrown);
  }
  const { missing = [], stalenessMs = 0 } = last?.completeness ?? {};
  const warnings = [...(last?.warnings ?? [])];
  const end: End = {
    complete: last?.kind === 'end' && !last.completeness.partial,
    reports,
    ...encodeGaps(missing),
    stalenessMs,
    ...(warnings.length > 0 && { warnings }),
    ...(error !== undefined && { error }),
  };
  await writer.write(`${jsonText({ end })}\n`);
  await writer.end();
}
