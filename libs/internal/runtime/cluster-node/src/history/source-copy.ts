/**
 * Copies a partition's history from one source broker, in two passes over the source's listing of pieces. A
 * piece is a host's chunks or pages of one window, or its rollups of one day.
 *
 * 1. A piece whose digest equals the local one is not transferred, so a restart does not repeat the copy.
 * 2. Any other piece is fetched, compared by its content, written if it adds anything, and read back.
 * 3. The second pass verifies the whole copy in the same way, and repairs what has changed since the first.
 * 4. The source has flushed every entry that the target's log lacks. All later changes, including late
 *    reports and deletions, reach the target through its own log.
 * 5. The source's history blocks follow as whole files. They get the tombstones that the source may lack.
 * 6. A piece is fetched from a source that has applied every step of a series deletion that the target knows.
 */
import type { HistoryKey, HistoryPage, HistoryPiece, HistoryRequest } from '@ringwatch/contracts';
import type { LiveBlock } from '@ringwatch/history-blocks';
import { Fault, TimeSlices } from '@ringwatch/kernel';
import { schemaOf } from '@ringwatch/metrics';
import { digestOf, type Piece, type PieceBatch } from '@ringwatch/metrics-store';
import { copyBlocks } from './block-copy.ts';
import { pace } from './copy-pace.ts';
import type { CopyTarget } from './copy-target.ts';
import { PIECES_MAX } from './history-source.ts';
import { storedIncarnation } from './moved-replica.ts';

type Listing = Pick<HistoryPage, 'pieces' | 'next'>;

/** The bytes in one response, unless a single piece is larger. A low rate limit makes responses smaller. */
const FETCH_BYTES = { min: 4 * 1024, max: 512 * 1024 };
/** The size of a listed piece on the wire, without its host id. */
const LISTED_BYTES = 36;
const COMBINED_LISTINGS_MAX = 16;
/** With short slices, the history of a saturated broker could grow faster than it moves. */
const SLICE_MS_MAX = 50;

export class SourceCopy {
  phase: 'history' | 'verifying' | 'blocks' | 'done' = 'history';
  bytesDone = 0;
  bytesTotal = 0;
  /** The end of the largest gap that the source has reported, in Unix seconds. */
  gapUntil = Number.NEGATIVE_INFINITY;
  /** Whether the source has left out unreadable values. */
  hasCorrupt = false;
  /** The source's history blocks, once the copy is done. */
  blocks: readonly LiveBlock[] = [];
  #hasBlocks = false;
  /** Where the current pass continues; undefined at its beginning. */
  #from: HistoryKey | undefined;
  /** The bytes of the pieces before `#from`. */
  #bytesBefore = 0;
  readonly #flushedIndex: number;

  /** @param flushedIndex the source must have flushed its log up to this index. */
  constructor(
    private readonly target: CopyTarget,
    private readonly address: string,
    flushedIndex = target.replica.state.firstIndex - 1,
  ) {
    this.#flushedIndex = flushedIndex;
  }

  /** Runs both passes. After a failure, the next call continues at the listing that failed. */
  async run(): Promise<void> {
    // Sealing would remove the windows that are being verified, and merge the blocks that are being compared.
    const resume = this.target.sealed?.pause(this.target.partition);
    try {
      await this.#copyPieces();
      if (this.phase === 'blocks') await this.#copyBlocks();
    } finally {
      resume?.();
    }
  }

