/** Bounds on the work of decoding. The size of the body is not enough: an empty message takes two bytes. */
import { Fault } from '@ringwatch/kernel';

/** A batch of the OpenTelemetry Collector has 8,192 data points by default. */
export const OTLP_LIMITS = {
  /** An HTTP body or a gRPC message, as received. */
  bodyBytesMax: 16 * 1024 * 1024,
  /** A request after decompression: the default of `--otlp-bytes-max`. */
  inflatedBytesMax: 64 * 1024 * 1024,
  /** Nested messages. A plain attribute has depth 8. */
  depthMax: 32,
  /** Protobuf fields and packed elements, or JSON members and array elements. */
  itemsMax: 4_000_000,
} as const;

export function tooManyFields(): Fault {
  const detail = `the OTLP request has more than ${OTLP_LIMITS.itemsMax} fields; send smaller batches`;
  return new Fault('invalid_argument', detail, { reason: 'too_many_items' });
}

export function tooDeep(): Fault {
  const problem = `the OTLP request has more than ${OTLP_LIMITS.depthMax} levels of nesting`;
  return new Fault('invalid_argument', `${problem}; flatten its attribute values`, { reason: 'too_deep' });
}
