/** Exports of earlier releases that have a replacement. */
import { Block, encodeBlock, type Report, type Schema } from '@ringwatch/metrics';
import { SnapshotReader, writeSnapshot } from '../snapshot.ts';
import { reportsEntry, type DeleteHosts } from '../entry.ts';
import { DeleteStatus, type PartitionState } from '../partition-state.ts';
import { packedTierOf } from '../storage-routes.ts';
import type { ReportLocation } from '../timeline.ts';

/** @deprecated Use {@link DeleteHosts}. */
export type ForgetHosts = DeleteHosts;
/** @deprecated Use {@link DeleteStatus}. */
export const ForgetStatus = DeleteStatus;
/** @deprecated Use {@link packedTierOf}. */
export const packedPlaceOf = packedTierOf;
/** @deprecated Use {@link ReportLocation}. */
export type Place = ReportLocation;

/** @deprecated Use {@link reportsEntry} with `encodeBlock` of `@ringwatch/metrics`. */
export function encodeReports(
  reports: readonly Report[],
  timeMs: number,
  isLogged: (schema: Schema) => boolean,
): Buffer {
  const logged = new Set(reports.filter(({ schema }) => isLogged(schema)).map(({ schema }) => schema.hash));
  return reportsEntry(
    encodeBlock(reports, (hash) => logged.has(hash)),
    timeMs,
  );
}

/**
 * The size of a report in a log entry, without its schema.
 * @deprecated Use `selectedBytes` of `@ringwatch/metrics`.
 */
export function recordBytes(report: Report): number {
  const { start, end } = new Block(encodeBlock([report]));
  return end - start;
}

/** @deprecated Use {@link writeSnapshot}, which does not hold the whole snapshot in memory. */
export function encodeSnapshot(state: PartitionState): Buffer {
  return Buffer.concat([...writeSnapshot(state)]);
}

/**
 * Reads the result of {@link encodeSnapshot}. It does not read the snapshot format of release 529322a.
 * @deprecated Use {@link SnapshotReader}.
 */
export function decodeSnapshot(data: Buffer): PartitionState {
  const reader = new SnapshotReader();
  reader.push(data);
  return reader.end();
}