  async #copyBlocks(): Promise<void> {
    this.blocks = await copyBlocks({
      ...this.target,
      request: (block) => this.#request({ from: undefined, wanted: [], block }),
      flushedIndex: this.#flushedIndex,
      onCopied: (bytes) => this.#count(bytes),
    });
    this.bytesTotal = this.bytesDone;
    this.phase = 'done';
  }

  async #copyPieces(): Promise<void> {
    const { store, clock, signal } = this.target;
    let ahead: Promise<Listing> | undefined;
    while (this.phase === 'history' || this.phase === 'verifying') {
      const begunMs = clock.monotonicMs();
      const { pieces, next } = await (ahead ?? this.#list(this.#from));
      // The next listing arrives while this one is fetched. Its failure is thrown when it is awaited.
      ahead = next && this.#list(next);
      ahead?.catch(() => undefined);
      const different = await this.#filter(pieces, (piece) => {
        const key = piece.key as HistoryKey;
        return this.#wants(piece) && !digestOf(store.pieces.valuesOf(key)).equals(piece.digest);
      });
      const listedBytes = pieces.reduce((sum, { key }) => sum + LISTED_BYTES + (key?.hostId.length ?? 0), 0);
      await pace(this.target, listedBytes, begunMs, signal);
      this.bytesDone = this.#bytesBefore;
      this.#count(bytesOf(pieces) - bytesOf(different));
      while (different.length > 0) await this.#fetch(different.splice(0, this.#fetchCount(different)));
      this.#bytesBefore = this.bytesDone;
      this.#from = next;
      const afterPieces = this.#hasBlocks ? 'blocks' : 'done';
      if (next === undefined) this.phase = this.phase === 'history' ? 'verifying' : afterPieces;
      if (this.phase !== 'history' && !this.#hasBlocks) this.bytesTotal = this.bytesDone;
    }
  }

  /**
   * A busy source lists only a few pieces in its time slice. Such listings are combined, because each fetch
   * costs a round trip and a transaction.
   */
  async #list(from: HistoryKey | undefined): Promise<Listing> {
    const pieces: HistoryPiece[] = [];
    let next = from;
    for (let requests = 0; requests < COMBINED_LISTINGS_MAX && pieces.length < PIECES_MAX; requests++) {
      const page = await this.#request({ from: next, wanted: [] });
      pieces.push(...page.pieces);
      next = page.next;
      if (next === undefined) break;
    }
    const [surplus] = pieces.splice(PIECES_MAX);
    return { pieces, next: surplus?.key ?? next };
  }

  /** Whether the source now reports a smaller gap than it did during the copy. */
  async hasImproved(): Promise<boolean> {
    const { gapUntil = Number.NEGATIVE_INFINITY } = await this.#request({ from: undefined, wanted: [] });
    return gapUntil < this.gapUntil;
  }

  async #request(
    part: Pick<HistoryRequest, 'from' | 'wanted' | 'block'> & { flushedIndex?: number },
  ): Promise<HistoryPage> {
    const { partition, call, signal } = this.target;
    signal.throwIfAborted();
    const page = await call(this.address, { partition, flushedIndex: this.#flushedIndex, ...part }, signal);
    if (this.phase === 'done') return page;
    this.gapUntil = Math.max(this.gapUntil, page.gapUntil ?? Number.NEGATIVE_INFINITY);
    this.#hasBlocks ||= page.hasBlocks === true;
    this.hasCorrupt ||= page.corrupt > 0;
    if (this.phase === 'history') this.bytesTotal = Math.max(page.bytesTotal, this.bytesDone);
    return page;
  }

  #fetchCount(pieces: readonly HistoryPiece[]): number {
    const rate = this.target.bytesPerSecond() || Infinity;
    let leftBytes = Math.min(Math.max(rate / 4, FETCH_BYTES.min), FETCH_BYTES.max);
    const tooMany = pieces.findIndex(({ bytes }) => (leftBytes -= bytes) < 0);
    return Math.min(PIECES_MAX, tooMany < 0 ? pieces.length : Math.max(1, tooMany));
  }

  async #fetch(listed: readonly HistoryPiece[]): Promise<void> {
    const { clock, signal } = this.target;
    const begunMs = clock.monotonicMs();
    const flushedIndex = Math.max(
      this.#flushedIndex,
      this.target.replica.state.seriesDeletions.lastStepIndex,
    );
    const wanted = listed.map(({ key }) => key as HistoryKey);
    const page = await this.#request({ from: undefined, wanted, flushedIndex });
    try {
      await this.#store(page, flushedIndex);
      this.#count(bytesOf(listed));
    } finally {
      const bytes = page.schemas.reduce((sum, keys) => sum + keys.length, bytesOf(page.pieces));
      await pace(this.target, bytes, begunMs, signal);
    }
  }

  /** @param flushedIndex the source had flushed its log up to this index. */
  async #store(page: HistoryPage, flushedIndex: number): Promise<void> {
    const { partition, replica, store, isMove, signal } = this.target;
    const isOutdated = (hostId = ''): boolean =>
      replica.state.seriesDeletions.hasStepAfter(flushedIndex, hostId);
    if (page.pieces.some(({ values, digest }) => !digestOf(values).equals(digest)))
      throw new Fault('data_loss', `history from ${this.address} does not match its digest`);
    const schemas: PieceBatch['schemas'] = new Map(
      page.schemas.map((keys) => schemaOf(keys === '' ? [] : keys.split('\n'))).map((one) => [one.hash, one]),
    );
    // The host may be deleted while its pages are compared.
    const lacks = async (one: HistoryPiece): Promise<boolean> =>
      this.#wants(one) && !(await store.covers(pieceOf(one), schemas)) && this.#wants(one);
    const lacking = await this.#filter(page.pieces, lacks);
    if (lacking.length === 0) return;
    const incarnations = new Map(lacking.map(({ key, sinceIndex }) => [key?.hostId, sinceIndex]));
    const options = {
      partition,
      isMove: isMove(),
      accepts: (hostId: string) =>
        !signal.aborted &&
        !isOutdated(hostId) &&
        storedIncarnation(replica, hostId) === incarnations.get(hostId),
      onWritten: (reports: readonly { readonly timestamp: number }[]) =>
        replica.reader.revisions.backfilled(reports),
    };
    signal.throwIfAborted();
    await store.write({ pieces: lacking.map(pieceOf), schemas }, options);
    signal.throwIfAborted();
    const [lost] = await this.#filter(lacking, lacks);
    if (lost !== undefined && isOutdated(lost.key?.hostId))
      throw new Fault('unavailable', 'series were deleted while their history was being copied; retry');
    if (lost !== undefined) {
      const what = `host ${JSON.stringify(lost.key?.hostId)} at ${lost.key?.start}`;
      throw new Fault('data_loss', `the copied history of ${what} differs from that of ${this.address}`);
    }
  }

  /** A replica that only fills a gap skips the windows that its own store has evicted. */
  #wants({ key, sinceIndex }: HistoryPiece): boolean {
    const { replica, store, isMove } = this.target;
    if (key === undefined || storedIncarnation(replica, key.hostId) !== sinceIndex) return false;
    return key.isRollups || key.start >= store.keptSince || isMove();
  }

  /** Filters in time slices, because the test reads the store. */
  async #filter(
    pieces: readonly HistoryPiece[],
    test: (piece: HistoryPiece) => boolean | Promise<boolean>,
  ): Promise<HistoryPiece[]> {
    const slices = new TimeSlices(this.target.clock, () => true, SLICE_MS_MAX);
    const passed: HistoryPiece[] = [];
    for (const piece of pieces) {
      if (await test(piece)) passed.push(piece);
      await slices.pause();
    }
    return passed;
  }

  #count(bytes: number): void {
    if (this.phase === 'verifying') return;
    this.bytesDone += bytes;
    this.bytesTotal = Math.max(this.bytesTotal, this.bytesDone);
  }
}

function pieceOf({ key, values }: HistoryPiece): Piece {
  return { ...(key as HistoryKey), values };
}

function bytesOf(pieces: readonly HistoryPiece[]): number {
  return pieces.reduce((sum, { bytes }) => sum + bytes, 0);
}
