/**
 * Concatenates the scans of partitions, and starts them ahead of their turn to hide the latency of a shared
 * store. Even a small scan needs several round trips, some of them after its last data.
 */

const SOURCES_AHEAD = 3;
/** Partitions are of similar size, so more of them may start after a small one. */
const SMALL_SOURCES_AHEAD = 15;
/** A source pauses before its turn once it has produced this much. */
const BYTES_AHEAD = 64 * 1024;

interface Prefix<T> {
  readonly items: T[];
  readonly isWhole: boolean;
}

/** Yields the items of all sources in order. */
export async function* concatAhead<T>(
  sources: readonly AsyncGenerator<T>[],
  bytesOf: (item: T) => number,
): AsyncGenerator<T> {
  const prefixes: Promise<Prefix<T>>[] = [];
  let sourcesAhead = SOURCES_AHEAD;
  for (const [i, source] of sources.entries()) {
    for (const ahead of sources.slice(prefixes.length, i + 1 + sourcesAhead)) {
      const prefix = readPrefix(ahead, bytesOf);
      prefix.catch(() => undefined); // It is awaited below, unless the scan is cancelled first.
      prefixes.push(prefix);
    }
    const { items, isWhole } = await (prefixes[i] as Promise<Prefix<T>>);
    sourcesAhead = isWhole ? SMALL_SOURCES_AHEAD : SOURCES_AHEAD;
    yield* items.splice(0);
    yield* source;
  }
}

async function readPrefix<T>(source: AsyncGenerator<T>, bytesOf: (item: T) => number): Promise<Prefix<T>> {
  const items: T[] = [];
  let bytes = 0;
  while (bytes < BYTES_AHEAD) {
    const next = await source.next();
    if (next.done === true) return { items, isWhole: true };
    items.push(next.value);
    bytes += bytesOf(next.value);
  }
  return { items, isWhole: false };
}
