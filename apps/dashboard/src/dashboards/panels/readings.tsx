/** The stat, gauge and bar gauge panels. */
import {
  appearanceOf,
  boundsOf,
  reduceCells,
  thresholdsOf,
  type Bounds,
  type Cell,
  type ExpandedLink,
  type Panel,
  type Reading,
  type Style,
} from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useSize } from '../../fleet/use-size.ts';
import { formatTimeAmong } from '../../format/instant.ts';
import { presentSeconds } from '../../live/server-clock.ts';
import { shownText } from '../../shell/shown-name.ts';
import { LinkedValue, useLinks } from '../links/links.tsx';
import { formatCell, formatNumber } from './cell-format.ts';
import { fillStyle, markColour, textColour } from './colours.ts';
import { fitTiles } from './tile-grid.ts';

const GAUGES_MAX = 200;
const TILES_MAX = 2_000;
/** The share of a full circle that a gauge covers. */
const SWEEP = 0.7;

/** Returns the position of a value between the bounds, from 0 to 1. */
export function shareOf(value: Cell, { min, max }: Bounds): number {
  return value === null ? 0 : Math.min(1, Math.max(0, (Number(value) - min) / (max - min) || 0));
}

interface ReadingProps extends Reading {
  readonly text: string;
  readonly bounds: Bounds;
  readonly colour: string | undefined;
}

export function Readings({
  panel,
  readings,
}: {
  readonly panel: Panel;
  readonly readings: readonly Reading[];
}): JSX.Element {
  const { type, show = readings.length > 1 || readings[0]?.field.style.name ? 'both' : 'value' } = panel;
  const samples = [...new Set(readings.map(({ field }) => field))].flatMap(({ values }) => values);
  const cells = [...samples, ...readings.map(({ value }) => value)];
  const extremes = [reduceCells(cells, 'min'), reduceCells(cells, 'max')];
  const [element, area] = useSize<HTMLDivElement>();
  const expand = useLinks();
  const shown = readings.slice(0, type === 'stat' ? TILES_MAX : GAUGES_MAX).map((reading): ReadingProps => {
    const { field, value } = reading;
    const name = shownText(reading.name);
    const bounds = boundsOf(field.style, extremes);
    const { colour } = appearanceOf(value, field.style, bounds);
    return { ...reading, name, bounds, colour, text: show === 'name' ? name : formatCell(value, field) };
  });
  const grid = type === 'stat' && area.width > 0 ? fitTiles(shown.length, area) : undefined;
  // Tiles without text and colour would show nothing, so such a list scrolls.
  const isBlank = grid?.detail === 'colour' && !shown.some(({ field }) => coloursByValue(field.style));
  const detail = isBlank ? undefined : grid?.detail;
  const isFilled = type === 'stat' && (panel.background || detail === 'colour');
  return (
    <>
      <div ref={element} class="readings-area">
        <ul
          class={`readings readings-${type}`}
          data-detail={detail}
          style={{ '--columns': String(grid?.columns ?? 1) }}
          tabIndex={0}
        >
          {shown.map((reading, index) => {
            const { name, field, value, text, bounds, colour } = reading;
            const valueText = formatCell(value, field);
            const colours = isFilled ? fillStyle(colour) : { color: textColour(colour) };
            return (
              <li
                key={index}
                class={isFilled ? 'filled' : undefined}
                title={`${name}: ${describeEnd(reading) ?? valueText}`}
                style={{ ...colours, '--characters': String(Math.max(4, text.length)) }}
              >
                {show === 'both' && <span>{name}</span>}
                {type === 'gauge' ? <Gauge {...reading} /> : <data value={String(value)}>{text}</data>}
                {reading.ended && <small class="reading-ended">{describeEnd(reading)}</small>}
                {type === 'bargauge' && <Bar share={shareOf(value, bounds)} colour={colour} />}
                {type === 'stat' && panel.sparkline && panel.reduce !== 'rows' && <Trend {...reading} />}
                <TileLinks name={name} links={expand(field.style.links, { ...reading, valueText })} />
              </li>
            );
          })}
        </ul>
      </div>
      {readings.length > shown.length && <p class="muted">and {readings.length - shown.length} more</p>}
    </>
  );
}

