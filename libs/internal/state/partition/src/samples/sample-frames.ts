/**
 * The bodies of the snapshot frames for imported series (docs/internals/formats/snapshot.md).
 *
 *     series    u32 bytes of the JSON | JSON | the host's series table
 *     metadata  JSON
 */
import type { MetricMetadata } from '@ringwatch/samples';
import type { HostRecord, HostSampleTimes } from '../host.ts';
import type { PartitionState } from '../partition-state.ts';
import { SeriesTable } from './series-table.ts';

interface SavedSeries extends HostSampleTimes {
  readonly hostId: string;
  readonly freedIndex: number;
  /** The numbers of deleted series. Omitted if there are none. */
  readonly inactive?: readonly number[];
}

const METADATA_PER_FRAME = 256;

/** Returns undefined for a host that has had no samples. `appliedIndex` is the snapshot's. */
export function seriesBody(
  state: PartitionState,
  host: HostRecord,
  appliedIndex: number,
): Buffer | undefined {
  const table = state.series.tableOf(host);
  if (table === undefined || host.samples === undefined) return undefined;
  const inactive = table.inactiveNumbers;
  const saved: SavedSeries = {
    hostId: host.hostId,
    freedIndex: table.freedIndex,
    ...host.samples,
    ...(inactive.length > 0 && { inactive }),
  };
  const head = Buffer.from(JSON.stringify(saved));
  const length = Buffer.alloc(4);
  length.writeUInt32LE(head.length);
  return Buffer.concat([length, head, table.save(appliedIndex)]);
}

/** Restores the series of a host whose own frame has been read. */
export function readSeries(state: PartitionState, body: Buffer): void {
  const headEnd = 4 + body.readUInt32LE(0);
  const { hostId, freedIndex, inactive, ...times } = JSON.parse(
    body.toString('utf8', 4, headEnd),
  ) as SavedSeries;
  const host = state.hosts.get(hostId);
  if (host === undefined) throw new RangeError(`the series of ${hostId} precede their host`);
  const table = SeriesTable.restore(body.subarray(headEnd), state.appliedIndex, freedIndex);
  const deleted = new Set(inactive);
  if (deleted.size > 0) table.deactivate((_, number) => deleted.has(number));
  // Snapshots of cluster version 7 lack `isMachine`.
  host.samples = table.hasMachineKey ? { ...times, isMachine: true } : times;
  state.hosts.reindex(host);
  state.series.add(host, table);
}

export function* metadataBodies(all: readonly MetricMetadata[]): Generator<Buffer, void, undefined> {
  for (let at = 0; at < all.length; at += METADATA_PER_FRAME)
    yield Buffer.from(JSON.stringify(all.slice(at, at + METADATA_PER_FRAME)));
}

export function readMetadata(state: PartitionState, body: Buffer): void {
  state.metadata.apply(JSON.parse(body.toString()) as MetricMetadata[]);
}
