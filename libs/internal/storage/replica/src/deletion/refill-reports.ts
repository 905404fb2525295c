/**
 * Fills the values of a backup into the reports that a deletion has left (decision 0056). The leader claims a
 * range, reads it, and replaces its reports in one entry.
 *
 * 1. The entry has every stored report and value of the range, so an incomplete read refills nothing.
 * 2. The entry has no effect if the range has changed since the claim.
 * 3. A report beyond the retention is not replaced, because the store would drop its new copy.
 * 4. A report that the log has and the store has dropped is logged again, because ingest would skip it.
 *
 * Tested by refill-reports.spec.ts and the simulation in libs/internal/testing/src/replica-simulation.
 */
import { Fault } from '@ringwatch/kernel';
import { encodeBlock, fillReport, isRetentionGap, toPlain, type Report } from '@ringwatch/metrics';
import {
  controlEntry,
  latestOf,
  refillEntry,
  toInstant,
  touchesSpan,
  type SpanMs,
} from '@ringwatch/partition';
import { FILL_MAX } from '../log/admission.ts';
import type { ReplicaLog } from '../ports.ts';
import type { Missing } from '../read/missing.ts';
import type { ReplicaReader } from '../replica-reader.ts';
import { findDropped } from './dropped-reports.ts';

/** A larger range is split. */
const ENTRY_REPORTS_MAX = 4_096;

export interface RefillTarget {
  readonly replica: Pick<ReplicaReader, 'state' | 'query' | 'targets' | 'nowMs'>;
  readonly log: Pick<ReplicaLog, 'propose'>;
  /** The retention of the host's new reports. */
  readonly keptMs: number;
}

interface Filled {
  readonly report: Report;
  /** The number of values that the stored report lacks. */
  readonly added: number;
}

/**
 * Idempotent. The replica must lead.
 * @param backup reports of one host, oldest first. A report that ingest would accept is ignored.
 * @returns the number of added values.
 * @throws {Fault} `unavailable` if a retry may succeed; `failed_precondition` / `refill_incomplete`.
 */
export async function refillReports(target: RefillTarget, backup: readonly Report[]): Promise<number> {
  const keptSince = (target.replica.nowMs - target.keptMs) / 1_000;
  const kept = backup.filter(({ timestamp }) => timestamp > keptSince);
  if (kept.length === 0) return 0;
  try {
    const filled = await readFilled(target, kept);
    const lacking = new Set(filled.filter(({ added }) => added > 0).map(({ report }) => report.timestamp));
    if (lacking.size === 0) return 0;
    return await replaceRange(
      target,
      kept.filter(({ timestamp }) => lacking.has(timestamp)),
    );
  } catch (error) {
    if (!(error instanceof Fault) || error.reason !== 'entry_too_large' || kept.length === 1) throw error;
    const half = Math.floor(kept.length / 2);
    const added = await refillReports(target, kept.slice(0, half));
    return added + (await refillReports(target, kept.slice(half)));
  }
}

async function replaceRange(target: RefillTarget, backup: readonly Report[]): Promise<number> {
  const { replica, log } = target;
  const range = findRange(backup);
  checkBacklog(target, range.hostId);
  const claim = await log.propose(controlEntry('refill-claim', range, replica.nowMs));
  const filled = await readFilled(target, backup);
  const values = filled.reduce((sum, { added }) => sum + added, 0);
  if (values === 0) return 0;
  const block = encodeBlock(filled.map(({ report }) => ({ ...report, late: false })));
  const index = await log.propose(refillEntry(block, claim, replica.nowMs));
  if (replica.state.seriesDeletions.neighboursOf(index).previous === index) return values;
  throw new Fault('unavailable', `${cannotRefill(range.hostId)}: its reports have changed meanwhile; retry`);
}

