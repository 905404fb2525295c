/**
 * Lays out groups of hosts as frames that flow in rows, like words in a paragraph. All cells of all groups
 * have one size, so the filled area of a frame shows its number of hosts. A search finds the largest cell
 * size at which the frames fit.
 */
import { detailOf, gapFor, SIDE_MIN, type Box, type FleetGrid } from './fleet-grid.ts';
import type { HostGroup } from './group-hosts.ts';

export interface GroupLayout {
  readonly height: number;
  /** Each frame precedes the frames inside it. */
  readonly frames: readonly GroupFrame[];
  /** The innermost groups, each with the index of its first cell. */
  readonly grids: readonly { readonly first: number; readonly grid: FleetGrid }[];
}

export interface GroupFrame {
  readonly group: HostGroup;
  /** 0 for the outer groups. */
  readonly level: number;
  readonly box: Box;
}

/** The parameters of one candidate layout. */
interface Shape {
  /** The size of a cell. */
  readonly width: number;
  readonly height: number;
  /** The preferred number of cell rows in an innermost group. */
  readonly rows: number;
}

/** A group with the size that its frame needs. */
interface Sized {
  readonly group: HostGroup;
  readonly width: number;
  readonly height: number;
  /** The number of cell columns, or 0 if the group has subgroups. */
  readonly columns: number;
  readonly lines: readonly (readonly Sized[])[];
}

/** The height of a frame's title, and the padding on its other sides. `fleet.css` depends on the first. */
const TITLE_HEIGHT = 23;
const PADDING = 5;
const FRAME_GAP = 6;
/** The width for a group's name, average and maximum. Frames of small cells may clip the name. */
const TITLE_WIDTH = { whole: 196, clipped: 160 };
const CELL_WIDTH_MAX = 320;
const ASPECTS = [1, 1.5, 2, 2.6] as const;
/** Up to this many hosts, the map grows instead of shrinking cells until their names vanish. */
const NAMED_HOSTS_MAX = 64;
const NAMED_CELL = { width: 104, height: 42 };
/** A cell with a name is worth this many times its area. */
const CARD_WEIGHT = 2;

export function layoutGroups(root: HostGroup, width: number, height: number): GroupLayout {
  const shape = bestShape(root, width, height);
  const lines = linesOf(root, shape, width);
  const [frames, grids]: [GroupFrame[], { first: number; grid: FleetGrid }[]] = [[], []];
  let first = 0;
  const place = (all: Sized['lines'], within: Omit<Box, 'height'>, level: number): void => {
    let { y } = within;
    for (const line of all) {
      const spare = (within.width - widthOfLine(line)) / line.length;
      const tallest = heightOfLine(line);
      let { x } = within;
      for (const each of line) {
        const box = { x: Math.round(x), y, width: Math.floor(each.width + spare), height: tallest };
        const inside = { x: box.x + PADDING, y: y + TITLE_HEIGHT, width: box.width - 2 * PADDING };
        frames.push({ group: each.group, level, box });
        if (each.columns === 0) place(each.lines, inside, level + 1);
        else {
          const { length: cells } = each.group.hosts;
          const grid = gridOf(cells, Math.min(cells, columnsIn(inside.width, shape)), shape);
          grids.push({ first, grid: { ...grid, box: { ...grid.box, x: inside.x, y: inside.y } } });
          first += cells;
        }
        x += each.width + spare + FRAME_GAP;
      }
      y += tallest + FRAME_GAP;
    }
  };
  place(lines, { x: 0, y: 0, width }, 0);
  return { height: Math.max(height, heightOfLines(lines)), frames, grids };
}

/** Returns the largest cells that fit. If none do, it uses the least height that the smallest cells need. */
function bestShape(root: HostGroup, width: number, available: number): Shape {
  const heightOf = (shape: Shape): number => heightOfLines(linesOf(root, shape, width));
  const widest = Math.min(CELL_WIDTH_MAX, width - 4 * PADDING);
  const least = root.hosts.length <= NAMED_HOSTS_MAX ? NAMED_CELL : { width: SIDE_MIN, height: SIDE_MIN };
  const smallest = rowCounts(root).map((rows) => ({ ...least, rows }));
  const height = Math.max(available, Math.min(...smallest.map(heightOf)));
  const fitting = smallest.filter((shape) => heightOf(shape) <= height);
  const candidates = fitting.flatMap(({ rows }) =>
    ASPECTS.map((aspect): Shape => {
      const ofWidth = (side: number): Shape => {
        return { width: side, height: Math.max(least.height, Math.round(side / aspect)), rows };
      };
      const wide = ofWidth(largest(least.width, widest, (side) => heightOf(ofWidth(side)) <= height));
      const fits = (side: number): boolean => heightOf({ ...wide, height: side }) <= height;
      return { ...wide, height: largest(least.height, wide.width, fits) };
    }),
  );
  return candidates.reduce((a, b) => (worthOf(b) > worthOf(a) ? b : a));
}

