/** The editor's changes to a document. */
import {
  appendPanel,
  GRID_COLUMNS,
  PANEL_HEIGHT_MAX,
  type Box,
  type Dashboard,
  type Panel,
} from '@ringwatch/dashboards';
import { GridStackEngine } from 'gridstack/dist/gridstack-engine.js';

const SIZE_MIN = 2;

export function withPanels(dashboard: Dashboard, row: number, panels: Panel[]): Dashboard {
  return { ...dashboard, rows: dashboard.rows.toSpliced(row, 1, { ...dashboard.rows[row], panels }) };
}

/** Returns the last row that is open and not repeated, or the index of a new row. */
export function defaultRow({ rows }: Dashboard): number {
  const row = rows.findLastIndex(({ collapsed, repeat }) => !collapsed && !repeat);
  return row === -1 ? rows.length : row;
}

export function addPanel(dashboard: Dashboard, panel: Panel, row = defaultRow(dashboard)): Dashboard {
  return withPanels(dashboard, row, appendPanel(dashboard.rows[row]?.panels ?? [], panel));
}

/** Adds a copy of a panel at the end of its row, where it moves no other panel. */
export function duplicatePanel(panels: readonly Panel[], panel: Panel): Panel[] {
  return appendPanel(panels, { ...panel, title: panel.title && `${panel.title} (copy)` });
}

export const NEW_PANEL: Panel = { type: 'timeseries', x: 0, y: 0, w: 12, h: 8 };

/** Changes the type, together with the form of results that the new type needs. */
export function withType(panel: Panel, type: Panel['type']): Panel {
  const isTable = type === 'table';
  const format = isTable ? 'table' : type === 'heatmap' ? 'buckets' : undefined;
  const queries = panel.queries?.map(
    (query) => ({ ...query, format, instant: isTable || undefined }) as const,
  );
  const own =
    panel.transforms?.filter((transform) => JSON.stringify(transform) !== JSON.stringify(TABLE_COLUMNS)) ??
    [];
  const transforms = isTable && own.length === 0 ? [TABLE_COLUMNS] : own;
  return {
    ...panel,
    type,
    queries,
    transforms: transforms.length > 0 ? transforms : undefined,
    unsupported: undefined,
  };
}

/** Without the metric's name, the rows of several queries merge. Saved documents have sorted keys. */
const TABLE_COLUMNS = { match: { except: true, names: ['Time', '__name__'] }, type: 'keep' as const };

function clamp(value: number, min: number, max: number): number {
  return Math.min(max, Math.max(min, value));
}

function gridOf(panels: readonly Panel[]): { engine: GridStackEngine; nodes: Box[] } {
  const engine = new GridStackEngine({ column: GRID_COLUMNS });
  engine.batchUpdate();
  const nodes = panels.map(({ x, y, w, h }) => engine.addNode({ x, y, w, h }) as Box);
  engine.batchUpdate(false);
  return { engine, nodes };
}

/** Moves or resizes one panel by `delta` cells. The other panels make way, and close any gap above them. */
export function adjustPanel(panels: readonly Panel[], index: number, delta: Partial<Box>): Panel[] {
  const { engine, nodes } = gridOf(panels);
  const node = nodes[index] as Box;
  const w = clamp(node.w + (delta.w ?? 0), Math.min(SIZE_MIN, node.w), GRID_COLUMNS - node.x);
  const h = clamp(node.h + (delta.h ?? 0), SIZE_MIN, PANEL_HEIGHT_MAX);
  const wanted = {
    x: clamp(node.x + (delta.x ?? 0), 0, GRID_COLUMNS - w),
    y: Math.max(0, node.y + (delta.y ?? 0)),
    w,
    h,
  };
  const covered = nodes.find(
    (other) =>
      other !== node &&
      Math.abs(other.x - wanted.x) < w / 2 &&
      Math.abs(other.y - wanted.y) < Math.min(h, other.h) / 2,
  );
  const isSwapped = delta.w === undefined && covered !== undefined && engine.swap(node, covered);
  if (!isSwapped) engine.moveNode(node, wanted);
  return panels.map((panel, at) => {
    const box = nodes[at] ?? panel;
    return { ...panel, x: box.x, y: box.y, w: box.w, h: box.h };
  });
}

/** Moves a panel in a direction by the least distance that changes its position. */
export function stepPanel(panels: readonly Panel[], index: number, x: number, y: number): Panel[] {
  const settled = adjustPanel(panels, index, {});
  if (y === 0) return adjustPanel(settled, index, { x });
  for (let cells = 1; cells <= 2 * PANEL_HEIGHT_MAX; cells++) {
    const moved = adjustPanel(settled, index, { y: y * cells });
    if (moved[index]?.y !== settled[index]?.y) return moved;
  }
  return settled;
}
