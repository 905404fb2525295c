import type { Clock, Logger } from '@ringwatch/kernel';
import type { Metrics } from '@ringwatch/service';

const WARNING_INTERVAL_MS = 60_000;
const LOGGED_KEY_LENGTH_MAX = 1_000;

/** Registers the counter of conflicting samples. @returns a function that counts one, and may warn. */
export function conflictReporter(
  metrics: Metrics,
  logger: Logger,
  clock: Clock,
): (key: string, timeMs: number) => void {
  const conflicts = metrics.counter(
    'ringwatch_samples_conflicting_total',
    'Ignored samples with a different value for the newest timestamp of their series',
  );
  let warnedAtMs = -Infinity;
  return (key, timeMs) => {
    conflicts.inc();
    const nowMs = clock.monotonicMs();
    if (nowMs - warnedAtMs < WARNING_INTERVAL_MS) return;
    warnedAtMs = nowMs;
    logger.warn(
      { series: key.slice(0, LOGGED_KEY_LENGTH_MAX), timeMs },
      'a series received two values for one timestamp, and keeps the first; give each sender its own labels',
    );
  };
}
