import type { JSX } from 'preact';
import { RangeControls } from '../chart/range-controls.tsx';
import { isDemo } from '../fleet/fleet-store.ts';
import { formatTime } from '../format/instant.ts';
import { formatAge } from '../format/units.ts';
import { live, nowMs } from '../live/live-state.ts';
import type { HostRoute, TimeSpan } from '../route.ts';
import { lazyPart } from '../shell/lazy-view.tsx';
import { shownName } from '../shell/shown-name.ts';
import type { HostWindow } from './host-window.ts';

const HostActions = lazyPart(async () => (await import('./host-actions.tsx')).HostActions);

export interface HostHeaderProps {
  readonly route: HostRoute;
  readonly window: HostWindow;
  /** The step of the charts in seconds, or 0 for raw reports. */
  readonly stepSeconds: number;
  readonly span: () => TimeSpan;
}

/** The host's name, labels and data freshness, and the time range controls. */
export function HostHeader({ route, window, stepSeconds, span }: HostHeaderProps): JSX.Element {
  const labels = window.about.value?.labels ?? {};
  const names = Object.entries(labels).filter(([name]) => name !== 'synthetic');
  return (
    <>
      <div class="page-head range-head">
        <div class="host-title">
          <h1 dir="auto">{shownName(route.hostId)}</h1>
          {isDemo(labels) && <span class="badge">demo</span>}
          <Freshness window={window} />
          {stepSeconds > 0 && <span class="muted">Each point covers {formatAge(stepSeconds * 1000)}.</span>}
        </div>
        <RangeControls range={route.range} span={span} />
      </div>
      <div class="host-bar">
        {names.length > 0 && (
          <ul class="labels" aria-label="Labels">
            {names.map(([name, value]) => (
              <li key={name}>
                <span class="muted">{shownName(name)}</span> {shownName(value)}
              </li>
            ))}
          </ul>
        )}
        <HostActions hostId={route.hostId} />
      </div>
    </>
  );
}

/** Shows the host's interval, or the age of its last report if the data is not live. */
function Freshness({ window }: { readonly window: HostWindow }): JSX.Element {
  // oxlint-disable-next-line typescript/no-meaningless-void-operator -- the read subscribes to the signal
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
