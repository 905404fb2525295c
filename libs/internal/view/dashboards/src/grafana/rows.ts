/** Reads both layouts: `rows` with spans (before Grafana 5), and `panels` with grid positions. */
import { inReadingOrder, packBoxes, type Box } from '../layout.ts';
import { GRID_COLUMNS, PANEL_HEIGHT_MAX } from '../limits.ts';
import { flag, integer } from './json.ts';
import { Option } from './option.ts';

export interface GivenPanel extends Box {
  readonly given: Option;
}

export interface GivenRow {
  readonly given: Option;
  readonly hasTitle: boolean;
  readonly collapsed?: true | undefined;
  readonly panels: GivenPanel[];
}

export const GRID_ROW_PIXELS = 38;
const DEFAULT_ROW_PIXELS = 250;
const DEFAULT_SPAN = 4;

export function readRows(dashboard: Option): GivenRow[] {
  const spanned = withoutCopies(dashboard.at('rows'), 'repeatRowId').map(readSpannedRow);
  const rows = [...readGrid(dashboard.at('panels')), ...spanned];
  return rows.map((row) => ({ ...row, panels: packBoxes(inReadingOrder(row.panels)) }));
}

/** Grafana saved the copies of repeated rows and panels, and creates them again when it loads the file. */
function withoutCopies(list: Option, originalKey: string): Option[] {
  const isCopy = (item: Option): boolean => Boolean(item.at(originalKey).value);
  for (const copy of list.items().filter(isCopy)) copy.deactivate();
  return list.items().filter((item) => !isCopy(item));
}

/** A panel without a position follows the previous panel. */
function position(panels: Option, rowPixels?: number): GivenPanel[] {
  const placed: GivenPanel[] = [];
  for (const given of withoutCopies(panels, 'repeatPanelId')) {
    const usesSpan = rowPixels !== undefined && Boolean(given.at('span').value);
    const grid = usesSpan ? new Option({}) : given.at('gridPos');
    if (usesSpan) given.deactivate('gridPos');
    if (grid.isSet) given.deactivate('span', 'height');
    const pixels = given.at('height').number() ?? rowPixels ?? DEFAULT_ROW_PIXELS;
    const span = given.at('type').value === 'row' ? GRID_COLUMNS : given.at('span').number() || DEFAULT_SPAN;
    const w = integer(grid.at('w').number() ?? 2 * span, 1, GRID_COLUMNS) ?? GRID_COLUMNS;
    const h = integer(grid.at('h').number() ?? Math.ceil(pixels / GRID_ROW_PIXELS), 2, PANEL_HEIGHT_MAX) ?? 2;
    const last = placed.at(-1) ?? { x: 0, y: 0, w: 0, h: 0 };
    const fits = last.x + last.w + w <= GRID_COLUMNS;
    const y = grid.at('y').number() ?? (fits ? last.y : last.y + last.h);
    const following = fits && y === last.y ? last.x + last.w : 0;
    const x = integer(grid.at('x').number(), 0, GRID_COLUMNS - w) ?? following;
    placed.push({ given, x, y, w, h });
  }
  return placed;
}

function readSpannedRow(given: Option): GivenRow {
  const collapsed = given.at('collapse').flag();
  given.deactivate('type', 'collapsed');
  return {
    given,
    hasTitle: given.at('showTitle').flag() ?? collapsed ?? given.at('repeat').isSet,
    collapsed,
    panels: position(given.at('panels'), given.at('height').number() ?? DEFAULT_ROW_PIXELS),
  };
}

/** A collapsed row contains its panels. An open row is followed by them. */
function readGrid(list: Option): GivenRow[] {
  const rows: GivenRow[] = [{ given: new Option({}), hasTitle: false, panels: [] }];
  for (const item of inReadingOrder(position(list))) {
    const { given } = item;
    if (!given.at('type').choice({ row: true })) {
      rows.at(-1)?.panels.push(item);
      continue;
    }
    given.deactivate('collapse', 'showTitle', 'span');
    const panels = position(given.at('panels'));
    const collapsed = flag(given.at('collapsed').flag() && panels.length);
    rows.push({ given, hasTitle: true, collapsed, panels });
  }
  return rows;
}
