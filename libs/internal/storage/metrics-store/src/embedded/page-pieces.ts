/**
 * Compares and imports the pages of a host and window that another broker sent. Replicas flush at different
 * times and so cut their pages differently, which is why they are compared sample by sample.
 */
import type { EncodedPage } from '@ringwatch/samples';
import type { StoreParts } from './store-parts.ts';
import { describeValue, pieceBytes, schemaLookup, type Piece, type PieceBatch } from './history-pieces.ts';
import { PAGE_OVERHEAD, storeFullFault, type ImportOptions } from './piece-import.ts';
import type { WindowTables } from './window-tables.ts';

/**
 * Whether the store has every unexpired sample of a piece, with the same value, or all its rollups.
 * @throws {Fault} `data_loss` if the piece is corrupt.
 */
export async function coversPages(
  { samples, sampleRollups }: WindowTables,
  piece: Piece,
  schemas: PieceBatch['schemas'],
): Promise<boolean> {
  if (piece.isRollups)
    return sampleRollups.covers(piece.hostId, piece.start * 1_000, pagesOf(piece, schemas));
  return (await samples.store.countMissing(piece.hostId, pagesOf(piece, schemas))) === 0;
}

/** @throws {Fault} `resource_exhausted` / `store_full` at the first piece that does not fit. */
export async function importPages(
  { tables, retention }: Pick<StoreParts, 'tables' | 'retention'>,
  { pieces, schemas }: PieceBatch,
  { accepts, bytesMax, onWritten }: ImportOptions,
): Promise<void> {
  const { samples, sampleRollups } = tables;
  for (const piece of pieces.filter(({ isRollups }) => isRollups)) {
    const { hostId, start } = piece;
    await sampleRollups.merge(hostId, start * 1_000, pagesOf(piece, schemas), {
      isWanted: () => accepts(hostId),
    });
  }
  let spareBytes = bytesMax - retention.historyBytes;
  const wanted = pieces.filter(({ hostId, isRollups }) => !isRollups && accepts(hostId));
  const fitting = wanted.filter((piece) => (spareBytes -= PAGE_OVERHEAD * pieceBytes(piece)) >= 0);
  const copies = fitting.map((piece) => ({ hostId: piece.hostId, pages: pagesOf(piece, schemas) }));
  await samples.store.import(copies, (changes) =>
    samples.commit(changes, { isExpress: true, accepts: ({ hostId }) => accepts(hostId) }),
  );
  const timesMs = copies.flatMap(({ pages }) => pages.flatMap(({ firstMs, lastMs }) => [firstMs, lastMs]));
  if (timesMs.length > 0) onWritten(timesMs.map((timeMs) => ({ timestamp: timeMs / 1_000 })));
  if (fitting.length < wanted.length) throw storeFullFault(retention, bytesMax);
}

function pagesOf(piece: Piece, schemas: PieceBatch['schemas']): EncodedPage[] {
  return piece.values.map((bytes) => describeValue(piece, bytes, schemaLookup(schemas)));
}
