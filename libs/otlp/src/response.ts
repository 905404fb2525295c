/** The `ExportMetricsServiceResponse`, which reports unsupported data as a partial success. */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { Fault } from '@ringwatch/kernel';
import type { SampleRequest, UnsupportedKind } from '@ringwatch/samples';

/** The shape of the JSON encoding. */
export interface ExportResponse {
  readonly partialSuccess?: {
    /** A 64-bit integer, and so a decimal string. */
    readonly rejectedDataPoints: string;
    readonly errorMessage: string;
  };
}

const EXPLANATIONS: Readonly<Record<UnsupportedKind, string>> = {
  native_histogram: 'data points of exponential histograms (use explicit buckets)',
  delta: 'data points with delta temporality (export cumulative temporality)',
  exemplar: 'exemplars (their data points are stored)',
};

interface Stored {
  readonly written: number;
  readonly refused: number;
  readonly firstFault?: Fault | undefined;
}

/**
 * Exemplars are not data points, so they cause only a warning: a message with a count of 0.
 * @throws {Fault} the first fault, if any sample was refused. Senders do not retry it.
 */
export function responseOf(
  { unsupported }: Pick<SampleRequest, 'unsupported'>,
  stored: Stored,
): ExportResponse {
  const parts = Object.entries(unsupported).map(
    ([kind, count]) => `${EXPLANATIONS[kind as UnsupportedKind]}: ${count}`,
  );
  const errorMessage = parts.length === 0 ? '' : `unsupported data was not stored: ${parts.join('; ')}`;
  const { written, refused, firstFault } = stored;
  if (firstFault !== undefined) {
    const counts = `samples stored: ${written}, refused: ${refused}${errorMessage && `; ${errorMessage}`}`;
    // OTLP senders retry OUT_OF_RANGE, which an old timestamp causes.
    const code = firstFault.code === 'permission_denied' ? firstFault.code : 'invalid_argument';
    throw new Fault(code, `${firstFault.detail} (${counts})`, { reason: firstFault.reason });
  }
  if (parts.length === 0) return {};
  const rejectedDataPoints = String((unsupported.native_histogram ?? 0) + (unsupported.delta ?? 0));
  return { partialSuccess: { rejectedDataPoints, errorMessage } };
}

export function encodeResponse({ partialSuccess }: ExportResponse): Buffer {
  const writer = new BinaryWriter();
  if (partialSuccess !== undefined) {
    writer.tag(1, WireType.LengthDelimited).fork();
    writer.tag(1, WireType.Varint).int64(partialSuccess.rejectedDataPoints);
    writer.tag(2, WireType.LengthDelimited).string(partialSuccess.errorMessage);
    writer.join();
  }
  return Buffer.from(writer.finish());
}
