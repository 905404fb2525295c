/** Connects the OTLP receiver to the broker's settings and to its read path. */
import type { ControlGroup } from '@ringwatch/cluster-node';
import { QueryRequest } from '@ringwatch/contracts';
import { Fault, type Clock } from '@ringwatch/kernel';
import { OtlpReceiver, type SampleSelection, type SeriesRange } from '@ringwatch/otlp';
import type { QueryThread } from '@ringwatch/query';
import type { SampleLine } from '@ringwatch/samples';
import type { SettingsHolder } from '../settings.ts';

/** A response waits for the read. */
const READ_TIMEOUT_MS = 1_000;
/** A request may wait this long for a rate limit and in the queue, before its timestamps are checked. */
const WRITE_DELAY_MS = 15_000;

interface OtlpParts {
  readonly control: ControlGroup;
  readonly settings: SettingsHolder;
  readonly readPath: { readonly thread: QueryThread };
  readonly clock: Clock;
}

export function createOtlpReceiver(parts: OtlpParts): OtlpReceiver {
  const { control, settings, readPath, clock } = parts;
  return new OtlpReceiver({
    clock,
    settings: () => ({
      promotedKeys: settings.promoteResourceAttributes,
      histogramLimits: settings.histogramLimits,
    }),
    acceptsTime: (hostId, timeMs) => {
      const { pastMaxMs, futureMaxMs } = settings.current.limits;
      const ageMs = clock.nowMs() - timeMs;
      const checkedAgeMs = ageMs + WRITE_DELAY_MS;
      if (-ageMs > futureMaxMs || checkedAgeMs > pastMaxMs) return false;
      return checkedAgeMs <= settings.keptMsMin || checkedAgeMs <= settings.keptMsOf(hostId);
    },
    readSamples: (selection) => readSamples(readPath.thread, selection),
    // A single broker receives all processes itself.
    readValues: async (range) => (control.state.members.size > 1 ? readValues(readPath.thread, range) : []),
  });
}

async function readValues(thread: QueryThread, range: SeriesRange): Promise<number[]> {
  const { hostId, key, afterMs, untilMs } = range;
  const lines = await readSamples(thread, { hostId, selector: key, startMs: afterMs + 1, endMs: untilMs });
  const values = lines.flatMap((line) => (line.series === key ? line.values : []));
  return values.filter((value) => typeof value === 'number');
}

async function readSamples(thread: QueryThread, selection: SampleSelection): Promise<SampleLine[]> {
  const { hostId, selector, startMs, endMs } = selection;
  const request: QueryRequest = {
    ...QueryRequest.decode(Buffer.alloc(0)),
    kind: 'samples',
    name: hostId,
    selectors: [selector],
    startMs,
    endMs,
  };
  try {
    const { data } = await thread.run('prometheus', request, AbortSignal.timeout(READ_TIMEOUT_MS));
    return JSON.parse(Buffer.concat(data).toString()) as SampleLine[];
  } catch (error) {
    // A failed check must not fail the request.
    if (error instanceof Fault) return [];
    throw error;
  }
}
