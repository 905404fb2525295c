/** Encodes results as the JSON of the Prometheus HTTP API, in pieces that fit a gRPC message. */
import {
  formatDecimal,
  formatSampleValue,
  type Labels,
  type QueryValue,
  type Series,
} from '@ringwatch/promql';
import { derivedOf, intern } from '@ringwatch/promql/internal';
import type { Steps } from '@ringwatch/series-index';
import { pointText } from '@ringwatch/top-k';
import { floatsOf } from '../../model/float-samples.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { formatHistogramSample } from './histogram-json.ts';
import { PieceBuffer } from './piece-buffer.ts';
import { formatValues } from './sample-text.ts';

/** The work that encoding one sample counts as. */
const SAMPLE_WORK = 10;
const SAMPLES_PER_STEP = 4_096;
const ITEMS_PER_STEP = 256;

export class JsonWriter {
  readonly #buffer = new PieceBuffer((bytes) => this.context.checkMemory(bytes));

  constructor(private readonly context: QueryContext) {}

  /** @throws {Fault} when the result passes the query's memory limit. */
  write(text: string): void {
    this.#buffer.writeText(text);
  }

  /** @param items all strings, or all label sets. */
  async writeList(items: readonly unknown[]): Promise<void> {
    this.write('[');
    for (let from = 0; from < items.length; from += ITEMS_PER_STEP) {
      const some = items.slice(from, from + ITEMS_PER_STEP);
      const text =
        typeof some[0] === 'string'
          ? JSON.stringify(some).slice(1, -1)
          : (some as Labels[]).map(labelsJson).join(',');
      this.write(from === 0 ? text : `,${text}`);
      await this.context.checkpoint(some.length * SAMPLE_WORK);
    }
    this.write(']');
  }

  async writeValue(value: QueryValue, stats?: object): Promise<void> {
    this.write(`{"resultType":"${value.type}","result":`);
    if (value.type === 'string') this.write(`[${value.timestamp / 1_000},${JSON.stringify(value.value)}]`);
    else if (value.type === 'scalar')
      this.write(`[${value.timestamp / 1_000},"${formatDecimal(value.value)}"]`);
    else
      await this.context.run(
        value.type === 'vector' ? this.#vector(value.series) : this.#matrix(value.series),
      );
    if (stats !== undefined) this.write(`,"stats":${JSON.stringify(stats)}`);
    this.write('}');
  }

  finish(): Uint8Array[] {
    return this.#buffer.finish();
  }

  *#vector(all: readonly Series[]): Steps<void> {
    const prefix = `,"value":[${(all[0]?.timestamps[0] ?? 0) / 1_000},"`;
    this.write('[');
    for (let from = 0; from < all.length; from += ITEMS_PER_STEP) {
      const some = all.slice(from, from + ITEMS_PER_STEP);
      const texts = formatValues(some.map(({ values }) => values[0] as number));
      let work = 0;
      some.forEach(({ labels, timestamps, histograms }, i) => {
        const opening = from + i === 0 ? '{"metric":' : ',{"metric":';
        const histogram = histograms?.[0];
        const sample =
          histogram === undefined
            ? `${prefix}${texts[i]}"]`
            : `,"histogram":${formatHistogramSample(timestamps[0] as number, histogram)}`;
        const text = `${opening}${labelsJson(labels)}${sample}}`;
        this.write(text);
        work += 2 * SAMPLE_WORK + (text.length >> 4);
      });
      yield work;
    }
    this.write(']');
  }

  *#matrix(all: readonly Series[]): Steps<void> {
    this.write('[');
    for (const [i, series] of all.entries()) {
      const labels = labelsJson(series.labels);
      const floats = series.histograms === undefined ? series : floatsOf(series);
      const hasHistograms = floats.values.length < series.values.length;
      const hasValues = !hasHistograms || floats.values.length > 0;
      this.write(`${i === 0 ? '' : ','}{"metric":${labels}${hasValues ? ',"values":[' : ''}`);
      for (let from = 0; from < floats.values.length; from += SAMPLES_PER_STEP) {
        const timestamps = floats.timestamps.subarray(from, from + SAMPLES_PER_STEP);
        const values = floats.values.subarray(from, from + SAMPLES_PER_STEP);
        const points = pointText(timestamps, values, formatSampleValue);
        // The first pair needs no comma.
        this.#buffer.writeBytes(from === 0 ? points.subarray(1) : points);
        yield (1 + values.length) * SAMPLE_WORK + (labels.length >> 4);
      }
      if (hasValues) this.write(']');
      if (hasHistograms) yield* this.#histograms(series);
      this.write('}');
    }
    this.write(']');
  }

  *#histograms({ timestamps, histograms = [] }: Series): Steps<void> {
    let opening = ',"histograms":[';
    for (const [row, histogram] of histograms.entries()) {
      if (histogram === undefined) continue;
      const text = formatHistogramSample(timestamps[row] as number, histogram);
      this.write(opening + text);
      opening = ',';
      yield SAMPLE_WORK + text.length;
    }
    this.write(']');
  }
}

/** Prometheus writes labels in the order of their names. */
function labelsJson(labels: Labels): string {
  const derived = derivedOf(labels);
  if (derived?.json !== undefined) return derived.json;
  const pairs = Object.keys(labels)
    .sort()
    .map((name) => `${JSON.stringify(name)}:${JSON.stringify(labels[name])}`);
  const json = `{${pairs.join(',')}}`;
  if (derived !== undefined) derived.json = intern(json);
  return json;
}
