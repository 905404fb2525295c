/**
 * Holds and counts each key of a set of schemas once. Every agent has its own schema, but the schemas of a
 * fleet differ in few keys. A cache that counted all of them would be full at a few thousand agents, and
 * every lookup would then miss, because the agents report in turn.
 *
 * A broker predicts the cache of a subscriber by this estimate, so the sizes are part of that protocol.
 */

/** The estimated size of a key without its characters, and of each further reference to it. */
export const KEY_OVERHEAD_BYTES = 32;
const REFERENCE_BYTES = 8;

export class KeyPool {
  readonly #entries = new Map<string, { readonly key: string; references: number }>();
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  /** @returns the pool's equal strings. */
  acquire(keys: readonly string[]): string[] {
    return keys.map((key) => {
      const entry = this.#entries.get(key) ?? { key, references: 0 };
      if (entry.references === 0) this.#entries.set(key, entry);
      this.#bytes += sizeOf(key, entry.references);
      entry.references++;
      return entry.key;
    });
  }

  release(keys: readonly string[]): void {
    for (const key of keys) {
      const entry = this.#entries.get(key);
      if (entry === undefined) continue;
      entry.references--;
      this.#bytes -= sizeOf(key, entry.references);
      if (entry.references === 0) this.#entries.delete(key);
    }
  }
}

function sizeOf(key: string, otherReferences: number): number {
  return otherReferences === 0 ? key.length + KEY_OVERHEAD_BYTES : REFERENCE_BYTES;
}