/** Returns all stored reports in the range of `backup`, with its values. */
async function readFilled(target: RefillTarget, backup: readonly Report[]): Promise<Filled[]> {
  const { state, query } = target.replica;
  const { hostId, startMs, endMs } = findRange(backup);
  // A tombstone also covers the timestamps that are rounded into its range.
  const read = await query.range(hostId, (startMs - 1) / 1_000, (endMs + 1) / 1_000, ENTRY_REPORTS_MAX);
  checkComplete(target, hostId, read.missing);
  if (read.stalenessMs > 0) checkReplicated(target, hostId, { firstMs: startMs, lastMs: endMs });
  if (read.nextStart !== undefined) {
    const detail = `${cannotRefill(hostId)}: the range has more than ${ENTRY_REPORTS_MAX} reports`;
    throw new Fault('resource_exhausted', detail, { reason: 'entry_too_large' });
  }
  const sources = new Map(backup.map((report) => [report.timestamp, report]));
  const filled = new Map<number, Filled>();
  for (const stored of read.reports) {
    const { firstMs } = toInstant(stored.timestamp);
    if (firstMs < startMs || firstMs > endMs) continue;
    filled.set(stored.timestamp, fillReport(stored, sources.get(stored.timestamp) ?? stored));
  }
  for (const dropped of await findDropped(target.replica, hostId, backup, ENTRY_REPORTS_MAX)) {
    const report = filled.get(dropped.timestamp)?.report ?? dropped;
    filled.set(report.timestamp, { report, added: Object.keys(toPlain(report).metrics).length });
  }
  // The host's record has a copy of its latest report, which no block and no ordinary report replaces.
  const host = state.hosts.get(hostId);
  const latest = host && latestOf(host);
  const source = latest && sources.get(latest.timestamp);
  if (latest !== undefined && source !== undefined) {
    const own = fillReport(latest, source);
    const { report, added } = filled.get(latest.timestamp) ?? own;
    filled.set(latest.timestamp, { report, added: Math.max(added, own.added) });
  }
  return [...filled.values()];
}

function findRange(backup: readonly Report[]): { hostId: string; startMs: number; endMs: number } {
  const { hostId, timestamp } = backup[0] as Report;
  const last = backup.at(-1) as Report;
  return { hostId, startMs: toInstant(timestamp).firstMs, endMs: toInstant(last.timestamp).lastMs };
}

/** Invariant 1. The loss of a shared store is final, whereas other replicas may have a local store's. */
function checkComplete({ replica }: RefillTarget, hostId: string, missing: readonly Missing[]): void {
  for (const gap of missing) {
    if (isRetentionGap(gap) || (gap.cause === 'lost' && replica.targets.isShared)) continue;
    const detail = `${cannotRefill(hostId)}: ${gap.why}; see ringwatch health, and restore again`;
    if (gap.cause === 'unavailable' || gap.cause === 'behind') throw new Fault('unavailable', detail);
    throw new Fault('failed_precondition', detail, { reason: 'refill_incomplete' });
  }
}

/** A replica of Redis has served the read. It may lack the writes and steps after `believed`. */
function checkReplicated({ replica: { state, targets } }: RefillTarget, hostId: string, span: SpanMs): void {
  const believed = Math.min(...targets.historiesOf(hostId).map(({ mark }) => mark()?.believed ?? 0));
  const recent = state.seriesDeletions.pendingTombstones(believed, hostId);
  if (state.firstIndex <= believed + 1 && !recent.some((one) => touchesSpan(one, span))) return;
  const detail = `${cannotRefill(hostId)} yet: the replicas of Redis may lack recent changes; retry`;
  throw new Fault('unavailable', detail, { reason: 'deletion_pending' });
}

function checkBacklog({ replica: { state, targets } }: RefillTarget, hostId: string): void {
  const hasCapacity = state.seriesDeletions.hasCapacity(Math.min(state.firstIndex, targets.deletedIndex + 1));
  if (hasCapacity && targets.fillOf(state.routes.clusterAt(hostId, Infinity)) <= FILL_MAX) return;
  const detail = `${cannotRefill(hostId)} yet: the log has a backlog of deletions or reports; retry`;
  throw new Fault('unavailable', detail, { reason: 'deletion_pending' });
}

function cannotRefill(hostId: string): string {
  return `cannot restore the deleted values of host ${JSON.stringify(hostId)}`;
}
