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

/** The bytes from the first label field of a series to the end of its last. */
const labelRange = new Int32Array(2);

/** The labels are parsed only if the cache does not know their bytes. */
function readSeries(builder: RequestBuilder): void {
  const { reader } = builder;
  builder.beginSeries();
  let from = -1;
  let to = -1;
  while (reader.hasField) {
    const start = reader.at;
    const tag = reader.varint();
    if (tag === SAMPLE) builder.readSample();
    else if (tag === LABEL) {
      if (from < 0) from = start;
      reader.at = reader.fieldEnd();
      reader.skipShortFields(tag);
      to = reader.at;
    } else if (tag === HISTOGRAM) builder.skipHistogram(tag, start);
    else if (tag === EXEMPLAR) builder.skipExemplar();
    else reader.skip(tag, SERIES_FIELDS);
  }
  labelRange[0] = from;
  labelRange[1] = to;
  if (builder.addKnownSeries(labelRange, 2)) return;
  const { problem } = reader;
  reader.problem = undefined;
  for (reader.at = from; reader.at < to && reader.hasField;) {
    const tag = reader.varint();
    if (tag === LABEL) readLabel(builder);
    else reader.skip(tag, 0);
  }
  reader.problem ??= problem;
  builder.addNewSeries();
}

function readLabel({ reader, labels }: RequestBuilder): void {
  const outerEnd = reader.enter();
  let nameFrom = 0;
  let nameTo = 0;
  let valueFrom = 0;
  let valueTo = 0;
  while (reader.hasField) {
    const tag = reader.varint();
    if (tag === NAME) {
      nameTo = reader.fieldEnd();
      nameFrom = reader.at;
      reader.at = nameTo;
    } else if (tag === VALUE) {
      valueTo = reader.fieldEnd();
      valueFrom = reader.at;
      reader.at = valueTo;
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
