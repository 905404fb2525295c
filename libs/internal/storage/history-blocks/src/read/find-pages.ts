/** Finds the index pages of a block that may have series of a query. */
import type { BlockInfo, PageBounds } from '../format/block-index.ts';
import { bisect, compareTexts, type BlockOrigin } from '../format/series.ts';
import type { BlockReader } from './block-reader.ts';

/** Fewer pages are cheaper to read than the postings that might exclude them. */
const POSTINGS_FROM_PAGES = 4;

export interface PageQuery {
  /** By origin: the hosts to read, sorted by `compareTexts`. */
  readonly hostIds: Partial<Record<BlockOrigin, readonly string[]>>;
  /** The metric names to read. Undefined: all. */
  readonly names?: readonly string[] | undefined;
  /** A hint: an imported series must have one of the values of each of these labels. */
  readonly labels?: readonly (readonly [label: string, values: readonly string[]])[];
}

/** @returns page numbers, ascending. */
export async function findPages(reader: BlockReader, block: BlockInfo, query: PageQuery): Promise<number[]> {
  const { pages, postings: labelParts } = await reader.contents(block);
  let imported = findByBounds(pages, 'imported', query);
  if (imported.length >= POSTINGS_FROM_PAGES && reader.isRemote(block)) {
    const labels = new Map(query.labels);
    reader.prefetch(
      block,
      labelParts.flatMap(([label, part]) => (labels.has(label) ? [part] : [])),
    );
  }
  for (const [label, values] of query.labels ?? []) {
    if (imported.length < POSTINGS_FROM_PAGES) break;
    const wanted = new Set(values);
    const postings = (await reader.postings(block, label)).filter(([value]) => wanted.has(value));
    const posted = new Set(postings.flatMap(([, numbers]) => numbers));
    imported = imported.filter((number) => posted.has(number));
  }
  return [...imported, ...findByBounds(pages, 'reported', query)];
}

function findByBounds(pages: readonly PageBounds[], origin: BlockOrigin, query: PageQuery): number[] {
  const hostIds = query.hostIds[origin] ?? [];
  if (hostIds.length === 0) return [];
  const pageAt = (number: number): PageBounds => pages[number] as PageBounds;
  /** An undefined bound is open. */
  const hasHost = (from = '', to?: string): boolean => {
    const next = hostIds[bisect(hostIds.length, (i) => (hostIds[i] as string) >= from)];
    return next !== undefined && (to === undefined || next <= to);
  };
  if (query.names === undefined)
    return [...pages.keys()].filter((number) => {
      const { first, last } = pageAt(number);
      return pageAt(number).origin === origin && (first[0] !== last[0] || hasHost(first[1], last[1]));
    });
  const found = new Set<number>();
  for (const name of query.names) {
    const compare = (number: number, bound: 'first' | 'last'): number =>
      compareTexts(pageAt(number).origin, origin) || compareTexts(pageAt(number)[bound][0], name);
    const from = bisect(pages.length, (number) => compare(number, 'last') >= 0);
    for (let number = from; number < pages.length && compare(number, 'first') <= 0; number++) {
      const { first, last } = pageAt(number);
      if (hasHost(first[0] === name ? first[1] : undefined, last[0] === name ? last[1] : undefined))
        found.add(number);
    }
  }
  return [...found].sort((a, b) => a - b);
}
