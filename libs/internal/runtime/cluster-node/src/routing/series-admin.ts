/** Deletes series in all partitions, and removes the deleted data from the stores of all brokers. */
import { randomUUID } from 'node:crypto';
import type { ControlState } from '@ringwatch/cluster';
import type { CleanTombstonesReply, DeleteSeriesReply, DeleteSeriesRequest } from '@ringwatch/contracts';
import { Fault, toFault } from '@ringwatch/kernel';
import { SERIES_DELETIONS_MAX, type DeleteSeries } from '@ringwatch/partition';
import type { NodeId } from '@ringwatch/raft';
import type { SealedStore } from '@ringwatch/sealing';
import { callPeer } from './call-peer.ts';
import type { LocalPartitions } from './local-writes.ts';
import type { PeerChannels } from './peer-channels.ts';
import type { WriteRouter } from './write-router.ts';

/** The series that a request selects, by partition. Times are Unix milliseconds, both inclusive. */
export interface PlannedDeletion {
  readonly summary: DeleteSeriesReply;
  readonly entries: readonly (Pick<DeleteSeries, 'startMs' | 'endMs' | 'series'> & {
    readonly partition: number;
    /** True if it has only a part of the request's time. */
    readonly isPart: boolean;
  })[];
}

export interface SeriesAdminOptions {
  readonly plan: (request: DeleteSeriesRequest, signal: AbortSignal) => Promise<PlannedDeletion>;
  readonly writes: Pick<WriteRouter, 'deleteSeries'>;
  readonly partitions: Pick<LocalPartitions, 'local'>;
  readonly sealed: Pick<SealedStore, 'rewriteDeleted'> | undefined;
  readonly state: () => Pick<ControlState, 'members'>;
  readonly nodeId: NodeId;
  readonly channels: Pick<PeerChannels, 'clientOf'>;
}

/** The log keeps this many characters of a request's id, its client's name and its description. */
const TEXT_MAX = { id: 64, by: 200, selectors: 1_000 };
const PEER_TIMEOUT_MS = 2_000;

export class SeriesAdmin {
  constructor(private readonly options: SeriesAdminOptions) {}

  /**
   * Resolves when every partition hides the series. Partitions commit independently, so after a fault some of
   * them may have deleted the series. A retry is idempotent.
   * @throws {Fault} as the plan and the partitions' leaders.
   */
  async delete(request: DeleteSeriesRequest, signal: AbortSignal): Promise<DeleteSeriesReply> {
    const { plan, writes } = this.options;
    const { summary, entries: planned } = await plan(request, signal);
    if (request.isPreview) return summary;
    const common = {
      id: request.id.slice(0, TEXT_MAX.id) || randomUUID(),
      by: (request.by ?? '').slice(0, TEXT_MAX.by),
      description: describeRequest(request, summary),
    };
    const entries = planned.map(({ partition, isPart, ...deleted }) => {
      // A partition ignores an id that it knows.
      const id = isPart ? `${common.id}/${deleted.startMs}-${deleted.endMs}` : common.id;
      return [partition, { ...common, ...deleted, id }] as const;
    });
    for (const [, deletion] of entries) checkSize(deletion);
    const outcomes = await Promise.allSettled(entries.map((entry) => writes.deleteSeries(...entry)));
    const failures = outcomes.flatMap((outcome) =>
      outcome.status === 'rejected' ? [toFault(outcome.reason)] : [],
    );
    if (failures[0] === undefined) return summary;
    const { code, reason, detail, retryAfterMs } = failures[0];
    const all = new Set(planned.map(({ partition }) => partition));
    const failed = new Set(
      entries.flatMap(([partition], i) => (outcomes[i]?.status === 'rejected' ? partition : [])),
    );
    const progress = `${all.size - failed.size} of ${all.size} partitions have deleted the series`;
    throw new Fault(code, `${detail}; ${progress}, so repeat the request`, { reason, retryAfterMs });
  }

  /** Hastens the rewrites at all brokers. @throws {Fault} if a broker does not respond. */
  async clean(): Promise<CleanTombstonesReply> {
    const { state, nodeId, channels } = this.options;
    const others = [...state().members.values()].filter((member) => member.nodeId !== nodeId);
    const replies = await Promise.all(
      others.map(({ addresses }) =>
        callPeer<CleanTombstonesReply>(
          { channels, address: addresses.grpc },
          PEER_TIMEOUT_MS,
          (client, ...rest) => client.cleanTombstones({}, ...rest),
        ),
      ),
    );
    const all = [this.cleanLocally(), ...replies];
    return {
      partitions: Math.max(...all.map(({ partitions }) => partitions)),
      blocks: all.reduce((sum, { blocks }) => sum + blocks, 0),
    };
  }

  cleanLocally(): CleanTombstonesReply {
    return { partitions: this.pendingPartitions, blocks: this.options.sealed?.rewriteDeleted() ?? 0 };
  }

  /** The local replicas whose stores have yet to apply a deletion. */
  get pendingPartitions(): number {
    return [...this.options.partitions.local.values()].filter(({ replica }) => replica.flush.isDeletingSeries)
      .length;
  }
}

function checkSize(deletion: DeleteSeries): void {
  const bytes = Buffer.byteLength(JSON.stringify(deletion));
  if (bytes <= SERIES_DELETIONS_MAX.entryBytes) return;
  const detail =
    `cannot delete the series: the hosts and selectors of one partition have ${bytes} bytes, ` +
    `and the limit is ${SERIES_DELETIONS_MAX.entryBytes}; select fewer hosts in each request`;
  throw new Fault('invalid_argument', detail, { reason: 'deletion_too_large' });
}

function describeRequest(
  { selectors, startMs, endMs }: DeleteSeriesRequest,
  { series, hosts }: DeleteSeriesReply,
): string {
  const text = selectors.join(' or ');
  const shown = text.length > TEXT_MAX.selectors ? `${text.slice(0, TEXT_MAX.selectors)}…` : text;
  const bound = (word: string, timeMs: number | undefined): string => {
    const time: string | null = timeMs === undefined ? null : new Date(timeMs).toJSON();
    return time === null ? '' : ` ${word} ${time}`;
  };
  const range = bound('from', startMs) + bound('until', endMs);
  return `${shown}${range}: ${series} series of ${hosts} host${hosts === 1 ? '' : 's'}`;
}
