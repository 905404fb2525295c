/**
 * A certificate may be limited to some hosts. Each glob pattern is a URI among its subject alternative names:
 * `ringwatch-host:{pattern}`, percent-encoded. A certificate without such a URI has no limit.
 *
 * Tested by host-limit.spec.ts.
 */
import { Fault } from '@ringwatch/kernel';

const SCHEME = 'ringwatch-host:';
/** Node prints a name as a JSON string if it has special characters. URI schemes are case-insensitive. */
const HOST_URI = /^URI:("?)ringwatch-host:(.*)$/is;
const PATTERNS_MAX = 64;
/** The limit of a host id. */
const PATTERN_BYTES_MAX = 255;
const FORBIDDEN = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}]/u;

/** Returns the URIs for a host limit. @throws {Fault} `invalid_argument` for an invalid list or pattern. */
export function hostLimitUris(patterns: readonly string[]): readonly string[] {
  if (patterns.length === 0 || patterns.length > PATTERNS_MAX)
    throw invalid(`the host limit has ${patterns.length} patterns: use 1 to ${PATTERNS_MAX}`);
  return [...new Set(patterns)].map((pattern) => {
    if (pattern !== '' && Buffer.byteLength(pattern) <= PATTERN_BYTES_MAX && !FORBIDDEN.test(pattern))
      return `${SCHEME}${encodeURIComponent(pattern)}`;
    const remedy = `use 1 to ${PATTERN_BYTES_MAX} bytes without control characters`;
    throw invalid(`invalid host pattern ${JSON.stringify(pattern)}: ${remedy}`);
  });
}

/**
 * Returns the host patterns of a certificate, or undefined if it has no limit. A malformed URI limits the
 * certificate but adds no pattern.
 * @param subjectAltName in Node's format.
 */
export function hostLimitIn(subjectAltName: string | undefined): readonly string[] | undefined {
  const uris = (subjectAltName?.split(', ') ?? []).map((name) => HOST_URI.exec(name));
  const found = uris.filter((uri) => uri !== null);
  if (found.length === 0) return undefined;
  return found.flatMap(([, quote, text = '']) => {
    try {
      return [decodeURIComponent(quote === '' ? text : (JSON.parse(`"${text}`) as string))];
    } catch {
      return [];
    }
  });
}

function invalid(detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason: 'bad_host_limit' });
}