function describeEnd({ ended, field }: Reading): string | undefined {
  if (ended === undefined) return undefined;
  const time = ended.timeMs / 1_000;
  return `was ${formatCell(ended.value, field)} at ${formatTimeAmong(time, time, presentSeconds())}`;
}

function coloursByValue({ mappings = [], thresholds = [], colourScale = [] }: Style): boolean {
  return (
    colourScale.length > 0 ||
    mappings.some(({ colour }) => colour) ||
    thresholds.some(({ from }) => from !== undefined)
  );
}

/** The link covers its tile. */
function TileLinks({
  name,
  links,
}: {
  readonly name: string;
  readonly links: readonly ExpandedLink[];
}): JSX.Element | null {
  if (links.length === 0) return null;
  // The title of a single link would replace the tile's tooltip, which names the series.
  const shown = links.length === 1 ? links.map((link) => ({ ...link, title: '' })) : links;
  return (
    <LinkedValue links={shown}>
      <b class="visually-hidden">{name || 'Value'}</b>
    </LinkedValue>
  );
}

export function Bar({
  share,
  colour,
}: {
  readonly share: number;
  readonly colour: string | undefined;
}): JSX.Element {
  return (
    <div class="value-bar">
      <div style={{ width: `${share * 100}%`, background: markColour(colour) }} />
    </div>
  );
}

interface ArcProps {
  /** Shares of a full circle, clockwise from the top. */
  readonly from: number;
  readonly to: number;
  readonly radius: number;
  readonly width: number;
  readonly colour: string;
}

/** An arc around the origin. */
export function Arc({ from, to, radius, width, colour }: ArcProps): JSX.Element {
  return (
    <circle
      r={radius}
      fill="none"
      stroke={colour}
      stroke-width={width}
      pathLength={1}
      stroke-dasharray={`${to - from} 2`}
      transform={`rotate(${from * 360 - 90})`}
    />
  );
}

function Gauge({ value, text, bounds, colour, field }: ReadingProps): JSX.Element {
  const turnOf = (cell: Cell): number => (shareOf(cell, bounds) - 0.5) * SWEEP;
  const { unit } = field.style;
  const thresholds = thresholdsOf(field.style, bounds);
  return (
    <data value={String(value)}>
      <svg viewBox="-50 -50 100 82" role="img" aria-label={text}>
        <Arc from={-SWEEP / 2} to={SWEEP / 2} radius={39} width={11} colour="var(--no-value)" />
        <Arc from={-SWEEP / 2} to={turnOf(value)} radius={39} width={11} colour={markColour(colour)} />
        {thresholds.map((step, index) => (
          <Arc
            key={index}
            from={turnOf(step.from)}
            to={turnOf(thresholds[index + 1]?.from ?? Infinity)}
            radius={47.5}
            width={3}
            colour={markColour(step.colour ?? 'grey')}
          />
        ))}
        <text
          y={7}
          text-anchor="middle"
          font-size={Math.min(18, 95 / text.length)}
          fill={textColour(colour) ?? 'currentColor'}
        >
          {text}
        </text>
        <text y={29} text-anchor="middle" font-size={7} fill="var(--muted)">
          {bounds.min === 0 ? 'of' : `${formatNumber(bounds.min, { unit })} to`}{' '}
          {formatNumber(bounds.max, { unit })}
        </text>
      </svg>
    </data>
  );
}

function Trend({ field, colour }: ReadingProps): JSX.Element | null {
  const values = field.values.filter((value) => Number.isFinite(value));
  const bounds = { min: Number(reduceCells(values, 'min')), max: Number(reduceCells(values, 'max')) };
  if (values.length < 3 || bounds.min === bounds.max) return null;
  const points = values.map((value, at) => `${at},${(1 - shareOf(value, bounds)).toFixed(3)}`).join(' ');
  return (
    <svg
      class="reading-trend"
      viewBox={`0 0 ${values.length - 1} 1`}
      preserveAspectRatio="none"
      aria-hidden="true"
    >
      <polyline points={points} fill="none" stroke={markColour(colour)} vector-effect="non-scaling-stroke" />
    </svg>
  );
}
