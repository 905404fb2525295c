/**
 * The state of a batch in flight: the reports that still await an outcome, and the outcomes of the others.
 * This module is pure.
 *
 * 1. A report that no broker accepted, or whose outcome is unknown, is resent without limit, as after a lost
 *    connection. A report with another retryable fault, or with a schema that the broker has evicted, is sent
 *    at most {@link ITEM_ATTEMPTS_MAX} times.
 * 2. Resending is idempotent, because (host, timestamp) is the key: a stored report counts as a duplicate.
 * 3. Reports beyond a broker's batch limit are resent. Each round has fewer of them.
 * 4. A rejection by a name quota is returned immediately. The quota lasts an hour, and the sender can omit
 *    the new names or send other reports meanwhile.
 */
import type { BatchAck } from '@ringwatch/contracts';
import { Fault, type FaultCode } from '@ringwatch/kernel';
import { DEFAULT_LIMITS, wirePages, type Report } from '@ringwatch/metrics';
import { faultCodeOf } from './grpc-fault.ts';

export const ITEM_ATTEMPTS_MAX = 5;

/** Codes of failures on the broker's side. The report may be stored already, or may be stored soon. */
const BROKER_FAILURES: ReadonlySet<FaultCode> = new Set([
  'unavailable',
  'aborted',
  'deadline_exceeded',
  'cancelled',
]);

/** The fault reasons for a partition whose leader a broker cannot reach. */
export const LEADERLESS: ReadonlySet<string> = new Set([
  'not_leader',
  'no_leader',
  'partition_unavailable',
  'peer_silent',
  'no_connection',
]);
/** The fault reasons for exceeding a quota on new series or new hosts. */
export const NAME_QUOTAS: ReadonlySet<string> = new Set([
  'new_schemas_quota',
  'schemas_full',
  'new_hosts_quota',
]);

/** The fault reason for the reports beyond a broker's batch limit. */
const TOO_MANY = 'too_many_reports';

/** A report that the brokers rejected. */
export interface Refusal {
  readonly report: Report;
  readonly fault: Fault;
}

/** The outcome of a batch. */
export interface BatchResult {
  /** Reports that were stored for the first time, according to the acknowledgements. */
  readonly accepted: number;
  /** Accepted reports that went directly to the store, because they are older than the retained log. */
  readonly late: number;
  readonly duplicates: number;
  readonly refusals: readonly Refusal[];
}

export interface BatchState extends BatchResult {
  /** The reports to send next; empty when every outcome is known. */
  readonly reports: readonly Report[];
  /** The number of acknowledgements received so far. */
  readonly attempts: number;
}

/** The state of a batch after an acknowledgement, and the delay before its remaining reports are resent. */
export interface AckOutcome {
  readonly state: BatchState;
  readonly retryAfterMs: number;
  /** Hashes of the schemas that the broker has evicted. */
  readonly forgotten: readonly string[];
}

/** The maximum number of reports in a batch. If a broker has a lower limit, the excess is resent. */
export const BATCH_REPORTS_MAX = DEFAULT_LIMITS.reportsPerRequestMax;

/** Splits `reports` into batches within the limits on report count and message size. */
export function* batchesOf(reports: readonly Report[]): Generator<readonly Report[]> {
  for (const page of wirePages(reports)) {
    for (let at = 0; at < page.length; at += BATCH_REPORTS_MAX) yield page.slice(at, at + BATCH_REPORTS_MAX);
  }
}

/** Combines the results of several batches. */
export function joinResults(results: readonly BatchResult[]): BatchResult {
  return {
    accepted: results.reduce((sum, { accepted }) => sum + accepted, 0),
    late: results.reduce((sum, { late }) => sum + late, 0),
    duplicates: results.reduce((sum, { duplicates }) => sum + duplicates, 0),
    refusals: results.flatMap(({ refusals }) => refusals),
  };
}

export function newBatch(reports: readonly Report[]): BatchState {
  return { reports, attempts: 0, accepted: 0, late: 0, duplicates: 0, refusals: [] };
}

export function acknowledge(state: BatchState, ack: BatchAck): AckOutcome {
  const refusals = [...state.refusals];
  const again: Report[] = [];
  const forgotten = new Set<string>();
  let retryAfterMs = 0;
  for (const item of ack.faults) {
    const report = state.reports[item.index];
    if (report === undefined) continue;
    const code = faultCodeOf(item.code);
    const fault = new Fault(code, item.detail, { reason: item.reason, retryAfterMs: item.retryAfterMs });
    const unknownSchema = item.reason === 'unknown_schema';
    const beyond = item.reason === TOO_MANY && item.index > 0; // Earlier items have an outcome.
    if (!beyond && !BROKER_FAILURES.has(code) && !mayTryAgain(fault, state.attempts)) {
      refusals.push({ report, fault });
      continue;
    }
    again.push(report);
    if (unknownSchema) forgotten.add(report.schema.hash);
    retryAfterMs = Math.max(retryAfterMs, item.retryAfterMs);
  }
  const next: BatchState = {
    reports: again,
    attempts: state.attempts + 1,
    accepted: state.accepted + ack.accepted + ack.late,
    late: state.late + ack.late,
    duplicates: state.duplicates + ack.duplicates,
    refusals,
  };
  return { state: next, retryAfterMs, forgotten: [...forgotten] };
}

/** True for a temporary rejection, and for a failure that may have occurred after the report was stored. */
function mayTryAgain({ code, reason, retryable }: Fault, attempts: number): boolean {
  if (NAME_QUOTAS.has(reason) || attempts + 1 >= ITEM_ATTEMPTS_MAX) return false;
  return retryable || reason === 'unknown_schema' || code === 'internal';
}
