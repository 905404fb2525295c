/**
 * Runs one part of the bk-monitor output: it applies changed documents at once, and compares everything at
 * startup, after a failure and periodically.
 */
import { sleep, toFault, type Clock } from '@ringwatch/kernel';
import type { Family } from '../families.ts';
import type { DocumentReader } from '../storages/followed-documents.ts';
import { Wakeup } from '../wakeup.ts';

const COMPARE_INTERVAL_MS = 30_000;
const TICK_MS = 2_000;
/** Changes within this time share one notification. */
const BATCH_MS = 100;

/** A destination for one family. Its methods write and notify only if something differs. */
export interface OutputTarget {
  readonly family: Family;
  /** Updates the entries of these document keys. */
  update(keys: readonly string[], signal: AbortSignal): Promise<void>;
  /** Compares and updates all entries. */
  compare(signal: AbortSignal): Promise<void>;
  /** A cheap test for a destination that was emptied since the last write. */
  hasLostEntries(signal: AbortSignal): Promise<boolean>;
}

export class BkmonitorOutput {
  #fault: string | undefined;

  constructor(
    private readonly documents: DocumentReader,
    private readonly target: OutputTarget,
    private readonly clock: Clock,
  ) {}

  /** The error of the last attempt, if it failed. */
  get problem(): string | undefined {
    return this.#fault && `cannot write ${this.target.family} for bk-monitor: ${this.#fault}`;
  }

  /** Runs until `signal` aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { documents, target, clock } = this;
    const wakeup = new Wakeup(clock);
    const changed = new Set<string>();
    const unsubscribe = documents.onChange(({ family, key }) => {
      if (family !== target.family) return;
      changed.add(key);
      wakeup.wake();
    });
    let compareAtMs = -Infinity;
    while (!signal.aborted) {
      const keys = [...changed];
      changed.clear();
      try {
        if (clock.monotonicMs() >= compareAtMs || (await target.hasLostEntries(signal))) {
          await target.compare(signal);
          compareAtMs = clock.monotonicMs() + COMPARE_INTERVAL_MS;
        } else if (keys.length > 0) await target.update(keys, signal);
        this.#fault = undefined;
      } catch (error) {
        this.#fault = toFault(error).detail;
        compareAtMs = -Infinity;
      }
      await wakeup.wait(TICK_MS, signal);
      await sleep(clock, BATCH_MS, signal);
    }
    unsubscribe();
  }
}

export function batchesOf<T>(items: readonly T[], size: number): T[][] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, i) =>
    items.slice(i * size, (i + 1) * size),
  );
}
