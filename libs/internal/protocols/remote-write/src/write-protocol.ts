/** The HTTP rules of remote_write: content negotiation, and the status and headers of a response. */
import { Fault } from '@ringwatch/kernel';
import { preview } from '@ringwatch/metrics';
import type { SampleRequest } from '@ringwatch/samples';

export type WriteVersion = 1 | 2;

interface Outcome {
  readonly written: number;
  readonly refused: number;
  readonly firstFault?: Fault | undefined;
}

/** The limit on a body as received. vmagent sends up to 8 MB before compression. */
export const WRITE_BODY_BYTES_MAX = 16 * 1024 * 1024;

const MEDIA_TYPE = 'application/x-protobuf';
const MESSAGES = ['prometheus.WriteRequest', 'io.prometheus.write.v2.Request'];

/**
 * Returns the protocol version of a request. A missing header has its 1.0 value. vmagent tries zstd first,
 * and sends the same data with snappy after a 415 response.
 * @throws {Fault} `invalid_argument` / `unsupported_media_type`.
 */
export function writeVersionOf(headers: {
  readonly 'content-type'?: string | undefined;
  readonly 'content-encoding'?: string | undefined;
}): WriteVersion {
  const { 'content-type': contentType = MEDIA_TYPE, 'content-encoding': encoding = 'snappy' } = headers;
  if (encoding.trim().toLowerCase() !== 'snappy')
    throw unsupported(`the Content-Encoding ${preview(encoding)} is not supported; send snappy`);
  const [mediaType = '', ...parameters] = contentType.split(';').map((part) => part.trim());
  const message = parameters.find((text) => /^proto=/i.test(text))?.replaceAll(/^proto=|"/gi, '');
  const version = message === undefined ? 1 : MESSAGES.indexOf(message) + 1;
  if (mediaType.toLowerCase() === MEDIA_TYPE && version !== 0) return version as WriteVersion;
  const remedy = `send ${MEDIA_TYPE}, with proto=${MESSAGES.join(' or proto=')}`;
  throw unsupported(`the Content-Type ${preview(contentType)} is not supported; ${remedy}`);
}

/** The headers of every response. A 2.0 sender counts the samples as failed without them. */
export function writtenHeaders(samples: number, histograms = 0): Record<string, string> {
  return {
    'x-prometheus-remote-write-samples-written': String(samples),
    'x-prometheus-remote-write-histograms-written': String(histograms),
    'x-prometheus-remote-write-exemplars-written': '0',
  };
}

/**
 * Returns the permanent error for a request whose valid samples were stored, or undefined for success.
 *
 * A refused series is always 400, even if nothing was stored: vmagent retries a 403 forever, and sends no
 * other series meanwhile. Version 2.0 forbids success if any data was dropped. A 1.0 sender would count all
 * samples of a 400 as failed, so it is not told of refused histograms and dropped exemplars.
 */
export function writeFaultOf(
  version: WriteVersion,
  { exemplars = 0 }: Pick<SampleRequest, 'exemplars'>,
  result: Outcome & { readonly histograms?: Outcome | undefined },
): Fault | undefined {
  const { written, histograms: outcome } = result;
  const firstFault = result.firstFault ?? (version === 2 ? outcome?.firstFault : undefined);
  if (firstFault !== undefined) {
    const code = firstFault.code === 'permission_denied' ? 'invalid_argument' : firstFault.code;
    const counts = [`samples ${formatCounts(result)}`];
    if (outcome !== undefined && outcome.written + outcome.refused > 0)
      counts.push(`histograms ${formatCounts(outcome)}`);
    return new Fault(code, `${firstFault.detail} (${counts.join('; ')})`, { reason: firstFault.reason });
  }
  if (version === 1 || exemplars === 0) return undefined;
  const counts = `samples stored: ${written}, dropped: ${exemplars} exemplars`;
  const detail = `exemplars are not supported; stop sending them (${counts})`;
  return new Fault('invalid_argument', detail, { reason: 'unsupported_data' });
}

function formatCounts({ written, refused }: Outcome): string {
  return `stored: ${written}, refused: ${refused}`;
}

function unsupported(detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason: 'unsupported_media_type' });
}
