/** A step of a series deletion in the windows of the embedded store. It does not change history blocks. */
import { Fault } from '@ringwatch/kernel';
import { encodeColumns, encodeDay, type Schema } from '@ringwatch/metrics';
import { maskHours, type Mask } from '@ringwatch/partition';
import { chunkWindowStart, rollupPeriodStart } from '@ringwatch/redis-keyspace';
import { lifeOf } from '../embedded/chunk-tree.ts';
import type { EmbeddedPages } from '../embedded/embedded-pages.ts';
import { encodeHost } from '../embedded/known-host.ts';
import type { WindowTables } from '../embedded/window-tables.ts';
import { urgentPauses } from '../page-pauses.ts';
import { readableHoursIn } from '../summaries/copy-rollups.ts';
import { deletePages } from './delete-pages.ts';
import {
  listHosts,
  maskWindow,
  runStep,
  toRange,
  type RangeSeconds,
  type SeriesStep,
  type StepBackend,
} from './series-step.ts';

const isUrgent = (): boolean => true;

/** The caller must not write the partition's reports and samples meanwhile. */
export async function deleteEmbeddedSeries(
  tables: WindowTables,
  partition: number,
  step: SeriesStep,
): Promise<void> {
  // A copy or a rollup that was accepted before the step began is readable after this transaction.
  await tables.transactions.run(() => undefined, isUrgent);
  await runStep(new EmbeddedStep(tables, partition), step, listHosts(step.tombstones));
}

class EmbeddedStep implements StepBackend {
  readonly #pause: () => Promise<void> | undefined;

  constructor(
    private readonly tables: WindowTables,
    private readonly partition: number,
  ) {
    this.#pause = urgentPauses(tables.clock)();
  }

  deleteSamples(hostId: string, mask: Mask): Promise<void> {
    return this.#deletePages(this.tables.samples, hostId, mask, false);
  }

  deleteSampleRollups(hostId: string, mask: Mask): Promise<void> {
    return this.#deletePages(this.tables.rollupDays, hostId, mask, true);
  }

  async deleteReports(hostId: string, mask: Mask): Promise<void> {
    const { transactions, schemas, chunks, windowSeconds } = this.tables;
    const { start, end } = toRange(mask.span);
    for (let from = start; from < end;) {
      const first = from;
      const written = new Set<Schema>();
      from = await transactions.run((isOver) => {
        let next = end;
        for (const window of chunks.windowsOf(hostId, first, end)) {
          this.#rewriteWindow(hostId, window, mask, written);
          if (!isOver()) continue;
          next = window + windowSeconds;
          break;
        }
        chunks.noteExpiries();
        return next;
      }, isUrgent);
      schemas.committed(written);
    }
    await this.#rewriteLatest(hostId, mask);
  }

  /** The host's reports may be in blocks, so every summary of the range counts. */
  async summarisedWindows(_: string, { start, end }: RangeSeconds): Promise<number[]> {
    const { summaries, windowSeconds } = this.tables;
    const { first, last } = summaries.spanOf(this.partition);
    const windows: number[] = [];
    const from = chunkWindowStart(Math.max(start, Math.min(first, end)), windowSeconds);
    for (let window = from; window < end && window <= last; window += windowSeconds) windows.push(window);
    return windows;
  }

  async deleteReportRollups(hostId: string, mask: Mask): Promise<void> {
    const { summaries } = this.tables;
    const { start, end } = toRange(mask.span);
    for (const day of summaries.daysOf(hostId, rollupPeriodStart(start))) {
      if (day >= end) break;
      let isDone = false;
      while (!isDone) isDone = await this.#rewriteDay(hostId, day, mask);
      await this.#pause();
    }
  }

  #deletePages(pages: EmbeddedPages, hostId: string, mask: Mask, isRollups: boolean): Promise<void> {
    const commit: Parameters<typeof deletePages>[0]['commit'] = (changes) =>
      pages.commit(changes, { isUrgent });
    return deletePages({ store: pages.store, commit, pause: this.#pause, isRollups }, hostId, mask);
  }

  /** Must run inside a transaction. */
  #rewriteWindow(hostId: string, window: number, mask: Mask, written: Set<Schema>): void {
    const { chunks, schemas } = this.tables;
    const stored = chunks.stored(hostId, window);
    const kept = maskWindow(mask, stored, schemas.ofChunks(stored));
    if (kept === undefined) return;
    for (const { schema } of kept) {
      if (schema === undefined || written.has(schema)) continue;
      schemas.write(schema);
      written.add(schema);
    }
    chunks.remove(hostId, window);
    chunks.add(
      hostId,
      window,
      kept.map(({ bytes, expirySeconds = lifeOf(bytes).expiryMs / 1_000 }) => ({ bytes, expirySeconds })),
    );
  }

  async #rewriteLatest(hostId: string, mask: Mask): Promise<void> {
    const { inMemory, schemas, transactions } = this.tables;
    const host = inMemory.get(hostId);
    const known = host?.known;
    if (host === undefined || known === undefined) return;
    let latest;
    try {
      latest = schemas.decode(hostId, known.latest);
    } catch (error) {
      if (error instanceof Fault) return;
      throw error;
    }
    const masked = mask.reportValues(latest);
    if (masked === latest) return;
    const rewritten = { ...known, latest: encodeColumns(masked) };
    await transactions.run(() => {
      schemas.write(masked.schema);
      this.tables.hosts.putSync(hostId, encodeHost(rewritten));
    }, isUrgent);
    schemas.committed([masked.schema]);
    if (host.known === known) host.known = rewritten;
  }

  /** @returns false if the day changed meanwhile. */
  async #rewriteDay(hostId: string, day: number, mask: Mask): Promise<boolean> {
    const { summaries, transactions } = this.tables;
    const stored = summaries.get({ hostId, day });
    const hours = stored && (await readableHoursIn(stored, summaries));
    const kept = hours && maskHours(mask, day, hours);
    if (stored === undefined || kept === undefined) return true;
    await summaries.keepSchemas(new Set(Array.from(kept.values(), ({ schema }) => schema)));
    const bytes = kept.size === 0 ? undefined : encodeDay(kept);
    return transactions.run(() => {
      if (!(summaries.get({ hostId, day })?.equals(stored) ?? false)) return false;
      if (bytes === undefined) summaries.removeDay(hostId, day);
      else summaries.putDay(hostId, day, bytes);
      return true;
    }, isUrgent);
  }
}
