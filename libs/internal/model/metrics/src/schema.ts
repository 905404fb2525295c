/**
 * A schema is the sorted list of series keys for a report's columns. It is identified by a hash.
 *
 * 1. Keys are canonical, distinct and sorted by UTF-16 code unit. The hash is the first 16 bytes of the
 *    SHA-256 of the keys joined by "\n". Hashes are stored, so this definition must never change.
 * 2. Validating a schema is expensive, so {@link SchemaTable} caches valid schemas.
 */
import { createHash } from 'node:crypto';
import { checkIntegers, Fault } from '@ringwatch/kernel';
import { isCanonicalKey } from './canonical-keys.ts';
import { KEY_OVERHEAD_BYTES, KeyPool } from './key-pool.ts';
import { SCHEMA_BYTES_MAX, type Limits } from './limits.ts';
import { preview } from './plain-text.ts';

export interface Schema {
  /** 32 hex digits. */
  readonly hash: string;
  readonly keys: readonly string[];
}

/** Bytes of a schema's hash. */
export const SCHEMA_HASH_BYTES = 16;

/** Hex of the first 16 bytes of SHA-256 over `keys` joined by a newline. */
export function schemaHash(keys: readonly string[]): string {
  return createHash('sha256')
    .update(keys.join('\n'))
    .digest('hex')
    .slice(0, SCHEMA_HASH_BYTES * 2);
}

/** Sorts `keys` and returns their schema. The keys must be canonical and distinct. */
export function schemaOf(keys: readonly string[]): Schema {
  const sorted = [...keys].sort();
  return { hash: schemaHash(sorted), keys: sorted };
}

/**
 * Validates an untrusted list of keys.
 * @throws {Fault} `invalid_argument` with reason `too_many_metrics`, `schema_too_large`,
 * `series_key_too_long`, `series_key_malformed`, `series_key_not_canonical` or `schema_not_sorted`.
 */
export function checkSchemaKeys(keys: readonly string[], limits: Limits): void {
  checkKeyCount(keys.length, limits);
  checkKeysTogether(keys);
  for (let i = 0; i < keys.length; i++) {
    const key = keys[i] as string;
    checkKeyLength(key, limits);
    if (!isCanonicalKey(key)) {
      throw new Fault('invalid_argument', `series key ${preview(key)} is not in its canonical form`, {
        reason: 'series_key_not_canonical',
      });
    }
    if (i > 0 && (keys[i - 1] as string) >= key) {
      throw new Fault('invalid_argument', `series keys are not sorted and distinct at ${preview(key)}`, {
        reason: 'schema_not_sorted',
      });
    }
  }
}

/** @throws {Fault} `invalid_argument`, reason `too_many_metrics`. */
export function checkKeyCount(count: number, limits: Limits): void {
  if (count <= limits.metricsPerReportMax) return;
  throw new Fault(
    'invalid_argument',
    `the report has ${count} metrics (limit ${limits.metricsPerReportMax}); ` +
      'send fewer metrics or raise the limit metricsPerReportMax',
    {
      reason: 'too_many_metrics',
    },
  );
}

/** @throws {Fault} `invalid_argument`, reason `schema_too_large`. */
export function checkKeysTogether(keys: readonly string[]): void {
  let bytes = 0;
  for (const key of keys) bytes += key.length < 40 ? key.length * 3 : Buffer.byteLength(key);
  if (bytes <= SCHEMA_BYTES_MAX) return;
  throw new Fault(
    'invalid_argument',
    `the series keys of the report exceed ${SCHEMA_BYTES_MAX} bytes; send fewer or shorter keys`,
    {
      reason: 'schema_too_large',
    },
  );
}

/** @throws {Fault} `invalid_argument`, reason `series_key_too_long`. */
export function checkKeyLength(key: string, limits: Limits): void {
  if (key.length * 3 <= limits.seriesKeyBytesMax || Buffer.byteLength(key) <= limits.seriesKeyBytesMax)
    return;
  throw new Fault(
    'invalid_argument',
    `series key ${preview(key)} is longer than ${limits.seriesKeyBytesMax} bytes; ` +
      'shorten it or raise the limit seriesKeyBytesMax',
    {
      reason: 'series_key_too_long',
    },
  );
}

/** An LRU cache of schemas by hash, bounded by count and by the memory of their keys. */
export class SchemaTable {
  readonly #byHash = new Map<string, Schema>();
  readonly #pool: KeyPool | undefined;
  #keyBytes = 0;

  /**
   * @param sharesKeys whether a key of several schemas is held and counted once, which suits a fleet.
   * @throws {Fault} `invalid_argument` if a bound is not a positive integer.
   */
  constructor(
    readonly capacity = 100_000,
    readonly keyBytesMax = 32 * 1024 * 1024,
    { sharesKeys = false }: { readonly sharesKeys?: boolean } = {},
  ) {
    checkIntegers({ capacity, keyBytesMax }, { capacity: { min: 1 }, keyBytesMax: { min: 1 } });
    this.#pool = sharesKeys ? new KeyPool() : undefined;
  }

  get(hash: string): Schema | undefined {
    const schema = this.#byHash.get(hash);
    if (schema === undefined) return undefined;
    this.#byHash.delete(hash);
    this.#byHash.set(hash, schema);
    return schema;
  }

  /** Returns the cached instance of `schema`, so that all reports of one schema share one object. */
  intern(schema: Schema): Schema {
    const known = this.get(schema.hash);
    if (known !== undefined) return known;
    const held =
      this.#pool === undefined ? schema : { hash: schema.hash, keys: this.#pool.acquire(schema.keys) };
    this.#byHash.set(held.hash, held);
    this.#keyBytes += keyBytesOf(schema);
    for (const oldest of this.#byHash.values()) {
      const keyBytes = this.#pool?.bytes ?? this.#keyBytes;
      if (this.#byHash.size <= this.capacity && keyBytes <= this.keyBytesMax) break;
      if (oldest === held) break;
      this.#byHash.delete(oldest.hash);
      this.#keyBytes -= keyBytesOf(oldest);
      this.#pool?.release(oldest.keys);
    }
    return held;
  }
}

/** Estimates the memory of a schema's keys, in bytes. */
export function keyBytesOf({ keys }: Schema): number {
  return keys.reduce((sum, key) => sum + key.length + KEY_OVERHEAD_BYTES, 0);
}
