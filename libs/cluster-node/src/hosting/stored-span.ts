/**
 * Finds the oldest and newest stored samples of a host. A log that has both knows the host's time span. If a
 * series has the label `host_name`, the log also needs one of its samples, which sets `hasHostName`.
 */
import { Fault } from '@ringwatch/kernel';
import type { EmbeddedStore } from '@ringwatch/metrics-store';
import { hasHostName, HostSamples, readPage, type StoredPage } from '@ringwatch/samples';

export type PagedStore = Pick<EmbeddedStore, 'pages' | 'pageHostIds'>;

/**
 * @param knownSinceMs the time of the oldest sample that the log knows.
 * @returns undefined if the store has no older sample.
 */
export async function readSpan(
  store: PagedStore,
  hostId: string,
  knownSinceMs: number,
  nowMs: number,
): Promise<HostSamples | undefined> {
  let oldest: StoredPage | undefined;
  let newest: StoredPage | undefined;
  let named: StoredPage | undefined;
  for (let start: number | undefined = 0; start !== undefined;) {
    const part = await store.pages(hostId, { start, end: knownSinceMs / 1_000, isSchemasOnly: true });
    for (const page of part.pages) {
      if (page.firstMs < (oldest?.firstMs ?? Infinity)) oldest = page;
      if (page.lastMs > (newest?.lastMs ?? -Infinity)) newest = page;
      if (page.lastMs > (named?.lastMs ?? -Infinity) && page.schema.keys.some(hasHostName)) named = page;
    }
    start = part.nextStart;
  }
  if (oldest === undefined || newest === undefined) return undefined;
  const span = new HostSamples(hostId);
  for (const { schema, firstMs, lastMs } of new Set([oldest, newest, named ?? newest])) {
    const range = { start: firstMs / 1_000, end: (lastMs + 1) / 1_000 };
    const { pages } = await store.pages(hostId, { ...range, selects: ({ hash }) => hash === schema.hash });
    for (const page of pages) addEnds(span, page, nowMs);
  }
  return span.size > 0 ? span : undefined;
}

/** Adds the oldest and the newest sample of a page. A corrupt page adds none. */
function addEnds(span: HostSamples, page: StoredPage, nowMs: number): void {
  try {
    const ends = readPage(page, undefined, nowMs).flatMap(({ key, timestamps, values, stale }) =>
      [0, values.length - 1].map((i) => {
        return {
          key,
          timeMs: timestamps[i] as number,
          value: values[i] as number,
          isStale: stale?.[i] === 1,
        };
      }),
    );
    ends.sort((a, b) => a.timeMs - b.timeMs);
    const named = ends.filter(({ key }) => hasHostName(key)).slice(-1);
    for (const { key, timeMs, value, isStale } of [...ends.slice(0, 1), ...ends.slice(-1), ...named])
      span.add(key, timeMs, value, isStale);
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
  }
}
