/**
 * Stores summaries in the embedded database by partition and window, and hourly rollups by host and day.
 * Expired values are removed when their partition or host is next written.
 */
import type { Schema } from '@ringwatch/metrics';
import type { SummaryPart } from '@ringwatch/redis-keyspace';
import type { Database, RootDatabase } from 'lmdb';
import type { LmdbTransactions } from './lmdb-transactions.ts';
import { treeBytes } from './open-database.ts';
import type { StoredSchemas } from './stored-schemas.ts';
import type { SummaryRead, SummaryWrite, SummaryKey, SummaryValues } from '../summaries/summary-values.ts';

type DatabaseKey = [partition: number, window: number, part: SummaryPart];
type DayKey = [hostId: string, day: number];

const HOUR_SECONDS = 3_600;
/** Keys per step of a removal. */
const PAGE = 1_000;

export class EmbeddedSummaries implements SummaryValues {
  /** No day of rollups starts before this time, in Unix seconds. */
  oldestDay = 0;
  /** The oldest day that was written since {@link findFirstDay} began. */
  #oldestWritten = Infinity;
  #summaries!: Database<Buffer, DatabaseKey>;
  #days!: Database<Buffer, DayKey>;

  constructor(
    root: RootDatabase<string, string>,
    private readonly transactions: LmdbTransactions,
    private readonly schemas: StoredSchemas,
  ) {
    this.switchTo(root);
  }

