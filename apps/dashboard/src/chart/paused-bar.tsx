import type { JSX } from 'preact';
import { formatInstant } from '../format/instant.ts';
import { viewing } from '../live/live-state.ts';
import { presentSeconds } from '../live/server-clock.ts';
import { lazyPart } from '../shell/lazy-view.tsx';
import { follow, frozen } from './chart-time.ts';

const RangeChangesLink = lazyPart(async () => (await import('../changes/changes-link.tsx')).RangeChangesLink);

/** A range that was paused at the present can end slightly after it. */
const FUTURE_SECONDS_MIN = 60;

export interface PausedBarProps {
  /** False on a page that polls, and therefore has no updates to count. */
  readonly counts?: boolean;
}

/** A sticky bar for paused charts, which leads to "What changed?" and back to live data. */
export function PausedBar({ counts = true }: PausedBarProps): JSX.Element | null {
  const state = viewing.value;
  const { value: span } = frozen;
  if (state.mode === 'following' || span === undefined) return null;
  return (
    <div class="paused-bar" role="region" aria-label="Paused">
      <span>
        {span.end > presentSeconds() + FUTURE_SECONDS_MIN ? (
          'Shown up to now'
        ) : (
          <>
            Paused at <b>{formatInstant(span.end)}</b>
          </>
        )}
        {counts && (
          <span class="wide-only">
            , {state.behind} {state.behind === 1 ? 'update' : 'updates'} behind
          </span>
        )}
      </span>
      <RangeChangesLink />
      <button type="button" class="button primary" aria-keyshortcuts="L" onClick={follow}>
        Back to live
      </button>
    </div>
  );
}
