/** Reads an `io.prometheus.write.v2.Request` (remote_write 2.0), whose series refer to a table of symbols. */
import { VALUE_FROM, VALUE_TO } from './label-spans.ts';
import { BYTES, fieldsOf, tagOf, VARINT } from './proto-reader.ts';
import { metricTypeOf, type RequestBuilder } from './request-builder.ts';

const [V1_SERIES, SYMBOL, SERIES] = [1, 4, 5].map((field) => tagOf(field, BYTES));
const [REFS, SAMPLE, HISTOGRAM, EXEMPLAR, METADATA] = [1, 2, 3, 4, 5].map((field) => tagOf(field, BYTES));
const UNPACKED_REF = tagOf(1, VARINT);
const [TYPE, HELP_REF, UNIT_REF] = [1, 3, 4].map((field) => tagOf(field, VARINT));
const REQUEST_FIELDS = fieldsOf(4, 5);
const SERIES_FIELDS = fieldsOf(1, 2, 3, 4, 5);
const METADATA_FIELDS = fieldsOf(1, 3, 4);
/** The memory of a symbol, for the request's budget. */
const SYMBOL_BYTES = 16;
/** Many series can refer to one long help text, so each copy is bounded. */
const TEXT_BYTES_MAX = 8 * 1024;
/** The series of these types add suffixes to the name of their family. */
const SUFFIXES: Readonly<Record<string, RegExp>> = {
  histogram: /_(bucket|sum|count)$/,
  gaugehistogram: /_(bucket|gsum|gcount)$/,
  summary: /_(sum|count)$/,
};

export function readV2(builder: RequestBuilder): void {
  const { reader } = builder;
  const series = new SeriesReader(builder, readSymbols(builder));
  // The second pass stops at the same error, if there is one.
  [reader.at, reader.problem] = [0, undefined];
  while (reader.hasField) {
    const tag = reader.varint();
    if (tag === SERIES) {
      const outerEnd = reader.enter();
      if (reader.problem !== undefined) return;
      series.read();
      reader.leave(outerEnd);
    } else if (tag === SYMBOL) reader.at = reader.fieldEnd();
    else if (tag === V1_SERIES) reader.fail('the Content-Type declares version 2.0, but a 1.0 series begins');
    else reader.skip(tag, REQUEST_FIELDS);
  }
}

/** Symbols may follow the series that use them. @returns the start and the end of each. */
function readSymbols({ reader, budget }: RequestBuilder): number[] {
  const bounds: number[] = [];
  while (reader.hasField) {
    const tag = reader.varint();
    if (tag === SYMBOL) {
      const end = reader.fieldEnd();
      if (reader.problem === undefined) bounds.push(reader.at, end);
      reader.at = end;
      budget.charge(0, SYMBOL_BYTES);
    } else reader.skip(tag, 0);
  }
  return bounds;
}

class SeriesReader {
  /** The offsets of the metric names whose metadata was added. */
  readonly #described = new Set<number>();
  /** The label name that waits for its value, or -1. */
  #nameRef = -1;
  #type = 0;
  #helpRef = 0;
  #unitRef = 0;

  constructor(
    private readonly builder: RequestBuilder,
    private readonly symbols: readonly number[],
  ) {}

  read(): void {
    const { builder } = this;
    const { reader } = builder;
    builder.beginSeries();
    this.#nameRef = -1;
    this.#type = this.#helpRef = this.#unitRef = 0;
    while (reader.hasField) {
      const start = reader.at;
      const tag = reader.varint();
      if (tag === REFS) {
        const outerEnd = reader.enter();
        while (reader.hasField) this.#readLabelRef();
        reader.leave(outerEnd);
      } else if (tag === SAMPLE) builder.readSample();
      else if (tag === METADATA) this.#readMetadata();
      else if (tag === UNPACKED_REF) this.#readLabelRef();
      else if (tag === HISTOGRAM) builder.skipHistogram(tag, start);
      else if (tag === EXEMPLAR) builder.skipExemplar();
      else reader.skip(tag, SERIES_FIELDS);
    }
    if (this.#nameRef >= 0) reader.fail('labels_refs has an odd length');
    const { spans, end } = builder.labels;
    const isValid = builder.addKnownSeries(spans, end) || builder.addNewSeries();
    if (isValid && (this.#type !== 0 || this.#helpRef + this.#unitRef > 0)) this.#addMetadata();
  }

  #readRef(): number {
    const { reader } = this.builder;
    const ref = reader.varint();
    if (ref >= 0 && 2 * ref < this.symbols.length) return ref;
    reader.fail(`symbol ${ref} is not among the ${this.symbols.length / 2} symbols`);
    return 0;
  }

  #readLabelRef(): void {
    const { symbols, builder } = this;
    const ref = this.#readRef();
    if (builder.reader.problem !== undefined) return;
    const name = 2 * this.#nameRef;
    this.#nameRef = name < 0 ? ref : -1;
    if (name < 0) return;
    const valueFrom = symbols[2 * ref] as number;
    const valueTo = symbols[2 * ref + 1] as number;
    builder.labels.add(symbols[name] as number, symbols[name + 1] as number, valueFrom, valueTo);
  }

  #readMetadata(): void {
    const { reader } = this.builder;
    const outerEnd = reader.enter();
    while (reader.hasField) {
      const tag = reader.varint();
      if (tag === TYPE) this.#type = reader.varint();
      else if (tag === HELP_REF) this.#helpRef = this.#readRef();
      else if (tag === UNIT_REF) this.#unitRef = this.#readRef();
      else reader.skip(tag, METADATA_FIELDS);
    }
    reader.leave(outerEnd);
  }

  #addMetadata(): void {
    const { reader, labels, metadata } = this.builder;
    const span = labels.find(reader.bytes, '__name__');
    const from = labels.spans[span + VALUE_FROM] as number;
    if (this.#described.has(from)) return;
    this.#described.add(from);
    const type = metricTypeOf(this.#type);
    const seriesName = reader.bytes.toString('utf8', from, labels.spans[span + VALUE_TO]);
    const suffix = SUFFIXES[type];
    const name = suffix === undefined ? seriesName : seriesName.replace(suffix, '');
    metadata.push({ name, type, help: this.#textOf(this.#helpRef), unit: this.#textOf(this.#unitRef) });
  }

  #textOf(ref: number): string {
    if (ref === 0) return '';
    const from = this.symbols[2 * ref] as number;
    const to = Math.min(this.symbols[2 * ref + 1] as number, from + TEXT_BYTES_MAX);
    this.builder.budget.charge(0, to - from);
    return this.builder.reader.bytes.toString('utf8', from, to);
  }
}
