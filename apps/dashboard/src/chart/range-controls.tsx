import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { navigate, route, type Range, type TimeSpan } from '../route.ts';
import { isTyping } from '../shell/keys.ts';
import { Icon } from './chart-actions.tsx';
import { follow, frozen, stepTime, togglePause, zoomOut } from './chart-time.ts';
import { shownSpan } from './query-steps.ts';
import { RangePicker } from './range-picker.tsx';

export interface RangeControlsProps {
  /** The range of the charts while they follow live data. */
  readonly range: Range;
  /** Returns the time that the charts show. By default, live charts end now. */
  readonly span?: () => TimeSpan;
}

const COMPARISONS: Readonly<Record<Range, string>> = { '1d': 'Yesterday', '1w': 'Last week' };

/** The time control of every page: the range, steps, zoom, a comparison and Pause, with their shortcuts. */
export function RangeControls({ range, span: ownSpan }: RangeControlsProps): JSX.Element {
  const span = ownSpan ?? ((): TimeSpan => shownSpan({ range, frozen: frozen.peek() }));
  const isPaused = frozen.value !== undefined;
  useKeys(span);
  return (
    <div class="range-controls" role="group" aria-label="Time shown">
      <IconButton name="Earlier" keys="[" path="M10 3 5 8l5 5" onClick={() => stepTime(span(), 'earlier')} />
      <RangePicker range={range} span={span} />
      <IconButton
        name="Later"
        keys="]"
        path="m6 3 5 5-5 5"
        disabled={!isPaused}
        onClick={() => stepTime(span(), 'later')}
      />
      <IconButton
        name="Zoom out"
        keys="-"
        path="M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9M10.5 10.5 14 14M5 7h4"
        onClick={() => zoomOut(span())}
      />
      <IconButton
        name="Pause"
        keys="Space"
        path="M5.5 3v10M10.5 3v10"
        aria-pressed={isPaused}
        onClick={() => togglePause(span())}
      />
      <CompareField />
    </div>
  );
}

interface IconButtonProps {
  readonly name: string;
  readonly keys: string;
  readonly path: string;
  readonly disabled?: boolean;
  readonly 'aria-pressed'?: boolean;
  onClick(): void;
}

function IconButton({ name, keys, path, ...rest }: IconButtonProps): JSX.Element {
  return (
    <button
      type="button"
      class="button square"
      title={name}
      aria-label={name}
      aria-keyshortcuts={keys}
      {...rest}
    >
      <Icon path={path} />
    </button>
  );
}

function CompareField(): JSX.Element {
  const { compare = '' } = route.value;
  const choices = { '': 'Compare', ...(compare && { [compare]: `${compare} earlier` }), ...COMPARISONS };
  return (
    <select
      class="button"
      aria-label="Compare with"
      value={compare}
      onChange={(event) => navigate({ ...route.peek(), compare: event.currentTarget.value || undefined })}
    >
      {Object.entries(choices).map(([value, text]) => (
        <option key={value} value={value}>
          {value === '' && compare !== '' ? 'Off' : text}
        </option>
      ))}
    </select>
  );
}

function useKeys(span: () => TimeSpan): void {
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      const { key, target } = event;
      if (isTyping(event) || event.defaultPrevented) return;
      if (key === 'l' || key === 'L') follow();
      if (key === '[') stepTime(span(), 'earlier');
      if (key === ']' && frozen.peek()) stepTime(span(), 'later');
      if (key === '-') zoomOut(span());
      if (key !== ' ' || (target instanceof Element && target.closest('button, summary'))) return;
      event.preventDefault();
      togglePause(span());
    };
    addEventListener('keydown', onKeyDown);
    return () => removeEventListener('keydown', onKeyDown);
  }, [span]);
}
