/** A plot that fills its panel, with a tooltip and the data links of the step under the pointer. */
import { useSignal, type Signal } from '@preact/signals';
import type { ExpandedLink } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useId, useState } from 'preact/hooks';
import { useAlertPeriods } from '../../alerts/alert-periods.ts';
import { AlertsAt } from '../../chart/chart-alerts.tsx';
import { cursorTime } from '../../chart/chart-time.ts';
import { Plot, type PlotProps } from '../../chart/plot.tsx';
import { useSize } from '../../fleet/use-size.ts';
import { formatInstant } from '../../format/instant.ts';
import { LinkList, useLinks } from '../links/links.tsx';
import { placePopover, Popover } from '../popover.tsx';
import { linkDataAt, type Series } from './series.ts';

export interface TooltipLine {
  readonly name: string;
  readonly colour: string;
  readonly value: number;
  readonly text: string;
  /** The series whose data links a click offers. */
  readonly series?: Series;
}

interface HoverPlotProps extends PlotProps {
  linesAt(step: number): readonly TooltipLine[];
}

type Pointer = { readonly x: number; readonly y: number } | undefined;

const LINES_MAX = 15;
const LINKED_LINES_MAX = 200;
const OFFSET_PIXELS = 14;

export function HoverPlot(props: HoverPlotProps): JSX.Element {
  const [element, { height }] = useSize<HTMLDivElement>();
  const pointer = useSignal<Pointer>(undefined);
  const alerts = useAlertPeriods(props.shape.hosts, props.span);
  const follow = ({ type, clientX, clientY }: MouseEvent): void => {
    pointer.value = type === 'mouseleave' ? undefined : { x: clientX, y: clientY };
  };
  const menuId = useId();
  const expand = useLinks();
  const [links, setLinks] = useState<readonly ExpandedLink[]>([]);
  // uPlot suppresses the click that ends a drag.
  const offerLinks = ({ clientX, clientY }: MouseEvent): void => {
    const time = cursorTime.peek();
    if (time === undefined) return;
    const lines = props.linesAt(props.points.times.indexOf(time)).slice(0, LINKED_LINES_MAX);
    const offered = lines.flatMap(({ name, series }) => {
      const own = series ? expand(series.style.links, linkDataAt(series, time)) : [];
      return own.map((link) => ({ ...link, title: link.title ? `${name}: ${link.title}` : name }));
    });
    if (offered.length === 0) return;
    setLinks(offered);
    const menu = document.getElementById(menuId);
    placePopover(menu, new DOMRect(clientX, clientY));
    menu?.showPopover();
  };
  return (
    <>
      <div ref={element} class="panel-plot" onClick={offerLinks} onMouseMove={follow} onMouseLeave={follow}>
        {height > 0 && (
          <Plot shape={props.shape} points={props.points} span={props.span} alerts={alerts} height={height} />
        )}
        <Tooltip {...props} alerts={alerts} pointer={pointer} />
      </div>
      <Popover id={menuId} label="Data links">
        {() => <LinkList links={links} />}
      </Popover>
    </>
  );
}

function Tooltip({
  pointer,
  points,
  alerts = [],
  linesAt,
}: HoverPlotProps & { readonly pointer: Signal<Pointer> }): JSX.Element | null {
  if (pointer.value === undefined || cursorTime.value === undefined) return null;
  const { x, y } = pointer.value;
  const lines = linesAt(points.times.indexOf(cursorTime.value));
  const position = {
    ...(x < innerWidth / 2
      ? { left: `${x + OFFSET_PIXELS}px` }
      : { right: `${innerWidth - x + OFFSET_PIXELS}px` }),
    ...(y < innerHeight / 2 ? { top: `${y}px` } : { bottom: `${innerHeight - y}px` }),
  };
  return (
    <div class="card panel-tooltip" role="tooltip" style={position}>
      <time>{formatInstant(cursorTime.value)}</time>
      <AlertsAt periods={alerts} time={cursorTime.value} />
      {lines.slice(0, LINES_MAX).map(({ name, colour, value, text }, index) => (
        <div key={index}>
          <i style={{ background: colour }} />
          <span>{name}</span>
          <data value={String(value)}>{text}</data>
        </div>
      ))}
      {lines.length > LINES_MAX && <p class="muted">and {lines.length - LINES_MAX} more</p>}
    </div>
  );
}
