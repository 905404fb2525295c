/** Collects native histograms as a remote_write 1.0 request, which a broker reduces, checks and splits. */
import type { Labels } from '@ringwatch/metrics';
import {
  compressPieces,
  encodeFieldHeader,
  encodeLabelFields,
  type HistogramSample,
} from '@ringwatch/remote-read';

/** This many samples are within a broker's limits on a request, whatever their buckets and labels. */
const SAMPLES_MAX = 500;
const BYTES_MAX = 1024 * 1024;

export class HistogramRequest {
  /** The fields of each series' message. */
  readonly #series = new Map<Labels, Uint8Array[]>();
  #samples = 0;
  #bytes = 0;

  get isEmpty(): boolean {
    return this.#samples === 0;
  }

  get isFull(): boolean {
    return this.#samples >= SAMPLES_MAX || this.#bytes >= BYTES_MAX;
  }

  /** @param labels one object for all samples of a series. */
  add(labels: Labels, { field }: HistogramSample): void {
    const fields = this.#series.getOrInsertComputed(labels, () => {
      const encoded = encodeLabelFields(labels);
      this.#bytes += encoded.length;
      return [encoded];
    });
    fields.push(field);
    this.#samples++;
    this.#bytes += field.length;
  }

  encode(): Buffer {
    const messages = Array.from(this.#series.values(), (fields) => Buffer.concat(fields));
    const body = Buffer.concat(
      messages.flatMap((message) => [encodeFieldHeader(1, message.length), message]),
    );
    return Buffer.concat([...compressPieces([body])]);
  }
}
