import type { ClientUse, Cluster } from '@ringwatch/contracts';
import { useEffect, useState } from 'preact/hooks';
import { getCluster, getLimits, Problem } from '../live/rest.ts';

/** The last successful response, and the error of any later poll. */
export interface ClusterPoll {
  readonly cluster: Cluster | undefined;
  readonly limits: readonly ClientUse[];
  /** When the response arrived, in the page's wall time. */
  readonly atMs: number;
  /** The error of the last poll as a sentence fragment, or undefined if it succeeded. */
  readonly problem: string | undefined;
}

const POLL_INTERVAL_MS = 1_000;
/** Request timeout. The gateway's own timeout for the brokers is 3 s. */
const TIMEOUT_MS = 4_000;

const NOTHING: ClusterPoll = { cluster: undefined, limits: [], atMs: 0, problem: undefined };

/** Polls the cluster status every second while the tab is visible. */
export function useCluster(): ClusterPoll {
  const [answer, setAnswer] = useState<ClusterPoll>(NOTHING);
  useEffect(() => {
    const left = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isPolling = false;
    const poll = async (): Promise<void> => {
      clearTimeout(timer);
      if (isPolling || document.hidden) return;
      isPolling = true;
      try {
        const signal = AbortSignal.any([left.signal, AbortSignal.timeout(TIMEOUT_MS)]);
        const [cluster, limits] = await Promise.all([getCluster(signal, true), getLimits(signal)]);
        setAnswer({ cluster, limits, atMs: Date.now(), problem: undefined });
      } catch (error) {
        if (left.signal.aborted) return;
        const isHttpError = error instanceof Problem && error.status > 0;
        const problem = isHttpError ? error.detail : 'the gateway is not responding';
        setAnswer((last) => ({ ...last, problem }));
      }
      isPolling = false;
      timer = setTimeout(() => void poll(), POLL_INTERVAL_MS);
    };
    const onVisible = (): void => void poll();
    document.addEventListener('visibilitychange', onVisible);
    void poll();
    return () => {
      document.removeEventListener('visibilitychange', onVisible);
      clearTimeout(timer);
      left.abort();
    };
  }, []);
  return answer;
}
