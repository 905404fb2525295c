/** Encodes results as the JSON of the Prometheus HTTP API, in pieces that fit a gRPC message. */
import { formatDecimal, type Labels, type QueryValue, type Series } from '@ringwatch/promql';
import { derivedOf, intern } from '@ringwatch/promql/internal';
import type { Steps } from '@ringwatch/series-index';
import type { QueryContext } from '../query-context.ts';
import { formatPoints, formatValues } from './sample-text.ts';

/** A piece has at most three bytes per character. */
const PIECE_CHARS = 256 * 1024;
/** The work that encoding one sample counts as. */
const SAMPLE_WORK = 10;
const SAMPLES_PER_STEP = 4_096;
const ITEMS_PER_STEP = 256;

const encoder = new TextEncoder();

export class JsonWriter {
  readonly #pieces: Uint8Array[] = [];

  #text = '';
  #bytes = 0;

  constructor(private readonly context: QueryContext) {}

  /** @throws {Fault} when the result passes the query's memory limit. */
  write(text: string): void {
    this.#text += text;
    if (this.#text.length >= PIECE_CHARS) this.#flush();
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

  async writeValue(value: QueryValue): Promise<void> {
    this.write(`{"resultType":"${value.type}","result":`);
    if (value.type === 'string') this.write(`[${value.timestamp / 1_000},${JSON.stringify(value.value)}]`);
    else if (value.type === 'scalar')
      this.write(`[${value.timestamp / 1_000},"${formatDecimal(value.value)}"]`);
    else
      await this.context.run(
        value.type === 'vector' ? this.#vector(value.series) : this.#matrix(value.series),
      );
    this.write('}');
  }

  finish(): Uint8Array[] {
    this.#flush();
    return this.#pieces;
  }

  *#vector(all: readonly Series[]): Steps<void> {
    const prefix = `,"value":[${(all[0]?.timestamps[0] ?? 0) / 1_000},"`;
    this.write('[');
    for (let from = 0; from < all.length; from += ITEMS_PER_STEP) {
      const some = all.slice(from, from + ITEMS_PER_STEP);
      const texts = formatValues(
        some.map(({ values }) => values[0] as number),
        0,
        some.length,
      );
      let work = 0;
      some.forEach(({ labels }, i) => {
        const opening = from + i === 0 ? '{"metric":' : ',{"metric":';
        const text = `${opening}${labelsJson(labels)}${prefix}${texts[i]}"]}`;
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
      const rows = series.values.length;
      const labels = labelsJson(series.labels);
      this.write(`${i === 0 ? '' : ','}{"metric":${labels},"values":[`);
      for (let from = 0; from < rows; from += SAMPLES_PER_STEP) {
        const to = Math.min(rows, from + SAMPLES_PER_STEP);
        this.write(formatPoints(series, from, to));
        yield (1 + to - from) * SAMPLE_WORK + (labels.length >> 4);
      }
      this.write(rows === 0 ? ']}' : '"]]}');
    }
    this.write(']');
  }

  #flush(): void {
    const bytes = encoder.encode(this.#text);
    this.#text = '';
    this.#bytes += bytes.length;
    this.context.checkMemory(this.#bytes);
    for (let at = 0; at < bytes.length; at += 4 * PIECE_CHARS)
      this.#pieces.push(bytes.length <= 4 * PIECE_CHARS ? bytes : bytes.slice(at, at + 4 * PIECE_CHARS));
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
