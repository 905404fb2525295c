/**
 * Validates a report of any input format. Its schema has already been validated.
 */
import { Fault } from '@ringwatch/kernel';
import { LABELS_BYTES_MAX, type Limits } from './limits.ts';
import type { Labels } from './labels.ts';
import type { Report } from './report.ts';
import { hasControls, preview } from './plain-text.ts';
import { isLabelName } from './series-key.ts';
import { timeUnitFault } from './time-unit.ts';

/**
 * Returns the first fault of `report`, or undefined. It does not throw, so that refusals stay cheap under
 * load.
 * @param nowMs the broker's wall time, Unix milliseconds.
 * @returns `invalid_argument` with reason `host_id_invalid`, `interval_invalid`, `labels_invalid`,
 *   `values_length`, `value_not_finite`, or `out_of_range` with `timestamp_invalid`, `timestamp_too_old`,
 *   `timestamp_in_future`.
 */
export function validateReport(report: Report, limits: Limits, nowMs: number): Fault | undefined {
  return (
    checkHostId(report.hostId, limits) ??
    checkTimestamp(report.timestamp, limits, nowMs) ??
    checkInterval(report.intervalMs) ??
    (report.labels && checkLabels(report.labels, limits)) ??
    checkValues(report.values, report.schema.keys)
  );
}

/** A host id is 1 to `hostIdBytesMax` bytes of well-formed UTF-8 without control characters or newlines. */
export function checkHostId(hostId: string, limits: Limits): Fault | undefined {
  const length = hostId.length;
  if (length === 0) return invalid('host_id_invalid', 'the host id is empty');
  if (
    length > limits.hostIdBytesMax ||
    (length * 3 > limits.hostIdBytesMax && Buffer.byteLength(hostId) > limits.hostIdBytesMax)
  ) {
    return invalid('host_id_invalid', `the host id is longer than ${limits.hostIdBytesMax} bytes`);
  }
  if (hasControls(hostId)) {
    return invalid('host_id_invalid', 'the host id has a control character or a line break');
  }
  if (!hostId.isWellFormed()) return invalid('host_id_invalid', 'the host id is not well-formed Unicode');
  return undefined;
}

function checkTimestamp(timestamp: number, limits: Limits, nowMs: number): Fault | undefined {
  if (!Number.isFinite(timestamp) || timestamp < 0) {
    return range('timestamp_invalid', 'the timestamp is not a finite number of Unix seconds');
  }
  const timestampMs = timestamp * 1_000;
  if (timestampMs < nowMs - limits.pastMaxMs) {
    return range('timestamp_too_old', `the timestamp is more than ${limits.pastMaxMs / 1_000} s in the past`);
  }
  if (timestampMs > nowMs + limits.futureMaxMs) {
    const tooNew = `the timestamp is more than ${limits.futureMaxMs / 1_000} s in the future`;
    return range('timestamp_in_future', timeUnitFault(timestamp)?.detail ?? tooNew);
  }
  return undefined;
}

/** One day, the longest reporting interval that is useful for monitoring. */
export const INTERVAL_MAX_MS = 86_400_000;

export function checkInterval(intervalMs: number): Fault | undefined {
  if (Number.isInteger(intervalMs) && intervalMs >= 0 && intervalMs <= INTERVAL_MAX_MS) return undefined;
  return invalid('interval_invalid', `the interval must be an integer from 0 to ${INTERVAL_MAX_MS} ms`);
}

/** A label has a legacy Prometheus name, and one line of well-formed Unicode as its value. */
export function checkLabels(labels: Labels, limits: Limits): Fault | undefined {
  const names = Object.keys(labels);
  if (names.length > limits.labelsPerReportMax) {
    return invalid(
      'labels_invalid',
      `the report has ${names.length} labels (limit ${limits.labelsPerReportMax})`,
    );
  }
  let bytes = 0;
  for (const name of names) {
    const value = labels[name] as string;
    if (!isLabelName(name) || name === '__proto__') {
      return invalid(
        'labels_invalid',
        `the label name ${preview(name)} does not match [a-zA-Z_][a-zA-Z0-9_]*, or is reserved`,
      );
    }
    const labelBytes = Buffer.byteLength(name) + Buffer.byteLength(value);
    if (labelBytes > limits.labelBytesMax) {
      return invalid('labels_invalid', `label ${preview(name)} is longer than ${limits.labelBytesMax} bytes`);
    }
    if (!value.isWellFormed()) {
      return invalid('labels_invalid', `label ${name} is not well-formed Unicode`);
    }
    if (hasControls(value)) {
      return invalid('labels_invalid', `label ${name} has a control character or a line break in its value`);
    }
    bytes += labelBytes;
  }
  if (bytes > LABELS_BYTES_MAX)
    return invalid('labels_invalid', `the labels exceed ${LABELS_BYTES_MAX} bytes in total`);
  return undefined;
}

function checkValues(values: Buffer, keys: readonly string[]): Fault | undefined {
  if (values.length !== keys.length * 8) {
    return invalid('values_length', `expected ${keys.length * 8} bytes of values, got ${values.length}`);
  }
  for (let at = 0; at < values.length; at += 8) {
    if (!isInfinite(values, at)) continue;
    return invalid('value_not_finite', `the value of ${preview(keys[at / 8] as string)} is infinite`);
  }
  return undefined;
}

/**
 * Tests for an infinity: exponent all ones, mantissa zero. It reads bytes, because a slice of a request is
 * not aligned.
 */
function isInfinite(values: Buffer, at: number): boolean {
  if (((values[at + 7] as number) & 0x7f) !== 0x7f || values[at + 6] !== 0xf0) return false;
  return values.readUInt32LE(at) === 0 && values.readUInt16LE(at + 4) === 0;
}

function invalid(reason: string, message: string): Fault {
  return new Fault('invalid_argument', message, { reason });
}

function range(reason: string, message: string): Fault {
  return new Fault('out_of_range', message, { reason });
}
