import { useLayoutEffect, useState } from 'preact/hooks';
import { Problem } from '../live/rest.ts';
import { clockCorrections } from '../live/server-clock.ts';

export interface Polled<T> {
  /** The last successful response. While a new request loads, it is the previous request's response. */
  readonly value: T | undefined;
  /** The error of the last attempt. If `value` is also defined, a refresh failed and `value` is outdated. */
  readonly problem: Problem | undefined;
  /** When `value` arrived, in the page's wall time. */
  readonly atMs: number;
  /** True until the current request has its first response. */
  readonly loading: boolean;
}

/** Request timeout. It is a fallback for a lost connection: the gateway cancels a query after 35 s. */
const TIMEOUT_MS = 120_000;
const RETRY_MS = 5_000;
/** The pause after a slow request is at least this multiple of its duration, to limit the load of a page. */
const IDLE_FACTOR = 3;
const NOTHING = { key: undefined, value: undefined, problem: undefined, atMs: 0 };

/**
 * Calls `load` whenever `key` changes, and cancels the previous call. With `refreshMs`, it repeats the call
 * that long after each response while the tab is visible. A transient error is retried, and an invalid
 * request is not. If `refreshMs` is a function of the response, it must keep its identity.
 */
export function usePolled<T>(
  key: string,
  load: (signal: AbortSignal) => Promise<T>,
  refreshMs: number | ((value: T) => number) | undefined,
): Polled<T> {
  const [last, setLast] = useState<Omit<Polled<T>, 'loading'> & { key: string | undefined }>(NOTHING);
  // A passive effect would delay each request of a chain until after the next frame.
  useLayoutEffect(() => {
    const left = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    let intervalMs = typeof refreshMs === 'function' ? RETRY_MS : refreshMs;
    const whenVisible = (): void => {
      if (!document.hidden) return void poll();
      document.addEventListener('visibilitychange', whenVisible, { once: true, signal: left.signal });
    };
    const poll = async (): Promise<void> => {
      const startedMs = performance.now();
      let nextMs = intervalMs;
      try {
        const value = await load(AbortSignal.any([left.signal, AbortSignal.timeout(TIMEOUT_MS)]));
        if (left.signal.aborted) return;
        if (typeof refreshMs === 'function') intervalMs = refreshMs(value);
        nextMs = intervalMs;
        setLast({ key, value, problem: undefined, atMs: Date.now() });
      } catch (error) {
        if (left.signal.aborted) return;
        const problem = asProblem(error);
        setLast((before) => ({ ...(before.key === key ? before : NOTHING), key, problem }));
        if (isTransient(problem)) nextMs = RETRY_MS;
        else if (problem.status === 400) nextMs = undefined;
      }
      if (nextMs === undefined) return;
      timer = setTimeout(whenVisible, Math.max(nextMs, IDLE_FACTOR * (performance.now() - startedMs)));
    };
    void poll();
    return () => {
      clearTimeout(timer);
      left.abort();
    };
  }, [key, refreshMs, clockCorrections.value]);
  const loading = last.key !== key;
  return { value: last.value, problem: loading ? undefined : last.problem, atMs: last.atMs, loading };
}

function asProblem(error: unknown): Problem {
  return error instanceof Problem ? error : new Problem(0, 'The request failed', String(error), undefined);
}

export function isTransient({ status }: Problem): boolean {
  return status === 0 || status === 429 || status > 500;
}
