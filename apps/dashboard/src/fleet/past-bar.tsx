/** The bar that indicates a historical view of the fleet and steps through time. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { formatInstant, parseInstant } from '../format/instant.ts';
import { formatAge } from '../format/units.ts';
import type { PastState } from '../host/chart-data.ts';
import { follow, freeze } from '../chart/chart-time.ts';
import { nowMs } from '../live/live-state.ts';
import { RANGES, type TimeSpan } from '../route.ts';
import { isTyping } from '../shell/keys.ts';

const STEPS = [
  { text: '−1 h', says: 'An hour earlier', seconds: -3_600 },
  { text: '−10 min', says: 'Ten minutes earlier', seconds: -600 },
  { text: '+10 min', says: 'Ten minutes later', seconds: 600 },
  { text: '+1 h', says: 'An hour later', seconds: 3_600 },
] as const;
/** Debounce delay for a typed date. */
const TYPED_AFTER_MS = 600;
const FIRST_STEP_SECONDS = 600;

/** Switches from live data to ten minutes ago. */
export function showPast(): void {
  freeze(spanUntil(Math.floor(Date.now() / 1_000) - FIRST_STEP_SECONDS));
}

/** Returns the range that the charts below the map show for a point in time. */
function spanUntil(end: number): TimeSpan {
  return { start: end - RANGES['5m'], end };
}

export function PastBar({ frozen }: { readonly frozen: TimeSpan }): JSX.Element {
  useKeys();
  const { start, end } = frozen;
  const nowSeconds = nowMs.value / 1_000;
  const step = ({ text, says, seconds }: (typeof STEPS)[number]): JSX.Element => (
    <button
      key={text}
      type="button"
      title={says}
      disabled={end + seconds > nowSeconds}
      onClick={() => freeze({ start: start + seconds, end: end + seconds })}
    >
      {text}
    </button>
  );
  return (
    <section class="past-bar" aria-label="The past">
      <p>
        <b role="status">Historical view</b>
        <span class="muted">{formatAge((nowSeconds - end) * 1_000)} ago</span>
      </p>
      <div class="past-steps">
        <div class="segments">{STEPS.slice(0, 2).map(step)}</div>
        <Moment seconds={end} />
        <div class="segments">{STEPS.slice(2).map(step)}</div>
      </div>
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

/** The input for the selected time. It keeps the user's text while they are typing. */
function Moment({ seconds }: { readonly seconds: number }): JSX.Element {
  const [typed, setTyped] = useState<string | undefined>(undefined);
  const timer = useRef<ReturnType<typeof setTimeout> | undefined>(undefined);
  useEffect(() => () => clearTimeout(timer.current), []);
  const show = (text: string): void => {
    clearTimeout(timer.current);
    const entered = parseInstant(text);
    if (text !== '' && Number.isFinite(entered)) freeze(spanUntil(Math.min(entered, Date.now() / 1_000)));
    setTyped(undefined);
  };
  return (
    <input
      type="datetime-local"
      step="1"
      aria-label="Time shown"
      value={typed ?? fieldText(seconds)}
      onInput={({ currentTarget: { value } }) => {
        clearTimeout(timer.current);
        setTyped(value);
        if (value !== '') timer.current = setTimeout(() => show(value), TYPED_AFTER_MS);
      }}
      onBlur={() => typed !== undefined && show(typed)}
    />
  );
}

/** Formats a time as browsers do for this input: without the seconds if they are zero. */
function fieldText(seconds: number): string {
  return formatInstant(seconds).replace(' ', 'T').replace(/:00$/, '');
}

function useKeys(): void {
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      if (!isTyping(event) && (event.key === 'l' || event.key === 'L')) follow();
    };
    addEventListener('keydown', onKeyDown);
    return () => removeEventListener('keydown', onKeyDown);
  }, []);
}
