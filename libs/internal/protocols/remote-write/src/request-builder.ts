/** Collects the series of one request. Both protocol versions read into it. */
import { Fault } from '@ringwatch/kernel';
import { preview } from '@ringwatch/metrics';
import {
  hostOfSeries,
  isPartKey,
  RequestBudget,
  SAMPLE_KEY_BYTES_MAX,
  SampleBatch,
  type MetricMetadata,
  type SampleRequest,
} from '@ringwatch/samples';
import type { Fingerprint } from './fingerprint.ts';
import { describeLabels, generalKeyOf, type Refusal } from './general-key.ts';
import type { HistogramFields } from './histogram-fields.ts';
import type { LabelSpans } from './label-spans.ts';
import { plainKeyOf } from './plain-key.ts';
import { fieldsOf, FIXED64, tagOf, VARINT, type ProtoReader } from './proto-reader.ts';
import type { SeriesCache } from './series-cache.ts';
import { isStaleAt } from './stale-marker.ts';

const VALUE = tagOf(1, FIXED64);
const TIMESTAMP = tagOf(2, VARINT);
const SAMPLE_FIELDS = fieldsOf(1, 2);
/** The offsets in a `Sample` field, from its length, with a value and a timestamp from 1971 to 2109. */
const USUAL_SAMPLE = { value: 2, timestamp: 11, bytes: 17 } as const;
/** By the value of the enum `MetricType`, which both versions share. */
const TYPES = ['unknown', 'counter', 'gauge', 'histogram', 'gaugehistogram', 'summary', 'info', 'stateset'];

export function metricTypeOf(value: number): string {
  return TYPES[value] ?? 'unknown';
}

export class RequestBuilder {
  readonly budget = new RequestBudget();
  readonly metadata: MetricMetadata[] = [];
  #histograms = 0;
  #exemplars = 0;
  #hasParts = false;
  readonly #batch = new SampleBatch();
  #invalid: { count: number; readonly first: Fault; readonly arrival: number } | undefined;
  /** The histograms before the current series. */
  #earlierHistograms = 0;
  #seriesNumber = 0;
  /** The samples of the current series: their timestamps, and the offsets of their values or -1 for 0. */
  readonly #timesMs: number[] = [];
  readonly #valueOffsets: number[] = [];
  #samples = 0;
  #hasFingerprint = false;

  constructor(
    readonly reader: ProtoReader,
    readonly labels: LabelSpans,
    private readonly fingerprint: Fingerprint,
    private readonly cache: SeriesCache,
    private readonly histogramFields: HistogramFields,
  ) {}

  beginSeries(): void {
    this.labels.clear();
    this.#samples = 0;
    this.#earlierHistograms = this.#histograms;
    this.#seriesNumber++;
  }

  /** Reads a `Sample` field of the current series. */
  readSample(): void {
    const { reader } = this;
    const { view, at } = reader;
    if (at + USUAL_SAMPLE.bytes <= reader.end && isUsualSample(view, at)) {
      reader.at += USUAL_SAMPLE.bytes;
      return this.#addSample(sixByteVarint(view, at + USUAL_SAMPLE.timestamp), at + USUAL_SAMPLE.value);
    }
    const outerEnd = reader.enter();
    let valueOffset = -1;
    let timeMs = 0;
    while (reader.hasField) {
      const tag = reader.varint();
      if (tag === VALUE) valueOffset = reader.fixed(8);
      else if (tag === TIMESTAMP) timeMs = reader.varint();
      else reader.skip(tag, SAMPLE_FIELDS);
    }
    reader.leave(outerEnd);
    this.#addSample(timeMs, valueOffset);
  }

  /** Passes a histogram of the current series, whose tag begins at `start`. It is decoded with its series. */
  skipHistogram(tag: number, start: number): void {
    const { reader } = this;
    reader.at = reader.fieldEnd();
    this.#histograms++;
    this.histogramFields.include(tag, start, reader.at);
  }

  skipExemplar(): void {
    this.reader.at = this.reader.fieldEnd();
    this.#exemplars++;
  }

