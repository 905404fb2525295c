/** Reads both layouts: `rows` with spans (before Grafana 5), and `panels` with grid positions. */
import { inReadingOrder, packBoxes, type Box } from '../layout.ts';
import { GRID_COLUMNS, PANEL_HEIGHT_MAX } from '../limits.ts';
import type { Row } from '../schema.ts';
import { flag, integer, number, object, objects, text, type Json } from './json.ts';

export interface GivenPanel extends Box {
  readonly given: Json;
}

export interface GivenRow extends Omit<Row, 'panels'> {
  panels: GivenPanel[];
}

const GRID_ROW_PIXELS = 38;
const DEFAULT_ROW_PIXELS = 250;
const DEFAULT_SPAN = 4;

export function readRows(dashboard: Json): GivenRow[] {
  const spanned = objects(dashboard.rows)
    .filter((row) => !row.repeatRowId)
    .map(readSpannedRow);
  const rows = [...readGrid(objects(dashboard.panels)), ...spanned].filter(({ panels }) => panels.length > 0);
  return rows.map((row) => ({ ...row, panels: packBoxes(inReadingOrder(row.panels)) }));
}

/** A panel without a position follows the previous panel. Saved copies of repeated panels are dropped. */
function position(panels: readonly Json[], rowHeight?: unknown): GivenPanel[] {
  const placed: GivenPanel[] = [];
  for (const given of panels.filter(({ repeatPanelId }) => !repeatPanelId)) {
    const grid = rowHeight !== undefined && given.span ? {} : object(given.gridPos);
    const pixels = number(given.height) ?? number(rowHeight) ?? DEFAULT_ROW_PIXELS;
    const span = given.type === 'row' ? GRID_COLUMNS : number(given.span) || DEFAULT_SPAN;
    const w = integer(number(grid.w) ?? 2 * span, 1, GRID_COLUMNS) ?? GRID_COLUMNS;
    const h = integer(number(grid.h) ?? Math.ceil(pixels / GRID_ROW_PIXELS), 2, PANEL_HEIGHT_MAX) ?? 2;
    const last = placed.at(-1) ?? { x: 0, y: 0, w: 0, h: 0 };
    const fits = last.x + last.w + w <= GRID_COLUMNS;
    const y = number(grid.y) ?? (fits ? last.y : last.y + last.h);
    const x = integer(grid.x, 0, GRID_COLUMNS - w) ?? (fits && y === last.y ? last.x + last.w : 0);
    placed.push({ given, x, y, w, h });
  }
  return placed;
}

function readSpannedRow({ title, showTitle, collapse, repeat, panels, height }: Json): GivenRow {
  return {
    title: showTitle || collapse || repeat ? text(title) : undefined,
    collapsed: flag(collapse),
    repeat: text(repeat),
    panels: position(objects(panels), height ?? DEFAULT_ROW_PIXELS),
  };
}

/** A collapsed row contains its panels. An open row is followed by them. */
function readGrid(panels: readonly Json[]): GivenRow[] {
  const rows: GivenRow[] = [{ panels: [] }];
  for (const item of inReadingOrder(position(panels))) {
    const { type, title, collapsed, repeat, panels: inner } = item.given;
    if (type !== 'row') rows.at(-1)?.panels.push(item);
    else
      rows.push({
        title: text(title),
        collapsed: flag(collapsed && objects(inner).length),
        repeat: text(repeat),
        panels: position(objects(inner)),
      });
  }
  return rows;
}
