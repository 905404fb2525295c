import type { JSX } from 'preact';
import type { ActiveAlert } from '../alerts/active-alerts.ts';
import { alertNames } from '../alerts/alert-marks.tsx';
import { formatTime } from '../format/instant.ts';
import { shownName } from '../shell/shown-name.ts';
import type { Box } from './fleet-grid.ts';
import type { FleetHost, FleetStore } from './fleet-store.ts';
import { formatReading } from './host-status.ts';
import type { Size } from './use-size.ts';

const CARD_WIDTH = 248;
/** Approximate height of a card with a few labels. */
const CARD_HEIGHT = 190;
const CARD_GAP = 6;

export interface HoverCardProps {
  readonly store: FleetStore;
  readonly host: FleetHost;
  readonly firing: readonly ActiveAlert[] | undefined;
  readonly cell: Box;
  /** The size of the map's frame, which the card must stay within. */
  readonly room: Size;
}

/** Shows details of the hovered or focused host. */
export function HoverCard(props: HoverCardProps): JSX.Element {
  const { store, host, firing } = props;
  const status = store.statusOf(host, store.time.nowMs.value);
  const labels = Object.entries(host.labels);
  return (
    <div class="hover-card" aria-hidden="true" style={positionOf(props)}>
      <strong dir="auto">{shownName(host.id)}</strong>
      <dl>
        <dt>{store.metric.title}</dt>
        <dd>{formatReading(host.value, store.metric.unit, status)}</dd>
        <dt>Status</dt>
        <dd class={`status-text status-${status}`}>{status}</dd>
        {firing && (
          <>
            <dt>Alerts</dt>
            <dd>{alertNames(firing)}</dd>
          </>
        )}
        <dt>{host.importedStatus === undefined ? 'Last report' : 'Last scrape'}</dt>
        <dd>
          {host.seenAtMs === 0 ? '–' : formatTime(host.now?.timestamp ?? host.seenAtMs / 1_000)}
          {status !== 'online' && host.seenAtMs > 0 && ` (${store.ageOf(host)})`}
        </dd>
        {labels.map(([name, value]) => (
          <>
            <dt>{shownName(name)}</dt>
            <dd>{shownName(value)}</dd>
          </>
        ))}
      </dl>
    </div>
  );
}

/** Positions the card below its cell, or above it in the lower half of a tall map, within the right edge. */
function positionOf({ cell, room }: HoverCardProps): Readonly<Record<string, string>> {
  const { y } = cell;
  const left = `${Math.max(0, Math.min(cell.x, room.width - CARD_WIDTH))}px`;
  const above = y > room.height / 2 && y > CARD_HEIGHT;
  const position = { left, width: `${Math.min(CARD_WIDTH, room.width)}px` };
  if (above) return { ...position, bottom: `${room.height - y + CARD_GAP}px` };
  return { ...position, top: `${y + cell.height + CARD_GAP}px` };
}
