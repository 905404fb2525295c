import type { JSX } from 'preact';
import { formatInstant } from '../format/instant.ts';
import type { HostWindow } from './host-window.ts';

/** Warns that the host's clock went back, in which case its reports with later timestamps are not drawn. */
export function ClockNote({ window }: { readonly window: HostWindow }): JSX.Element | null {
  const from = window.about.value?.clockWentBackFrom;
  if (from === undefined) return null;
  return (
    <p class="note note-warn" role="status">
      <b>The clock of this host went back.</b> Earlier reports were dated up to {formatInstant(from)}.
    </p>
  );
}
