import type { JSX } from 'preact';
import type { Phase } from '@ringwatch/live';
import { brokerOutage, live, nowMs, viewing } from '../live/live-state.ts';
import { CLUSTER, formatRoute, navigate, SYSTEM } from '../route.ts';
import { findings } from '../system/health-state.ts';
import { followLink } from './host-link.tsx';
import { useIsPolling } from './use-is-polling.ts';

const WORDS: Readonly<Record<Phase, string>> = {
  connecting: 'Connecting',
  live: 'Live',
  stale: 'Stale',
  reconnecting: 'Reconnecting',
  empty: 'Waiting',
  error: 'Disconnected',
};

/** The connection status in the header. While data arrives, it also reports the most urgent outage. */
export function ConnectionPill(): JSX.Element {
  const { phase, retryAtMs, quietSinceMs } = live.state.value;
  const quiet = quietSinceMs !== undefined;
  const paused = viewing.value.mode === 'paused';
  const isPolling = useIsPolling(phase === 'empty');
  const current = isPolling ? 'live' : phase;
  const word = isPolling ? 'Polling' : WORDS[phase];
  const shown = quiet ? 'reconnecting' : paused && current === 'live' ? 'paused' : current;
  const waitSeconds = retryAtMs === undefined ? undefined : Math.ceil((retryAtMs - nowMs.value) / 1000);
  const outage = findings.value.find(({ isOutage }) => isOutage);
  const isExplained = phase === 'stale' && outage?.check === 'cluster' && brokerOutage.value !== undefined;
  if (outage !== undefined && !quiet && (phase === 'live' || phase === 'empty' || isExplained)) {
    const details = outage.check === 'cluster' ? CLUSTER : SYSTEM;
    return (
      <span class="pill phase-degraded" role="status">
        <span class="dot" aria-hidden="true" />
        <a
          title={outage.title}
          href={formatRoute(details)}
          onClick={(event) => followLink(event, () => navigate(details))}
        >
          Degraded<span class="wide-only">: {outage.title}</span>
        </a>
      </span>
    );
  }
  return (
    <span class={`pill phase-${shown}`} role="status">
      <span class="dot" aria-hidden="true" />
      <span>
        {quiet ? 'No answer' : shown === 'paused' ? 'Paused' : word}
        {shown === 'empty' && <span class="wide-only"> for reports</span>}
      </span>
      {waitSeconds !== undefined && waitSeconds > 0 && <span aria-hidden="true"> in {waitSeconds} s</span>}
    </span>
  );
}
