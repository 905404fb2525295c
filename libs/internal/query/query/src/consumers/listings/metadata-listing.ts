/** The listing `/metadata`: the senders' descriptions of imported metrics, and the metrics of reports. */
import { isCounter } from '@ringwatch/metrics';
import { compareText, METRIC_NAME, type Matcher } from '@ringwatch/promql';
import type { MetricMetadata } from '@ringwatch/samples';
import type { QueryContext } from '../../sources/query-context.ts';
import { listLabelValues, type ListingQuery } from './series-listings.ts';

/** `/metadata` has no range. It looks at the series of the last hour. */
const METADATA_MS = 3_600_000;
/** A metric family's series have its name, followed by one of these suffixes. */
export const FAMILY_SUFFIXES = ['', '_total', '_bucket', '_sum', '_count', '_gsum', '_gcount', '_info'];

type Description = Omit<MetricMetadata, 'name'>;

export interface MetadataQuery {
  /** The only metric to describe, or an empty string for all. */
  readonly name: string;
  readonly scope: readonly string[] | undefined;
  /** The end of the range, in Unix milliseconds. */
  readonly endMs: number;
}

/** The distinct descriptions of each metric, ordered by its name. */
export async function listMetadata(
  context: QueryContext,
  { name, scope, endMs }: MetadataQuery,
): Promise<[string, Description[]][]> {
  const namesOf = (suffixes: readonly string[], origin: ListingQuery['origin']): Promise<string[]> => {
    const named = (suffix: string): Matcher[] => [{ name: METRIC_NAME, type: '=', value: name + suffix }];
    const selectors = name === '' ? [[]] : suffixes.map(named);
    const startMs = Date.now() - METADATA_MS;
    return listLabelValues(context, { selectors, startMs, endMs, scope, origin }, METRIC_NAME);
  };
  const described = await readMetadata(context, name);
  if (scope !== undefined && described.size > 0) {
    // Metadata belongs to no host, so a limited token sees only the families of its own series.
    const visible = new Set(await namesOf(FAMILY_SUFFIXES, 'imported'));
    for (const family of described.keys())
      if (!FAMILY_SUFFIXES.some((suffix) => visible.has(family + suffix))) described.delete(family);
  }
  // Reports carry no help text or unit. The type follows from the name.
  for (const metric of await namesOf([''], 'reported'))
    if (!described.has(metric))
      described.set(metric, [{ type: isCounter(metric) ? 'counter' : 'gauge', help: '', unit: '' }]);
  return [...described].sort(([a], [b]) => compareText(a, b));
}

export async function readMetadata(context: QueryContext, name: string): Promise<Map<string, Description[]>> {
  const all: MetricMetadata[] = [];
  for await (const { metadata = [] } of context.read('partitions', { metadataOf: name }))
    for (const one of metadata) all.push(one);
  const distinct = new Map(all.map((one) => [JSON.stringify([one.name, one.type, one.help, one.unit]), one]));
  const described = new Map<string, Description[]>();
  for (const key of [...distinct.keys()].sort()) {
    const { name: family, type, help, unit } = distinct.get(key) as MetricMetadata;
    described.set(family, [...(described.get(family) ?? []), { type, help, unit }]);
  }
  return described;
}
