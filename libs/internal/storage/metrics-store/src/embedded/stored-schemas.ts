/** The report schemas of the embedded store, with an in-memory cache. */
import { Fault } from '@ringwatch/kernel';
import {
  chunkSchemaHashes,
  columnsSchemaHash,
  decodeColumns,
  SchemaTable,
  upgradeReport,
  type Report,
  type Schema,
} from '@ringwatch/metrics';
import type { Database, RootDatabase } from 'lmdb';
import { treeBytes } from './open-database.ts';

export class StoredSchemas {
  readonly #known = new SchemaTable();
  /** Schemas written by a transaction that has not committed yet, by hash. */
  readonly #written = new Map<string, Schema>();
  /** Maps the hash of a schema to its keys, joined by "\n". */
  #database!: Database<string, string>;

  constructor(root: RootDatabase<string, string>) {
    this.switchTo(root);
  }

  /** Opens the table in `root`. */
  switchTo(root: RootDatabase<string, string>): void {
    this.#database = root.openDB({ name: 'schemas', encoding: 'string' });
  }

  get fileBytes(): number {
    return treeBytes(this.#database);
  }

  has({ hash }: Schema): boolean {
    return this.#known.get(hash) !== undefined;
  }

  /** Writes a schema if it is new. Call it inside a transaction, and call {@link committed} afterwards. */
  write(schema: Schema): void {
    const { hash, keys } = schema;
    if (this.#known.get(hash) !== undefined) return;
    this.#written.set(hash, schema);
    this.#database.putSync(hash, keys.join('\n'));
  }

  committed(schemas: Iterable<Schema>): void {
    for (const schema of schemas) {
      this.#known.intern(schema);
      this.#written.delete(schema.hash);
    }
  }

  /** @throws {Fault} `data_loss` if the schema is missing. */
  get(hash: string): Schema {
    const known = this.#known.get(hash) ?? this.#written.get(hash);
    if (known !== undefined) return known;
    const keys = this.#database.get(hash);
    if (keys === undefined) throw new Fault('data_loss', `schema ${hash} is not in the embedded store`);
    return this.#known.intern({ hash, keys: keys === '' ? [] : keys.split('\n') });
  }

  /** The distinct schemas of `chunks`. A lost schema is left out; the reader of the chunk reports it. */
  ofChunks(chunks: readonly Uint8Array[]): Schema[] {
    const hashes = chunkSchemaHashes(chunks);
    const isStored = (hash: string): boolean =>
      this.#known.get(hash) !== undefined || (hash !== '' && this.#database.doesExist(hash));
    return hashes.filter(isStored).map((hash) => this.get(hash));
  }

  /** @throws {Fault} `data_loss` if the report cannot be decoded. */
  decode(hostId: string, columns: Buffer): Report {
    return upgradeReport(decodeColumns(hostId, columns, this.get(columnsSchemaHash(columns))));
  }
}
