/** The listings that collect distinct series, label names and label values. */
import { formatLabels } from '@ringwatch/promql';
import type { SourceContext } from './source-context.ts';
import type { ListedSeries, Listing } from './source.ts';

/** Stops after `limit` + 1 series, which tells the caller that the list is truncated. */
export function collectSeries(
  context: SourceContext,
  limit = Infinity,
): Listing & { readonly series: ReadonlyMap<string, ListedSeries> } {
  const series = new Map<string, ListedSeries>();
  const isFull = (): boolean => series.size > limit;
  let bytes = 0;
  const add = (listed: ListedSeries): void => {
    if (isFull()) return;
    const key = formatLabels(listed.labels);
    if (series.has(key)) return;
    context.countSeries(1);
    // The text is held twice: as the key, and as labels.
    bytes += 2 * key.length;
    context.checkMemory(bytes);
    series.set(key, listed);
  };
  return { of: 'series', series, isFull, add };
}

export function collectNames(found: Set<string>): Listing {
  const add = ({ labels }: ListedSeries): void => {
    for (const name in labels) found.add(name);
  };
  return { of: 'names', found, add };
}

/** A series without the label adds the empty value. */
export function collectValues(name: string, found: Set<string>): Listing {
  return { of: 'values', name, found, add: ({ labels }) => void found.add(labels[name] ?? '') };
}

export function isListingFull(listing: Listing): boolean {
  return listing.of === 'series' && listing.isFull();
}
