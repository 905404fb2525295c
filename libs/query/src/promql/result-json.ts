/** Encodes results as the JSON of the Prometheus HTTP API, in pieces that fit a gRPC message. */
import { formatDecimal, formatSampleValue, type Labels, type QueryValue } from '@ringwatch/promql';
import { derivedOf } from '@ringwatch/promql/internal';
import type { QueryContext } from '../query-context.ts';

/** A piece has at most three bytes per character. */
const PIECE_CHARS = 256 * 1024;
/** The work that encoding one sample counts as. */
const SAMPLE_WORK = 10;
const SAMPLES_PER_STEP = 4_096;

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

  async writeList(items: readonly unknown[]): Promise<void> {
    this.write('[');
    for (const [i, item] of items.entries()) {
      this.write(
        (i === 0 ? '' : ',') + (typeof item === 'string' ? JSON.stringify(item) : labelsJson(item as Labels)),
      );
      if (i % 64 === 0) await this.context.checkpoint(64 * SAMPLE_WORK);
    }
    this.write(']');
  }

  async writeValue(value: QueryValue): Promise<void> {
    this.write(`{"resultType":"${value.type}","result":`);
    if (value.type === 'string') this.write(`[${value.timestamp / 1_000},${JSON.stringify(value.value)}]`);
    else if (value.type === 'scalar')
      this.write(`[${value.timestamp / 1_000},"${formatDecimal(value.value)}"]`);
    else await this.#writeSeries(value);
    this.write('}');
  }

  finish(): Uint8Array[] {
    this.#flush();
    return this.#pieces;
  }

  async #writeSeries({ type, series }: Extract<QueryValue, { series: unknown }>): Promise<void> {
    // Series mostly share their timestamps, and formatting a number is the main cost.
    const [times, prefixes] = [[] as number[], [] as string[]];
    let work = 0;
    const field = type === 'vector' ? '"value":' : '"values":[';
    this.write('[');
    for (const [i, { labels, timestamps, values }] of series.entries()) {
      let text = `${i === 0 ? '' : ','}{"metric":${labelsJson(labels)},${field}`;
      for (let row = 0; row < values.length; row++) {
        const time = timestamps[row] as number;
        if (times[row] !== time)
          [times[row], prefixes[row]] = [time, `${row === 0 ? '' : ','}[${time / 1_000},"`];
        text += `${prefixes[row]}${formatSampleValue(values[row] as number)}"]`;
        if ((row + 1) % SAMPLES_PER_STEP !== 0) continue;
        this.write(text);
        text = '';
        await this.context.checkpoint(SAMPLES_PER_STEP * SAMPLE_WORK);
      }
      this.write(type === 'vector' ? `${text}}` : `${text}]}`);
      work += (1 + (values.length % SAMPLES_PER_STEP)) * SAMPLE_WORK + (text.length >> 4);
      if (work < SAMPLES_PER_STEP * SAMPLE_WORK) continue;
      await this.context.checkpoint(work);
      work = 0;
    }
    this.write(']');
  }

  #flush(): void {
    const bytes = encoder.encode(this.#text);
    this.#text = '';
    this.context.checkMemory((this.#bytes += bytes.length));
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
  if (derived !== undefined) derived.json = json;
  return json;
}
