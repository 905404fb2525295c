/**
 * The query `target_metadata`. Metadata is stored by metric, so the targets are found through their series:
 * `up` has a target's labels, and the series with its `job` and `instance` name its metric families.
 */
import type { QueryRequest } from '@ringwatch/contracts';
import { METRIC_NAME, type Labels } from '@ringwatch/promql';
import { parseMatchers, withLabels } from '@ringwatch/promql/internal';
import { nameMatcher, UP_MATCHERS } from '../../model/alias-selector.ts';
import { listStored } from '../../select/select.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import type { ListedSeries, ListRequest } from '../../sources/source.ts';
import { FAMILY_SUFFIXES, readMetadata } from '../listings/metadata-listing.ts';
import { LOOKBACK_MS } from '../promql/evaluate-stored.ts';
import { selectLatest } from './latest-samples.ts';
import { parseSelectors } from './parse-selectors.ts';
import type { JsonWriter } from './result-json.ts';

const ENTRY_BYTES = 50;
const ENTRY_WORK = 200;

export async function writeTargetMetadata(
  request: QueryRequest,
  context: QueryContext,
  out: JsonWriter,
): Promise<void> {
  const { name, limit } = request;
  const matchers = (await parseSelectors(context, request.selectors, parseMatchers)).flat();
  const endMs = Math.round(request.endMs ?? context.nowMs());
  const common = { scope: request.onlyHosts?.patterns, origin: 'imported', endMs } as const;
  const ups = await selectLatest(context, { ...common, selectors: [[...UP_MATCHERS, ...matchers]] });
  const described = await readMetadata(context, name);
  const ofTargets = matchers.filter((matcher) => matcher.name === 'job' || matcher.name === 'instance');
  const ofNames = name === '' ? [[]] : FAMILY_SUFFIXES.map((suffix) => [nameMatcher(name + suffix)]);
  const startMs = endMs - LOOKBACK_MS;
  const requests = ofNames.map((ofName) => ({ ...common, startMs, matchers: [...ofName, ...ofTargets] }));
  const families = await listFamilies(context, requests, [...described.keys()]);
  let count = 0;
  out.write('[');
  for (const { labels } of ups) {
    // As in Prometheus, the limit never cuts the entries of a target.
    if (limit > 0 && count >= limit) break;
    const target = withLabels(labels, [[METRIC_NAME, undefined]]);
    for (const metric of [...(families.get(identifyTarget(labels)) ?? [])].sort()) {
      const entry = { target, ...(name === '' && { metric }), ...described.get(metric)?.[0] };
      out.write((count === 0 ? '' : ',') + JSON.stringify(entry));
      count++;
      await context.checkpoint(ENTRY_WORK);
    }
  }
  out.write(']');
}

/** Returns, by target, the described families of which it has a series. */
async function listFamilies(
  context: QueryContext,
  requests: readonly ListRequest[],
  described: readonly string[],
): Promise<Map<string, Set<string>>> {
  const byMetric = new Map<string, string>();
  // The empty suffix comes last, so that a family with the exact name wins.
  for (const suffix of FAMILY_SUFFIXES.toReversed())
    for (const family of described) byMetric.set(family + suffix, family);
  const byTarget = new Map<string, Set<string>>();
  let bytes = 0;
  const add = ({ labels }: ListedSeries): void => {
    const family = byMetric.get(labels[METRIC_NAME] ?? '');
    const target = identifyTarget(labels);
    const families = byTarget.get(target) ?? new Set();
    if (family === undefined || families.has(family)) return;
    families.add(family);
    byTarget.set(target, families);
    bytes += ENTRY_BYTES;
    context.checkMemory(bytes);
  };
  await listStored(context, requests, { of: 'series', add, isFull: () => false });
  return byTarget;
}

function identifyTarget({ job, instance }: Labels): string {
  return JSON.stringify([job, instance]);
}
