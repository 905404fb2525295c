/** The listings of the Prometheus API. */
import { sortByLabels, type Labels, type Matcher } from '@ringwatch/promql';
import { sortTexts } from '@ringwatch/promql/internal';
import { mergeSelectors } from '../../model/merge-selectors.ts';
import { listDerived, listStored } from '../../select/select.ts';
import { collectNames, collectSeries, collectValues } from '../../sources/listings.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import type { Listing, ListRequest, Selector } from '../../sources/source.ts';

export interface ListingQuery extends Omit<Selector, 'matchers'> {
  /** A series matches if it matches any selector. */
  readonly selectors: readonly (readonly Matcher[])[];
}

/** Stops after `limit` + 1 series, which tells the caller that the list is truncated. */
export async function listSeries(
  context: QueryContext,
  query: ListingQuery,
  limit: number,
): Promise<Labels[]> {
  const listing = collectSeries(context, limit);
  await list(context, query, listing);
  const all = Array.from(listing.series.values(), ({ labels }) => labels);
  return sortByLabels(all, (labels) => labels);
}

export async function listLabelNames(context: QueryContext, query: ListingQuery): Promise<string[]> {
  const names = new Set<string>();
  await list(context, query, collectNames(names));
  return sortTexts([...names]);
}

export async function listLabelValues(
  context: QueryContext,
  query: ListingQuery,
  name: string,
): Promise<string[]> {
  const values = new Set<string>();
  await list(context, query, collectValues(name, values));
  values.delete('');
  return sortTexts([...values]);
}

async function list(context: QueryContext, query: ListingQuery, listing: Listing): Promise<void> {
  const { selectors, ...common } = query;
  const toRequest = (matchers: readonly Matcher[]): ListRequest => ({ ...common, matchers });
  await listStored(context, mergeSelectors(selectors).map(toRequest), listing);
  // A merged selector that names both an alias and its source would not match the alias.
  await listDerived(context, selectors.map(toRequest), listing);
}
