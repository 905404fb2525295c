/**
 * Applies a refill: one entry that deletes a host's reports in a claimed range, and logs them again with more
 * values (decision 0056). It is no sign of life, and counts towards no quota.
 */
import type { Block } from '@ringwatch/metrics';
import { recordFingerprint } from '../fingerprint.ts';
import { setLatestSchema, type HostRecord } from '../host.ts';
import { ReportStatus } from '../report-status.ts';
import type { KnownSchema } from '../schema-table.ts';
import type { SharedCatalogue } from '../shared-catalogue.ts';
import { toInstant } from './mask.ts';
import type { RefillRange, SeriesDeletions } from './series-deletions.ts';
import { coversSpan } from './tombstone.ts';

interface RefilledState {
  readonly appliedIndex: number;
  readonly seriesDeletions: SeriesDeletions;
  readonly catalogue: SharedCatalogue;
  readonly lastReporters: HostRecord[];
}

interface Refill {
  readonly range: RefillRange;
  /** It has the keys of all its schemas. */
  readonly block: Block;
  readonly schemas: readonly (KnownSchema | undefined)[];
}

/** The claim must be in force. @returns the status of each report. */
export function applyRefill(state: RefilledState, host: HostRecord, refill: Refill): Uint8Array {
  const { block, schemas, range } = refill;
  deleteRange(state, host, range);
  const statuses = new Uint8Array(block.count);
  for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
    const timestamp = block.timestampAt(at);
    state.catalogue.unseal(timestamp);
    state.lastReporters.push(host);
    if (timestamp <= host.timeline.forgotten) statuses[i] = ReportStatus.late;
    else host.timeline.insert(timestamp, state.appliedIndex, at, recordFingerprint(block, at));
    if (timestamp !== host.latestTimestamp) continue;
    setLatestSchema(host, schemas[block.schemaAt(at)]);
    host.latestValues = Buffer.allocUnsafeSlow(block.next(at) - block.valuesAt(at));
    block.bytes.copy(host.latestValues, 0, block.valuesAt(at), block.next(at));
  }
  return statuses;
}

/** The step starts at once, together with those of earlier deletions that still wait in the range. */
function deleteRange(state: RefilledState, host: HostRecord, range: RefillRange): void {
  const { seriesDeletions, catalogue, appliedIndex: index } = state;
  const { hostId, startMs, endMs } = range;
  const series = [{ hostIds: [hostId], origin: 'reported', isRefill: true }] as const;
  const tombstones = seriesDeletions.add(index, { startMs, endMs, series });
  seriesDeletions.beforeData(index, hostId, { firstMs: startMs, lastMs: endMs });
  catalogue.delete(index, tombstones);
  host.timeline.remove((timestamp) => coversSpan(range, toInstant(timestamp)));
}
