/** The protobuf fields that all messages of remote read share. prompb/remote.proto defines the messages. */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { Fault } from '@ringwatch/kernel';
import { compareText, type Labels } from '@ringwatch/promql';
import { BYTES, fieldsOf, tagOf, type ProtoReader } from '@ringwatch/remote-write';

/** The tag and the length that precede a nested message. */
export function encodeFieldHeader(field: number, bytes: number): Uint8Array {
  return new BinaryWriter().tag(field, WireType.LengthDelimited).uint32(bytes).finish();
}

/** The start of a series' message in both types of response. */
export function encodeLabelFields(labels: Labels): Uint8Array {
  const writer = new BinaryWriter();
  for (const name of Object.keys(labels).sort(compareText)) {
    writer.tag(1, WireType.LengthDelimited).fork();
    writer.tag(1, WireType.LengthDelimited).string(name);
    writer.tag(2, WireType.LengthDelimited).string(labels[name] as string);
    writer.join();
  }
  return writer.finish();
}

/** Calls `readField` with each tag of the nested message at the cursor. */
export function readNested(reader: ProtoReader, readField: (tag: number) => void): void {
  const outerEnd = reader.enter();
  while (reader.hasField) readField(reader.varint());
  reader.leave(outerEnd);
}

export function readBytes(reader: ProtoReader): Buffer {
  const outerEnd = reader.enter();
  const bytes = reader.bytes.subarray(reader.at, reader.end);
  reader.leave(outerEnd);
  return bytes;
}

export function readLabel(reader: ProtoReader, labels: Map<string, string>): void {
  let name = '';
  let value = '';
  readNested(reader, (tag) => {
    if (tag === tagOf(1, BYTES)) name = reader.text();
    else if (tag === tagOf(2, BYTES)) value = reader.text();
    else reader.skip(tag, fieldsOf(1, 2));
  });
  labels.set(name, value);
}

/** Yields the messages in field 1: the results of a response, or the series of a result or a frame. */
export function* readItems(reader: ProtoReader): Generator<Buffer> {
  while (reader.hasField) {
    const tag = reader.varint();
    if (tag === tagOf(1, BYTES)) yield readBytes(reader);
    else reader.skip(tag, fieldsOf(1));
  }
  checkResponse(reader);
}

export function checkResponse({ problem }: ProtoReader): void {
  if (problem !== undefined) throw corruptResponse(problem);
}

export function corruptResponse(problem: string): Fault {
  return new Fault('data_loss', `cannot decode the remote read response: ${problem}; see Prometheus' log`);
}
