import { Fault } from '@ringwatch/kernel';

/** Limit on the total JSON size of one map's entries. */
const BYTES_MAX = 8 * 1024 * 1024;
const COUNT_MAX = 10_000;

/**
 * A map that rejects writes beyond its limits, because clients fill it and every change persists it whole.
 */
export class BoundedMap<V> {
  readonly #values: Map<string, { readonly value: V; readonly bytes: number }>;
  #bytes: number;

  /** @param what plural noun for the values, used in error messages. */
  constructor(
    private readonly what: string,
    from?: BoundedMap<V>,
  ) {
    this.#values = new Map(from === undefined ? [] : from.#values);
    this.#bytes = from === undefined ? 0 : from.#bytes;
  }

  get values(): readonly V[] {
    return Array.from(this.#values.values(), ({ value }) => value);
  }

  get(key: string): V | undefined {
    return this.#values.get(key)?.value;
  }

  /** @throws {Fault} `resource_exhausted` when the map is full. */
  set(key: string, value: V): void {
    const bytes = Buffer.byteLength(JSON.stringify([key, value]));
    const before = this.#values.get(key);
    const total = this.#bytes + bytes - (before?.bytes ?? 0);
    if (total > BYTES_MAX || (before === undefined && this.#values.size >= COUNT_MAX))
      throw new Fault(
        'resource_exhausted',
        `too many ${this.what}: the limit is ${COUNT_MAX} entries or ${BYTES_MAX} bytes; remove unused ones`,
        { reason: 'kv_store_full' },
      );
    this.#values.set(key, { value, bytes });
    this.#bytes = total;
  }

  delete(key: string): boolean {
    this.#bytes -= this.#values.get(key)?.bytes ?? 0;
    return this.#values.delete(key);
  }
}
