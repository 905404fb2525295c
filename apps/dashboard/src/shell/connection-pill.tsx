import type { JSX } from 'preact';
import type { Phase } from '@ringwatch/live';
import { live, nowMs, viewing } from '../live/live-state.ts';

const WORDS: Readonly<Record<Phase, string>> = {
  connecting: 'Connecting',
  live: 'Live',
  stale: 'Stale',
  reconnecting: 'Reconnecting',
  empty: 'Waiting for reports',
  error: 'Disconnected',
};

/** The connection status indicator in the header. */
export function ConnectionPill(): JSX.Element {
  const { phase, retryAtMs, quietSinceMs } = live.state.value;
  const quiet = quietSinceMs !== undefined;
  const paused = viewing.value.mode === 'paused';
  const shown = quiet ? 'reconnecting' : paused && phase === 'live' ? 'paused' : phase;
  const waitSeconds = retryAtMs === undefined ? undefined : Math.ceil((retryAtMs - nowMs.value) / 1000);
  return (
    <span class={`pill phase-${shown}`} role="status">
      <span class="dot" aria-hidden="true" />
      {quiet ? 'No answer' : shown === 'paused' ? 'Paused' : WORDS[phase]}
      {waitSeconds !== undefined && waitSeconds > 0 && <span aria-hidden="true"> in {waitSeconds} s</span>}
    </span>
  );
}
