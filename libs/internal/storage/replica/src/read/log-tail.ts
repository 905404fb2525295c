/**
 * The part of a scan that comes from the retained log. The reports of many hosts are read in one pass over
 * the entries, because an entry that is not cached has to be read back from disk.
 */
import { Block, encodeBlock, justAfter, type Schema } from '@ringwatch/metrics';
import type { HostRecord, Mask, ReportLocation } from '@ringwatch/partition';
import { ReportMasks } from '../deletion/mask-log.ts';
import { gapOfLateReport, pendingSteps } from '../deletion/pending-steps.ts';
import { blockIn, type RetainedEntry } from '../log/retained-log.ts';
import { mayInterleave } from './earlier-history.ts';
import { isReadable } from './history-check.ts';
import { MissingParts } from './missing.ts';
import { RowRank } from './row-runs.ts';
import type { Scan } from './scan.ts';
import type { History } from '../target.ts';
import type { ReportSources } from './report-sources.ts';

type TailHost = Pick<HostRecord, 'hostId'>;

/** Receives one host's records of the log. */
export interface TailRows {
  /** The estimated number of cells that it keeps of a record. */
  readonly width: number;
  addRecord(block: Block, at: number, schemas: readonly Schema[], rank: RowRank): void;
}

interface TailRequest extends Pick<Scan, 'start' | 'end' | 'pause'> {
  /** Only this many of a host's oldest reports are needed. Default: all. */
  readonly limit?: number;
}

/** How one host is read: rows from the log, and everything before `storeEnd` from its histories. */
export interface HostTail<Host, Rows> {
  readonly host: Host;
  readonly histories: readonly History[];
  /** Unix seconds. The log is the only source from here on. */
  readonly storeEnd: number;
  readonly rows: Rows;
}

interface WantedRow {
  readonly rows: TailRows;
  readonly rank: RowRank;
  /** The offset of the record in its block. */
  readonly at: number;
  /** The pending deletions that may change the store's copy of a late report. */
  readonly steps: readonly Mask[];
}

/** The cells of the log that are held at once: 8 MB. */
const CELLS_MAX = 1_000_000;
/** Rows copied between two pauses. */
const ROWS_PER_STEP = 256;

export class LogTail<Host extends TailHost, Rows extends TailRows> {
  readonly hosts: HostTail<Host, Rows>[] = [];
  readonly gaps = new MissingParts();
  /** The number of cells that {@link read} will copy, estimated by each host's latest schema. */
  #cells = 0;
  readonly #byIndex = new Map<number, WantedRow[]>();
  /** By target id. */
  readonly #sealedUntil = new Map<string, number>();

  constructor(
    private readonly replica: ReportSources,
    private readonly scan: TailRequest,
    private readonly rowsOf: (host: Host) => Rows,
  ) {}

  get isFull(): boolean {
    return this.#cells >= CELLS_MAX;
  }

  /** Notes which log records of the host are needed. This is synchronous, so no trim can intervene. */
  add(host: Host): void {
    const { state, late, historiesOf } = this.replica;
    const { start, end, limit = Infinity } = this.scan;
    const { hostId } = host;
    const all = historiesOf(hostId);
    const histories = all.filter((history) => isReadable(hostId, history, state));
    const flushed = histories.length === all.length ? locallyFlushed(histories, start) : 0;
    const rows = this.rowsOf(host);
    let inStoreUntil = state.retainedAfter(hostId);
    const { firstSeenMs = 0 } = state.hosts.get(hostId) ?? {};
    if (mayInterleave(inStoreUntil * 1_000, firstSeenMs)) inStoreUntil = firstSeenMs / 1_000;
    const want = (locations: readonly ReportLocation[], rank: RowRank, steps: readonly Mask[]): void => {
      for (const { timestamp, index, at } of locations) {
        if (index <= flushed) inStoreUntil = Math.max(inStoreUntil, timestamp);
        else {
          this.#byIndex.getOrInsert(index, []).push({ rows, rank, at, steps });
          this.#cells += rows.width;
        }
      }
    };
    want(state.locationsOf(hostId, start, end, limit), RowRank.log, []);
    const lateLocations = late.locationsOf(hostId, start, end, limit, state.appliedIndex);
    if (lateLocations.length > 0)
      want(lateLocations, RowRank.logLate, pendingSteps(state.seriesDeletions, hostId, histories));
    let storeEnd = inStoreUntil >= end ? end : justAfter(inStoreUntil);
    // Restored blocks may have reports between and after those of the log.
    for (const history of histories)
      storeEnd = Math.max(storeEnd, Math.min(end, this.#sealedUntilOf(history)));
    this.hosts.push({ host, histories, storeEnd, rows });
  }

  #sealedUntilOf({ target }: History): number {
    const until = this.#sealedUntil.getOrInsertComputed(target.id, () => target.sealedUntil());
    return until;
  }

  /**
   * Passes every noted record of the log to its host's rows. @throws {Fault} as
   * `RetainedLog.read`, `out_of_range` after a trim.
   */
  async read(): Promise<void> {
    let entries: readonly RetainedEntry[] = [];
    let next = 0;
    let copied = 0;
    const masks = new ReportMasks(this.replica.state);
    for (const index of Float64Array.from(this.#byIndex.keys()).sort()) {
      while (next < entries.length && (entries[next] as RetainedEntry).index < index) next++;
      if (next === entries.length) {
        entries = await this.replica.retained.read(index);
        next = 0;
      }
      const retained = entries[next] as RetainedEntry;
      const block = blockIn(retained.entry);
      if (block === undefined) continue;
      for (const row of this.#byIndex.get(index) as WantedRow[]) {
        if (masks.concerns(retained) || row.steps.length > 0) this.#addMasked(row, block, retained, masks);
        else row.rows.addRecord(block, row.at, retained.schemas, row.rank);
        copied++;
        if (copied % ROWS_PER_STEP === 0) await this.scan.pause();
      }
    }
  }

  #addMasked(row: WantedRow, block: Block, entry: RetainedEntry, masks: ReportMasks): void {
    const { rows, rank, at, steps } = row;
    const report = block.reportAt(at, entry.schemas);
    const masked = masks.apply(entry, report);
    if (masked === undefined) return;
    const gap = gapOfLateReport(steps, masked);
    if (gap !== undefined) this.gaps.add([gap]);
    if (masked === report) return rows.addRecord(block, at, entry.schemas, rank);
    const own = new Block(encodeBlock([masked], () => true));
    rows.addRecord(own, own.start, [masked.schema], rank);
  }
}

/**
 * The log index up to which a scan prefers the store: chunks of a local store are cheaper to read than log
 * records. For a shared store it is 0, so that recent data stays available while that store is down.
 */
export function locallyFlushed([history, second]: readonly History[], start: number): number {
  if (second !== undefined || history?.target.scope !== 'local' || history.target.packed === undefined)
    return 0;
  const { flushed = 0, lostUntil = Number.NEGATIVE_INFINITY } = history.mark() ?? {};
  return lostUntil < start ? flushed : 0;
}
