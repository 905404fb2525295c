/** Decodes the JSON encoding of an export request, which follows protobuf's JSON mapping. */
import { Fault } from '@ringwatch/kernel';
import { decodeText, parseJson, type JsonLimits } from '@ringwatch/kernel/text';
import { OTLP_LIMITS, tooDeep } from './limits.ts';
import {
  isMessage,
  MESSAGES,
  TEMPORALITIES,
  type ExportRequest,
  type Field,
  type MessageName,
  type Scalar,
} from './messages.ts';

const source = 'the OTLP request';
const { depthMax, itemsMax } = OTLP_LIMITS;
/** A repeated message takes two levels of JSON. */
const JSON_LIMITS: JsonLimits = {
  depthMax: 2 * depthMax,
  itemsMax,
  containersMax: itemsMax,
  lengthMax: itemsMax,
};

const UINT64_END = 2n ** 64n;
const INTEGER = /^-?\d{1,20}$/;
const DOUBLE = /^(?:NaN|-?Infinity|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;

/** The description of each type for errors, and a conversion that returns undefined for a wrong value. */
const SCALARS: Readonly<Record<Scalar, readonly [string, (value: unknown) => unknown]>> = {
  string: ['a string', (value) => (typeof value === 'string' ? value.toWellFormed() : undefined)],
  bytes: ['a base64 string', toBase64],
  bool: ['true or false', (value) => (typeof value === 'boolean' ? value : undefined)],
  double: ['a number', toDouble],
  uint32: ['an unsigned 32-bit integer', toUint32],
  sint32: ['a 32-bit integer', toInt32],
  temporality: ['an aggregation temporality', toTemporality],
  int64: ['a 64-bit integer', toInt64],
  sfixed64: ['a 64-bit integer', toInt64],
  uint64: ['an unsigned 64-bit integer', toUint64],
  fixed64: ['an unsigned 64-bit integer', toUint64],
};

/** OTLP prescribes lowerCamelCase names, but the Collector also accepts those of the `.proto` files. */
const FIELDS = new Map(
  Object.entries(MESSAGES).map(([type, fields]) => [
    type,
    Object.values(fields).map((field) => ({
      field,
      protoName: field[0].replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
    })),
  ]),
);

/**
 * @throws {Fault} `invalid_argument`: `malformed_utf8`, `malformed_json`, `too_deep`, `too_many_items`,
 *   `reserved_key`.
 */
export function decodeJson(bytes: Uint8Array): ExportRequest {
  const text = decodeText(bytes, { source, remedy: 'send UTF-8, and declare gzip in Content-Encoding' });
  return toMessage('ExportRequest', parseJson(text, { source, limits: JSON_LIMITS }), '', 1);
}

/** `path` locates the value in errors. */
function toMessage(type: MessageName, json: unknown, path: string, depth: number): Record<string, unknown> {
  if (depth > depthMax) throw tooDeep();
  if (typeof json !== 'object' || json === null || Array.isArray(json)) throw mismatch(path, 'an object');
  const members = json as Readonly<Record<string, unknown>>;
  const message: Record<string, unknown> = {};
  let chosen: string | undefined;
  for (const { field, protoName } of FIELDS.get(type) ?? []) {
    const [name, fieldType, rule] = field;
    const value = members[name] ?? members[protoName] ?? undefined;
    if (value === undefined || isSkipped(field, value)) continue;
    if (rule === 'oneof' && chosen !== undefined) throw mismatch(path, `either ${chosen} or ${name}`);
    if (rule === 'oneof') chosen = name;
    const at = path === '' ? name : `${path}.${name}`;
    if (rule !== 'repeated') message[name] = toValue(fieldType, value, at, depth);
    else if (!Array.isArray(value)) throw mismatch(at, 'an array');
    else message[name] = value.map((element, i) => toValue(fieldType, element, `${at}[${i}]`, depth));
  }
  return message;
}

function isSkipped([, type, rule]: Field, json: unknown): boolean {
  return rule === 'lenient' && !isMessage(type) && SCALARS[type][1](json) === undefined;
}

function toValue(type: Scalar | MessageName, json: unknown, path: string, depth: number): unknown {
  if (isMessage(type)) return toMessage(type, json, path, depth + 1);
  const [description, convert] = SCALARS[type];
  const value = convert(json);
  if (value === undefined) throw mismatch(path, description);
  return value;
}

/** Returns an integer in the range `min` <= value < `end`, which is a JSON number or a decimal string. */
function toInteger(value: unknown, min: bigint, end: bigint): bigint | undefined {
  if (!Number.isInteger(value) && !(typeof value === 'string' && INTEGER.test(value))) return undefined;
  const integer = BigInt(value as number | string);
  return integer >= min && integer < end ? integer : undefined;
}

/** A JSON number near the largest value is rounded up to 2^63 when it is parsed. */
function toInt64(value: unknown): bigint | undefined {
  return value === 2 ** 63 ? 2n ** 63n - 1n : toInteger(value, -(2n ** 63n), 2n ** 63n);
}

function toUint64(value: unknown): bigint | undefined {
  return toInteger(value, 0n, UINT64_END);
}

function toInt32(value: unknown): number | undefined {
  const integer = toInteger(value, -(2n ** 31n), 2n ** 31n);
  return integer === undefined ? undefined : Number(integer);
}

function toUint32(value: unknown): number | undefined {
  const integer = toInteger(value, 0n, 2n ** 32n);
  return integer === undefined ? undefined : Number(integer);
}

function toDouble(value: unknown): number | undefined {
  return typeof value === 'number' || (typeof value === 'string' && DOUBLE.test(value))
    ? Number(value)
    : undefined;
}

function toTemporality(value: unknown): number | undefined {
  const position = TEMPORALITIES.findIndex((name) => value === `AGGREGATION_TEMPORALITY_${name}`);
  return position >= 0 ? position : toUint32(value);
}

function toBase64(value: unknown): string | undefined {
  return typeof value === 'string' ? Buffer.from(value, 'base64').toString('base64') : undefined;
}

function mismatch(path: string, expected: string): Fault {
  return new Fault('invalid_argument', `${source} must have ${expected} at ${path || 'its top level'}`, {
    reason: 'malformed_json',
  });
}
