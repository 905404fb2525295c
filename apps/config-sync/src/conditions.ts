/**
 * HTTP conditional requests (RFC 9110 section 13) for documents. The entity tag is the version,
 * `"epoch-index"`.
 */
import {
  NO_VERSION,
  formatVersion,
  parseVersion,
  type ConfigVersion,
  type WriteOptions,
} from '@ringwatch/config-store';
import { Fault } from '@ringwatch/kernel';

/** The entity tag of a version. */
export function etagOf(version: ConfigVersion): string {
  return `"${formatVersion(version)}"`;
}

/**
 * Converts `If-Match: "epoch-index"` or `If-None-Match: *` to write options.
 * @throws {Fault} `invalid_argument`, reason `condition_malformed`, for any other form, because an
 * unsupported precondition must not be ignored.
 */
export function conditionOf(ifMatch: string | undefined, ifNoneMatch: string | undefined): WriteOptions {
  if (ifMatch === undefined && ifNoneMatch === undefined) return {};
  if (ifMatch === undefined && ifNoneMatch === '*') return { ifVersion: NO_VERSION };
  const version =
    ifNoneMatch === undefined ? parseVersion(/^"([^"]*)"$/.exec(ifMatch ?? '')?.[1] ?? '') : undefined;
  if (version !== undefined) return { ifVersion: version };
  const detail = 'a condition is either If-Match with one "epoch-index" or If-None-Match: *';
  throw new Fault('invalid_argument', detail, { reason: 'condition_malformed' });
}

/**
 * Parses a boolean query parameter. A bare name, such as `?dryRun`, means true.
 * @throws {Fault} `invalid_argument`, reason `parameter_invalid`, for another value or a repetition.
 */
export function isSet(name: string, parameter: unknown = 'false'): boolean {
  if (typeof parameter === 'string' && /^(true|1|)$/i.test(parameter)) return true;
  if (typeof parameter === 'string' && /^(false|0)$/i.test(parameter)) return false;
  const detail = `${name} must be given once, as true or false; nothing was changed`;
  throw new Fault('invalid_argument', detail, { reason: 'parameter_invalid' });
}

/** Reads a text parameter. @throws {Fault} `invalid_argument`, reason `parameter_invalid`, if repeated. */
export function textOf(name: string, parameter: unknown): string | undefined {
  if (parameter === undefined || typeof parameter === 'string') return parameter;
  const detail = `${name} must be given once; nothing was changed`;
  throw new Fault('invalid_argument', detail, { reason: 'parameter_invalid' });
}
