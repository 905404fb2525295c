/**
 * Deletes partitions from an embedded store. Most keys lack the partition, so it is deleted host by host.
 *
 * 1. The first transaction removes the partition's flush marks and writes the note `dropping/PARTITION`. The
 *    last removes that note, so an interrupted drop is resumed.
 * 2. A host's record is removed after its chunks, because the record is how a resumed drop finds them.
 * 3. A new replica of the partition neither reads a mark nor writes until the drop has finished.
 */
import { Fault } from '@ringwatch/kernel';
import type { StoreParts } from './store-parts.ts';
import { COMPACTION_DUE } from './store-compaction.ts';

const DROPPING = 'dropping/';
/** The prefix of the flush marks, which continue with `LOG/PARTITION`. */
export const MARKS = 'flushed/';

export class PartitionDrops {
  readonly #running = new Map<number, Promise<void>>();
  #isStopped = false;

  constructor(
    private readonly parts: StoreParts,
    private readonly partitionOf: (hostId: string) => number,
  ) {
    const { database, tables } = parts;
    tables.fences.finishDrop = (partition) =>
      this.#running.get(partition) ??
      (database.recall(DROPPING + partition) === '' ? undefined : this.#start(partition));
  }

  get isRunning(): boolean {
    return this.#running.size > 0;
  }

  /** The partitions whose drop has begun and not finished. */
  get unfinished(): number[] {
    return this.parts.database.noteKeys(DROPPING).map((key) => Number(key.slice(DROPPING.length)));
  }

  /** Deletes a partition, whose replica must be closed. Resolves when the deletion is on disk. */
  drop(partition: number): Promise<void> {
    const revoked = this.parts.tables.fences.revoke(partition);
    return this.#running.get(partition) ?? this.#start(partition, revoked);
  }

  /** Interrupts the running drops after their current transaction. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.allSettled(this.#running.values());
  }

  #start(partition: number, after = Promise.resolve()): Promise<void> {
    const running = after.then(() => this.#drop(partition)).finally(() => this.#running.delete(partition));
    this.#running.set(partition, running);
    return running;
  }

  async #drop(partition: number): Promise<void> {
    const { database, tables, retention } = this.parts;
    const { notes } = database;
    const { summaries, inMemory } = tables;
    this.#checkRunning(partition);
    const marks = database.noteKeys(MARKS).filter((key) => key.endsWith(`/${partition}`));
    const stored = new Set([
      ...inMemory.ids(),
      ...summaries.hostIds(),
      ...tables.pages.hostIds(),
      ...tables.rollupPages.hostIds(),
    ]);
    const hostIds = [...stored].filter((hostId) => this.partitionOf(hostId) === partition);
    const hasBlocks = (retention.sealed?.bytesOf(partition) ?? 0) > 0;
    const isEmpty = marks.length === 0 && hostIds.length === 0 && !hasBlocks && !summaries.has(partition);
    if (isEmpty && database.recall(DROPPING + partition) === '') return;
    for (const key of marks) notes.set(key, '');
    notes.set(DROPPING + partition, '1');
    await database.saveNotes();
    // The flush marks must not outlive the blocks that they describe.
    if (hasBlocks) await database.sync();
    await this.#dropHosts(partition, hostIds);
    await retention.sealed?.drop(partition);
    while (await tables.transactions.run((isOver) => summaries.removePartition(partition, isOver)))
      this.#checkRunning(partition);
    notes.set(DROPPING + partition, '');
    notes.set(COMPACTION_DUE, String(Number(database.recall(COMPACTION_DUE)) + 1));
    await database.sync();
    database.logger.info({ partition, hosts: hostIds.length }, 'dropped the history of a partition');
  }

  async #dropHosts(partition: number, hostIds: readonly string[]): Promise<void> {
    const { tables } = this.parts;
    for (let next = { host: 0, window: 0 }; next.host < hostIds.length;) {
      this.#checkRunning(partition);
      const from = next;
      next = await tables.transactions.run((isOver) => {
        let { host, window } = from;
        do {
          const hostId = hostIds[host] as string;
          const resumeAt = tables.chunks.forget(hostId, window, isOver);
          if (resumeAt !== undefined) return { host, window: resumeAt };
          if (tables.pages.forget(hostId, isOver)) return { host, window: Infinity };
          if (tables.rollupPages.forget(hostId, isOver)) return { host, window: Infinity };
          tables.summaries.forget(hostId);
          tables.hosts.removeSync(hostId);
          window = 0;
        } while (++host < hostIds.length && !isOver());
        return { host, window };
      });
      for (const hostId of hostIds.slice(from.host, next.host)) tables.inMemory.forget(hostId);
    }
  }

  #checkRunning(partition: number): void {
    if (this.#isStopped)
      throw new Fault('unavailable', `dropping partition ${partition} resumes at the next start`, {
        reason: 'stopped',
      });
  }
}
