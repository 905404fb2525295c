/** Reads a `prometheus.WriteRequest` (remote_write 1.0). */
import { BYTES, fieldsOf, tagOf, VARINT } from './proto-reader.ts';
import { metricTypeOf, type RequestBuilder } from './request-builder.ts';

const [SERIES, METADATA, V2_SERIES] = [tagOf(1, BYTES), tagOf(3, BYTES), tagOf(5, BYTES)];
const [LABEL, SAMPLE, EXEMPLAR, HISTOGRAM] = [1, 2, 3, 4].map((field) => tagOf(field, BYTES));
const [NAME, VALUE] = [tagOf(1, BYTES), tagOf(2, BYTES)];
const [TYPE, FAMILY, HELP, UNIT] = [tagOf(1, VARINT), tagOf(2, BYTES), tagOf(4, BYTES), tagOf(5, BYTES)];
const REQUEST_FIELDS = fieldsOf(1, 3);
const SERIES_FIELDS = fieldsOf(1, 2, 3, 4);
const LABEL_FIELDS = fieldsOf(1, 2);
const METADATA_FIELDS = fieldsOf(1, 2, 4, 5);

export function readV1(builder: RequestBuilder): void {
  const { reader } = builder;
  while (reader.hasField) {
    const tag = reader.varint();
    if (tag === SERIES || tag === METADATA) {
      const outerEnd = reader.enter();
      if (reader.problem !== undefined) return;
      if (tag === SERIES) readSeries(builder);
      else readMetadata(builder);
      reader.leave(outerEnd);
    } else if (tag === V2_SERIES)
      reader.fail('the Content-Type declares version 1.0, but a 2.0 series begins');
    else reader.skip(tag, REQUEST_FIELDS);
  }
}

function readSeries(builder: RequestBuilder): void {
  const { reader } = builder;
  builder.beginSeries();
  while (reader.hasField) {
    const tag = reader.varint();
    if (tag === LABEL) readLabel(builder);
    else if (tag === SAMPLE) builder.readSample();
    else if (tag === EXEMPLAR || tag === HISTOGRAM) {
      reader.at = reader.fieldEnd();
      if (tag === EXEMPLAR) builder.exemplars++;
      else builder.histograms++;
    } else reader.skip(tag, SERIES_FIELDS);
  }
  builder.endSeries();
}

function readLabel({ reader, labels }: RequestBuilder): void {
  const { bytes, at } = reader;
  // The usual label is shorter than 128 bytes and has its two fields in order.
  const end = at + 1 + (bytes[at] as number);
  if (end <= reader.end && end - at <= 0x80 && end - at >= 5 && bytes[at + 1] === NAME) {
    const nameTo = at + 3 + (bytes[at + 2] as number);
    if (nameTo + 2 <= end && bytes[nameTo] === VALUE && nameTo + 2 + (bytes[nameTo + 1] as number) === end) {
      labels.add(at + 3, nameTo, nameTo + 2, end);
      reader.at = end;
      return;
    }
  }
  const outerEnd = reader.enter();
  let [nameFrom, nameTo, valueFrom, valueTo] = [0, 0, 0, 0];
  while (reader.hasField) {
    const tag = reader.varint();
    if (tag === NAME || tag === VALUE) {
      const to = reader.fieldEnd();
      if (tag === NAME) [nameFrom, nameTo] = [reader.at, to];
      else [valueFrom, valueTo] = [reader.at, to];
      reader.at = to;
    } else reader.skip(tag, LABEL_FIELDS);
  }
  reader.leave(outerEnd);
  if (reader.problem === undefined) labels.add(nameFrom, nameTo, valueFrom, valueTo);
}

function readMetadata(builder: RequestBuilder): void {
  const { reader } = builder;
  const item = { name: '', type: metricTypeOf(0), help: '', unit: '' };
  while (reader.hasField) {
    const tag = reader.varint();
    if (tag === TYPE) item.type = metricTypeOf(reader.varint());
    else if (tag === FAMILY) item.name = reader.text();
    else if (tag === HELP) item.help = reader.text();
    else if (tag === UNIT) item.unit = reader.text();
    else reader.skip(tag, METADATA_FIELDS);
  }
  builder.budget.charge(1, 0);
  if (!builder.takeProblem('a metadata entry')) builder.metadata.push(item);
}
