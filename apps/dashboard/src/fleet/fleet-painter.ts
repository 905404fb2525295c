/** Paints the fleet's cells. Everything it shows is also in the table. */
import type { AlertLevel } from '../alerts/active-alerts.ts';
import { shareOfScale, type Ends } from '../format/axis.ts';
import { formatAge, formatValue } from '../format/units.ts';
import { shownName } from '../shell/shown-name.ts';
import type { Palette } from '../theme.ts';
import { firstFitting, shortened, widthBeside } from './cell-text.ts';
import { cellBox, type Box, type CellDetail } from './fleet-grid.ts';
import type { FleetLayout } from './fleet-layout.ts';
import type { FleetMetric } from './fleet-metrics.ts';
import { isDemo, TRAIL_MAX, type FleetHost } from './fleet-store.ts';
import { heatColour, textOnHeat } from './heat-scale.ts';
import type { HostStatus } from './host-status.ts';
import { SEVERITY_SIGNS, severityOf, type Severity, type Thresholds } from './thresholds.ts';

export interface FleetPicture {
  readonly layout: FleetLayout;
  readonly hosts: readonly FleetHost[];
  readonly metric: FleetMetric;
  /** The values that get the weakest and the strongest colour. */
  readonly scale: Ends;
  readonly thresholds: Thresholds | undefined;
  readonly palette: Palette;
  /** The cell under the pointer or the focus, if any. */
  readonly marked: number | undefined;
  statusOf(host: FleetHost): HostStatus;
  /** The level of the host's most severe firing alert. */
  alertOf(host: FleetHost): AlertLevel | undefined;
  /** The reference time for ages. */
  readonly nowMs: number;
}

/** The inputs for a cell's colours, shared by the map and its legend. */
export interface CellLook {
  readonly status: HostStatus;
  /** The value's position on the colour scale (0 to 1), or undefined if there is no value. */
  readonly ratio: number | undefined;
  readonly demo: boolean;
  /** The threshold that the value has reached. Its colour replaces that of the scale. */
  readonly severity?: Severity | undefined;
  readonly alert?: AlertLevel | undefined;
}

const FONT = 'system-ui, sans-serif';
/** A cell of this size has room for the host's name above its value. */
const NAMED_CELL = { width: 54, height: 36 };
/** A card's note that would be closer to its value gets a line of its own. */
const NOTE_GAP = 8;
const LINE_OFFSET = 10;
const RADIUS_MAX = 8;
const HATCH_STEP = 7;
const FADED = 0.45;
/** Opacity of the hatching on offline cells, low enough to keep the text readable. */
const BAD_HATCH_ALPHA = 0.22;
const CORNER_MAX = 12;
/** The radius of the dot that marks a firing alert. */
const DOT_MIN = 2;
const DOT_MAX = 6;
/** Cached hatch patterns by colour. */
const hatches = new Map<string, CanvasPattern | string>();
/** The height (as a fraction of the card) and the opacity of the sparkline. */
const TRAIL_SHARE = 0.62;
const TRAIL_ALPHA = 0.13;

/**
 * Paints cells onto `context`, in CSS pixels. It repaints only the cells that changed since the last call,
 * unless the layout, scale or theme changed.
 */
export class FleetPainter {
  #last: FleetPicture | undefined;
  /** A key for the last painted content of each cell. */
  #shown: string[] = [];

