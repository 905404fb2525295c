import type { JSX } from 'preact';
import { formatInstant } from '../format/instant.ts';
import type { Listing } from './dashboards-api.ts';

interface StaleNoteProps {
  readonly subject: string;
  readonly stale: Listing['stale'];
}

/** Marks a response that comes from the gateway's last known copy. */
export function StaleNote({ subject, stale }: StaleNoteProps): JSX.Element | null {
  if (stale === undefined) return null;
  return (
    <p class="note note-warn query-note" role="status">
      <b>
        {subject} is a read-only copy from {formatInstant(Math.floor(stale.confirmedAtMs / 1_000))}.
      </b>{' '}
      Cause: {stale.cause}.
    </p>
  );
}
