/** The windows and the days of rollups of an embedded store, as the sealer lists, reads and removes them. */
import type { RangeSeconds, Resolution, StoredWindow } from '@ringwatch/history-blocks';
import { TimeSlices } from '@ringwatch/kernel';
import { decodeDay, justAfter, type Schema } from '@ringwatch/metrics';
import { dropUnreadable, HistoryPieces, type PieceKey, type WindowTables } from '@ringwatch/metrics-store';
import { decodePageDirectory } from '@ringwatch/samples';

const DAY_SECONDS = 86_400;
/** A listing ends with the window that reaches this number of hosts' windows. */
const LISTED_MAX = 200_000;

export type WindowKey = Omit<StoredWindow, 'values'>;
export type Schemas = Map<string, readonly string[] | Uint8Array>;

/** All windows up to `end`, from the first window on. They belong to one day. */
export interface WindowListing {
  readonly keys: readonly WindowKey[];
  /** Unix seconds. */
  readonly end: number;
}

export class EmbeddedWindows {
  readonly #pieces: HistoryPieces;

  constructor(private readonly tables: WindowTables) {
    this.#pieces = new HistoryPieces(tables);
  }

  /** No window of the resolution starts before this time, in Unix seconds. */
  oldest(resolution: Resolution): number {
    const { tables } = this;
    if (resolution === 'raw') return tables.oldestWindow;
    return Math.min(tables.summaries.oldestDay, tables.rollupPages.oldestWindow ?? Infinity);
  }

  /** Returns the end of the newest raw window in Unix seconds, or 0. It visits every window. */
  findEnd(): number {
    let end = 0;
    for (const kind of ['chunks', 'pages'] as const) {
      let previous = -1;
      let start = this.#firstFrom(kind, 0);
      // A corrupt key may be out of order.
      while (start > previous && Number.isFinite(start)) {
        end = Math.max(end, start + this.tables.windowSeconds);
        previous = start;
        start = this.#firstFrom(kind, justAfter(start));
      }
    }
    return end;
  }

  secondsOf(resolution: Resolution): number {
    return resolution === 'raw' ? this.tables.windowSeconds : DAY_SECONDS;
  }

