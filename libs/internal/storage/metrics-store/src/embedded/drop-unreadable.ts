import type { Draft, EncodedPage, PageWindow } from '@ringwatch/samples';
import { lifeOf } from './chunk-tree.ts';
import { describeValue, HistoryPieces, schemaLookup, type PieceKey } from './history-pieces.ts';
import type { WindowTables } from './window-tables.ts';

/** Keeps only the readable, unexpired values of a piece. */
export async function dropUnreadable(tables: WindowTables, key: PieceKey): Promise<void> {
  const { hostId, start, isRollups, isPages = false } = key;
  const pieces = new HistoryPieces(tables);
  if (isPages) return dropPages(tables, key, pieces);
  await tables.transactions.run(() => {
    const { values = [] } = pieces.read([key]).pieces[0] ?? {};
    if (isRollups && values.length === 0) tables.summaries.removeDay(hostId, start);
    if (isRollups) return;
    tables.chunks.remove(hostId, start);
    const chunks = values.map((bytes) => ({ bytes, expirySeconds: lifeOf(bytes).expiryMs / 1_000 }));
    tables.chunks.add(hostId, start, chunks);
    tables.chunks.noteExpiries();
  });
}

async function dropPages(tables: WindowTables, key: PieceKey, pieces: HistoryPieces): Promise<void> {
  const ref = { hostId: key.hostId, window: key.start };
  const readIntact = (): EncodedPage[] => {
    const batch = pieces.read([key]);
    return (batch.pieces[0]?.values ?? []).map((value) =>
      describeValue(key, value, schemaLookup(batch.schemas)),
    );
  };
  const plan = async (window: PageWindow): Promise<Draft | undefined> => {
    const intact = readIntact();
    return intact.length === 0 ? undefined : window.replace(intact, false);
  };
  const windows = key.isRollups ? tables.rollupDays : tables.samples;
  await windows.store.change(ref, plan, (changes) => windows.commit(changes));
  await tables.transactions.run(() => {
    if (readIntact().length === 0) (key.isRollups ? tables.rollupPages : tables.pages).remove(ref, false);
  });
}
