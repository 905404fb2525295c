/** The notices of a historical view of the fleet. */
import type { JSX } from 'preact';
import { follow } from '../chart/chart-time.ts';
import { formatInstant } from '../format/instant.ts';
import { formatAge } from '../format/units.ts';
import type { PastState } from '../host/chart-data.ts';
import { serverNowMs } from '../live/live-state.ts';
import type { TimeSpan } from '../route.ts';

export function PastBar({ frozen: { end } }: { readonly frozen: TimeSpan }): JSX.Element {
  return (
    <section class="past-bar" aria-label="The past">
      <p>
        <b role="status">Historical view</b>{' '}
        <span class="muted">
          of {formatInstant(end)}, {formatAge(serverNowMs() - end * 1_000)} ago
        </span>
      </p>
      <button type="button" class="button primary" aria-keyshortcuts="L" onClick={follow}>
        Back to live
      </button>
    </section>
  );
}

/** Shown instead of the hosts when there is no data for the selected time. */
export function NoHistory({ past }: { readonly past: PastState }): JSX.Element | null {
  const isExplained = past.state === 'failed' || (past.state === 'ready' && past.missing.length > 0);
  if (isExplained) return null; // A note above already explains it.
  return (
    <p class="muted" role="status">
      {past.state === 'loading' ? 'Loading history …' : 'No host reported at that time.'}
    </p>
  );
}
