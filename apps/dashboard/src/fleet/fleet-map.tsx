/**
 * The fleet map: one cell per host on a canvas, operated by pointer or keyboard. After a change, it repaints
 * only the changed cells on the next animation frame.
 */
import { useEffect, useMemo, useRef } from 'preact/hooks';
import type { JSX } from 'preact';
import type { ActiveAlert } from '../alerts/active-alerts.ts';
import { alertNames } from '../alerts/alert-marks.tsx';
import { hostAlerts } from '../alerts/alert-state.ts';
import type { Ends } from '../format/axis.ts';
import { timeZone } from '../format/time-zone.ts';
import { hostRoute, navigate, type TimeSpan } from '../route.ts';
import { withCarriedTime } from '../shell/carried-time.ts';
import { shownName } from '../shell/shown-name.ts';
import { palette } from '../theme.ts';
import { boxOfCell, cellAt, layoutFleet, stepCell, type FleetLayout, type Step } from './fleet-layout.ts';
import { FleetPainter } from './fleet-painter.ts';
import type { FleetHost, FleetStore } from './fleet-store.ts';
import { GroupFrames } from './group-frames.tsx';
import type { HostGroup } from './group-hosts.ts';
import { formatReading, type HostStatus } from './host-status.ts';
import { HoverCard } from './hover-card.tsx';
import { severityOf, type Thresholds } from './thresholds.ts';
import { useMark } from './use-mark.ts';
import { useSize } from './use-size.ts';

const STEPS: Readonly<Record<string, Step>> = {
  ArrowLeft: 'left',
  ArrowRight: 'right',
  ArrowUp: 'up',
  ArrowDown: 'down',
  Home: 'home',
  End: 'end',
};

/** Maximum card width in a small fleet. */
const CARD_WIDTH_MAX = 320;

const NO_ALERTS: ReadonlyMap<string, readonly ActiveAlert[]> = new Map();

const STATUS_CODES: Readonly<Record<HostStatus, number>> = { online: 1, late: 2, offline: 3, unknown: 4 };

export interface FleetMapProps {
  readonly store: FleetStore;
  readonly root: HostGroup;
  readonly scale: Ends;
  readonly thresholds: Thresholds | undefined;
  /** Increases whenever the data changes. */
  readonly version: number;
  /** For a small fleet, the map is a strip of at least this height instead of filling the window. */
  readonly stripHeight: number | undefined;
  /** The time range to show when a host's page is opened from the map. */
  readonly frozen: TimeSpan | undefined;
}

export function FleetMap(props: FleetMapProps): JSX.Element {
  const { store, root, stripHeight, frozen } = props;
  const [room, { width, height }] = useSize<HTMLDivElement>();
  const frame = useRef<HTMLDivElement>(null);
  const canvas = useRef<HTMLCanvasElement>(null);
  const { hosts } = root;
  const layout = useMemo(() => {
    const isRow = stripHeight !== undefined && root.parts.length === 0;
    const cardsWidth = isRow ? Math.min(width, hosts.length * CARD_WIDTH_MAX) : width;
    return layoutFleet(root, Math.max(cardsWidth, 1), Math.max(stripHeight ?? height, 1));
  }, [root, width, height, stripHeight]);
  const mark = useMark(frame, hosts, layout);
  const marked = mark.at;
  const host = marked === undefined ? undefined : hosts[marked];
  usePainting(canvas, layout, props, marked);

  const open = (at: number | undefined): void => {
    const chosen = at === undefined ? undefined : hosts[at];
    if (chosen) navigate(withCarriedTime(hostRoute(chosen.id, frozen)));
  };
  const cellOf = (event: PointerEvent | MouseEvent): number | undefined =>
    cellAt(layout, event.offsetX, event.offsetY);
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = STEPS[event.key];
    if (event.key === 'Enter') return open(marked);
    if (event.key === 'Escape') return mark.set(undefined, 'key');
    if (step === undefined || hosts.length === 0) return;
    event.preventDefault();
    mark.set(marked === undefined ? 0 : stepCell(layout, marked, step), 'key');
  };
  return (
    <div
      class="fleet-map"
      ref={frame}
      role="application"
      tabIndex={0}
      style={{ height: `${width > 0 ? layout.height : (stripHeight ?? 0)}px` }}
      aria-label="Fleet map. Arrow keys move between hosts, Enter opens one."
      onKeyDown={onKeyDown}
      onBlur={() => mark.set(undefined, 'key')}
    >
      <div class="fleet-room" ref={room} />
      <GroupFrames
        frames={layout.frames}
        unit={store.metric.unit}
        isCurrent={(each) => store.statusOf(each, store.time.nowMs.value) !== 'offline'}
      />
      <canvas
        ref={canvas}
        aria-hidden="true"
        onPointerMove={(event) => mark.set(cellOf(event), 'pointer')}
        onPointerLeave={() => mark.set(undefined, 'pointer')}
        onClick={(event) => open(cellOf(event))}
      />
      {host && marked !== undefined && (
        <HoverCard
          store={store}
          host={host}
          firing={firingOf(props).get(host.id)}
          cell={boxOfCell(layout, marked)}
          room={{ width, height: layout.height }}
        />
      )}
      <span class="visually-hidden" aria-live="polite">
        {host && spoken(props, host)}
      </span>
    </div>
  );
}

