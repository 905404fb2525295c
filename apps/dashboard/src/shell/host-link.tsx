import type { JSX } from 'preact';
import { formatRoute, hostRoute, navigate, type Range, type TimeSpan } from '../route.ts';
import { withCarriedTime } from './carried-time.ts';
import { HostName } from './host-name.tsx';
import { shownName } from './shown-name.ts';

export interface HostLinkProps {
  readonly hostId: string;
  /** The time range for the host's charts, or undefined for live data. */
  readonly frozen: TimeSpan | undefined;
  readonly range?: Range;
}

/** A link to a host's page with client-side navigation. Opening it in a new tab works as usual. */
export function HostLink({ hostId, frozen, range }: HostLinkProps): JSX.Element {
  const route = { ...withCarriedTime(hostRoute(hostId)), frozen, ...(range && { range }) };
  return (
    <a
      class="host-link"
      aria-label={shownName(hostId)} // Screen readers would read a split name as two words.
      href={formatRoute(route)}
      onClick={(event) => followLink(event, () => navigate(route))}
    >
      <HostName hostId={hostId} />
    </a>
  );
}

/** Runs `go` for a plain click, and leaves modified clicks to the browser. */
export function followLink(event: MouseEvent, go: () => void): void {
  if (event.button !== 0 || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  event.preventDefault();
  go();
}