  /** Lists the first windows that lie wholly in the range, over `secondsMax` or one window at most. */
  async list(
    resolution: Resolution,
    range: RangeSeconds,
    secondsMax: number,
  ): Promise<WindowListing | undefined> {
    const seconds = this.secondsOf(resolution);
    if (this.oldest(resolution) + seconds > range.end) return undefined;
    const slices = new TimeSlices(this.tables.clock);
    if (resolution === 'hourly') return this.#listDay(range, slices);
    const firstFrom = (start: number): number =>
      Math.min(this.#firstFrom('chunks', start), this.#firstFrom('pages', start));
    const first = firstFrom(range.start);
    if (first + seconds > range.end) return undefined;
    const spanEnd = Math.min(first + secondsMax, (Math.floor(first / DAY_SECONDS) + 1) * DAY_SECONDS);
    const keys: WindowKey[] = [];
    let start = first;
    let end: number;
    do {
      for (const kind of ['chunks', 'pages'] as const) await this.#addWindow(keys, kind, start, slices);
      end = start + seconds;
      start = firstFrom(justAfter(start));
    } while (start < spanEnd && start + seconds <= range.end && keys.length < LISTED_MAX);
    return { keys, end };
  }

  /** Copies a window, and adds the schemas that it uses. Corrupt values are left for the job to find. */
  read(key: WindowKey, schemas: Schemas): StoredWindow {
    const { hostId, kind, start } = key;
    const values = this.#valuesOf(key);
    if (kind === 'pages' || kind === 'rollups') {
      const tree = kind === 'pages' ? this.tables.pages : this.tables.rollupPages;
      for (const { schemaHash: hash } of decodePageDirectory(tree.directory({ hostId, window: start }))
        .entries) {
        const stored = schemas.get(hash) ?? tree.schema({ hostId, hash });
        if (stored !== undefined) schemas.set(hash, stored);
      }
    } else {
      const used = kind === 'chunks' ? this.tables.schemas.ofChunks(values) : this.#schemasOfDay(values);
      for (const { hash, keys } of used) schemas.set(hash, keys);
    }
    return { ...key, values };
  }

  /** Removes the windows that still have the given values, while `isValid` holds. */
  async removeUnchanged(windows: readonly StoredWindow[], isValid: () => boolean): Promise<void> {
    for (let from = 0; from < windows.length && isValid();) {
      const first = from;
      from = await this.tables.transactions.run((isOver) => {
        let next = first;
        for (; next < windows.length && isValid() && (next === first || !isOver()); next++)
          if (this.isUnchanged(windows[next] as StoredWindow)) this.#remove(windows[next] as StoredWindow);
        return next;
      });
    }
  }

  hasCorruptValue(key: WindowKey): boolean {
    return this.#pieces.read([toPieceKey(key)]).corrupt > 0;
  }

  /** Removes the values whose checksums do not match. If all match, the whole window is undecodable. */
  async removeCorrupt(key: WindowKey): Promise<void> {
    if (this.hasCorruptValue(key)) await dropUnreadable(this.tables, toPieceKey(key));
    else await this.tables.transactions.run(() => this.#remove(key));
  }

  /** The hosts that have pages or rollup pages. A corrupt key may add a host that does not exist. */
  importingHosts(): string[] {
    return [...this.tables.pages.hostIds(), ...this.tables.rollupPages.hostIds()].map(String);
  }

  isUnchanged(window: StoredWindow): boolean {
    const values = this.#valuesOf(window);
    return (
      values.length === window.values.length &&
      values.every((value, i) => value.equals(window.values[i] as Uint8Array))
    );
  }

  async #listDay(range: RangeSeconds, slices: TimeSlices): Promise<WindowListing | undefined> {
    const reported = await this.tables.summaries.findFirstDay(range.start, () => slices.pause());
    const start = Math.min(reported.day, this.#firstFrom('rollups', range.start));
    if (start + DAY_SECONDS > range.end) return undefined;
    const hostIds = reported.day === start ? reported.hostIds : [];
    const keys = hostIds.map((hostId): WindowKey => ({ hostId, kind: 'summaries', start }));
    await this.#addWindow(keys, 'rollups', start, slices);
    return { keys, end: start + DAY_SECONDS };
  }

  #treeOf(kind: 'chunks' | 'pages' | 'rollups'): Pick<WindowTables['pages'], 'nextWindow'> {
    return this.tables[kind === 'rollups' ? 'rollupPages' : kind];
  }

  #firstFrom(kind: 'chunks' | 'pages' | 'rollups', window: number): number {
    return this.#treeOf(kind).nextWindow({ window, hostId: '' })?.window ?? Infinity;
  }

  async #addWindow(
    keys: WindowKey[],
    kind: 'chunks' | 'pages' | 'rollups',
    start: number,
    slices: TimeSlices,
  ): Promise<void> {
    const tree = this.#treeOf(kind);
    // A corrupt key may be out of order, and must not make the listing endless.
    const seen = new Set<string>();
    let next = tree.nextWindow({ window: start, hostId: '' });
    while (next?.window === start && !seen.has(next.hostId)) {
      seen.add(next.hostId);
      // A corrupt key may decode as another type.
      const hostId: unknown = next.hostId;
      keys.push({ hostId: String(hostId), kind, start });
      await slices.pause();
      next = tree.nextWindow(next);
    }
  }

  #valuesOf(key: WindowKey): Buffer[] {
    return this.#pieces.valuesOf(toPieceKey(key));
  }

  #schemasOfDay(values: readonly Buffer[]): Schema[] {
    try {
      return values.flatMap(decodeDay).map(({ head }) => this.tables.schemas.get(head.schemaHash));
    } catch {
      return [];
    }
  }

  #remove({ hostId, kind, start }: WindowKey): void {
    const { chunks, summaries, pages, rollupPages } = this.tables;
    if (kind === 'chunks') chunks.remove(hostId, start);
    else if (kind === 'summaries') summaries.removeDay(hostId, start);
    else (kind === 'pages' ? pages : rollupPages).remove({ hostId, window: start }, false);
  }
}

function toPieceKey({ hostId, kind, start }: WindowKey): PieceKey {
  const isRollups = kind === 'summaries' || kind === 'rollups';
  return { hostId, start, isRollups, isPages: kind === 'pages' || kind === 'rollups' };
}
