import type { JSX } from 'preact';
import { formatRoute, navigate, SYSTEM } from '../route.ts';
import { findings } from '../system/health-state.ts';
import { useHealthPolling } from '../system/use-health-polling.ts';
import { followLink } from './host-link.tsx';

/** Runs the health checks, and counts their warnings. In an outage, the connection status has the link. */
export function WarningLink(): JSX.Element | null {
  useHealthPolling();
  const count = findings.value.length;
  if (count === 0 || findings.value.some(({ isOutage }) => isOutage)) return null;
  const label = count === 1 ? '1 warning' : `${count} warnings`;
  return (
    <a
      class="warning-link"
      href={formatRoute(SYSTEM)}
      aria-label={label}
      title={label}
      onClick={(event) => followLink(event, () => navigate(SYSTEM))}
    >
      <svg viewBox="0 0 16 16" width="14" height="14" aria-hidden="true">
        <path class="icon-line" d="M8 2 15 14H1ZM8 6.5v3M8 11.8v.1" stroke-linejoin="round" />
      </svg>
      {count}
    </a>
  );
}
