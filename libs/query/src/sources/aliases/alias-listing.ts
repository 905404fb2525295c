/** The aliases in listings. A listing omits an alias if a stored series hides it at the end of the range. */
import { EXPORTER_ALIASES } from '@ringwatch/metrics/internal';
import type { Labels } from '@ringwatch/promql';
import { withLabels } from '@ringwatch/promql/internal';
import { ownerOfSeries } from '@ringwatch/samples/internal';
import type { ListingQuery } from '../../consumers/listings/series-listings.ts';
import {
  ALIASES_OFF_MATCHERS,
  aliasSelectorsOf,
  findMovedTarget,
  MOUNT_METRIC,
  mountOf,
  nameMatcher,
  UP_MATCHERS,
  type AliasSelector,
} from '../../model/alias-selector.ts';
import { INSTANCE } from '../../model/host-labels.ts';
import { PRECEDENCE_MS } from './select-aliases.ts';

/** Every release of the agent reports it. */
const AGENT_METRIC = 'agent_resident_bytes';

type ListStored = (query: ListingQuery) => Promise<readonly Labels[]>;

export async function listAliases(query: ListingQuery, nowMs: number, list: ListStored): Promise<Labels[]> {
  const all: Labels[] = [];
  for (const selector of query.selectors.flatMap(aliasSelectorsOf))
    for (const labels of await listOne(selector, query, nowMs, list)) all.push(labels);
  return all;
}

/** The aliases of the listed metrics. Without an agent, a list has only the senders' own names. */
export function aliasNamesOf(names: ReadonlySet<string>): string[] {
  if (!names.has(AGENT_METRIC)) return [];
  return EXPORTER_ALIASES.filter(({ source }) => names.has(source)).map(({ name }) => name);
}

async function listOne(
  selector: AliasSelector,
  query: ListingQuery,
  nowMs: number,
  list: ListStored,
): Promise<Labels[]> {
  const sources = await list({ ...query, selectors: [selector.sourceMatchers], sources: 'reports' });
  if (sources.length === 0) return [];
  const hostIds = [...new Set(sources.map((labels) => labels[INSTANCE] as string))];
  const startMs = Math.min(query.endMs, nowMs) - PRECEDENCE_MS;
  const hidden = await listHiddenHosts(selector, { ...query, hostIds, startMs }, list);
  const mounts = selector.needsDevice
    ? await list({ ...query, hostIds, selectors: [[nameMatcher(MOUNT_METRIC)]], sources: 'reports' })
    : [];
  const devices = new Map<string, (string | undefined)[]>();
  for (const labels of mounts)
    devices.set(mountOf(labels), [...(devices.get(mountOf(labels)) ?? []), labels['device']]);
  return sources
    .filter((labels) => !hidden.has(labels[INSTANCE] as string))
    .map((labels) => selector.labelsOf(labels))
    .flatMap(
      (labels) =>
        devices.get(mountOf(labels))?.map((device) => withLabels(labels, [['device', device]])) ?? [labels],
    )
    .filter((labels) => selector.filter.matches(labels));
}

async function listHiddenHosts(
  selector: AliasSelector,
  query: ListingQuery,
  list: ListStored,
): Promise<Set<string>> {
  const findOwner = (labels: Labels): string => ownerOfSeries((name) => labels[name]);
  const findTarget = (labels: Labels): string | undefined => findMovedTarget(labels, findOwner(labels));
  const isMoved = (labels: Labels): boolean => findTarget(labels) !== undefined;
  const stored = await list({ ...query, selectors: [selector.storedMatchers, ALIASES_OFF_MATCHERS] });
  const ups = stored.some(isMoved) ? await list({ ...query, selectors: [UP_MATCHERS] }) : [];
  const targets = new Set(ups.map(findTarget));
  return new Set(
    stored.filter((labels) => !isMoved(labels) || targets.has(findTarget(labels))).map(findOwner),
  );
}
