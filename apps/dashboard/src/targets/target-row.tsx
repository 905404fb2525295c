import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { labelPairs } from '../alerts/active-alerts.ts';
import { formatAge, formatValue } from '../format/units.ts';
import { serverNowMs } from '../live/live-state.ts';
import { shownName } from '../shell/shown-name.ts';
import { CertificateExpiry } from './certificate-expiry.tsx';

type Labels = Readonly<Record<string, string>>;

/** A dropped target has only the required fields. */
export interface Target {
  readonly scrapePool: string;
  readonly agent: string;
  readonly discoveredLabels: Labels;
  readonly health?: 'up' | 'down' | 'unknown';
  readonly labels?: Labels;
  readonly scrapeUrl?: string;
  readonly lastError?: string;
  readonly lastScrape?: string;
  readonly lastScrapeDuration?: number;
  /** The page sets it for a check, whose health is the result of the check. */
  readonly check?: { readonly expirySeconds: number | undefined };
}

const COLOURS = {
  up: 'status-online',
  down: 'status-offline',
  unknown: 'status-unknown',
  dropped: 'status-unknown',
};

export function TargetRow({ target }: { readonly target: Target }): JSX.Element {
  const { health = 'dropped', discoveredLabels, labels, agent, lastError, check } = target;
  const [isOpen, setOpen] = useState(false);
  return (
    <li class="target">
      <b class={`status-text ${COLOURS[health]}`}>{health}</b>
      <bdi>{shownName(target.scrapeUrl ?? discoveredLabels['__address__'] ?? '')}</bdi>
      <span class="muted target-timing">
        {(health === 'up' || health === 'down') && <Timing target={target} />}
        {agent !== '' && <bdi> by {shownName(agent)}</bdi>}
      </span>
      {lastError && <p class="target-error">{lastError}</p>}
      {check?.expirySeconds !== undefined && <CertificateExpiry seconds={check.expirySeconds} />}
      {labels && <LabelList labels={labels} />}
      {check === undefined && (
        <details onToggle={(event) => setOpen(event.currentTarget.open)}>
          <summary class="muted">Labels before relabelling</summary>
          {isOpen && <LabelList labels={discoveredLabels} />}
        </details>
      )}
    </li>
  );
}

/** As a component, it renders alone when the clock ticks. */
function Timing({
  target: { lastScrape = '', lastScrapeDuration, check },
}: {
  readonly target: Target;
}): JSX.Element {
  const age = formatAge(Math.max(0, serverNowMs() - Date.parse(lastScrape)));
  const verb = check === undefined ? 'scraped' : 'checked';
  return <>{`${verb} ${age} ago in ${formatValue(lastScrapeDuration, 'seconds')}`}</>;
}

function LabelList({ labels }: { readonly labels: Labels }): JSX.Element {
  return (
    <ul class="labels">
      {labelPairs(labels)
        .sort()
        .map((pair) => (
          <li key={pair}>
            <bdi>{shownName(pair)}</bdi>
          </li>
        ))}
    </ul>
  );
}
