/** A view of a head without the samples that were appended after it was opened. */
import type { SampleBuffer, Samples, TimeSpan } from './sample-buffer.ts';

interface SampleReader {
  read(id: number, span: TimeSpan, buffer: SampleBuffer, instantMs?: number): Samples | undefined;
}

export class HeadSnapshot implements SampleReader, Disposable {
  /** The timestamps of the hidden samples, by series id. */
  #hidden: Map<number, number[]> | undefined;

  constructor(
    private readonly head: SampleReader,
    private readonly close: () => void,
  ) {}

  hide(id: number, timeMs: number): void {
    this.#hidden ??= new Map();
    this.#hidden.getOrInsert(id, []).push(timeMs);
  }

  /** As `PartitionHead.read`. */
  read(id: number, span: TimeSpan, buffer: SampleBuffer, instantMs = -Infinity): Samples | undefined {
    const hiddenMs = this.#hidden?.get(id);
    if (hiddenMs === undefined) return this.head.read(id, span, buffer, instantMs);
    const all = this.head.read(id, span, buffer);
    if (all === undefined) return undefined;
    const hidden = new Set(hiddenMs);
    const first = all.timestamps.findLastIndex((timeMs) => timeMs <= instantMs && !hidden.has(timeMs));
    const isKept = (_: number, row: number): boolean =>
      row >= first && !hidden.has(all.timestamps[row] as number);
    const timestamps = all.timestamps.filter(isKept);
    if (timestamps.length === 0) return undefined;
    return { timestamps, values: all.values.filter(isKept), stale: all.stale?.filter(isKept) };
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
