/** Expands repeated rows and panels, and places panels on the grid. */
import { GRID_COLUMNS, PANELS_MAX, REPEATS_MAX } from './limits.ts';
import type { Panel } from './schema.ts';
import type { Scope } from './variables/interpolate.ts';

export type Box = Pick<Panel, 'x' | 'y' | 'w' | 'h'>;

export interface Copy {
  /** Distinguishes the copies of one row or panel. */
  readonly key: string;
  readonly scope: Scope;
}

export interface PlacedPanel extends Box, Copy {
  readonly panel: Panel;
  /** The panel's position in its row's list. */
  readonly index: number;
}

/** Returns a copy for each selected value of `variable`, and the number of copies beyond the limit. */
export function repeatFor(variable: string | undefined, scope: Scope): { copies: Copy[]; omitted: number } {
  const selection = scope.get(variable ?? '');
  if (variable === undefined || !selection?.options.length)
    return { copies: [{ key: '', scope }], omitted: 0 };
  const copies = selection.options.slice(0, REPEATS_MAX).map((option) => ({
    key: option.value,
    scope: new Map(scope).set(variable, { ...selection, options: [option], isAll: false }),
  }));
  return { copies, omitted: selection.options.length - copies.length };
}

/** Moves each box up until it touches an earlier box, which also removes overlaps. */
export function packBoxes<B extends Box>(boxes: readonly B[]): B[] {
  const bottoms = new Array<number>(GRID_COLUMNS).fill(0);
  return boxes.map((box) => {
    const x = Math.min(box.x, GRID_COLUMNS - box.w);
    const y = Math.max(...bottoms.slice(x, x + box.w));
    bottoms.fill(y + box.h, x, x + box.w);
    return { ...box, x, y };
  });
}

export function inReadingOrder<B extends Box>(boxes: readonly B[]): B[] {
  return boxes.toSorted((a, b) => a.y - b.y || a.x - b.x);
}

/** Places the panels of a row. An editor passes `repeats: false`, because it moves only the originals. */
export function placePanels(
  panels: readonly Panel[],
  scope: Scope,
  { repeats = true } = {},
): { placed: PlacedPanel[]; omitted: number } {
  const originals = panels.map((panel, index) => ({
    x: panel.x,
    y: panel.y,
    w: panel.w,
    h: panel.h,
    panel,
    index,
  }));
  const boxes: PlacedPanel[] = [];
  let omitted = 0;
  for (const original of inReadingOrder(originals)) {
    const repeated = repeatFor(original.panel.repeat, scope);
    const room = repeats ? Math.max(1, PANELS_MAX - boxes.length) : 1;
    const copies = repeated.copies.slice(0, room);
    if (repeats) omitted += repeated.omitted + repeated.copies.length - copies.length;
    const columns = Math.min(copies.length, original.panel.repeatColumns ?? 1);
    const w = Math.floor(GRID_COLUMNS / columns);
    for (const [at, copy] of copies.entries()) {
      const cell = columns > 1 ? { x: (at % columns) * w, w } : {};
      boxes.push({ ...original, ...cell, scope: copy.scope, key: `${original.index} ${copy.key}` });
    }
  }
  return { placed: inReadingOrder(packBoxes(boxes)), omitted };
}

/** Adds a panel beside the last panel if it fits there, and otherwise below all panels. */
export function appendPanel(panels: readonly Panel[], panel: Panel): Panel[] {
  const last = inReadingOrder(panels).at(-1);
  const beside = { ...panel, x: last ? last.x + last.w : 0, y: last?.y ?? 0 };
  const isFree = panels.every(({ x, y, w, h }) => x + w <= beside.x || y + h <= beside.y);
  if (isFree && beside.x + beside.w <= GRID_COLUMNS) return [...panels, beside];
  return [...panels, { ...panel, x: 0, y: Math.max(...panels.map(({ y, h }) => y + h)) }];
}
