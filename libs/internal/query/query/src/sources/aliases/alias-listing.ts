/** The aliases in listings. A listing omits an alias if a stored series hides it at the end of the range. */
import { EXPORTER_ALIASES } from '@ringwatch/metrics';
import { METRIC_NAME, type Labels } from '@ringwatch/promql';
import { withLabels } from '@ringwatch/promql/internal';
import { ownerOfSeries } from '@ringwatch/samples';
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
import { collectSeries } from '../listings.ts';
import type { Listing, ListRequest, SourceRead } from '../source.ts';
import { PRECEDENCE_MS } from './select-aliases.ts';

/** Every release of the agent reports it. */
const AGENT_METRIC = 'agent_resident_bytes';

type ListStored = (request: ListRequest) => Promise<readonly Labels[]>;

export async function listAliases(read: SourceRead<ListRequest>, listing: Listing): Promise<void> {
  const { context, request } = read;
  const list: ListStored = async (stored) => {
    // The series of a lookup have a limit of their own.
    const collected = collectSeries(context.with({}));
    await read.listStored(stored, collected);
    return Array.from(collected.series.values(), ({ labels }) => labels);
  };
  for (const selector of aliasSelectorsOf(request.matchers))
    for (const labels of await listOne(selector, request, context.nowMs(), list))
      listing.add({ hostId: labels[INSTANCE] as string, origin: 'alias', labels, lifetime: request });
  if (listing.of === 'values' && listing.name === METRIC_NAME && request.matchers.length === 0)
    for (const name of aliasNamesOf(listing.found)) listing.found.add(name);
}

/** The aliases of the listed metrics. Without an agent, a list has only the senders' own names. */
function aliasNamesOf(names: ReadonlySet<string>): string[] {
  if (!names.has(AGENT_METRIC)) return [];
  return EXPORTER_ALIASES.filter(({ source }) => names.has(source)).map(({ name }) => name);
}

async function listOne(
  selector: AliasSelector,
  query: ListRequest,
  nowMs: number,
  list: ListStored,
): Promise<Labels[]> {
  const sources = await list({ ...query, matchers: selector.sourceMatchers, origin: 'reported' });
  if (sources.length === 0) return [];
  const hostIds = [...new Set(sources.map((labels) => labels[INSTANCE] as string))];
  const startMs = Math.min(query.endMs, nowMs) - PRECEDENCE_MS;
  const hidden = await listHiddenHosts(selector, { ...query, hostIds, startMs }, list);
  const mounts = selector.needsDevice
    ? await list({ ...query, hostIds, matchers: [nameMatcher(MOUNT_METRIC)], origin: 'reported' })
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
  query: ListRequest,
  list: ListStored,
): Promise<Set<string>> {
  const findOwner = (labels: Labels): string => ownerOfSeries((name) => labels[name]);
  const findTarget = (labels: Labels): string | undefined => findMovedTarget(labels, findOwner(labels));
  const isMoved = (labels: Labels): boolean => findTarget(labels) !== undefined;
  const stored = [
    ...(await list({ ...query, matchers: selector.storedMatchers })),
    ...(await list({ ...query, matchers: ALIASES_OFF_MATCHERS })),
  ];
  const ups = stored.some(isMoved) ? await list({ ...query, matchers: UP_MATCHERS }) : [];
  const targets = new Set(ups.map(findTarget));
  return new Set(
    stored.filter((labels) => !isMoved(labels) || targets.has(findTarget(labels))).map(findOwner),
  );
}
