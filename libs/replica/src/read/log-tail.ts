/**
 * The part of a scan that comes from the retained log. The reports of many hosts are read in one pass over
 * the entries, because an entry that is not cached has to be read back from disk.
 */
import { justAfter, type Schema } from '@ringwatch/metrics';
import type { HostRecord, ReportLocation } from '@ringwatch/partition';
import type { RecentQueryOptions } from './recent-query.ts';
import { blockIn, type RetainedEntry } from '../log/retained-log.ts';
import type { History } from '../ports.ts';
import { isReadable } from './history-check.ts';
import { RowRank, RowRuns } from './row-runs.ts';
import type { Scan } from './scan.ts';

/** How one host is read: rows from the log, and everything before `storeEnd` from its histories. */
export interface HostTail {
  readonly host: HostRecord;
  readonly histories: readonly History[];
  /** Unix seconds. The log is the only source from here on. */
  readonly storeEnd: number;
  readonly rows: RowRuns;
}

interface WantedRow {
  readonly rows: RowRuns;
  readonly rank: RowRank;
  /** The offset of the record in its block. */
  readonly at: number;
}

/** The cells of the log that are held at once: 8 MB. */
const CELLS_MAX = 1_000_000;
/** Rows copied between two pauses. */
const ROWS_PER_STEP = 256;

export class LogTail {
  readonly hosts: HostTail[] = [];
  /** The number of cells that {@link read} will copy, estimated by each host's latest schema. */
  #cells = 0;
  readonly #byIndex = new Map<number, WantedRow[]>();

  constructor(
    private readonly replica: RecentQueryOptions,
    private readonly scan: Scan,
  ) {}

  get isFull(): boolean {
    return this.#cells >= CELLS_MAX;
  }

  /** Notes which log records of the host are needed. This is synchronous, so no trim can intervene. */
  add(host: HostRecord): void {
    const { state, late, historiesOf } = this.replica;
    const { start, end, columnsOf } = this.scan;
    const { hostId, latestSchema } = host;
    const all = historiesOf(hostId);
    const histories = all.filter((history) => isReadable(hostId, history, state));
    const flushed = histories.length === all.length ? locallyFlushed(histories, start) : 0;
    const rows = new RowRuns(columnsOf);
    const width = 2 + (latestSchema === undefined ? 0 : columnsOf(latestSchema).length);
    let inStoreUntil = state.retainedAfter(hostId);
    const want = (locations: readonly ReportLocation[], rank: RowRank): void => {
      for (const { timestamp, index, at } of locations) {
        if (index <= flushed) inStoreUntil = Math.max(inStoreUntil, timestamp);
        else {
          const wanted = this.#byIndex.get(index);
          if (wanted === undefined) this.#byIndex.set(index, [{ rows, rank, at }]);
          else wanted.push({ rows, rank, at });
          this.#cells += width;
        }
      }
    };
    want(state.locationsOf(hostId, start, end, Infinity), RowRank.log);
    want(late.locationsOf(hostId, start, end, Infinity, state.appliedIndex), RowRank.logLate);
    const storeEnd = inStoreUntil >= end ? end : justAfter(inStoreUntil);
    this.hosts.push({ host, histories, storeEnd, rows });
  }

  /**
   * Copies the selected cells of every noted record from the log into its host's rows. @throws {Fault} as
   * `RetainedLog.read`, `out_of_range` after a trim.
   */
  async read(): Promise<void> {
    let entries: readonly RetainedEntry[] = [];
    let [next, copied] = [0, 0];
    for (const index of Float64Array.from(this.#byIndex.keys()).sort()) {
      while (next < entries.length && (entries[next] as RetainedEntry).index < index) next++;
      if (next === entries.length) [entries, next] = [await this.replica.retained.read(index), 0];
      const { entry, schemas } = entries[next] as RetainedEntry;
      const block = blockIn(entry);
      if (block === undefined) continue;
      for (const { rows, rank, at } of this.#byIndex.get(index) as WantedRow[]) {
        const schema = schemas[block.schemaAt(at)] as Schema;
        rows.add(
          schema,
          rank,
          block.timestampAt(at),
          block.intervalMsAt(at),
          block.bytes,
          block.valuesAt(at),
        );
        if (++copied % ROWS_PER_STEP === 0) await this.scan.pause();
      }
    }
  }
}

/**
 * The log index up to which a scan prefers the store: chunks of a local store are cheaper to read than log
 * records. For a shared store it is 0, so that recent data stays available while that store is down.
 */
export function locallyFlushed([history, second]: readonly History[], start: number): number {
  if (second !== undefined || history?.target.scope !== 'local' || history.target.chunks === undefined)
    return 0;
  const { flushed = 0, lostUntil = Number.NEGATIVE_INFINITY } = history.mark() ?? {};
  return lostUntil < start ? flushed : 0;
}
