/** Serves a partition's history from this broker's embedded store. Each page is read in one tick. */
import type { HistoryKey, HistoryPage, HistoryPiece, HistoryRequest } from '@ringwatch/contracts';
import type { LiveBlock } from '@ringwatch/history-blocks';
import { Fault, type Clock } from '@ringwatch/kernel';
import { digestOf, pieceBytes, type EmbeddedPartitions } from '@ringwatch/metrics-store';
import type { SealedStore } from '@ringwatch/sealing';
import { storedIncarnation, type MovedReplica } from './moved-replica.ts';

export interface HistorySource {
  readonly partition: number;
  readonly replica: MovedReplica;
  readonly store: EmbeddedPartitions;
  readonly sealed: SealedStore | undefined;
  readonly clock: Clock;
}

/** A source's blocks, and the `sinceIndex` of each host that they belong to. */
export interface BlockListing {
  readonly blocks: readonly LiveBlock[];
  readonly incarnations: readonly (readonly [hostId: string, sinceIndex: number])[];
}

/** The longest range of a block in one request. */
export const RANGE_BYTES_MAX = 1024 * 1024;
/** The most pieces in a listing, and in a request for their values. */
export const PIECES_MAX = 1_000;
/** A listing ends when it has held the event loop this long. A busy source needs 100 ms per round trip. */
const LIST_MS_MAX = 20;

/**
 * @throws {Fault} `unavailable` / `source_behind` if the store may lack entries that the caller's log lacks.
 */
export function readHistory(source: HistorySource, request: HistoryRequest): HistoryPage {
  const { partition, replica, store } = source;
  const { flushedIndex, wanted, from } = request;
  const isValid = ({ start }: HistoryKey): boolean => Number.isFinite(start) && start >= 0;
  if (wanted.length > PIECES_MAX || !wanted.every(isValid) || (from !== undefined && !isValid(from)))
    throw new Fault('invalid_argument', `request at most ${PIECES_MAX} pieces, each with a finite start`);
  if (!replica.flush.knowsTarget || replica.flush.flusher.flushed < flushedIndex) {
    const detail = `partition ${partition} is not yet flushed up to index ${flushedIndex}; retry later`;
    throw new Fault('unavailable', detail, { reason: 'source_behind' });
  }
  const common = { gapUntil: gapOf(source), bytesTotal: store.bytesOf(partition) };
  const page = {
    pieces: [],
    schemas: [],
    corrupt: 0,
    next: undefined,
    hasBlocks: source.sealed !== undefined,
    ...common,
  };
  if (request.block !== undefined) return page;
  return { ...page, ...(wanted.length > 0 ? valuesOf(source, wanted) : listFrom(source, from)) };
}

/** @throws {Fault} `not_found` if the block has been replaced. */
export async function readBlockBytes(
  { partition, replica, sealed }: HistorySource,
  { name, offset, size }: NonNullable<HistoryRequest['block']>,
): Promise<Buffer> {
  if (sealed === undefined) throw new Fault('unavailable', 'this broker has no history blocks');
  if (size > RANGE_BYTES_MAX)
    throw new Fault('invalid_argument', `request at most ${RANGE_BYTES_MAX} bytes of a history block`);
  if (name !== '') return Buffer.from(await sealed.transfer.read(partition, name, { offset, size }));
  const incarnations = Array.from(replica.state.hosts.values()).flatMap(({ hostId }) => {
    const sinceIndex = storedIncarnation(replica, hostId);
    return sinceIndex === undefined ? [] : [[hostId, sinceIndex] as const];
  });
  const listing: BlockListing = { blocks: sealed.history.blocksOf(partition), incarnations };
  return Buffer.from(JSON.stringify(listing));
}

function listFrom(source: HistorySource, from: HistoryKey | undefined) {
  const { replica, store, clock } = source;
  const untilMs = clock.monotonicMs() + LIST_MS_MAX;
  const pieces: HistoryPiece[] = [];
  let steps = 0;
  const isFull = (): boolean => steps++ > 1 && (steps > PIECES_MAX || clock.monotonicMs() > untilMs);
  for (const first of hostsFrom(replica, from)) {
    if (isFull()) return { pieces, next: first };
    const sinceIndex = storedIncarnation(replica, first.hostId);
    if (sinceIndex === undefined) continue;
    for (const key of store.pieces.keysFrom(first)) {
      if (isFull()) return { pieces, next: key };
      const values = store.pieces.valuesOf(key);
      pieces.push({ key, sinceIndex, digest: digestOf(values), bytes: pieceBytes({ values }), values: [] });
    }
  }
  return { pieces };
}

/** Yields the key at which each host's listing begins. */
function* hostsFrom({ state }: MovedReplica, from: HistoryKey | undefined): Generator<HistoryKey> {
  if (from !== undefined) yield from;
  for (const { hostId } of state.hosts.after(from?.hostId ?? '')) yield { hostId, isRollups: true, start: 0 };
}

function valuesOf({ replica, store }: HistorySource, wanted: readonly HistoryKey[]) {
  const known = wanted.filter(({ hostId }) => storedIncarnation(replica, hostId) !== undefined);
  const { pieces, schemas, corrupt } = store.pieces.read(known);
  return {
    corrupt,
    schemas: Array.from(schemas.values(), ({ keys }) => keys.join('\n')),
    pieces: pieces.map(({ values, ...key }): HistoryPiece => {
      const sinceIndex = storedIncarnation(replica, key.hostId) as number;
      return {
        key,
        sinceIndex,
        digest: digestOf(values),
        bytes: pieceBytes({ values }),
        values: [...values],
      };
    }),
  };
}

/** Evicted reports are a gap too, unless they would have expired by now for every host. */
function gapOf({ replica, store, clock }: HistorySource): number | undefined {
  const { lostUntil } = replica.flush;
  const { keptSince } = store;
  if (keptSince <= (lostUntil ?? Number.NEGATIVE_INFINITY)) return lostUntil;
  for (const { hostId } of replica.state.hosts.values())
    if (keptSince * 1_000 + replica.reader.retentionMsOf(hostId) > clock.nowMs()) return keptSince;
  return lostUntil;
}