  get fileBytes(): number {
    return treeBytes(this.#summaries, this.#days);
  }

  /** Opens the tables in `root`. */
  switchTo(root: RootDatabase<string, string>): void {
    this.#summaries = root.openDB({ name: 'summaries', encoding: 'binary' });
    this.#days = root.openDB({ name: 'rollups', encoding: 'binary' });
  }

  async read(asked: readonly SummaryRead[]): Promise<(Uint8Array | undefined)[]> {
    return asked.map(({ place, span }) => {
      const value = this.get(place);
      return span === undefined ? value : value?.subarray(span.at, span.at + span.bytes);
    });
  }

  write(values: readonly SummaryWrite[]): Promise<boolean[]> {
    return this.transactions.run(() => values.map((value) => this.#write(value)));
  }

  async remove(places: readonly SummaryKey[]): Promise<void> {
    const there = places.filter((place) => this.get(place) !== undefined);
    if (there.length > 0) await this.transactions.run(() => there.forEach((one) => this.#remove(one)));
  }

  async schema(hash: string): Promise<Schema> {
    return this.schemas.get(hash);
  }

  async keepSchemas(schemas: Iterable<Schema>): Promise<void> {
    const lacking = [...schemas].filter((schema) => !this.schemas.has(schema));
    if (lacking.length === 0) return;
    await this.transactions.run(() => lacking.forEach((schema) => this.schemas.write(schema)));
    this.schemas.committed(lacking);
  }

  /** Removes the rollups of a host. Must run inside a transaction. */
  forget(hostId: string): void {
    removeRange(this.#days, [hostId, 0], [hostId, Infinity]);
  }

  /** Yields the hosts that have rollups. */
  *hostIds(): Generator<string, void, undefined> {
    for (let [key] = this.#days.getKeys({ limit: 1 }); key !== undefined;) {
      yield key[0];
      [key] = this.#days.getKeys({ start: [key[0], Number.MAX_VALUE], limit: 1 });
    }
  }

  /** The days from `start` on that have rollups of a host, ascending. */
  daysOf(hostId: string, start: number): number[] {
    return Array.from(
      this.#days.getKeys({ start: [hostId, start], end: [hostId, Infinity] }),
      (key) => key[1],
    );
  }

  /** Replaces a day of rollups. Must run inside a transaction. */
  putDay(hostId: string, day: number, value: Buffer): void {
    this.#days.putSync([hostId, day], value);
    this.oldestDay = Math.min(this.oldestDay, day);
    this.#oldestWritten = Math.min(this.#oldestWritten, day);
  }

  /** Must run inside a transaction. */
  removeDay(hostId: string, day: number): void {
    this.#days.removeSync([hostId, day]);
  }

  /** Finds the first day from `start` on that has rollups, and its hosts. Calls must not overlap. */
  async findFirstDay(start: number, pause: () => Promise<void>): Promise<{ day: number; hostIds: string[] }> {
    // The search sees every write that precedes this transaction.
    await this.transactions.run(() => {
      this.#oldestWritten = Infinity;
    });
    let first = { day: Infinity, hostIds: [] as string[] };
    for (const hostId of this.hostIds()) {
      const [key] = this.#days.getKeys({ start: [hostId, start], end: [hostId, Infinity], limit: 1 });
      if (key !== undefined && key[1] < first.day) first = { day: key[1], hostIds: [] };
      if (key?.[1] === first.day) first.hostIds.push(hostId);
      await pause();
    }
    if (start === 0) this.oldestDay = Math.min(first.day, this.#oldestWritten);
    return first;
  }

  /** Does what `Summaries.changed` does, for one window. Must run inside a transaction. */
  invalidate(partition: number, window: number, windowSeconds: number): void {
    this.#remove({ partition, window, part: 0 });
    for (let hour = window - (window % HOUR_SECONDS); hour < window + windowSeconds; hour += HOUR_SECONDS)
      this.#remove({ partition, window: hour, part: '1h' });
  }

  /** The starts of a partition's first and last summarised windows. */
  spanOf(partition: number): { readonly first: number; readonly last: number } {
    const [first] = this.#keysOf(partition, 1);
    const [last] = this.#summaries.getKeys({
      start: [partition + 1, 0, 0],
      end: [partition, -1, 0],
      reverse: true,
      limit: 1,
    });
    return { first: first?.[1] ?? Infinity, last: last?.[1] ?? -Infinity };
  }

  /** Whether a partition has summaries. */
  has(partition: number): boolean {
    return this.#keysOf(partition, 1).length > 0;
  }

  /** Removes a partition's summaries until `isOver`, inside a transaction. Returns true if some remain. */
  removePartition(partition: number, isOver: () => boolean): boolean {
    for (const key of this.#keysOf(partition, PAGE)) {
      this.#summaries.removeSync(key);
      if (isOver()) break;
    }
    return this.has(partition);
  }

  #keysOf(partition: number, limit: number): DatabaseKey[] {
    return Array.from(
      this.#summaries.getKeys({ start: [partition, 0, 0], end: [partition + 1, 0, 0], limit }),
    );
  }

  get(place: SummaryKey): Buffer | undefined {
    return 'hostId' in place
      ? this.#days.get([place.hostId, place.day])
      : this.#summaries.get([place.partition, place.window, place.part]);
  }

  #remove(place: SummaryKey): void {
    if ('hostId' in place) this.#days.removeSync([place.hostId, place.day]);
    else this.#summaries.removeSync([place.partition, place.window, place.part]);
  }

  #write({ place, bytes, leftMs, known }: SummaryWrite): boolean {
    if (known !== undefined && !isSame(this.get(place), known.value)) return false;
    const value = Buffer.from(bytes);
    if ('hostId' in place) {
      const { hostId, day } = place;
      this.putDay(hostId, day, value);
      removeRange(this.#days, [hostId, 0], [hostId, day - leftMs / 1_000]);
    } else {
      const { partition, window, part } = place;
      this.#summaries.putSync([partition, window, part], value);
      // Prune only on a conditional write. The in-progress marker is too short-lived to define a cutoff.
      if (known !== undefined)
        removeRange(this.#summaries, [partition, 0, 0], [partition, window - leftMs / 1_000, 0]);
    }
    return true;
  }
}

/**
 * Removes [start, end). Callers prune the values that precede a new one by more than its remaining lifetime.
 */
function removeRange<Key extends DatabaseKey | DayKey>(
  from: Database<Buffer, Key>,
  start: Key,
  end: Key,
): void {
  for (const key of Array.from(from.getKeys({ start, end }))) from.removeSync(key);
}

function isSame(one: Buffer | undefined, other: Uint8Array | undefined): boolean {
  return one === undefined || other === undefined ? one === other : one.equals(other);
}