  paint(context: CanvasRenderingContext2D, picture: FleetPicture): void {
    const { layout, hosts } = picture;
    if (this.#last === undefined || !sameFrame(this.#last, picture)) {
      context.clearRect(0, 0, layout.width, layout.height);
      this.#shown = [];
    }
    this.#last = picture;
    for (const { first, grid } of layout.grids) {
      for (let i = 0; i < grid.cells; i++) {
        const host = hosts[first + i];
        if (host === undefined) continue;
        const marked = first + i === picture.marked;
        const status = picture.statusOf(host);
        const shows = `${shownBy(host, status, marked, grid.detail, picture.nowMs)} ${picture.alertOf(host)}`;
        if (shows === this.#shown[first + i]) continue;
        this.#shown[first + i] = shows;
        paintCell(context, picture, host, { box: cellBox(grid, i), status, marked, detail: grid.detail });
      }
    }
  }

  /** Forces a full repaint on the next call, after the canvas was cleared. */
  invalidate(): void {
    this.#last = undefined;
  }
}

/** Returns true if the two pictures can differ only in individual cells. */
function sameFrame(a: FleetPicture, b: FleetPicture): boolean {
  const sameScale = a.scale.low === b.scale.low && a.scale.high === b.scale.high;
  return (
    sameScale &&
    a.layout === b.layout &&
    a.hosts === b.hosts &&
    a.palette === b.palette &&
    a.thresholds === b.thresholds &&
    a.metric === b.metric
  );
}

function shownBy(
  { value, now, seenAtMs }: FleetHost,
  status: HostStatus,
  marked: boolean,
  detail: CellDetail,
  nowMs: number,
): string {
  const age = detail === 'card' && status === 'offline' ? Math.floor(nowMs / 1000) : '';
  return `${value} ${status} ${marked} ${age} ${detail === 'card' ? (now?.timestamp ?? seenAtMs) : ''}`;
}

interface Cell {
  readonly box: Box;
  readonly status: HostStatus;
  readonly marked: boolean;
  readonly detail: CellDetail;
}

function paintCell(
  context: CanvasRenderingContext2D,
  picture: FleetPicture,
  host: FleetHost,
  { box, status, marked, detail }: Cell,
): void {
  const { palette, scale } = picture;
  const ratio = host.value === undefined ? undefined : shareOfScale(host.value, scale);
  const severity = status === 'offline' ? undefined : severityOf(host.value, picture.thresholds);
  const look = { status, ratio, demo: isDemo(host.labels), severity, alert: picture.alertOf(host) };
  context.clearRect(box.x, box.y, box.width, box.height);
  paintLook(context, palette, look, box);
  context.fillStyle = inkOn(palette, look);
  if (detail === 'card') writeCard(context, picture, host, status, box);
  else if (detail === 'value') writeValue(context, picture, host, status, box);
  if (marked) outline(context, palette.text, box);
}

/** Paints a cell without its text. */
export function paintLook(
  context: CanvasRenderingContext2D,
  palette: Palette,
  look: CellLook,
  box: Box,
): void {
  const { status, demo } = look;
  const offline = status === 'offline';
  traceBox(context, box);
  context.globalAlpha = status === 'unknown' ? FADED : 1;
  context.fillStyle = groundOf(palette, look);
  context.fill();
  context.globalAlpha = offline ? BAD_HATCH_ALPHA : 1;
  if (status !== 'online') {
    context.fillStyle = hatchPattern(context, offline ? palette.bad : palette.hatch);
    context.fill();
  }
  context.globalAlpha = 1;
  if (demo) paintCorner(context, inkOn(palette, look), box);
  if (offline) outline(context, palette.bad, box);
  if (look.alert !== undefined) paintAlert(context, palette, look.alert, box);
}

/** Marks a firing alert with a dot in the upper right corner. A ring separates it from any cell colour. */
function paintAlert(context: CanvasRenderingContext2D, palette: Palette, level: AlertLevel, box: Box): void {
  const size = Math.min(box.width, box.height);
  const radius = Math.min(size / 3, clamp(DOT_MIN, size / 4.5, DOT_MAX));
  const inset = Math.min(size / 2, radius + clamp(1, size / 14, DOT_MAX));
  context.beginPath();
  context.arc(box.x + box.width - inset, box.y + inset, radius, 0, 2 * Math.PI);
  context.fillStyle = level === 'info' ? palette.muted : palette.severities[level].ground;
  context.fill();
  context.lineWidth = radius / 3;
  context.strokeStyle = palette.text;
  context.stroke();
}

export function groundOf(palette: Palette, { status, ratio, severity }: CellLook): string {
  if (status === 'offline') return palette.badGround;
  if (severity !== undefined) return palette.severities[severity].ground;
  return ratio === undefined ? palette.noValue : heatColour(palette.theme, ratio);
}

export function inkOn(palette: Palette, { status, ratio, severity }: CellLook): string {
  if (severity !== undefined && status !== 'unknown') return palette.severities[severity].ink;
  const plain = ratio === undefined || status === 'offline' || status === 'unknown';
  return plain ? palette.text : textOnHeat(palette.theme, ratio);
}

/** Marks a demo host with a small triangle in the upper right corner. */
function paintCorner(context: CanvasRenderingContext2D, ink: string, { x, y, width, height }: Box): void {
  const size = Math.min(CORNER_MAX, height / 3.5);
  const right = x + width;
  context.beginPath();
  context.moveTo(right - size, y);
  context.arcTo(right, y, right, y + size, Math.min(size, radiusOf(height))); // Rounded like the cell.
  context.lineTo(right, y + size);
  context.fillStyle = ink;
  context.globalAlpha = FADED;
  context.fill();
  context.globalAlpha = 1;
}

function writeCard(
  context: CanvasRenderingContext2D,
  picture: FleetPicture,
  host: FleetHost,
  status: HostStatus,
  box: Box,
): void {
  const { scale, nowMs, palette } = picture;
  const { x, y, width, height } = box;
  const large = height >= 76;
  const pad = Math.round(clamp(6, Math.min(height * 0.13, width * 0.055), 18));
  const offline = status === 'offline';
  if (large && !offline) drawTrail(context, host.trail, scale, box);
  const inner = width - 2 * pad;
  const dotWidth = picture.alertOf(host) === undefined ? 0 : 2 * DOT_MAX;
  context.textAlign = 'left';
  context.textBaseline = 'top';
  context.font = `500 ${Math.round(clamp(11, Math.min(height * 0.12, width * 0.1), 16))}px ${FONT}`;
  context.fillText(shortened(context, shownName(host.id), inner - dotWidth), x + pad, y + pad);
  context.textBaseline = 'alphabetic';
  context.font = `600 ${Math.round(clamp(14, Math.min(height * 0.22, width * 0.2), 40))}px ${FONT}`;
  const { fillStyle: ink } = context;
  if (offline) context.fillStyle = palette.bad;
  const texts = offline ? ['offline'] : valueTexts(picture, host);
  const text = firstFitting(context, texts, inner);
  context.fillText(text, x + pad, y + height - pad);
  if (!large) return;
  const free = widthBeside(context, text, inner);
  context.fillStyle = ink;
  const note = offline ? ageText(host, nowMs) : status === 'online' ? '' : status;
  context.font = `500 11px ${FONT}`;
  if (widthBeside(context, note, free) >= NOTE_GAP) {
    context.textAlign = 'right';
    context.fillText(note, x + width - pad, y + height - pad);
  } else context.fillText(note, x + pad, y + height / 2);
}

/** Returns ever shorter forms of the value, because an ellipsis would hide its digits or its unit. */
function valueTexts({ metric, thresholds }: FleetPicture, { value }: FleetHost): string[] {
  const text = formatValue(value, metric.unit);
  const tight = text.replaceAll(/\s/g, '');
  const severity = severityOf(value, thresholds);
  if (severity === undefined) return [text, tight];
  const sign = SEVERITY_SIGNS[severity];
  return [`${text} ${sign}`, `${tight}${sign}`, tight];
}

function ageText({ seenAtMs }: FleetHost, nowMs: number): string {
  return seenAtMs === 0 ? '' : formatAge(nowMs - seenAtMs);
}

function writeValue(
  context: CanvasRenderingContext2D,
  picture: FleetPicture,
  host: FleetHost,
  status: HostStatus,
  { x, y, width, height }: Box,
): void {
  context.textAlign = 'center';
  context.textBaseline = 'middle';
  context.font = `500 11px ${FONT}`;
  const offline = status === 'offline';
  const hasName = height >= NAMED_CELL.height && width >= NAMED_CELL.width;
  const middle = y + height / 2 + 0.5;
  if (hasName)
    context.fillText(
      shortened(context, shownName(host.id), width - 4),
      x + width / 2,
      middle - LINE_OFFSET / 2,
    );
  if (offline) context.fillStyle = picture.palette.bad;
  const text = firstFitting(context, offline ? ['off'] : valueTexts(picture, host), width - 4);
  context.fillText(text, x + width / 2, hasName ? middle + LINE_OFFSET : middle);
}

/** Draws the host's recent values as a faint sparkline along the bottom of its card. */
function drawTrail(context: CanvasRenderingContext2D, trail: readonly number[], scale: Ends, box: Box): void {
  if (trail.length < 2) return;
  const step = box.width / (TRAIL_MAX - 1);
  const bottom = box.y + box.height;
  const heightOf = (value: number): number =>
    clamp(0, shareOfScale(value, scale), 1) * box.height * TRAIL_SHARE;
  const start = box.x + box.width - (trail.length - 1) * step;
  context.save();
  traceBox(context, box);
  context.clip();
  context.beginPath();
  context.moveTo(start, bottom);
  trail.forEach((value, i) => context.lineTo(start + i * step, bottom - heightOf(value)));
  context.lineTo(box.x + box.width, bottom);
  context.globalAlpha = TRAIL_ALPHA;
  context.fill();
  context.restore();
}

/** Returns the seamless diagonal pattern that marks outdated data. It is cached per colour. */
function hatchPattern(context: CanvasRenderingContext2D, colour: string): CanvasPattern | string {
  const known = hatches.get(colour);
  if (known !== undefined) return known;
  const tile = document.createElement('canvas');
  tile.width = tile.height = HATCH_STEP;
  const lines = tile.getContext('2d');
  if (lines === null) return colour;
  lines.strokeStyle = colour;
  lines.lineWidth = 1.5;
  for (const from of [-HATCH_STEP, 0, HATCH_STEP]) {
    lines.moveTo(from, HATCH_STEP);
    lines.lineTo(from + HATCH_STEP, 0);
  }
  lines.stroke();
  const pattern = context.createPattern(tile, 'repeat') ?? colour;
  hatches.set(colour, pattern);
  return pattern;
}

/** Strokes a line just inside `box`, so that the canvas edge does not clip it. */
function outline(context: CanvasRenderingContext2D, colour: string, { x, y, width, height }: Box): void {
  traceBox(context, { x: x + 1, y: y + 1, width: width - 2, height: height - 2 });
  context.lineWidth = 2;
  context.strokeStyle = colour;
  context.stroke();
}

function traceBox(context: CanvasRenderingContext2D, { x, y, width, height }: Box): void {
  context.beginPath();
  context.roundRect(x, y, width, height, radiusOf(height));
}

function radiusOf(height: number): number {
  return Math.min(RADIUS_MAX, height / 5);
}

function clamp(least: number, value: number, most: number): number {
  return Math.min(most, Math.max(least, value));
}