/** Returns the firing alerts by host. A map of the past has none, because alerts have no history. */
function firingOf({ frozen }: FleetMapProps): typeof NO_ALERTS {
  return frozen === undefined ? hostAlerts.value : NO_ALERTS;
}

/** Describes the marked host for screen readers: name, status, value, severity and alerts. */
function spoken(props: FleetMapProps, host: FleetHost): string {
  const { store, thresholds } = props;
  const firing = firingOf(props).get(host.id);
  const { title, unit } = store.metric;
  const status = store.statusOf(host, store.time.nowMs.value);
  const severity = status === 'offline' ? undefined : severityOf(host.value, thresholds);
  const reading = formatReading(host.value, unit, status);
  const value = `${title} ${reading}${severity === undefined ? '' : `, ${severity}`}`;
  return `${shownName(host.id)}, ${status}: ${value}${firing ? `. Firing: ${alertNames(firing)}` : ''}`;
}

/** Repaints on the next animation frame after data, theme, size, time or the marked cell changed. */
function usePainting(
  canvas: { readonly current: HTMLCanvasElement | null },
  layout: FleetLayout,
  props: FleetMapProps,
  marked: number | undefined,
): void {
  const { store, root, scale, thresholds, version } = props;
  const firing = firingOf(props);
  // A new painter draws every cell again, and a cell may show a timestamp.
  const painter = useMemo(() => new FleetPainter(), [timeZone.value]);
  const colours = palette.value;
  const now = store.time.nowMs.value;
  const { hosts } = root;
  const all = hosts.map((host) => store.statusOf(host, now));
  const statuses = fingerprint(all);
  const cards = layout.grids.some(({ grid }) => grid.detail === 'card');
  const ages = cards && all.includes('offline') ? now : 0;
  useEffect(() => {
    const request = requestAnimationFrame(() => {
      const context = sized(canvas.current, layout, () => painter.invalidate());
      if (context === undefined) return;
      const statusOf = (host: FleetHost) => store.statusOf(host, now);
      painter.paint(context, {
        layout,
        hosts,
        metric: store.metric,
        scale,
        thresholds,
        palette: colours,
        marked,
        statusOf,
        alertOf: (host) => firing.get(host.id)?.[0]?.level,
        nowMs: now,
      });
    });
    return () => cancelAnimationFrame(request);
  }, [
    painter,
    store,
    layout,
    hosts,
    scale.low,
    scale.high,
    thresholds,
    marked,
    colours,
    statuses,
    ages,
    version,
    firing,
  ]);
}

/** Hashes all statuses, so that a clock tick causes a repaint only if a status changed. */
function fingerprint(statuses: readonly HostStatus[]): number {
  let hash = 0;
  for (const status of statuses) hash = (Math.imul(hash, 31) + STATUS_CODES[status]) | 0;
  return hash;
}

/** Resizes the canvas to device pixels and returns its context, scaled to CSS pixels. */
function sized(
  canvas: HTMLCanvasElement | null,
  { width, height }: FleetLayout,
  onEmptied: () => void,
): CanvasRenderingContext2D | undefined {
  if (canvas === null || width <= 1) return undefined;
  const ratio = devicePixelRatio;
  if (canvas.width !== Math.round(width * ratio) || canvas.height !== Math.round(height * ratio)) {
    canvas.width = Math.round(width * ratio);
    canvas.height = Math.round(height * ratio);
    canvas.style.width = `${width}px`;
    canvas.style.height = `${height}px`;
    onEmptied();
  }
  const context = canvas.getContext('2d') ?? undefined;
  context?.setTransform(ratio, 0, 0, ratio, 0, 0);
  return context;
}
