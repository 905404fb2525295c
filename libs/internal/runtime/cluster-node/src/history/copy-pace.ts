/** Keeps a history copy within the operator's rate limit, and to about half of a broker's time. */
import { sleep, type Clock } from '@ringwatch/kernel';

export interface CopyPace {
  readonly clock: Clock;
  /** Returns the rate limit; 0 means no limit. */
  readonly bytesPerSecond: () => number;
}

/** The longest sleep before the rate limit is read again. */
const PAUSE_MS_MAX = 1_000;
/** A step that took longer mostly waited behind a busy broker's other work, which is no reason to rest. */
const REST_MS_MAX = 250;

/** Pauses for as long as a step took since `begunMs`, or longer if the rate limit requires it. */
export async function pace(
  { clock, bytesPerSecond }: CopyPace,
  bytes: number,
  begunMs: number,
  signal: AbortSignal,
): Promise<void> {
  const doneMs = clock.monotonicMs();
  const restedMs = doneMs + Math.min(doneMs - begunMs, REST_MS_MAX);
  for (;;) {
    const rate = bytesPerSecond();
    const dueMs = Math.max(restedMs, rate === 0 ? 0 : begunMs + (bytes / rate) * 1_000);
    const leftMs = dueMs - clock.monotonicMs();
    if (leftMs <= 0 || signal.aborted) return;
    await sleep(clock, Math.min(leftMs, PAUSE_MS_MAX), signal);
  }
}
