/** The retention of the windows in the embedded store. It does not change history blocks. */
import { declaredLifetime } from '@ringwatch/metrics';
import { lifeOf } from '../embedded/chunk-tree.ts';
import type { WindowTables } from '../embedded/window-tables.ts';
import { listPageSpans, retainPages } from './page-lifetimes.ts';
import {
  retainChunks,
  type LifetimeChange,
  type RetainedSpan,
  type StoredLifetimes,
} from './stored-lifetimes.ts';

export class EmbeddedLifetimes implements StoredLifetimes {
  readonly field = 'historyMs';

  constructor(private readonly tables: WindowTables) {}

  async list(hostId: string, end: number): Promise<RetainedSpan[]> {
    const { samples, chunks, windowSeconds } = this.tables;
    const spans = await listPageSpans(samples.store, hostId, end);
    for (const window of chunks.windowsOf(hostId, 0, end)) {
      const range = { firstMs: window * 1_000, lastMs: (window + windowSeconds) * 1_000 };
      for (const chunk of chunks.stored(hostId, window))
        spans.push({ ...range, lifetimeSeconds: declaredLifetime(chunk), bytes: chunk.length });
    }
    return spans;
  }

  async change(hostId: string, change: LifetimeChange): Promise<void> {
    const { samples, chunks, transactions } = this.tables;
    await retainPages(samples.store, (changes) => samples.commit(changes), hostId, change);
    const windows = Array.from(chunks.windowsOf(hostId, 0, change.end));
    while (windows.length > 0) {
      await transactions.run((isOver) => {
        do this.#rewriteWindow(hostId, windows.shift() as number, change);
        while (windows.length > 0 && !isOver());
        chunks.noteExpiries();
      });
    }
  }

  /** Must run inside a transaction. */
  #rewriteWindow(hostId: string, window: number, change: LifetimeChange): void {
    const { chunks } = this.tables;
    const retained = retainChunks(chunks.stored(hostId, window), change);
    if (retained === undefined) return;
    const packed = retained.map((bytes) => ({ bytes, expirySeconds: lifeOf(bytes).expiryMs / 1_000 }));
    chunks.remove(hostId, window);
    chunks.add(hostId, window, packed);
  }
}
