import type { ComponentChildren, JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { navigate, RANGES, type Range, type Route, type TimeSpan } from '../route.ts';
import { isTyping } from '../shell/keys.ts';
import { follow, togglePause } from './chart-time.ts';
import { CustomRange } from './custom-range.tsx';

type RangeRoute = Extract<Route, { readonly range: Range | undefined }>;

export interface RangeControlsProps {
  readonly route: RangeRoute;
  /** Returns the range that the charts show. */
  readonly span: () => TimeSpan;
  /** Further buttons. */
  readonly children?: ComponentChildren;
}

/** The preset ranges, a custom range and Pause, with their keyboard shortcuts. */
export function RangeControls({ route, span, children }: RangeControlsProps): JSX.Element {
  useKeys(span);
  const own = isCustomRange(route);
  return (
    <div class="toolbar range-controls" role="toolbar" aria-label="Time shown">
      <div class="segments" role="group" aria-label="Range">
        {(Object.keys(RANGES) as Range[]).map((range) => (
          <button
            key={range}
            type="button"
            aria-pressed={!own && route.range === range}
            onClick={() => navigate({ ...route, range, frozen: undefined })}
          >
            {range}
          </button>
        ))}
      </div>
      <CustomRange chosen={own} span={span} />
      <button
        type="button"
        class="button"
        aria-keyshortcuts="Space"
        aria-pressed={route.frozen !== undefined}
        onClick={() => togglePause(span())}
      >
        Pause
      </button>
      {children}
    </div>
  );
}

/** Returns true for a custom range. A pause keeps the length of its preset range, so it does not count. */
function isCustomRange({ range, frozen }: RangeRoute): boolean {
  if (range === undefined) return true;
  return frozen !== undefined && Math.round(frozen.end - frozen.start) !== RANGES[range];
}

/** Space pauses and resumes, and L returns to live data. */
function useKeys(span: () => TimeSpan): void {
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      if (isTyping(event)) return;
      if (event.key === 'l' || event.key === 'L') return follow();
      if (event.key !== ' ' || event.target instanceof HTMLButtonElement) return;
      event.preventDefault();
      togglePause(span());
    };
    addEventListener('keydown', onKeyDown);
    return () => removeEventListener('keydown', onKeyDown);
  }, [span]);
}
