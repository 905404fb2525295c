/**
 * The part of the D-Bus wire format that a read-only client needs: method calls with string arguments, and
 * their replies. See "Message Protocol" in the D-Bus specification.
 */
import { Fault } from '@ringwatch/kernel';

/** The reply to `ListUnits` has about 200 bytes per unit. */
export const MESSAGE_BYTES_MAX = 16 * 1024 * 1024;
/** The fixed header, which ends with the length of the header fields. */
export const HEADER_BYTES = 16;
/** Maximum nesting of arrays, structs and variants. */
const DEPTH_MAX = 16;
const LITTLE_ENDIAN = 0x6c;
const PROTOCOL_VERSION = 1;
const MESSAGE_TYPE = { call: 1, reply: 2, error: 3 } as const;
const FIELD = {
  path: 1,
  interface: 2,
  member: 3,
  errorName: 4,
  replySerial: 5,
  destination: 6,
  signature: 8,
} as const;

export interface MethodCall {
  readonly destination: string;
  readonly path: string;
  readonly interface: string;
  readonly member: string;
  readonly args?: readonly string[];
}

/** Arrays and structs are both arrays, and a variant is its content. */
export type BusValue = string | number | boolean | readonly BusValue[];

export interface Reply {
  /** The serial number of the call. */
  readonly serial: number;
  /** The name of the error, if the call failed. */
  readonly error: string | undefined;
  readonly body: readonly BusValue[];
}

export function encodeCall(call: MethodCall, serial: number): Buffer {
  const { args = [] } = call;
  const texts = [call.path, call.interface, call.member, call.destination, ...args];
  // A text needs less than 32 bytes for its padding, type, length and terminator.
  const capacity = texts.reduce((sum, text) => sum + Buffer.byteLength(text) + 32, 2 * HEADER_BYTES);
  const bytes = Buffer.alloc(capacity);
  let offset = HEADER_BYTES;
  const writeString = (text: string): void => {
    offset = align(offset, 4);
    const length = bytes.write(text, offset + 4);
    bytes.writeUInt32LE(length, offset);
    offset += 4 + length + 1;
  };
  const writeSignature = (signature: string): void => {
    bytes[offset] = bytes.write(signature, offset + 1);
    offset += 1 + signature.length + 1;
  };
  const beginField = (code: number, type: string): void => {
    offset = align(offset, 8);
    bytes[offset] = code;
    offset++;
    writeSignature(type);
  };
  for (const name of ['path', 'interface', 'member', 'destination'] as const) {
    beginField(FIELD[name], name === 'path' ? 'o' : 's');
    writeString(call[name]);
  }
  beginField(FIELD.signature, 'g');
  writeSignature('s'.repeat(args.length));
  bytes.writeUInt32LE(offset - HEADER_BYTES, 12);
  const bodyOffset = align(offset, 8);
  offset = bodyOffset;
  for (const arg of args) writeString(arg);
  bytes.set([LITTLE_ENDIAN, MESSAGE_TYPE.call, 0, PROTOCOL_VERSION]);
  bytes.writeUInt32LE(offset - bodyOffset, 4);
  bytes.writeUInt32LE(serial, 8);
  return bytes.subarray(0, offset);
}

/**
 * Returns the size of the message that starts with `header`, which has at least {@link HEADER_BYTES}.
 * @throws {Fault} if it exceeds {@link MESSAGE_BYTES_MAX}.
 */
export function measureMessage(header: Buffer): number {
  const size = align(HEADER_BYTES + readUint32(header, 12), 8) + readUint32(header, 4);
  if (size > MESSAGE_BYTES_MAX) throw invalidMessage(`it has ${size} bytes (limit ${MESSAGE_BYTES_MAX})`);
  return size;
}

