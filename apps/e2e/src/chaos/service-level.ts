/**
 * The service that the manual promises while a system changes (docs/operations/storage.md). The launcher
 * restarts all processes at once, so restarts have a limit of their own, and count towards no other limit.
 */
import assert from 'node:assert/strict';

/** The longest time without an acknowledged write or a correct query, as after a network fault. */
export const PAUSE_MS_MAX = 20_000;
/** From the signal that stops a system until the next start has ended. */
export const RESTART_MS_MAX = 60_000;
/** The smallest share of the queries that are complete and correct. */
export const CORRECT_SHARE_MIN = 0.9;

export type QueryOutcome = 'correct' | 'partial' | 'failed';
type Operation = 'writes' | 'queries';

export class ServiceLevel {
  readonly #nowMs: () => number;
  readonly #queries: Record<QueryOutcome, number> = { correct: 0, partial: 0, failed: 0 };
  /** The uptime at the last success. */
  readonly #servedAtMs: Record<Operation, number>;
  readonly #longestMs = { writes: 0, queries: 0, restart: 0 };
  #downSinceMs: number | undefined;
  #downMs = 0;

  /** @param nowMs a monotonic clock. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
    this.#servedAtMs = { writes: nowMs(), queries: nowMs() };
  }

  beginRestart(): void {
    this.#downSinceMs ??= this.#nowMs();
  }

  endRestart(): void {
    const restartMs = this.#restartMs;
    this.#longestMs.restart = Math.max(this.#longestMs.restart, restartMs);
    this.#downMs += restartMs;
    this.#downSinceMs = undefined;
  }

  recordWrite(): void {
    this.#endPause('writes');
  }

  /** Returns the function that records the outcome. A query that overlaps a restart is not counted. */
  beginQuery(): (outcome: QueryOutcome) => void {
    const downMs = this.#downMs;
    return (outcome) => {
      if (outcome === 'correct') this.#endPause('queries');
      const overlapsRestart = this.#downSinceMs !== undefined || this.#downMs !== downMs;
      if (!overlapsRestart) this.#queries[outcome]++;
    };
  }

  /** Ends the measurement, which includes the current pauses. @throws if a limit is missed. */
  check(): void {
    this.endRestart();
    this.#endPause('writes');
    this.#endPause('queries');
    const { correct, partial, failed } = this.#queries;
    const share = correct / (correct + partial + failed);
    assert(
      share >= CORRECT_SHARE_MIN,
      `under ${100 * CORRECT_SHARE_MIN}% of the queries were correct: ${this.describe()}`,
    );
    this.checkPauses();
  }

  /** @throws if a pause or a restart that has ended was too long. */
  checkPauses(): void {
    const { writes, queries, restart } = this.#longestMs;
    const figures = this.describe();
    assert(writes <= PAUSE_MS_MAX, `writes paused for over ${formatSeconds(PAUSE_MS_MAX)}: ${figures}`);
    assert(queries <= PAUSE_MS_MAX, `queries paused for over ${formatSeconds(PAUSE_MS_MAX)}: ${figures}`);
    assert(restart <= RESTART_MS_MAX, `a restart took over ${formatSeconds(RESTART_MS_MAX)}: ${figures}`);
  }

  describe(): string {
    const { correct, partial, failed } = this.#queries;
    const { writes, queries, restart } = this.#longestMs;
    return (
      `${correct} queries were correct, ${partial} reported a gap and ${failed} failed; ` +
      `the longest pause was ${formatSeconds(writes)} for writes and ${formatSeconds(queries)} for queries` +
      (restart > 0 ? `, and the longest restart took ${formatSeconds(restart)}` : '')
    );
  }

  /** The duration of the current restart, or 0. */
  get #restartMs(): number {
    return this.#downSinceMs === undefined ? 0 : this.#nowMs() - this.#downSinceMs;
  }

  #endPause(operation: Operation): void {
    const uptimeMs = this.#nowMs() - this.#downMs - this.#restartMs;
    const pauseMs = uptimeMs - this.#servedAtMs[operation];
    this.#longestMs[operation] = Math.max(this.#longestMs[operation], pauseMs);
    this.#servedAtMs[operation] = uptimeMs;
  }
}

function formatSeconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}
