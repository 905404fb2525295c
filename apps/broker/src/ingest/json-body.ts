/**
 * Decompresses, decodes and parses the JSON and NDJSON bodies of untrusted clients.
 *
 * 1. Decompression stops at the size limit, so a gzip bomb costs no more than a large valid body.
 * 2. Depth and item counts are checked before parsing, against what valid reports can have.
 */
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import type { NestFastifyApplication } from '@nestjs/platform-fastify';
import { SURPLUS_FACTOR, surplusFault } from '@ringwatch/ingest';
import { Fault } from '@ringwatch/kernel';
import { decodeText, parseJson, parseJsonLines, type JsonLimits } from '@ringwatch/kernel/text';
import { LIMITS_CEILING, type Limits } from '@ringwatch/metrics';
import type { FastifyRequest } from 'fastify';
import { useBinaryBodies } from './binary-body.ts';

const gunzipAsync = promisify(gunzip);
const source = 'the request body';

const PARSERS = {
  'application/json': parseJson,
  'application/x-ndjson': parseJsonLines,
  'application/ndjson': parseJsonLines,
  'application/jsonl': parseJsonLines,
};

/** A report has three objects. The fourth lets a report with a nested value be rejected individually. */
const CONTAINERS_PER_REPORT = 4;

export function useIngestBodyParsers(app: NestFastifyApplication, limits: () => Limits): void {
  useBinaryBodies(app);
  for (const [type, parse] of Object.entries(PARSERS)) {
    app.useBodyParser(type, {}, (request: FastifyRequest, body: Buffer) =>
      parseJsonBody(body, request.headers['content-encoding'], limits(), parse),
    );
  }
}

/**
 * @param encoding the request's Content-Encoding.
 * @throws {Fault} `invalid_argument`: `unsupported_media_type`, `body_too_large`, `malformed_gzip`,
 *   `malformed_utf8`, `malformed_json`, `too_deep`, `too_many_items`, `too_many_reports`, `reserved_key`.
 */
export async function parseJsonBody(
  body: Buffer,
  encoding: string | undefined,
  limits: Limits,
  parse = parseJson,
): Promise<unknown> {
  if (body.length > limits.requestBytesMax) throw tooLarge(limits.requestBytesMax);
  const bytes = await inflate(body, encoding, limits.inflatedBytesMax);
  const text = decodeText(bytes, { source, remedy: 'send UTF-8, and declare gzip in Content-Encoding' });
  return parse(text, { source, limits: jsonLimitsOf(limits) });
}

/** The limits are wider than those of reports, so that one oversized report does not fail the request. */
function jsonLimitsOf({ reportsPerRequestMax, metricsPerReportMax, jsonDepthMax }: Limits): JsonLimits {
  const reportsMax = SURPLUS_FACTOR * reportsPerRequestMax;
  const lengthMax = SURPLUS_FACTOR * LIMITS_CEILING.metricsPerReportMax;
  return {
    depthMax: jsonDepthMax,
    itemsMax: lengthMax + reportsMax * (metricsPerReportMax + LIMITS_CEILING.labelsPerReportMax),
    containersMax: CONTAINERS_PER_REPORT * (reportsMax + 1),
    lengthMax,
    records: { max: reportsMax, fault: () => surplusFault(reportsPerRequestMax) },
  };
}

/** @throws {Fault} `invalid_argument`: `unsupported_media_type`, `body_too_large`, `malformed_gzip`. */
export async function inflate(body: Buffer, encoding: string | undefined, maxBytes: number): Promise<Buffer> {
  // Content codings are case-insensitive, and x-gzip is an alias of gzip (RFC 9110, 8.4.1).
  const coding = (encoding ?? 'identity').trim().toLowerCase();
  if (coding === 'identity' || coding === '') return body;
  if (coding !== 'gzip' && coding !== 'x-gzip') {
    throw invalid(
      'unsupported_media_type',
      `content encoding ${JSON.stringify(coding.slice(0, 40))} is not supported; use gzip`,
    );
  }
  try {
    return await gunzipAsync(body, { maxOutputLength: maxBytes });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') throw tooLarge(maxBytes);
    throw invalid('malformed_gzip', 'the body is not valid gzip', error);
  }
}

export function tooLarge(maxBytes: number): Fault {
  return invalid('body_too_large', `the body is larger than ${maxBytes} bytes`);
}

function invalid(reason: string, message: string, cause?: unknown): Fault {
  return new Fault('invalid_argument', message, { reason, cause });
}
