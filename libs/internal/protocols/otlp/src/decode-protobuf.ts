/** Decodes the protobuf encoding of an export request. */
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import { Fault } from '@ringwatch/kernel';
import { OTLP_LIMITS, tooDeep, tooManyFields } from './limits.ts';
import {
  isMessage,
  MESSAGES,
  type ExportRequest,
  type Field,
  type MessageName,
  type Scalar,
} from './messages.ts';

type Message = Record<string, unknown>;

const SCALARS: Readonly<Record<Scalar, readonly [WireType, (reader: BinaryReader) => unknown]>> = {
  string: [WireType.LengthDelimited, (reader) => reader.string(true)],
  bytes: [WireType.LengthDelimited, (reader) => Buffer.from(reader.bytes()).toString('base64')],
  bool: [WireType.Varint, (reader) => reader.bool()],
  uint32: [WireType.Varint, (reader) => reader.uint32()],
  sint32: [WireType.Varint, (reader) => reader.sint32()],
  temporality: [WireType.Varint, (reader) => reader.int32()],
  int64: [WireType.Varint, (reader) => BigInt(reader.int64())],
  uint64: [WireType.Varint, (reader) => BigInt(reader.uint64())],
  double: [WireType.Bit64, (reader) => reader.double()],
  fixed64: [WireType.Bit64, (reader) => BigInt(reader.fixed64())],
  sfixed64: [WireType.Bit64, (reader) => BigInt(reader.sfixed64())],
};

/**
 * @param input the message, or a reader at its start, which is what the gRPC listener passes.
 * @throws {Fault} `invalid_argument`: `malformed_protobuf`, `too_deep`, `too_many_items`.
 */
export function decodeProtobuf(input: Uint8Array | BinaryReader): ExportRequest {
  const reader = input instanceof Uint8Array ? new BinaryReader(input) : input;
  try {
    return new Decoder(reader).message('ExportRequest', reader.len, {}, 1);
  } catch (error) {
    if (error instanceof Fault) throw error;
    const offset = Math.min(reader.pos, reader.len);
    const detail = `the OTLP request is not valid protobuf at byte ${offset}: ${(error as Error).message}`;
    throw new Fault('invalid_argument', detail, { reason: 'malformed_protobuf', cause: error });
  }
}

class Decoder {
  #items = 0;

  constructor(private readonly reader: BinaryReader) {}

  /** Reads fields into `message` up to the offset `end`. */
  message(type: MessageName, end: number, message: Message, depth: number): Message {
    if (depth > OTLP_LIMITS.depthMax) throw tooDeep();
    const { reader } = this;
    const fields = MESSAGES[type];
    while (reader.pos < end) {
      this.#countItem();
      const [number, wireType] = reader.tag();
      const field = fields[number];
      if (field === undefined || isSkipped(field, wireType)) reader.skip(wireType, number);
      else this.#field(field, wireType, message, depth);
      if (field?.[2] === 'oneof') clearAlternatives(message, fields, field);
    }
    if (reader.pos > end) throw new Error(`a field extends past the end of its ${type} message`);
    return message;
  }

  #field([name, type, rule]: Field, wireType: WireType, message: Message, depth: number): void {
    const list = rule === 'repeated' ? ((message[name] ??= []) as unknown[]) : undefined;
    let value: unknown;
    if (isMessage(type)) {
      checkWireType(name, wireType, WireType.LengthDelimited);
      // Protobuf merges the occurrences of a message field that is not repeated.
      const target = list === undefined ? ((message[name] ?? {}) as Message) : {};
      value = this.message(type, this.#end(name), target, depth + 1);
    } else {
      const [expected, read] = SCALARS[type];
      if (list !== undefined && wireType === WireType.LengthDelimited) return this.#packed(name, list, read);
      checkWireType(name, wireType, expected);
      value = read(this.reader);
    }
    if (list === undefined) message[name] = value;
    else list.push(value);
  }

  #packed(name: string, list: unknown[], read: (reader: BinaryReader) => unknown): void {
    const end = this.#end(name);
    while (this.reader.pos < end) {
      this.#countItem();
      list.push(read(this.reader));
    }
    if (this.reader.pos > end) throw new Error(`the last element of ${name} is incomplete`);
  }

  /** Reads a length, and returns the offset at which the field ends. */
  #end(name: string): number {
    const end = this.reader.uint32() + this.reader.pos;
    if (end > this.reader.len) throw new Error(`${name} extends past the end of the request`);
    return end;
  }

  #countItem(): void {
    if (++this.#items > OTLP_LIMITS.itemsMax) throw tooManyFields();
  }
}

function isSkipped([, type, rule]: Field, wireType: WireType): boolean {
  return rule === 'lenient' && !isMessage(type) && SCALARS[type][0] !== wireType;
}

function checkWireType(name: string, actual: WireType, expected: WireType): void {
  if (actual !== expected) throw new Error(`${name} has wire type ${actual}, expected ${expected}`);
}

/** The last member of a `oneof` on the wire wins. */
function clearAlternatives(message: Message, fields: Readonly<Record<number, Field>>, winner: Field): void {
  for (const field of Object.values(fields))
    if (field !== winner && field[2] === 'oneof' && field[0] in message) message[field[0]] = undefined;
}
