/**
 * The histogram fields of the current series. They are decoded once the series has a key, and with their own
 * reader, so that a malformed histogram does not affect the floats of its series.
 */
import { Fault } from '@ringwatch/kernel';
import type { HistogramWriter } from '@ringwatch/samples';
import { checkHistogram } from './check-histogram.ts';
import { ProtoReader } from './proto-reader.ts';
import { readHistogram } from './read-histogram.ts';

/** Bounds the memory of one decoded histogram. 100,000 buckets of a float histogram fit. */
const HISTOGRAM_BYTES_MAX = 1024 * 1024;

export class HistogramFields {
  readonly #reader: ProtoReader;
  #tag = 0;
  /** From the tag of the first field to the end of the last. Other fields may lie between them. */
  #from = 0;
  #to = 0;

  constructor(
    bytes: Buffer,
    readonly writer: HistogramWriter,
  ) {
    this.#reader = new ProtoReader(bytes);
  }

  /** Records a field of the current series. */
  include(tag: number, from: number, to: number): void {
    if (this.#to === 0) this.#from = from;
    this.#to = to;
    this.#tag = tag;
  }

  /** Adds the recorded histograms to the writer, and forgets them. */
  write(hostId: string, key: string): void {
    const reader = this.#reader;
    reader.at = this.#from;
    reader.end = this.#to;
    while (reader.hasField) {
      const tag = reader.varint();
      if (tag === this.#tag) {
        const outerEnd = reader.enter();
        this.#writeOne(hostId, key);
        reader.problem = undefined;
        reader.leave(outerEnd);
      } else reader.skip(tag, 0);
    }
    this.clear();
  }

  clear(): void {
    this.#to = 0;
  }

  #writeOne(hostId: string, key: string): void {
    const { writer } = this;
    const reader = this.#reader;
    if (writer.refuseIfFull(key)) return;
    const bytes = reader.end - reader.at;
    if (bytes > HISTOGRAM_BYTES_MAX) return writer.refuse(key, () => tooLargeFault(bytes));
    const sent = readHistogram(reader);
    const { problem } = reader;
    if (problem !== undefined) return writer.refuse(key, () => invalidFault(problem));
    if (sent.isStale) return writer.addStale(hostId, key, sent.timeMs);
    const histogram = checkHistogram(sent);
    if (typeof histogram === 'string') writer.refuse(key, () => invalidFault(histogram));
    else writer.add(hostId, key, sent.timeMs, histogram);
  }
}

function tooLargeFault(bytes: number): Fault {
  const detail = `the histogram has ${bytes} bytes; the limit is ${HISTOGRAM_BYTES_MAX}; send fewer buckets`;
  return new Fault('invalid_argument', detail, { reason: 'histogram_too_large' });
}

function invalidFault(problem: string): Fault {
  return new Fault('invalid_argument', `the histogram is invalid: ${problem}; correct the sender`, {
    reason: 'histogram_invalid',
  });
}
