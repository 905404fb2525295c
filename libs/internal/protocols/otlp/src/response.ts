/**
 * The responses to an export. Refused data is reported as a partial success. Dropped exemplars are not: their
 * data points are stored, and senders log every partial success.
 */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { Fault } from '@ringwatch/kernel';
import type { TranslatedRequest } from './translate.ts';

/** The shape of the JSON encoding. */
export interface ExportResponse {
  readonly partialSuccess?: {
    /** A 64-bit integer, and so a decimal string. */
    readonly rejectedDataPoints: string;
    readonly errorMessage: string;
  };
}

interface Outcome {
  readonly written: number;
  readonly refused: number;
  readonly firstFault?: Fault | undefined;
}

/** The outcome of the floats, and that of the exponential histograms. */
export interface Stored extends Outcome {
  readonly histograms?: Outcome | undefined;
}

/**
 * @param warning a problem that rejects no data point.
 * @throws {Fault} the first fault, if all samples were refused. Senders do not retry it. A conflict of deltas
 *   is no fault of the request, so its points are only counted.
 */
export function responseOf(
  { countRefusedPoints }: Pick<TranslatedRequest, 'countRefusedPoints'>,
  stored: Stored,
  warning?: string,
): ExportResponse {
  const { written, refused, firstFault } = sumOutcomes(stored);
  const problems: string[] = [];
  if (firstFault !== undefined)
    problems.push(`${firstFault.detail} (samples stored: ${written}, refused: ${refused})`);
  const rejected = countRefusedPoints(stored.histograms);
  if (warning !== undefined) problems.push(warning);
  if (problems.length === 0) return {};
  const errorMessage = problems.join('; ');
  const isRefused = firstFault !== undefined && firstFault.reason !== 'delta_conflict' && written === 0;
  if (isRefused) throw toRefusal(firstFault, errorMessage);
  return { partialSuccess: { rejectedDataPoints: String(rejected), errorMessage } };
}

/** Adds the fields of the first refusal. Only the JSON encoding has them. */
export function withRefusalFields(
  response: ExportResponse,
  stored: Stored,
): ExportResponse & Partial<Pick<Fault, 'code' | 'reason' | 'detail'>> {
  const { firstFault } = sumOutcomes(stored);
  if (firstFault === undefined || response.partialSuccess === undefined) return response;
  const { code, reason, detail } = toRefusal(firstFault, response.partialSuccess.errorMessage);
  return { ...response, code, reason, detail };
}

export function sumOutcomes({ written, refused, firstFault, histograms }: Stored): Outcome {
  return {
    written: written + (histograms?.written ?? 0),
    refused: refused + (histograms?.refused ?? 0),
    firstFault: firstFault ?? histograms?.firstFault,
  };
}

function toRefusal({ code, reason }: Fault, detail: string): Fault {
  // OTLP senders retry OUT_OF_RANGE, which an old timestamp causes.
  return new Fault(code === 'permission_denied' ? code : 'invalid_argument', detail, { reason });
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

/** `google.rpc.Status`, the body of an HTTP error. */
export interface Status {
  /** A gRPC status code. */
  readonly code: number;
  readonly message: string;
}

export function encodeStatus({ code, message }: Status): Buffer {
  const writer = new BinaryWriter();
  writer.tag(1, WireType.Varint).int32(code);
  writer.tag(2, WireType.LengthDelimited).string(message);
  return Buffer.from(writer.finish());
}