/** Returns undefined for a message that is not a reply, such as a signal. @throws {Fault} */
export function decodeReply(message: Buffer): Reply | undefined {
  if (message[1] !== MESSAGE_TYPE.reply && message[1] !== MESSAGE_TYPE.error) return undefined;
  const reader = new Reader(message, 12);
  const fields = new Map(reader.read('a(yv)', 0) as readonly (readonly [number, BusValue])[]);
  // The body is aligned like a struct.
  const body = reader.readStruct(String(fields.get(FIELD.signature) ?? ''), 0);
  const error = message[1] === MESSAGE_TYPE.error ? String(fields.get(FIELD.errorName)) : undefined;
  return { serial: Number(fields.get(FIELD.replySerial)), error, body };
}

class Reader {
  readonly #message: Buffer;
  #offset: number;
  /** An array repeats the signature of its structs. */
  readonly #typesBySignature = new Map<string, readonly string[]>();

  constructor(message: Buffer, offset: number) {
    this.#message = message;
    this.#offset = offset;
  }

  read(type: string, depth: number): BusValue {
    if (depth > DEPTH_MAX) throw invalidMessage(`its values are nested more than ${DEPTH_MAX} deep`);
    switch (type[0] ?? '') {
      case 's':
      case 'o':
        return this.#readText(this.#readUint32());
      case 'u':
        return this.#readUint32();
      case 'b':
        return this.#readUint32() !== 0;
      case 'y':
        return this.#readByte();
      case 'g':
        return this.#readText(this.#readByte());
      case 'v':
        return this.read(this.#readText(this.#readByte()), depth + 1);
      case 'a':
        return this.#readArray(type.slice(1), depth + 1);
      case '(':
        return this.readStruct(type.slice(1, -1), depth + 1);
      default:
        throw invalidMessage(`the type ${JSON.stringify(type)} is not supported`);
    }
  }

  readStruct(signature: string, depth: number): BusValue[] {
    const types = this.#typesBySignature.getOrInsertComputed(signature, () => splitSignature(signature));
    this.#consume(0, 8);
    return types.map((type) => this.read(type, depth));
  }

  #readArray(type: string, depth: number): BusValue[] {
    const length = this.#readUint32();
    const end = this.#consume(0, type.startsWith('(') ? 8 : 1) + length;
    const items: BusValue[] = [];
    while (this.#offset < end) {
      const start = this.#offset;
      items.push(this.read(type, depth));
      if (this.#offset === start) throw invalidMessage('an array has an empty element');
    }
    return items;
  }

  #readText(length: number): string {
    const start = this.#consume(length + 1, 1);
    return length === 0 ? '' : this.#message.toString('utf8', start, start + length);
  }

  #readByte(): number {
    return this.#message.readUInt8(this.#consume(1, 1));
  }

  #readUint32(): number {
    return readUint32(this.#message, this.#consume(4, 4));
  }

  /** Skips the padding and `length` bytes, and returns the offset of these bytes. */
  #consume(length: number, alignment: number): number {
    const start = align(this.#offset, alignment);
    this.#offset = start + length;
    if (this.#offset > this.#message.length) throw invalidMessage('a value exceeds the message');
    return start;
  }
}

/** Splits a signature into complete types: `sa(uu)` into `s` and `a(uu)`. */
function splitSignature(signature: string): string[] {
  const types: string[] = [];
  let type = '';
  let openStructs = 0;
  for (const code of signature) {
    type += code;
    if (code === '(') openStructs++;
    if (code === ')') openStructs--;
    if (code === 'a' || openStructs > 0) continue;
    types.push(type);
    type = '';
  }
  if (type !== '') throw invalidMessage(`the signature ${JSON.stringify(signature)} is incomplete`);
  return types;
}

/** The first byte of a message states its byte order. */
function readUint32(message: Buffer, offset: number): number {
  return message[0] === LITTLE_ENDIAN ? message.readUInt32LE(offset) : message.readUInt32BE(offset);
}

function align(offset: number, alignment: number): number {
  return Math.ceil(offset / alignment) * alignment;
}

function invalidMessage(reason: string): Fault {
  return new Fault('data_loss', `cannot decode a D-Bus message: ${reason}`);
}
