/** V8 collects a heap when it grows. The garbage of a mass deletion would therefore stay for a long time. */
import { alignedDelayMs, type Clock } from '@ringwatch/kernel';

const SAMPLE_MS = 5_000;
const FREED_BYTES_MIN = 16 * 1024 * 1024;
/** A full collection pauses its thread for a time that follows the remaining data. */
const REMAINING_BYTES_MAX = 64 * 1024 * 1024;

/**
 * Calls `onShrunk` when the estimated size of some data has at least halved, and has stopped falling.
 * @returns a function that stops it.
 */
export function watchShrinking(clock: Clock, readBytes: () => number, onShrunk: () => void): () => void {
  let peak = 0;
  let previous = 0;
  const sample = (): void => {
    const bytes = readBytes();
    const isWorthIt = peak - bytes >= Math.max(bytes, FREED_BYTES_MIN) && bytes <= REMAINING_BYTES_MAX;
    const isDue = isWorthIt && bytes >= 0.99 * previous;
    peak = isDue ? bytes : Math.max(peak, bytes);
    previous = bytes;
    stop = clock.after(alignedDelayMs(clock, SAMPLE_MS), sample);
    if (isDue) onShrunk();
  };
  let stop = clock.after(SAMPLE_MS, sample);
  return () => stop();
}
