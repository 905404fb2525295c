/**
 * Moves what one Redis has of a host to another one, newest first. It can be ended anywhere and begun again.
 *
 * 1. Nothing is removed before the other one has all of it, read back and compared by a checksum. What the
 *    other one does not take keeps the host where it is.
 * 2. A host that is deleted meanwhile stays deleted: what is copied says up to where of the log it was there.
 *
 * Tested by libs/metrics-store/src/redis/move-host.contract.spec.ts.
 */
import { createHash } from 'node:crypto';
import type { Report } from '@ringwatch/metrics';
import type { LogPosition } from '@ringwatch/redis-keyspace';
import { copyRollups } from '../summaries/copy-rollups.ts';
import type { StoredRange } from '../metrics-store.ts';
import type { RedisHistory } from './redis-history.ts';
import type { RedisStore } from './redis-store.ts';

/** The raw reports or the packed history of one Redis, and where they go. */
export interface MovedStore<Store extends RedisStore | RedisHistory = RedisStore | RedisHistory> {
  readonly from: Store;
  readonly to: Store;
  /** How long its reports live after their own time, milliseconds. */
  readonly retentionMs: number;
}

export interface MoveHostOptions {
  readonly stores: readonly MovedStore[];
  /** All have what the log has up to `index`, deletions too; none has more than up to `appliedIndex`. */
  readonly settled: LogPosition & { readonly appliedIndex: number };
  readonly nowMs: () => number;
  /** Called before so many reports are copied; resolves when it is their turn. */
  readonly pace: (reports: number) => Promise<void>;
}

export interface MovedHost {
  /** That were not in the other one yet. */
  readonly copied: number;
  /**
   * That stay where they are, and the host with them: the other one has something else of that time, or they
   * are older than reports live now, or cannot be read.
   */
  readonly staying: number;
}

/** start <= timestamp < end, Unix seconds. */
interface Span {
  readonly start: number;
  readonly end: number;
}

/** Read and copied together: a minute of raw reports, or a window of packed history. */
const RAW_SECONDS = 60;
const WINDOW_REPORTS_MAX = 100_000;
/** What expires so soon may be gone in one of them only. */
const EXPIRING_MS = 5_000;

export async function moveHost(hostId: string, options: MoveHostOptions): Promise<MovedHost> {
  const { stores, settled } = options;
  let [copied, staying] = [0, 0];
  for (const store of stores) {
    const { from, to } = store;
    if ('summaryValues' in from && 'summaryValues' in to)
      await copyRollups(hostId, from.summaryValues, to.summaryValues, options.nowMs());
    for (const span of await spansOf(hostId, from)) {
      const moved = await copyReports(hostId, span, store, options);
      copied += moved.copied;
      staying += moved.staying;
    }
  }
  // A write counts as of its last entry, which may be beyond `index`: a removal before that would be ignored.
  const removed = { log: settled.log, index: settled.appliedIndex };
  if (staying === 0) for (const { from } of stores) await from.forget([hostId], removed);
  return { copied, staying };
}

/**
 * All times, newest first. The outermost spans are open: what cannot be read, or is not in the host's
 * metadata, may lie before the oldest report or after the newest one.
 */
async function spansOf(hostId: string, from: MovedStore['from']): Promise<readonly Span[]> {
  const seconds = 'windowSeconds' in from ? from.windowSeconds : RAW_SECONDS;
  const oldest = (await from.range(hostId, 0, Infinity, 1)).reports[0]?.timestamp ?? Infinity;
  const newest = (await from.host(hostId))?.latest.timestamp ?? 0;
  const spans: Span[] = [];
  let end = Infinity;
  for (let start = Math.floor(newest / seconds) * seconds; start > oldest; start -= seconds) {
    spans.push({ start, end });
    end = start;
  }
  return [...spans, { start: 0, end }];
}

async function copyReports(
  hostId: string,
  { start, end }: Span,
  { from, to, retentionMs }: MovedStore,
  { settled, nowMs, pace }: MoveHostOptions,
): Promise<MovedHost> {
  const read = (store: MovedStore['from']): Promise<StoredRange> =>
    store.range(hostId, start, end, WINDOW_REPORTS_MAX);
  const lacking = async (reports: readonly Report[]): Promise<readonly Report[]> => {
    const there = new Set((await read(to)).reports.map(checksumOf));
    return reports.filter((report) => !there.has(checksumOf(report)));
  };
  const { reports, unreadable } = await read(from);
  // Behind a full answer there may be more.
  const unread = unreadable.length + (reports.length === WINDOW_REPORTS_MAX ? 1 : 0);
  const copied = reports.length === 0 ? [] : await lacking(reports);
  if (copied.length === 0) return { copied: 0, staying: unread };
  await pace(copied.length);
  await to.write(copied, { retentionMs, nowMs: nowMs(), logged: settled });
  // What was deleted or has expired meanwhile is in neither.
  const left = (await lacking(copied)).length === 0 ? [] : await lacking((await read(from)).reports);
  const expiresMs = nowMs() + EXPIRING_MS - retentionMs;
  const isExpiring = ({ timestamp }: Report): boolean =>
    Math.abs(timestamp * 1_000 - expiresMs) < EXPIRING_MS;
  const staying = left.filter((report) => !isExpiring(report)).length;
  return { copied: copied.length - left.length, staying: staying + unread };
}

/** Over all that a report says. */
function checksumOf({ timestamp, intervalMs, schema, labels, values }: Report): string {
  const sorted = Object.entries(labels ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
  const said = JSON.stringify([timestamp, intervalMs, schema.hash, sorted]);
  return createHash('sha256').update(said).update(values).digest('base64');
}
