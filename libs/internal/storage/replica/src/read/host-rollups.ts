/**
 * Exports and imports the hourly rollups of a host. Rollups outlive their reports and are not in the log, so
 * backups and new brokers have to copy them separately.
 *
 * Tested by host-rollups.spec.ts.
 */
import { Fault } from '@ringwatch/kernel';
import {
  decodeRollupRecord,
  encodeRollupRecord,
  uniteHours,
  type Hours,
  type RollupRecord,
} from '@ringwatch/metrics';
import { isPageRecord, pageOfRecord, pagesByDay } from '@ringwatch/samples';
import { HOUR_SECONDS } from '../ports.ts';
import { exportRollupPages } from './rollup-export.ts';
import type { History } from '../target.ts';

const DAY_SECONDS = 86_400;
const ROLLUP_RETENTION_DAYS = 400;
/** A page ends with the record that reaches this size. A larger day is split into its hours. */
const PAGE_BYTES = 512 * 1024;
/** Each record of imported series may cost a commit, and a restore must merge a page within a request. */
const PAGE_RECORDS = 32;
/** Days in one request to a store. */
const DAYS_PER_READ = 64;

export interface HostRollupsOptions {
  /** The targets that may have the history of a host, the current one last. */
  readonly historiesOf: (hostId: string) => readonly History[];
  /** The log index of each host's last deletion. */
  readonly forgotten: ReadonlyMap<string, number>;
  /** Unix milliseconds. */
  readonly nowMs: () => number;
  /** Whether a target has yet to apply a series deletion of the host. */
  readonly isDeletingSeries?: (hostId: string) => boolean;
  /** See `ReplicaReader.awaitStores`. A follower connects to a shared store only when it first uses it. */
  readonly awaitStores?: () => Promise<void>;
}

export interface RollupPage {
  /** Oldest first. */
  readonly records: readonly RollupRecord[];
  /** Starts of the days whose rollups are corrupt, Unix seconds. */
  readonly corruptDays: readonly number[];
  /** The start of the next page, Unix seconds; undefined on the last page. */
  readonly next: number | undefined;
}

export class HostRollups {
  /** Rises after each {@link merge}. For ringwatch's own packages: it carries no compatibility promise. */
  merges = 0;

  constructor(private readonly options: HostRollupsOptions) {}

  /** The rollups of the hours from `start` on, Unix seconds. @throws {Fault} when a store fails. */
  async read(hostId: string, start: number): Promise<RollupPage> {
    await this.options.awaitStores?.();
    const { first, last } = this.#keptDays();
    const records: RollupRecord[] = [];
    const corruptDays: number[] = [];
    let bytes = 0;
    for (let from = Math.max(first, dayOf(start)); from <= last; from += DAYS_PER_READ * DAY_SECONDS) {
      const count = Math.min(DAYS_PER_READ, (last - from) / DAY_SECONDS + 1);
      const days = Array.from({ length: count }, (_, i) => from + i * DAY_SECONDS);
      for (const [day, { hours, isCorrupt }] of await this.#readDays(hostId, days)) {
        if (isCorrupt) corruptDays.push(day);
        const wanted = [...hours].filter(([hour]) => day + hour * HOUR_SECONDS >= start);
        for (const [time, record] of recordsOf(day, new Map(wanted.sort(([a], [b]) => a - b)))) {
          if (bytes >= PAGE_BYTES) return { records, corruptDays, next: time };
          records.push(record);
          bytes += bytesOf(record);
        }
      }
    }
    return { records, corruptDays, next: undefined };
  }

