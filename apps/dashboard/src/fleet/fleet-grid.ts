/** Fills a box with a grid of equal cells, choosing the column count that gives the best aspect ratio. */

export interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/** How much detail fits into a cell. */
export type CellDetail = 'card' | 'value' | 'colour';

export interface FleetGrid {
  readonly box: Box;
  readonly cells: number;
  readonly columns: number;
  readonly rows: number;
  readonly gap: number;
  readonly detail: CellDetail;
}

/** The shortest side of a cell that can still be seen and pointed at. */
export const SIDE_MIN = 7;
/** The gap between cells grows with them. */
const GAP_SHARE = 1 / 14;
const GAP_MAX = 7;
/** Cells with text look best when they are wider than tall. */
const ASPECTS = [
  { side: 70, aspect: 1.9 },
  { side: 30, aspect: 1.5 },
  { side: 0, aspect: 1 },
] as const;
const CARD = { width: 84, height: 42 };
const VALUE = { width: 38, height: 16 };
/** The penalty for empty grid positions, relative to the penalty for a poor aspect ratio. */
const EMPTY_WEIGHT = 1.5;

export function fleetGrid(cells: number, box: Box): FleetGrid {
  // A box that is too small yields tiny cells. The caller detects that and enlarges the layout.
  const side = Math.sqrt((Math.max(1, box.width) * Math.max(1, box.height)) / Math.max(1, cells));
  const gap = gapFor(side);
  const { aspect } = ASPECTS.find((shape) => side >= shape.side) ?? ASPECTS[2];
  const guess = Math.sqrt((cells * Math.max(1, box.width)) / Math.max(1, box.height) / aspect);
  let best = { columns: 1, penalty: Infinity };
  const last = Math.min(cells, Math.ceil(guess * 2) + 1);
  for (let columns = Math.max(1, Math.floor(guess / 2)); columns <= last; columns++) {
    const rows = Math.ceil(cells / columns);
    const { width, height } = cellSize(box, columns, rows, gap);
    if (width <= 0 || height <= 0) continue;
    const empty = (columns * rows - cells) / (columns * rows);
    const penalty = Math.abs(Math.log(width / height / aspect)) + EMPTY_WEIGHT * empty;
    if (penalty < best.penalty) best = { columns, penalty };
  }
  const rows = Math.ceil(cells / best.columns);
  const size = cellSize(box, best.columns, rows, gap);
  return { box, cells, columns: best.columns, rows, gap, detail: detailOf(size) };
}

/** Returns the gap between cells whose sides are about this long. */
export function gapFor(side: number): number {
  return Math.min(GAP_MAX, Math.max(1, Math.round(side * GAP_SHARE)));
}

/** Returns the box of a cell, snapped to whole pixels so that cells are sharp and do not overlap. */
export function cellBox({ box, columns, rows, gap }: FleetGrid, index: number): Box {
  const { width, height } = cellSize(box, columns, rows, gap);
  const left = box.x + (index % columns) * (width + gap);
  const top = box.y + Math.floor(index / columns) * (height + gap);
  const x = Math.round(left);
  const y = Math.round(top);
  return {
    x,
    y,
    width: Math.max(1, Math.round(left + width) - x),
    height: Math.max(1, Math.round(top + height) - y),
  };
}

/** The shorter side of a cell. */
export function sideOf({ box, columns, rows, gap }: FleetGrid): number {
  const { width, height } = cellSize(box, columns, rows, gap);
  return Math.min(width, height);
}

function cellSize(box: Box, columns: number, rows: number, gap: number): { width: number; height: number } {
  return {
    width: (box.width - (columns - 1) * gap) / columns,
    height: (box.height - (rows - 1) * gap) / Math.max(1, rows),
  };
}

export function detailOf({ width, height }: { width: number; height: number }): CellDetail {
  if (width >= CARD.width && height >= CARD.height) return 'card';
  return width >= VALUE.width && height >= VALUE.height ? 'value' : 'colour';
}