function worthOf(shape: Shape): number {
  return shape.width * shape.height * (detailOf(shape) === 'card' ? CARD_WEIGHT : 1);
}

/** Bisects for a large integer in [low, high] that passes `test`. Returns `low` if it finds none. */
function largest(low: number, high: number, test: (value: number) => boolean): number {
  let [passes, fails] = [low, Math.floor(high) + 1];
  while (fails - passes > 1) {
    const middle = (passes + fails) >> 1;
    if (test(middle)) passes = middle;
    else fails = middle;
  }
  return passes;
}

/** Returns the row counts to try, up to that of a tall grid for the largest innermost group. */
function rowCounts(root: HostGroup): number[] {
  const mostOf = ({ hosts, parts }: HostGroup): number =>
    parts.length === 0 ? hosts.length : parts.reduce((most, part) => Math.max(most, mostOf(part)), 0);
  const most = mostOf(root);
  const counts: number[] = [];
  for (let rows = 1; rows <= Math.min(most, 2 * Math.sqrt(most)); rows = Math.ceil(rows * 1.15))
    counts.push(rows);
  return counts;
}

/** Sizes the subgroups of `group`, and breaks them into lines of at most `width`. */
function linesOf(group: HostGroup, shape: Shape, width: number): Sized['lines'] {
  const lines: Sized[][] = [];
  let used = Infinity;
  for (const part of group.parts) {
    const sized = sizeOf(part, shape, width - 2 * PADDING);
    used += FRAME_GAP + sized.width;
    if (used <= width) lines.at(-1)?.push(sized);
    else {
      lines.push([sized]);
      used = sized.width;
    }
  }
  return lines;
}

function sizeOf(group: HostGroup, shape: Shape, innerMax: number): Sized {
  const frameMin = shape.width >= NAMED_CELL.width ? TITLE_WIDTH.whole : TITLE_WIDTH.clipped;
  const titleWidth = Math.min(frameMin - 2 * PADDING, innerMax);
  const framed = (width: number, height: number): Pick<Sized, 'group' | 'width' | 'height'> => {
    return {
      group,
      width: Math.max(titleWidth, width) + 2 * PADDING,
      height: height + TITLE_HEIGHT + PADDING,
    };
  };
  if (group.parts.length > 0) {
    const lines = linesOf(group, shape, innerMax);
    const width = lines.reduce((most, line) => Math.max(most, widthOfLine(line)), 0);
    return { ...framed(width, heightOfLines(lines)), columns: 0, lines };
  }
  const { length: cells } = group.hosts;
  const wanted = Math.max(Math.ceil(cells / shape.rows), columnsIn(titleWidth, shape));
  const columns = Math.min(cells, wanted, columnsIn(innerMax, shape));
  const { box } = gridOf(cells, columns, shape);
  return { ...framed(box.width, box.height), columns, lines: [] };
}

function columnsIn(width: number, shape: Shape): number {
  const gap = gapFor(shape.height);
  return Math.max(1, Math.floor((width + gap) / (shape.width + gap)));
}

function gridOf(cells: number, columns: number, shape: Shape): FleetGrid {
  const [rows, gap] = [Math.ceil(cells / columns), gapFor(shape.height)];
  const [width, height] = [columns * (shape.width + gap) - gap, rows * (shape.height + gap) - gap];
  return { box: { x: 0, y: 0, width, height }, cells, columns, rows, gap, detail: detailOf(shape) };
}

function widthOfLine(line: readonly Sized[]): number {
  return line.reduce((sum, { width }) => sum + width + FRAME_GAP, -FRAME_GAP);
}

function heightOfLine(line: readonly Sized[]): number {
  return line.reduce((most, { height }) => Math.max(most, height), 0);
}

function heightOfLines(lines: Sized['lines']): number {
  return lines.reduce((sum, line) => sum + heightOfLine(line) + FRAME_GAP, -FRAME_GAP);
}
