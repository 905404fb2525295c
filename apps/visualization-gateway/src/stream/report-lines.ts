/** The body of a stream: one line per report, and a final line with `end`. */
import { describeMissing, type MetricsStreamEvent } from '@ringwatch/broker-client';
import { Fault } from '@ringwatch/kernel';
import { jsonText } from '@ringwatch/live';
import type { Problem } from '@ringwatch/service';
import type { z } from 'zod';
import { LineEncoder } from './line-encoder.ts';
import type { ResponseWriter } from './response-writer.ts';
import type { streamEnd } from './stream-schemas.ts';

export const NDJSON_TYPE = 'application/x-ndjson';

type End = z.output<typeof streamEnd>['end'];

/** Writes `first` and the remaining `events`, and ends the response. A fault goes into the final line. */
export async function writeLines(
  writer: ResponseWriter,
  first: IteratorResult<MetricsStreamEvent>,
  events: AsyncIterator<MetricsStreamEvent>,
  problemOf: (error: unknown) => Problem,
): Promise<void> {
  const encoder = new LineEncoder();
  let reports = 0;
  const writeReports = async (): Promise<End> => {
    for (let next = first; next.done !== true; next = await events.next()) {
      const event = next.value;
      if (event.kind === 'end') return endOf(event, reports);
      for (const report of event.reports) await writer.write(encoder.encode(report));
      reports += event.reports.length;
      await writer.flush();
    }
    throw new Fault('internal', 'the stream of reports has no last event');
  };
  const end = await writeReports().catch((error: unknown): End => ({
    complete: false,
    reports,
    error: problemOf(error),
  }));
  await writer.write(`${jsonText({ end })}\n`);
  await writer.end();
}

function endOf({ completeness, warnings }: MetricsStreamEvent & { kind: 'end' }, reports: number): End {
  const { partial, missing, stalenessMs } = completeness;
  return {
    complete: !partial,
    reports,
    missing: missing.map(describeMissing),
    stalenessMs,
    ...(warnings.length > 0 && { warnings: [...warnings] }),
  };
}
