/** Builds export requests in both encodings for the specs. */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import type { SampleRequest } from '@ringwatch/samples';
import {
  isMessage,
  MESSAGES,
  type AnyValue,
  type ExportRequest,
  type KeyValue,
  type MessageName,
  type Metric,
  type Scalar,
} from './messages.ts';

export const DELTA = 1;
export const CUMULATIVE = 2;

export function attributesOf(values: Readonly<Record<string, string | AnyValue>>): KeyValue[] {
  return Object.entries(values).map(([key, value]) => ({
    key,
    value: typeof value === 'string' ? { stringValue: value } : value,
  }));
}

export function requestOf(metrics: readonly Metric[], resource: Record<string, string> = {}): ExportRequest {
  return {
    resourceMetrics: [{ resource: { attributes: attributesOf(resource) }, scopeMetrics: [{ metrics }] }],
  };
}

/** One line per sample, and per cell of a histogram: the key, the value and the timestamp. */
export function linesOf({ batch, histograms }: SampleRequest): string[] {
  return [...batch.hosts, ...(histograms?.batch.hosts ?? [])].flatMap((host) =>
    host.keys.map((key, i) => `${key} ${host.isStaleAt(i) ? 'stale' : host.values[i]} ${host.timesMs[i]}`),
  );
}

export function toJson(request: unknown): Buffer {
  const isText = (value: unknown): boolean =>
    typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value));
  return Buffer.from(JSON.stringify(request, (_, value: unknown) => (isText(value) ? String(value) : value)));
}

/** Writes repeated numbers packed, unless `isPacked` is false. */
export function toProtobuf(request: ExportRequest, isPacked = true): Uint8Array {
  const writer = new BinaryWriter();
  const write = (type: MessageName, message: object): void => {
    for (const [number, [name, fieldType, rule]] of Object.entries(MESSAGES[type])) {
      const values = [(message as Record<string, unknown>)[name] ?? []].flat();
      const delimited = (): BinaryWriter => writer.tag(Number(number), WireType.LengthDelimited).fork();
      if (isMessage(fieldType))
        for (const value of values) {
          delimited();
          write(fieldType, value);
          writer.join();
        }
      else if (rule === 'repeated' && isPacked) {
        delimited();
        for (const value of values) SCALARS[fieldType][1](writer, value as never);
        writer.join();
      } else {
        const [wireType, writeScalar] = SCALARS[fieldType];
        for (const value of values) writeScalar(writer.tag(Number(number), wireType), value as never);
      }
    }
  };
  write('ExportRequest', request);
  return writer.finish();
}

const SCALARS: Record<Scalar, readonly [WireType, (writer: BinaryWriter, value: never) => unknown]> = {
  string: [WireType.LengthDelimited, (writer, value) => writer.string(value)],
  bytes: [WireType.LengthDelimited, (writer, value: string) => writer.bytes(Buffer.from(value, 'base64'))],
  bool: [WireType.Varint, (writer, value) => writer.bool(value)],
  uint32: [WireType.Varint, (writer, value) => writer.uint32(value)],
  sint32: [WireType.Varint, (writer, value) => writer.sint32(value)],
  uint64: [WireType.Varint, (writer, value) => writer.uint64(value)],
  temporality: [WireType.Varint, (writer, value) => writer.int32(value)],
  int64: [WireType.Varint, (writer, value) => writer.int64(value)],
  double: [WireType.Bit64, (writer, value) => writer.double(value)],
  fixed64: [WireType.Bit64, (writer, value) => writer.fixed64(value)],
  sfixed64: [WireType.Bit64, (writer, value) => writer.sfixed64(value)],
};
