/** The listings of the Prometheus API. They read the index, and scan the hosts that it does not cover. */
import { formatLabels, METRIC_NAME, sortByLabels, type Labels, type Matcher } from '@ringwatch/promql';
import { sortTexts } from '@ringwatch/promql/internal';
import type { Steps } from '@ringwatch/series-index';
import { INSTANCE, seriesLabels } from '../../model/host-labels.ts';
import { aliasNamesOf, listAliases } from '../../sources/aliases/alias-listing.ts';
import { IndexListing } from '../../sources/head/index-listing.ts';
import { ReadPlan, type PlanRequest } from '../../sources/head/read-plan.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { LabelScan } from '../../sources/windows/label-scan.ts';

const LABELS_WORK = 100;

export interface ListingQuery extends Omit<PlanRequest, 'matchers' | 'needs'> {
  /** A series matches if it matches any selector. */
  readonly selectors: readonly (readonly Matcher[])[];
}

/** Stops after `limit` + 1 series, which tells the caller that the list is truncated. */
export async function listSeries(
  context: QueryContext,
  query: ListingQuery,
  limit: number,
): Promise<Labels[]> {
  return listStored(context, query, limit, await aliasesOf(context, query));
}

/** @param others label sets to list besides the stored ones. */
async function listStored(
  context: QueryContext,
  query: ListingQuery,
  limit: number,
  others: readonly Labels[] = [],
): Promise<Labels[]> {
  const series = new Map<string, Labels>();
  let bytes = 0;
  const add = (labels: Labels): boolean => {
    if (series.size > limit) return false;
    const key = formatLabels(labels);
    if (series.has(key)) return true;
    context.countSeries(1);
    // The text is held twice: as the key, and as labels.
    bytes += 2 * key.length;
    context.checkMemory(bytes);
    series.set(key, labels);
    return true;
  };
  for await (const scan of readIndex(context, query, (index) => index.series(add))) {
    if (series.size > limit) break;
    for await (const host of scan.hosts()) {
      const all = 'imported' in host ? host.imported : host.keys.map((key) => seriesLabels(host.target, key));
      for (const labels of all) add(labels);
      if (series.size > limit) break;
      await context.checkpoint(all.length * LABELS_WORK);
    }
  }
  for (const labels of others) add(labels);
  return sortByLabels([...series.values()], (labels) => labels);
}

export async function listLabelNames(context: QueryContext, query: ListingQuery): Promise<string[]> {
  const names = new Set<string>();
  for await (const scan of readIndex(context, query, (index) => index.names(names)))
    await scan.forEachDistinct('schemas', (labels) => {
      for (const name in labels) names.add(name);
    });
  for (const labels of await aliasesOf(context, query)) for (const name in labels) names.add(name);
  return sortTexts([...names]);
}

export async function listLabelValues(
  context: QueryContext,
  query: ListingQuery,
  name: string,
): Promise<string[]> {
  const values = new Set<string>();
  for await (const scan of readIndex(context, query, (index) => index.values(name, values))) {
    if (name === INSTANCE && query.sources === 'all') await scan.addInstances(values);
    else await scan.forEachDistinct('schemas', (labels) => values.add(labels[name] ?? ''));
  }
  for (const labels of await aliasesOf(context, query)) values.add(labels[name] ?? '');
  const listsAllNames = name === METRIC_NAME && query.selectors.some(({ length }) => length === 0);
  if (listsAllNames && context.hasAliases && query.sources === 'all')
    for (const alias of aliasNamesOf(values)) values.add(alias);
  values.delete('');
  return sortTexts([...values]);
}

async function aliasesOf(context: QueryContext, query: ListingQuery): Promise<Labels[]> {
  if (!context.hasAliases || query.sources !== 'all') return [];
  const aliases = await listAliases(query, context.head?.nowMs || Date.now(), (stored) =>
    listStored(context, stored, Infinity),
  );
  context.resetSeries();
  return aliases;
}

/** Runs `list` on the index for each selector, and yields the scans that complete the listing. */
async function* readIndex(
  context: QueryContext,
  query: ListingQuery,
  list: (index: IndexListing) => Steps<void>,
): AsyncGenerator<LabelScan> {
  for (const matchers of query.selectors) {
    const plan = await ReadPlan.of(context, {
      ...query,
      matchers,
      needs: matchers.length === 0 ? 'postings' : 'labels',
    });
    if (context.head !== undefined) await context.run(list(new IndexListing(plan, context.head.nowMs)));
    for (const target of plan.targets) yield new LabelScan(context, plan.request, target);
  }
}
