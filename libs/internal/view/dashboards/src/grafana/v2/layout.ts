/** Flattens the nested rows, tabs and grids of schema V2 to a list of classic rows. */
import { GRID_COLUMNS } from '../../limits.ts';
import type { Json } from '../json.ts';
import type { Option } from '../option.ts';
import { GRID_ROW_PIXELS } from '../rows.ts';
import { rewritePanel } from './elements.ts';

/** The settings that a row or a tab passes on to the grids inside it. */
interface Section {
  readonly title?: string | undefined;
  readonly collapse?: boolean | undefined;
  readonly repeat?: string | undefined;
}

type FindPanel = (item: Option) => Json[];

const DEFAULT_COLUMNS = 3;
/** In rows of the grid. */
const HEIGHTS = { short: 5, standard: 9, tall: 14, custom: null };
const TITLE_CHARACTERS_MAX = 1_000;

export function rewriteLayout(layout: Option, elements: Option): Json[] {
  const unplaced = new Map(elements.children);
  const findPanel: FindPanel = (item) => {
    item.deactivate('kind', 'spec.element.kind');
    reportCondition(item.at('spec'));
    const name = item.at('spec.element.name').text() ?? '';
    const element = unplaced.get(name);
    if (element === undefined) {
      item.report(`the layout refers to the element "${name}", which is missing or has another place`);
      return [];
    }
    unplaced.delete(name);
    return [{ ...rewritePanel(element), repeat: readRepeat(item.at('spec.repeat')) }];
  };
  const rows = flatten(layout, {}, findPanel);
  for (const [name, element] of unplaced)
    element.report(`the element "${name}" has no place, and is left out`);
  return rows;
}

function flatten(layout: Option, section: Section, findPanel: FindPanel): Json[] {
  const kind = layout.at('kind').text();
  const spec = layout.at('spec');
  switch (kind) {
    case 'GridLayout':
      return flattenGrid(spec.at('items').items(), section, findPanel);
    case 'AutoGridLayout':
      return [toRow(section, placeAutomatically(spec, findPanel))];
    case 'RowsLayout':
    case 'TabsLayout': {
      const children = spec.at(kind === 'RowsLayout' ? 'rows' : 'tabs').items();
      return children.flatMap((child, index) => {
        // Only the first tab is open at the start.
        const collapse = section.collapse || (kind === 'TabsLayout' && index > 0);
        return flatten(child.at('spec.layout'), enterSection(child, { ...section, collapse }), findPanel);
      });
    }
    default:
      layout.report(`the layout "${kind ?? ''}" is not supported`);
      return [];
  }
}

function enterSection(child: Option, outer: Section): Section {
  const spec = child.at('spec');
  child.deactivate('kind', 'spec.fillScreen');
  reportCondition(spec);
  if (spec.at('variables').isSet) spec.at('variables').report('the variables of a row or tab are left out');
  const title = spec.at('title').text();
  const collapse = spec.at('collapse', 'collapsed').flag();
  const hasHeader = !spec.at('hideHeader').flag();
  const repeat = readRepeat(spec.at('repeat'));
  if (repeat && outer.repeat) spec.at('repeat').report(`the nested repeat by $${repeat} is left out`);
  return {
    title: [outer.title, hasHeader && title].filter(Boolean).join(' / ').slice(0, TITLE_CHARACTERS_MAX),
    collapse: outer.collapse || (hasHeader && collapse),
    repeat: outer.repeat ?? repeat,
  };
}

function toRow(section: Section, panels: readonly Json[]): Json {
  return { ...section, showTitle: true, panels };
}

/** In v2alpha1, a grid may also contain rows. */
function flattenGrid(items: readonly Option[], section: Section, findPanel: FindPanel): Json[] {
  const isRow = (item: Option): boolean => item.at('kind').value === 'GridLayoutRow';
  const panels = items.filter((item) => !isRow(item)).flatMap((item) => placeItem(item, findPanel));
  const rows = items
    .filter(isRow)
    .map((row) => ({ row, y: row.at('spec.y').number() ?? 0 }))
    .sort((a, b) => a.y - b.y)
    .flatMap(({ row }) =>
      flattenGrid(row.at('spec.elements').items(), enterSection(row, section), findPanel),
    );
  return panels.length > 0 || section.title ? [toRow(section, panels), ...rows] : rows;
}

function placeItem(item: Option, findPanel: FindPanel): Json[] {
  const move = (path: string): unknown => item.at('spec').at(path).move();
  return findPanel(item).map((panel) => ({
    ...panel,
    gridPos: { x: move('x'), y: move('y'), w: move('width'), h: move('height') },
    repeatDirection: move('repeat.direction'),
    maxPerRow: move('repeat.maxPerRow'),
  }));
}

function placeAutomatically(spec: Option, findPanel: FindPanel): Json[] {
  // These sizes depend on the window, and the grid has fixed columns.
  spec.deactivate('columnWidthMode', 'columnWidth', 'fillScreen');
  const panels = spec.at('items').items().flatMap(findPanel);
  const maxPerRow = spec.at('maxColumnCount').integer(1, GRID_COLUMNS) ?? DEFAULT_COLUMNS;
  const columns = Math.min(maxPerRow, panels.length);
  const pixels = spec.at('rowHeight').number() ?? HEIGHTS.standard * GRID_ROW_PIXELS;
  const h = spec.at('rowHeightMode').choice(HEIGHTS) ?? Math.ceil(pixels / GRID_ROW_PIXELS);
  const w = Math.floor(GRID_COLUMNS / columns);
  return panels.map((panel, index) => ({
    ...panel,
    maxPerRow,
    gridPos: { x: (index % columns) * w, y: Math.floor(index / columns) * h, w, h },
  }));
}

function readRepeat(repeat: Option): string | undefined {
  repeat.at('mode').choice({ variable: null });
  return repeat.at('value').text();
}

function reportCondition(spec: Option): void {
  const condition = spec.at('conditionalRendering');
  if (condition.at('spec.items').isSet) condition.report('the rules that show or hide panels are left out');
  else condition.deactivate();
}
