/** Validates series keys that a client sent as text. */
import { Fault } from '@ringwatch/kernel';
import { formatSeriesKey, parseSeriesKey } from '@ringwatch/metrics';
import { isPartKey } from './histograms/parts.ts';
import { SampleBatch } from './sample-batch.ts';
import { keyTooLongFault, SAMPLE_KEY_BYTES_MAX, type SampleRequest } from './sample-request.ts';
import { hostOfSeries } from './series-host.ts';

interface Series {
  readonly key: string;
  readonly hostId: string;
  /** Absent for a plain key, which cannot have the label of histogram parts. */
  readonly isPart?: boolean;
}

/** A name or label without quotes, escapes or a reserved name, and the delimiter that follows it. */
const PLAIN_NAME = /^(?!__)[a-zA-Z_:][\w:]*\{/;
const PLAIN_LABEL = /(?!__)([a-zA-Z_]\w*)="([^"\\\n]+)"(?:,(?!$)|\}$)/y;

/** Returns the samples with canonical keys, under the hosts that their labels determine. */
export function checkSampleKeys(sent: SampleBatch): Omit<SampleRequest, 'metadata'> {
  const batch = new SampleBatch();
  const invalid = new InvalidSeries();
  let hasParts = false;
  for (const host of sent.hosts) {
    let series: Series | Fault | undefined;
    for (const [i, text] of host.keys.entries()) {
      if (series === undefined || text !== host.keys[i - 1]) {
        series = checkSeriesKey(text);
        hasParts ||= isPart(series);
      }
      if (series instanceof Fault) invalid.add(series, batch);
      else {
        const [timeMs, value] = [host.timesMs[i] as number, host.values[i] as number];
        batch.of(series.hostId).add(series.key, timeMs, value, host.isStaleAt(i));
      }
    }
  }
  return { batch, invalid: invalid.summary, ...(hasParts && { hasParts }) };
}

/** Counts the samples with malformed keys. */
export class InvalidSeries {
  summary: SampleRequest['invalid'];

  /** @param batch has the valid samples that arrived before this one. */
  add(fault: Fault, batch: SampleBatch): void {
    const earlier = this.summary ?? { first: fault, arrival: batch.size, count: 0 };
    this.summary = { ...earlier, count: earlier.count + 1 };
  }
}

/** Returns the canonical key and the host of a series. */
export function checkSeriesKey(text: string): Series | Fault {
  if (text.length > SAMPLE_KEY_BYTES_MAX) return keyTooLongFault(text);
  const plain = plainLabelsOf(text);
  if (plain !== undefined) return { key: text, hostId: hostOfSeries((name) => plain.get(name)) };
  try {
    const parsed = parseSeriesKey(text);
    const labels = Object.fromEntries(parsed.labels);
    const key = formatSeriesKey(parsed.name, labels);
    return { key, hostId: hostOfSeries((name) => labels[name]), isPart: isPartKey(key) };
  } catch (error) {
    if (error instanceof Fault) return error;
    throw error;
  }
}

export function isPart(series: Series | Fault): boolean {
  return !(series instanceof Fault) && series.isPart === true;
}

/** The fast path for the usual key. @returns its labels, or undefined if it needs the full parser. */
function plainLabelsOf(key: string): Map<string, string> | undefined {
  PLAIN_LABEL.lastIndex = PLAIN_NAME.exec(key)?.[0].length ?? 0;
  if (PLAIN_LABEL.lastIndex === 0) return undefined;
  const labels = new Map<string, string>();
  let previous = '';
  do {
    const [, name = '', value = ''] = PLAIN_LABEL.exec(key) ?? [];
    if (name <= previous) return undefined;
    labels.set(name, value);
    previous = name;
  } while (PLAIN_LABEL.lastIndex < key.length);
  return labels;
}
