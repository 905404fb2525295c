/**
 * Brings one replica's history up to that of the best other copy.
 *
 * 1. One verified copy from a source without a gap completes the replica.
 * 2. Otherwise every source is copied, and the replica keeps the smallest of their gaps. A source that does
 *    not respond is awaited for {@link SOURCE_WAIT_MS}, provided that another one was copied. The only
 *    copy of a partition is complete at once, and keeps its gap.
 * 3. The copy is on disk before the gap shrinks or the replica counts as complete.
 * 4. A failure never completes the replica. The next attempt continues where this one stopped.
 */
import { toFault, type Fault, type Logger } from '@ringwatch/kernel';
import type { CopySources } from './copy-sources.ts';
import type { CopyTarget } from './copy-target.ts';
import type { MoveProgress } from './move-progress.ts';
import { SourceCopy } from './source-copy.ts';

export interface PartitionCopyOptions extends Omit<CopyTarget, 'signal'> {
  readonly logger: Logger;
  /** The monotonic time of the last failure, by source address. The partitions of a broker share it. */
  readonly failedAtMs: Map<string, number>;
}

export const SOURCE_WAIT_MS = 5 * 60_000;
const RETRY_MS = { first: 250, max: 5_000 };
/** How often a replica that keeps a gap asks whether a source has closed its own. */
const RECHECK_MS = 15_000;
/** A failure of the sources is reported after this time, because most end sooner. */
const REPORT_AFTER_MS = 10_000;
/** The reasons of failures that another source cannot remedy. */
const NO_ROOM: readonly unknown[] = ['disk_full', 'store_full'];

export class PartitionCopy {
  /** True once the replica is as complete as the best other copy. It may still have a gap. */
  isComplete = false;
  /** The monotonic time at which the next attempt is due. */
  dueAtMs = 0;
  readonly #abort = new AbortController();
  readonly #target: CopyTarget;
  /** A further loss of the replica's store needs a new copy. */
  readonly #losses: number;
  readonly #copies = new Map<string, SourceCopy>();
  #current: SourceCopy | undefined;
  #failing: { readonly sinceMs: number; readonly attempts: number } | undefined;
  #problem: { readonly text: string; readonly bytesDone: number | undefined } | undefined;

  constructor(private readonly options: PartitionCopyOptions) {
    this.#target = { ...options, signal: this.#abort.signal };
    this.#losses = options.replica.flush.flusher.losses;
  }

  get progress(): MoveProgress {
    const { partition } = this.options;
    const { phase = 'history', bytesDone = 0, bytesTotal = 0 } = this.#current ?? {};
    if (this.#problem !== undefined && bytesDone <= (this.#problem.bytesDone ?? 0))
      return { partition, phase: 'stopped', bytesDone, bytesTotal, problem: this.#problem.text };
    return {
      partition,
      phase: phase === 'history' || phase === 'blocks' ? 'history' : 'verifying',
      bytesDone,
      bytesTotal,
    };
  }

  /** Whether this copy describes `replica` in its present state. */
  isOf(replica: CopyTarget['replica'] | undefined): boolean {
    return replica === this.options.replica && replica.flush.flusher.losses === this.#losses;
  }

  abort(): void {
    this.#abort.abort();
  }

  /** Copies from the sources until the replica is complete or all were tried. Never rejects. */
  async attempt({ addresses, isOnlyCopy }: CopySources): Promise<void> {
    const { clock, failedAtMs } = this.options;
    const failures: string[] = [];
    const lastFailure = (address: string): number => failedAtMs.get(address) ?? -1;
    for (const address of addresses.toSorted((a, b) => lastFailure(a) - lastFailure(b))) {
      try {
        const { gapUntil, hasCorrupt } = await this.#copyFrom(address);
        failedAtMs.delete(address);
        if (gapUntil === Number.NEGATIVE_INFINITY && !hasCorrupt) return await this.#finish();
      } catch (error) {
        if (this.#abort.signal.aborted) return;
        const fault = toFault(error);
        if (NO_ROOM.includes(fault.reason)) return this.#fail(fault.detail, fault);
        failedAtMs.set(address, clock.monotonicMs());
        failures.push(`${address}: ${fault.detail}`);
      }
    }
    const hasWaited = clock.monotonicMs() - (this.#failing?.sinceMs ?? Infinity) >= SOURCE_WAIT_MS;
    if (isOnlyCopy || this.isComplete || (this.#verified.length > 0 && (failures.length === 0 || hasWaited)))
      await this.#finish().catch((error: unknown) => this.#fail(toFault(error).detail));
    else this.#fail(failures.join('; ') || 'no other broker has a complete copy');
  }

  get #verified(): SourceCopy[] {
    return [...this.#copies.values()].filter(({ phase }) => phase === 'done');
  }

  async #copyFrom(address: string): Promise<SourceCopy> {
    let copy = this.#copies.get(address);
    if (copy === undefined || (copy.phase === 'done' && (await copy.hasImproved())))
      copy = new SourceCopy(this.#target, address);
    this.#copies.set(address, copy);
    const before = this.#current;
    this.#current = copy;
    await copy.run().catch((error: unknown) => {
      // A source that never responded has no progress to show.
      if (copy.bytesTotal === 0) this.#current = before;
      throw error;
    });
    return copy;
  }

  async #finish(): Promise<void> {
    const { partition, replica, store, clock, logger } = this.options;
    const before = replica.flush.lostUntil ?? Number.NEGATIVE_INFINITY;
    const until = Math.min(before, ...this.#verified.map(({ gapUntil }) => gapUntil));
    this.dueAtMs = clock.monotonicMs() + RECHECK_MS;
    if (this.isComplete && until === before) return;
    const stillUntil = until > Number.NEGATIVE_INFINITY ? until : undefined;
    await store.sync();
    if (this.#abort.signal.aborted || !this.isOf(replica) || !replica.flush.knowsTarget) {
      this.dueAtMs = 0;
      return;
    }
    await replica.backfill.filled(before, stillUntil);
    await store.sync();
    this.isComplete = true;
    this.#failing = this.#problem = undefined;
    if (this.#verified.length > 0 && this.#verified.every(({ hasCorrupt }) => hasCorrupt))
      logger.warn({ partition }, 'every source has corrupt history, which was not copied');
    logger.info({ partition, stillUntil }, 'history copy is complete');
  }

  #fail(detail: string, noRoom?: Fault): void {
    const { partition, clock, logger } = this.options;
    const nowMs = clock.monotonicMs();
    const { sinceMs = nowMs, attempts = 0 } = this.#failing ?? {};
    // Waiting for space does not count as waiting for a source.
    this.#failing = { sinceMs: noRoom === undefined ? sinceMs : nowMs, attempts: attempts + 1 };
    this.dueAtMs = nowMs + Math.min(RETRY_MS.first * 2 ** attempts, RETRY_MS.max);
    if (noRoom === undefined && nowMs - sinceMs < REPORT_AFTER_MS) return;
    if (this.progress.phase !== 'stopped')
      logger.warn({ partition, problem: detail }, 'history copy has stopped; retrying');
    this.#problem = { text: detail, bytesDone: this.#current?.bytesDone };
  }
}
