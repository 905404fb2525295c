import type { JSX } from 'preact';
import { chooseTimeZone, timeZone } from '../format/time-zone.ts';

/** Switches all times on the page between the browser's time zone and UTC. */
export function TimeZoneSwitch(): JSX.Element {
  const isUtc = timeZone.value === 'utc';
  const label = isUtc ? 'Time zone: UTC. Switch to local time.' : 'Time zone: local. Switch to UTC.';
  return (
    <button
      type="button"
      class="icon-button time-zone-button"
      aria-label={label}
      title={label}
      onClick={() => chooseTimeZone(isUtc ? 'local' : 'utc')}
    >
      {isUtc ? 'UTC' : 'Local'}
    </button>
  );
}
