/** Reads a host's history as it is stored, in the pieces in which brokers compare and copy it. */
import { createHash } from 'node:crypto';
import { Fault } from '@ringwatch/kernel';
import {
  chunkSchemaHash,
  decodeDay,
  hoursOf,
  openChunk,
  sameReport,
  type Hours,
  type Report,
  type Schema,
} from '@ringwatch/metrics';
import { chunkWindowStart } from '@ringwatch/redis-keyspace';
import {
  decodePageDirectory,
  decodePageSchema,
  describePage,
  expiryMsOf,
  RollupPage,
  type EncodedPage,
} from '@ringwatch/samples';
import { commonChunks, expirySecondsOf, PackedWindow } from '../packed-reports.ts';
import type { PageTree } from './page-tree.ts';
import type { WindowTables } from './window-tables.ts';

/** Identifies a host's chunks or pages of one window, or its hourly rollups of one day. */
export interface PieceKey {
  readonly hostId: string;
  readonly isRollups: boolean;
  /** With `isRollups`: the rollup pages of imported series. */
  readonly isPages?: boolean | undefined;
  /** The start of the window or day, in Unix seconds. */
  readonly start: number;
}

export interface Piece extends PieceKey {
  /** The chunks or pages in the order of their precedence, or the one value of a day. */
  readonly values: readonly Buffer[];
}

/** Pieces without corrupt or expired values, and the schemas that they use, by hash. */
export interface PieceBatch {
  readonly pieces: readonly Piece[];
  readonly schemas: ReadonlyMap<string, Schema>;
}

const DIGEST_BYTES = 12;
/** Stands for a lost page. It is not a valid page. */
const LOST = Buffer.of(0);

export function digestOf(values: readonly Buffer[]): Buffer {
  const hash = createHash('sha256');
  for (const value of values) hash.update(value);
  return hash.digest().subarray(0, DIGEST_BYTES);
}

export function pieceBytes({ values }: Pick<Piece, 'values'>): number {
  return values.reduce((sum, { length }) => sum + length, 0);
}

/** Returns a lookup that throws `data_loss` for a schema that the batch lacks. */
export function schemaLookup(schemas: PieceBatch['schemas']): (hash: string) => Schema {
  return (hash) => {
    const schema = schemas.get(hash);
    if (schema === undefined) throw new Fault('data_loss', `the copied history lacks schema ${hash}`);
    return schema;
  };
}

/** Returns the schemas of a batch of chunks and rollups. The others belong to pages, and expire with them. */
export function reportSchemasOf({ pieces, schemas }: PieceBatch): PieceBatch['schemas'] {
  const schemaOf = schemaLookup(schemas);
  const used = pieces.flatMap(({ isRollups, values }) =>
    values.flatMap((value) =>
      isRollups
        ? Array.from(hoursOf(decodeDay(value), schemaOf).values(), ({ schema }) => schema.hash)
        : [chunkSchemaHash(value)],
    ),
  );
  return new Map(used.map((hash) => [hash, schemaOf(hash)]));
}

/** Verifies a page of a piece. @throws {Fault} `data_loss` if it is corrupt. */
export function describeValue(
  { isRollups }: PieceKey,
  value: Buffer,
  schemaOf: (hash: string) => Schema,
): EncodedPage {
  return isRollups ? new RollupPage(value).describe(schemaOf) : describePage(value, schemaOf);
}

export class HistoryPieces {
  constructor(private readonly tables: WindowTables) {}

  /**
   * Yields the keys of a host's pieces from `from` on: rollups, chunks, pages and rollup pages, each
   * ascending.
   */
  *keysFrom(from: PieceKey): Generator<PieceKey, void, undefined> {
    const { hostId, isRollups, isPages = false, start } = from;
    const { pages, rollupPages } = this.tables;
    const isRollupPages = isPages && isRollups;
    if (!isPages) yield* this.#reportKeysFrom(from);
    for (const window of isRollupPages ? [] : pages.windowsOf(hostId, isPages ? start : 0, Infinity))
      yield { hostId, isRollups: false, isPages: true, start: window };
    for (const day of rollupPages.windowsOf(hostId, isRollupPages ? start : 0, Infinity))
      yield { hostId, isRollups: true, isPages: true, start: day };
  }

