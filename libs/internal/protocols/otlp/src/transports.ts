/** Binds the decoders to OTLP/HTTP and OTLP/gRPC. */
import { Fault } from '@ringwatch/kernel';
import { decodeJson } from './decode-json.ts';
import { decodeProtobuf } from './decode-protobuf.ts';
import { OTLP_LIMITS } from './limits.ts';
import type { ExportRequest } from './messages.ts';
import { encodeResponse, encodeStatus, type ExportResponse, type Status } from './response.ts';

/** A response has the encoding of its request. */
export interface Encoding {
  readonly mediaType: string;
  readonly decode: (bytes: Uint8Array) => ExportRequest;
  readonly encode: (response: ExportResponse) => Buffer;
  readonly encodeStatus: (status: Status) => Buffer;
}

function encodeJson(message: object): Buffer {
  return Buffer.from(JSON.stringify(message));
}

const ENCODINGS: readonly Encoding[] = [
  { mediaType: 'application/x-protobuf', decode: decodeProtobuf, encode: encodeResponse, encodeStatus },
  { mediaType: 'application/json', decode: decodeJson, encode: encodeJson, encodeStatus: encodeJson },
];

/** @throws {Fault} `invalid_argument`, reason `unsupported_media_type`. */
export function encodingOf(contentType = ''): Encoding {
  const given = contentType.split(';', 1)[0]?.trim().toLowerCase() ?? '';
  const encoding = ENCODINGS.find(({ mediaType }) => mediaType === given);
  if (encoding !== undefined) return encoding;
  const remedy = `send ${ENCODINGS.map(({ mediaType }) => mediaType).join(' or ')}`;
  const detail = `OTLP does not support the Content-Type ${JSON.stringify(given.slice(0, 60))}; ${remedy}`;
  throw new Fault('invalid_argument', detail, { reason: 'unsupported_media_type' });
}

export const METRICS_SERVICE = 'opentelemetry.proto.collector.metrics.v1.MetricsService';

function clientOnly(): never {
  throw new Fault('unimplemented', 'this definition of the OTLP service supports only servers');
}

/** The service in the format of `@grpc/proto-loader`, with its own size limits. */
export const otlpDefinition = (inflatedBytesMax: number) => ({
  [METRICS_SERVICE]: {
    Export: {
      path: `/${METRICS_SERVICE}/Export`,
      receiveLimits: { bodyBytesMax: Math.min(OTLP_LIMITS.bodyBytesMax, inflatedBytesMax), inflatedBytesMax },
      requestStream: false,
      responseStream: false,
      requestDeserialize: decodeProtobuf,
      responseSerialize: (response: unknown): Buffer => encodeResponse(response as ExportResponse),
      requestSerialize: clientOnly,
      responseDeserialize: clientOnly,
    },
  },
});
