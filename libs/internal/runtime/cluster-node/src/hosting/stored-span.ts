/**
 * Finds the oldest and newest samples of a host, in its pages and its rollups. A log that has both knows the
 * host's time span. If a series has the label `host_name`, the log also needs one of its samples.
 */
import { Fault } from '@ringwatch/kernel';
import type { EmbeddedStore } from '@ringwatch/metrics-store';
import { hasHostName, HostAnchors, HostSamples, readPage, type StoredPage } from '@ringwatch/samples';

export type PagedStore = Pick<EmbeddedStore, 'pages' | 'pageHostIds'>;
type PageSource = Pick<PagedStore, 'pages'>;

/**
 * @param knownSinceMs the time of the oldest sample that the log knows.
 * @returns undefined if the store has no older sample.
 */
export async function readSpan(
  store: PageSource,
  rollups: PageSource | undefined,
  hostId: string,
  knownSinceMs: number,
  nowMs: number,
): Promise<HostSamples | undefined> {
  const span = new HostSamples(hostId);
  const anchors = new HostAnchors(hostId);
  for await (const page of rollups ? outermostPages(rollups, hostId, knownSinceMs) : [])
    unlessCorrupt(() => anchors.add(page));
  for (const { key, timeMs, value } of anchors.all) span.add(key, timeMs, value, false);
  for await (const page of outermostPages(store, hostId, knownSinceMs))
    unlessCorrupt(() => addEnds(span, page, nowMs));
  return span.size > 0 ? span : undefined;
}

async function* outermostPages(
  store: PageSource,
  hostId: string,
  knownSinceMs: number,
): AsyncGenerator<StoredPage> {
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
  if (oldest === undefined || newest === undefined) return;
  for (const { schema, firstMs, lastMs } of new Set([oldest, newest, named ?? newest])) {
    const range = { start: firstMs / 1_000, end: (lastMs + 1) / 1_000 };
    // A page from history blocks has only the requested series, and so has another schema.
    const key = schema.keys.find(hasHostName) ?? schema.keys[0] ?? '';
    const blocks = { matchesKey: (other: string) => other === key };
    const { pages } = await store.pages(hostId, {
      ...range,
      blocks,
      selects: ({ keys }) => keys.includes(key),
    });
    yield* pages;
  }
}

/** Adds the oldest and the newest sample of a page.  */
function addEnds(span: HostSamples, page: StoredPage, nowMs: number): void {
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
}

function unlessCorrupt(read: () => void): void {
  try {
    read();
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
  }
}
