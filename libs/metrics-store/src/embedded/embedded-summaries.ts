/**
 * Stores summaries in the embedded database by partition and window, and hourly rollups by host and day.
 * Expired values are removed when their partition or host is next written.
 */
import type { Schema } from '@ringwatch/metrics';
import type { SummaryPart } from '@ringwatch/redis-keyspace';
import type { Database, RootDatabase } from 'lmdb';
import type { LmdbTransactions } from './lmdb-transactions.ts';
import type { StoredSchemas } from './stored-schemas.ts';
import type { SummaryRead, SummaryWrite, SummaryKey, SummaryValues } from '../summaries/summary-values.ts';

type DatabaseKey = [partition: number, window: number, part: SummaryPart];
type DayKey = [hostId: string, day: number];

export class EmbeddedSummaries implements SummaryValues {
  readonly #summaries: Database<Buffer, DatabaseKey>;
  readonly #days: Database<Buffer, DayKey>;

  constructor(
    root: RootDatabase<string, string>,
    private readonly transactions: LmdbTransactions,
    private readonly schemas: StoredSchemas,
  ) {
    this.#summaries = root.openDB({ name: 'summaries', encoding: 'binary' });
    this.#days = root.openDB({ name: 'rollups', encoding: 'binary' });
  }

  async read(asked: readonly SummaryRead[]): Promise<(Uint8Array | undefined)[]> {
    return asked.map(({ place, span }) => {
      const value = this.#get(place);
      return span === undefined ? value : value?.subarray(span.at, span.at + span.bytes);
    });
  }

  write(values: readonly SummaryWrite[]): Promise<boolean[]> {
    return this.transactions.run(() => values.map((value) => this.#write(value)));
  }

  async remove(places: readonly SummaryKey[]): Promise<void> {
    const there = places.filter((place) => this.#get(place) !== undefined);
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

  #get(place: SummaryKey): Buffer | undefined {
    return 'hostId' in place
      ? this.#days.get([place.hostId, place.day])
      : this.#summaries.get([place.partition, place.window, place.part]);
  }

  #remove(place: SummaryKey): void {
    if ('hostId' in place) this.#days.removeSync([place.hostId, place.day]);
    else this.#summaries.removeSync([place.partition, place.window, place.part]);
  }

  #write({ place, bytes, leftMs, known }: SummaryWrite): boolean {
    if (known !== undefined && !isSame(this.#get(place), known.value)) return false;
    const value = Buffer.from(bytes);
    if ('hostId' in place) {
      const { hostId, day } = place;
      this.#days.putSync([hostId, day], value);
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
