/** Serves a partition's history from this broker's embedded store. Each page is read in one tick. */
import type { HistoryKey, HistoryPage, HistoryPiece, HistoryRequest } from '@ringwatch/contracts';
import { Fault, type Clock } from '@ringwatch/kernel';
import { digestOf, pieceBytes, type EmbeddedPartitions } from '@ringwatch/metrics-store/internal';
import { storedIncarnation, type MovedReplica } from './moved-replica.ts';

export interface HistorySource {
  readonly partition: number;
  readonly replica: MovedReplica;
  readonly store: EmbeddedPartitions;
  readonly clock: Clock;
}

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
  if (!replica.knowsTarget || replica.flusher.flushed < flushedIndex) {
    const detail = `partition ${partition} is not yet flushed up to index ${flushedIndex}; retry later`;
    throw new Fault('unavailable', detail, { reason: 'source_behind' });
  }
  const content = wanted.length > 0 ? valuesOf(source, wanted) : listFrom(source, from);
  const common = { gapUntil: gapOf(source), bytesTotal: store.bytesOf(partition) };
  return { schemas: [], corrupt: 0, next: undefined, ...common, ...content };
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
  const { lostUntil } = replica;
  const { keptSince } = store;
  if (keptSince <= (lostUntil ?? Number.NEGATIVE_INFINITY)) return lostUntil;
  for (const { hostId } of replica.state.hosts.values())
    if (keptSince * 1_000 + replica.retentionMsOf(hostId) > clock.nowMs()) return keptSince;
  return lostUntil;
}
