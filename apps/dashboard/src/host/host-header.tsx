import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { isDemo } from '../fleet/fleet-store.ts';
import { formatAge, formatTime } from '../format/units.ts';
import { live, nowMs, viewing } from '../live/live-state.ts';
import { navigate, RANGES, type HostRoute, type Range, type TimeSpan } from '../route.ts';
import { isTyping } from '../shell/keys.ts';
import { shownName } from '../shell/shown-name.ts';
import { follow, togglePause } from '../chart/chart-time.ts';
import { DeleteHost } from './delete-host.tsx';
import type { HostWindow } from './host-window.ts';
import { CustomRange } from '../chart/custom-range.tsx';

export interface HostHeaderProps {
  readonly route: HostRoute;
  readonly window: HostWindow;
  /** The step of the charts in seconds, or 0 for raw reports. */
  readonly stepSeconds: number;
  readonly span: () => TimeSpan;
}

/** The host's name, labels and data freshness, and the time range controls. */
export function HostHeader({ route, window, stepSeconds, span }: HostHeaderProps): JSX.Element {
  useKeys(span);
  const own = isCustomRange(route);
  const labels = window.about.value?.labels ?? {};
  const names = Object.entries(labels).filter(([name]) => name !== 'synthetic');
  return (
    <div class="page-head host-head">
      <div class="host-title">
        <h1 dir="auto">{shownName(route.hostId)}</h1>
        {isDemo(labels) && <span class="badge">demo</span>}
        <Freshness window={window} />
        {stepSeconds > 0 && <span class="muted">Each point covers {formatAge(stepSeconds * 1000)}.</span>}
      </div>
      <div class="toolbar" role="toolbar" aria-label="Time shown">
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
          aria-pressed={viewing.value.mode === 'paused'}
          onClick={() => togglePause(span())}
        >
          Pause
        </button>
        <DeleteHost hostId={route.hostId} />
      </div>
      {names.length > 0 && (
        <ul class="labels" aria-label="Labels">
          {names.map(([name, value]) => (
            <li key={name}>
              <span class="muted">{name}</span> {value}
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}

/** Returns true for a custom range. A pause keeps the length of its preset range, so it does not count. */
function isCustomRange({ range, frozen }: HostRoute): boolean {
  return frozen !== undefined && Math.round(frozen.end - frozen.start) !== RANGES[range];
}

/** Shows the host's interval, or the age of its last report if the data is not live. */
function Freshness({ window }: { readonly window: HostWindow }): JSX.Element {
  void window.changed.value; // Read so that it follows the data.
  const { phase, quietSinceMs } = live.state.value;
  const ageMs = nowMs.value - (window.seenAtMs ?? nowMs.value);
  if (phase === 'live' && quietSinceMs === undefined) {
    return <span class="muted">{intervalText(window.about.value?.intervalMs ?? 0)}</span>;
  }
  return (
    <span class="status-text status-late">
      last report {formatTime(window.newest ?? 0)}, {formatAge(ageMs)} ago
    </span>
  );
}

function intervalText(intervalMs: number): string {
  if (intervalMs === 0) return 'interval unknown';
  return intervalMs === 1_000 ? 'reports every second' : `reports every ${intervalMs / 1_000} s`;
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
