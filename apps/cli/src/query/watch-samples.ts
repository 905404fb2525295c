/** The output of `ringwatch watch --samples`: sample lines, which `ringwatch store import` reads. */
import type { ReceivedSample, SampleEvent } from '@ringwatch/live-client';
import { toSampleLines } from '@ringwatch/samples';

/** Returns the lines for standard output. Gaps, delays and deletions go to `warn`. */
export function formatSampleEvent(event: SampleEvent, warn: (message: string) => void): string[] {
  switch (event.type) {
    case 'samples':
      return event.samples.map(formatSample);
    case 'deleted':
      for (const host of event.hosts) warn(`host ${JSON.stringify(host)} was deleted`);
      return [];
    case 'status':
      if (event.missing.length > 0) warn(`samples are delayed: ${event.missing.join('; ')}`);
      return [];
    case 'reset':
      warn(`gap: samples may be missing (${event.reason}); continuing with new samples`);
      return [];
    case 'started':
      return [];
  }
}

function formatSample({ key, timestampMs, value, stale }: ReceivedSample): string {
  const [line] = toSampleLines({
    key,
    timestamps: Float64Array.of(timestampMs),
    values: Float64Array.of(value),
    stale: stale ? Uint8Array.of(1) : undefined,
  });
  return `${JSON.stringify(line)}\n`;
}