  *#reportKeysFrom({ hostId, isRollups, start }: PieceKey): Generator<PieceKey, void, undefined> {
    const { summaries, chunks, inMemory } = this.tables;
    if (isRollups) for (const day of summaries.daysOf(hostId, start)) yield { hostId, isRollups, start: day };
    const known = inMemory.get(hostId)?.known;
    if (known === undefined) return;
    const first = Math.max(isRollups ? 0 : start, known.firstSeen);
    for (const window of chunks.windowsOf(hostId, first, known.lastSeen + 1))
      yield { hostId, isRollups: false, start: window };
  }

  valuesOf({ hostId, isRollups, isPages, start }: PieceKey): Buffer[] {
    if (isPages === true) {
      const pages = this.#treeOf(isRollups);
      const ref = { hostId, window: start };
      const { entries, hasLoss } = decodePageDirectory(pages.directory(ref));
      return [...entries.map((entry) => pages.page(ref, entry) ?? LOST), ...(hasLoss ? [LOST] : [])];
    }
    if (!isRollups) return this.tables.chunks.stored(hostId, start);
    const value = this.tables.summaries.get({ hostId, day: start });
    return value === undefined ? [] : [value];
  }

  #treeOf(isRollups: boolean): PageTree {
    return isRollups ? this.tables.rollupPages : this.tables.pages;
  }

  /** Reads pieces for another broker. `corrupt` counts the values that were left out as unreadable. */
  read(keys: readonly PieceKey[]): PieceBatch & { readonly corrupt: number } {
    const nowSeconds = this.tables.clock.nowMs() / 1_000;
    const schemas = new Map<string, Schema>();
    const use = (hash: string): void => void schemas.set(hash, this.tables.schemas.get(hash));
    let corrupt = 0;
    const pageSchemaOf = ({ hostId, isRollups }: PieceKey, hash: string): Schema => {
      const schema =
        schemas.get(hash) ?? decodePageSchema(hash, this.#treeOf(isRollups).schema({ hostId, hash }));
      if (schema !== undefined) schemas.set(hash, schema);
      return schemaLookup(schemas)(hash);
    };
    const isUsable = (value: Buffer, key: PieceKey): boolean => {
      const { isRollups, isPages } = key;
      try {
        if (isPages === true)
          return (
            expiryMsOf(describeValue(key, value, (hash) => pageSchemaOf(key, hash))) > nowSeconds * 1_000
          );
        if (isRollups) {
          for (const { schema } of this.hoursIn(value).values()) use(schema.hash);
          return true;
        }
        const chunk = openChunk(value);
        use(chunk.schemaHash);
        return expirySecondsOf(chunk) > nowSeconds;
      } catch {
        corrupt++;
        return false;
      }
    };
    const pieces = keys.map((key) => {
      return { ...key, values: this.valuesOf(key).filter((value) => isUsable(value, key)) };
    });
    return { pieces: pieces.filter(({ values }) => values.length > 0), schemas, corrupt };
  }

  /**
   * Whether this store has every unexpired report of a piece with the same content, or for each of its hours
   * a rollup of at least as many reports. The piece may come from a store with another window width.
   * @throws {Fault} `data_loss` if the piece is corrupt.
   */
  covers(piece: Piece, schemas: PieceBatch['schemas']): boolean {
    const { hostId, values } = piece;
    const { chunks, clock, windowSeconds } = this.tables;
    const stored = this.valuesOf(piece);
    // The first chunk with a timestamp wins, so only the chunks after the common ones need decoding.
    const common = commonChunks(values, stored);
    if (common === values.length) return true;
    if (piece.isRollups) {
      const own = this.readableHoursIn(stored[0]);
      const hours = hoursOf(decodeDay(values[0] as Buffer), schemaLookup(schemas));
      return [...hours].every(([hour, { reports }]) => (own.get(hour)?.reports ?? 0) >= reports);
    }
    const nowMs = clock.nowMs();
    const source = new PackedWindow(hostId, values, schemaLookup(schemas));
    if (source.unreadable[0] !== undefined) throw new Fault('data_loss', source.unreadable[0]);
    const start = common === 0 ? Number.NEGATIVE_INFINITY : source.oldestFrom(common);
    const windows = new Map<number, ReadonlyMap<number, Report>>();
    const readWindow = (window: number): ReadonlyMap<number, Report> => {
      const reports = chunks.read(hostId, window).reports(start, Infinity, nowMs);
      return new Map(reports.map((report) => [report.timestamp, report]));
    };
    return source.reports(start, Infinity, nowMs).every((report) => {
      const window = chunkWindowStart(report.timestamp, windowSeconds);
      const reports = windows.getOrInsertComputed(window, () => readWindow(window));
      const own = reports.get(report.timestamp);
      return own !== undefined && sameReport(own, report);
    });
  }

  /** Decodes a day of rollups whose schemas are stored. @throws {Fault} `data_loss` if it is corrupt. */
  hoursIn(value: Buffer): Hours {
    return hoursOf(decodeDay(value), (hash) => this.tables.schemas.get(hash));
  }

  /** Like {@link hoursIn}, but a missing or corrupt day has no hours. */
  readableHoursIn(value: Buffer | undefined): Hours {
    try {
      return value === undefined ? new Map() : this.hoursIn(value);
    } catch {
      return new Map();
    }
  }
}