  /** As {@link read}, for imported series. `start` is 0, or the `next` of the previous page. */
  async readImported(hostId: string, start: number): Promise<RollupPage> {
    await this.options.awaitStores?.();
    const histories = this.options
      .historiesOf(hostId)
      .filter((history) => !this.#isDeletionPending(hostId, history));
    const stores = histories.flatMap(({ target }) => target.sampleRollups ?? []);
    const records: RollupRecord[] = [];
    const corrupt = new Set<number>();
    let bytes = 0;
    for await (const { position, record } of exportRollupPages(
      stores,
      hostId,
      start,
      this.#keptDays().last,
    )) {
      if (bytes >= PAGE_BYTES || records.length === PAGE_RECORDS)
        return { records, corruptDays: [...corrupt], next: position };
      if (record === undefined) corrupt.add(dayOf(position));
      else {
        records.push(record);
        bytes += bytesOf(record);
      }
    }
    return { records, corruptDays: [...corrupt], next: undefined };
  }

  /**
   * Merges `records` into the host's current target. Of two rollups of a series, the one that covers more
   * values stays, so the call is idempotent. Expired days are skipped.
   * @throws {Fault} `invalid_argument` / `rollup_invalid`, before any write; `failed_precondition` /
   *   `no_packed_history`; `unavailable` / `deletion_pending`.
   */
  async merge(hostId: string, records: readonly RollupRecord[]): Promise<void> {
    await this.options.awaitStores?.();
    const { first, last } = this.#keptDays();
    const pages = records.filter(isPageRecord).map(pageOfRecord);
    const days = records
      .filter((record) => !isPageRecord(record))
      .map((record) => ({ day: record.day, hours: decodeRollupRecord(record) }));
    const ahead = records.find(({ day }) => day > last + DAY_SECONDS);
    if (ahead !== undefined) {
      const detail = `the rollup record of day ${ahead.day} is in the future; check the clocks`;
      throw new Fault('invalid_argument', detail, { reason: 'rollup_invalid' });
    }
    const history = this.options
      .historiesOf(hostId)
      .findLast(({ target: { summaries } }) => summaries !== undefined);
    const name = JSON.stringify(hostId);
    if (history === undefined) {
      const detail = `host ${name} has no packed history to hold rollups; change the layout of its route`;
      throw new Fault('failed_precondition', detail, { reason: 'no_packed_history' });
    }
    if (this.#isDeletionPending(hostId, history)) {
      const detail = `the deletion of host ${name} has not reached the store yet; retry in 10 minutes`;
      throw new Fault('unavailable', detail, { reason: 'deletion_pending' });
    }
    if (this.options.isDeletingSeries?.(hostId) ?? false) {
      const detail = `a deletion of series of host ${name} has not reached the store yet; retry in a minute`;
      throw new Fault('unavailable', detail, { reason: 'deletion_pending', retryAfterMs: 1_000 });
    }
    for (const { day, hours } of days)
      if (day >= first) await history.target.summaries?.mergeRollups(hostId, day, hours);
    const deletedIndex = this.options.forgotten.get(hostId) ?? 0;
    const isWanted = (): boolean => (this.options.forgotten.get(hostId) ?? 0) <= deletedIndex;
    for (const [dayMs, ofDay] of pagesByDay(pages))
      if (dayMs / 1_000 >= first)
        await history.target.sampleRollups?.merge(hostId, dayMs, ofDay, { isWanted });
    this.merges++;
  }

  /** Each of `days` over all targets of the host, ascending. */
  async #readDays(hostId: string, days: readonly number[]) {
    const found = new Map(days.map((day) => [day, { hours: new Map() as Hours, isCorrupt: false }]));
    for (const history of this.options.historiesOf(hostId)) {
      // Until the target applies the deletion, its rollups belong to a previous host of this name.
      if (this.#isDeletionPending(hostId, history)) continue;
      for (const [day, stored] of (await history.target.summaries?.readRollups(hostId, days)) ?? []) {
        const { hours = new Map(), isCorrupt = false } = found.get(day) ?? {};
        found.set(day, {
          hours: uniteHours(hours, stored ?? []),
          isCorrupt: isCorrupt || stored === undefined,
        });
      }
    }
    return found;
  }

  #isDeletionPending(hostId: string, { mark }: History): boolean {
    return (this.options.forgotten.get(hostId) ?? 0) > (mark()?.flushed ?? 0);
  }

  #keptDays(): { readonly first: number; readonly last: number } {
    const last = dayOf(this.options.nowMs() / 1_000);
    return { first: last - ROLLUP_RETENTION_DAYS * DAY_SECONDS, last };
  }
}

/** The records of a day, each with the time at which it begins. */
function recordsOf(day: number, hours: Hours): (readonly [time: number, record: RollupRecord])[] {
  const [firstHour] = hours.keys();
  if (firstHour === undefined) return [];
  const whole = encodeRollupRecord(day, hours);
  if (bytesOf(whole) <= PAGE_BYTES) return [[day + firstHour * HOUR_SECONDS, whole]];
  return Array.from(hours, (one) => [day + one[0] * HOUR_SECONDS, encodeRollupRecord(day, new Map([one]))]);
}

function bytesOf({ schemas, data }: RollupRecord): number {
  return schemas.reduce((sum, keys) => sum + keys.length, data.length);
}

function dayOf(seconds: number): number {
  return Math.floor(seconds / DAY_SECONDS) * DAY_SECONDS;
}
