/**
 * The schemas that entries may reference by hash alone: schemas whose keys are in the retained log, and the
 * schema of each host's latest report.
 *
 * 1. Only a trim removes a schema, and only if no retained entry and no latest report references it. All
 *    replicas therefore know the same schemas at the same index.
 * 2. The size limit is enforced at ingest (`hasRoomFor`), never during apply: a logged entry is always
 *    applied.
 */
import { keyBytesOf, type Schema } from '@ringwatch/metrics';
import { intern } from '@ringwatch/promql/internal';

/** Limits on the number of schemas and on the memory of their keys. */
export const SCHEMAS_MAX = 100_000;
export const SCHEMAS_BYTES_MAX = 64 * 1024 * 1024;

export interface KnownSchema extends Schema {
  /** Index of the newest entry that references the schema. */
  lastIndex: number;
  /** Number of hosts whose latest report uses the schema. */
  hosts: number;
}

export class LoggedSchemas {
  readonly #byHash = new Map<string, KnownSchema>();
  #bytes = 0;
  #dormantBytes = 0;

  get size(): number {
    return this.#byHash.size;
  }

  /** The estimated memory of all keys. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The part of {@link bytes} that only the latest reports of silent hosts needed at the last trim. */
  get dormantBytes(): number {
    return this.#dormantBytes;
  }

  get(hash: string): KnownSchema | undefined {
    return this.#byHash.get(hash);
  }

  /** Returns true if the schema is already known or the table has capacity for another. */
  hasRoomFor({ hash }: Schema): boolean {
    return this.#byHash.has(hash) || (this.#byHash.size < SCHEMAS_MAX && this.#bytes < SCHEMAS_BYTES_MAX);
  }

  /**
   * Records that entry `index` references a schema. Returns undefined if its keys are omitted and unknown.
   */
  named(hash: string, keys: readonly string[], columns: number, index: number): KnownSchema | undefined {
    const known = this.#byHash.get(hash);
    if (known !== undefined) {
      known.lastIndex = index;
      return known;
    }
    return keys.length === columns ? this.restore({ hash, keys, lastIndex: index, hosts: 0 }) : undefined;
  }

  /** Every agent has its own schema, but a fleet shares most keys. */
  restore(known: KnownSchema): KnownSchema {
    const schema = { ...known, keys: known.keys.map(intern) };
    this.#byHash.set(schema.hash, schema);
    this.#bytes += keyBytesOf(schema);
    return schema;
  }

  /** Drops the schemas that only entries before `firstIndex` reference. */
  trim(firstIndex: number): void {
    this.#dormantBytes = 0;
    for (const schema of this.#byHash.values()) {
      if (schema.lastIndex >= firstIndex) continue;
      if (schema.hosts > 0) {
        this.#dormantBytes += keyBytesOf(schema);
        continue;
      }
      this.#byHash.delete(schema.hash);
      this.#bytes -= keyBytesOf(schema);
    }
  }

  values(): IterableIterator<KnownSchema> {
    return this.#byHash.values();
  }
}
