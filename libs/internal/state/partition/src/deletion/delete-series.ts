/** Applies the entry `delete-series` to the hosts of a partition. */
import type { HostTable } from '../host-table.ts';
import { setLatestSchema, type HostRecord } from '../host.ts';
import type { ActiveSeries } from '../samples/active-series.ts';
import type { LoggedSchemas } from '../schema-table.ts';
import type { SharedCatalogue } from '../shared-catalogue.ts';
import { Mask, toInstant } from './mask.ts';
import type { DeletedSeries, DeleteSeries, SeriesDeletions } from './series-deletions.ts';
import { coversKey, coversSpan, type Tombstone } from './tombstone.ts';

/** The part of the partition's state that a deletion reads or changes. */
interface DeletionState {
  readonly hosts: HostTable;
  readonly schemas: LoggedSchemas;
  readonly series: ActiveSeries;
  readonly seriesDeletions: SeriesDeletions;
  readonly catalogue: SharedCatalogue;
  readonly firstIndex: number;
  readonly appliedIndex: number;
  readonly timeMs: number;
  readonly beforeChange: ((host: HostRecord) => void) | undefined;
}

/** The range ends with the newest data of its hosts, so that their later data starts no step. */
export function applySeriesDeletion(state: DeletionState, index: number, body: DeleteSeries): void {
  const { seriesDeletions, hosts, timeMs } = state;
  const { id, by, description, startMs } = body;
  if (seriesDeletions.has(id)) return;
  seriesDeletions.record({ id, by, description, timeMs });
  const series: DeletedSeries[] = [];
  const affected = new Set<HostRecord>();
  let newestMs = -Infinity;
  for (const some of body.series) {
    const known = some.hostIds.flatMap((hostId) => hosts.get(hostId) ?? []);
    if (known.length > 0) series.push({ ...some, hostIds: known.map(({ hostId }) => hostId) });
    for (const host of known) {
      affected.add(host);
      newestMs = Math.max(newestMs, newestMsOf(host, some));
    }
  }
  const endMs = Math.min(body.endMs, newestMs);
  if (endMs < startMs) return;
  const tombstones = seriesDeletions.add(index, { startMs, endMs, series });
  state.catalogue.delete(index, tombstones);
  for (const host of affected) {
    state.beforeChange?.(host);
    const reported = Mask.of(tombstones, host.hostId, 'reported');
    if (reported !== undefined) deleteReports(state, host, reported);
    for (const tombstone of Mask.of(tombstones, host.hostId, 'imported')?.tombstones ?? [])
      deleteSamples(state, host, tombstone);
  }
}

/** Whether a deletion covered the host's oldest sample, so that its absence is no loss. */
export function isFirstDeleted({ samples }: HostRecord): boolean {
  return samples !== undefined && samples.deletedFirstMs === samples.firstMs;
}

/** A store may have history that precedes the host's record, if an earlier log was lost. */
function newestMsOf(host: HostRecord, { origin }: DeletedSeries): number {
  if (origin === 'imported') return Math.max(host.firstSeenMs, host.samples?.lastMs ?? -Infinity);
  const newest = Math.max(host.latestTimestamp, host.clockWentBackFrom ?? -Infinity);
  return Math.max(host.firstSeenMs, toInstant(newest).lastMs);
}

/** A report that is deleted as a whole frees its timestamp, so that it can be imported again. */
function deleteReports(state: DeletionState, host: HostRecord, mask: Mask): void {
  // A report that a trim has passed must still count as trimmed.
  host.timeline.forgetBefore(state.firstIndex, state.appliedIndex);
  host.timeline.remove((timestamp) => mask.deletesReport(timestamp));
  for (const { selectors, startMs = 0, endMs = Infinity } of mask.tombstones)
    if (selectors === undefined) host.past.deleteReports(startMs, endMs);
  const { latestSchema, latestTimestamp: timestamp, latestValues } = host;
  if (latestSchema === undefined) return;
  const { schema, values } = mask.reportValues({ timestamp, schema: latestSchema, values: latestValues });
  if (schema.hash === latestSchema.hash) return;
  const { hash, keys } = schema;
  // No entry has the keys of a new schema, so no entry may refer to it by its hash.
  const known = state.schemas.get(hash) ?? state.schemas.restore({ hash, keys, lastIndex: -1, hosts: 0 });
  setLatestSchema(host, known);
  host.latestValues = Buffer.allocUnsafeSlow(values.length);
  values.copy(host.latestValues);
}

/** A series stays active if it may have samples after the range. */
function deleteSamples(state: DeletionState, host: HostRecord, tombstone: Tombstone): void {
  const { samples } = host;
  if (samples === undefined) return;
  const covers = (timeMs: number): boolean => coversSpan(tombstone, { firstMs: timeMs, lastMs: timeMs });
  if (covers(samples.firstMs)) samples.deletedFirstMs = samples.firstMs;
  if (!covers(samples.lastMs)) return;
  samples.deletedLastMs = samples.lastMs;
  state.series.deactivate(host, (key) => coversKey(tombstone, key));
}