  #addSample(timeMs: number, valueOffset: number): void {
    this.budget.charge(1, 0);
    this.#timesMs[this.#samples] = timeMs;
    this.#valueOffsets[this.#samples] = valueOffset;
    this.#samples++;
  }

  /**
   * Adds the current series if the cache has it. Otherwise the caller fills `labels` and calls
   * {@link addNewSeries}.
   * @param ranges up to `end`, the byte ranges that determine the series' labels.
   */
  addKnownSeries(ranges: Int32Array, end: number): boolean {
    const { reader, fingerprint, cache } = this;
    this.#hasFingerprint = reader.problem === undefined && fingerprint.compute(reader.view, ranges, end);
    const entry = this.#hasFingerprint ? cache.find(fingerprint.lanes) : -1;
    if (entry < 0) return false;
    const key = cache.keyOf(entry);
    this.budget.charge(this.#samples === 0 ? 1 : 0, key.length);
    return this.#add(key, cache.hostOf(entry));
  }

  /**
   * Validates the current series, and adds or refuses it. A protobuf error inside the series is cleared,
   * because the series' length still locates the next one.
   * @returns whether the series is valid.
   */
  addNewSeries(): boolean {
    const { reader, labels } = this;
    const { bytes, problem } = reader;
    this.budget.charge(this.#samples === 0 ? 1 : 0, Math.min(labels.size, SAMPLE_KEY_BYTES_MAX));
    if (problem !== undefined) {
      reader.problem = undefined;
      return this.#refuse(() => {
        const shown = labels.end === 0 ? '' : ` ${preview(describeLabels(bytes, labels), 300)}`;
        return malformedFault(`series ${this.#seriesNumber}${shown}`, problem);
      });
    }
    const key = plainKeyOf(bytes, labels) ?? generalKeyOf(bytes, labels);
    if (typeof key !== 'string') return this.#refuse(key);
    const hostId = hostOfSeries((name) => labels.get(bytes, name));
    // A key with the reserved label is not cached, so that each request with it is marked.
    if (isPartKey(key)) this.#hasParts = true;
    else if (this.#hasFingerprint) this.cache.add(this.fingerprint.lanes, key, hostId);
    return this.#add(key, hostId);
  }

  /** Records and clears a protobuf error outside a series. @returns whether there was one. */
  takeProblem(subject: string): boolean {
    const { problem } = this.reader;
    if (problem === undefined) return false;
    this.reader.problem = undefined;
    this.#samples = 0;
    this.#earlierHistograms = this.#histograms;
    this.#refuse(() => malformedFault(subject, problem));
    return true;
  }

  finish(): SampleRequest {
    this.takeProblem(
      this.#seriesNumber === 0 ? 'the request' : `the request after series ${this.#seriesNumber}`,
    );
    const histograms = this.histogramFields.writer.finish();
    return {
      batch: this.#batch,
      metadata: this.metadata,
      invalid: this.#invalid,
      exemplars: this.#exemplars,
      ...(histograms && { histograms }),
      ...(this.#hasParts && { hasParts: true }),
    };
  }

  #add(key: string, hostId: string): true {
    if (this.#histograms > this.#earlierHistograms) this.histogramFields.write(hostId, key);
    if (this.#samples === 0) return true;
    const { view } = this.reader;
    const host = this.#batch.of(hostId);
    for (let i = 0; i < this.#samples; i++) {
      const at = this.#valueOffsets[i] as number;
      const value = at < 0 ? 0 : view.getFloat64(at, true);
      const isStale = Number.isNaN(value) && isStaleAt(view, at);
      host.add(key, this.#timesMs[i] as number, value, isStale);
    }
    return true;
  }

  #refuse(refusal: Refusal): false {
    this.#invalid ??= { count: 0, first: refusal(), arrival: this.#batch.size };
    this.#invalid.count += this.#samples;
    const histograms = this.#histograms - this.#earlierHistograms;
    if (histograms > 0) this.histogramFields.writer.refuseSeries(histograms, this.#invalid.first);
    this.histogramFields.clear();
    return false;
  }
}

function isUsualSample(view: DataView, at: number): boolean {
  const { timestamp, bytes } = USUAL_SAMPLE;
  return (
    view.getUint16(at) === (((bytes - 1) << 8) | VALUE) &&
    view.getUint8(at + timestamp - 1) === TIMESTAMP &&
    (~view.getInt32(at + timestamp) & 0x80808080) === 0 &&
    (view.getUint16(at + timestamp + 4) & 0x8080) === 0x8000
  );
}

function sixByteVarint(view: DataView, at: number): number {
  const low = withoutContinuationBits(view.getInt32(at, true));
  return withoutContinuationBits(view.getUint16(at + 4, true)) * 2 ** 28 + low;
}

function withoutContinuationBits(word: number): number {
  return (
    (word & 0x7f) | ((word >> 1) & (0x7f << 7)) | ((word >> 2) & (0x7f << 14)) | ((word >> 3) & (0x7f << 21))
  );
}

function malformedFault(subject: string, problem: string): Fault {
  return new Fault('invalid_argument', `${subject} is not valid protobuf: ${problem}`, {
    reason: 'malformed_protobuf',
  });
}
