/** The kinds of panels in a job's dashboard, and their layout. */
import { defaultQueryId } from '../data/query-frames.ts';
import { GRID_COLUMNS } from '../limits.ts';
import type { Panel, PanelQuery, Style } from '../schema.ts';

export type UnplacedPanel = Omit<Panel, 'x' | 'y' | 'w' | 'h'>;

export interface Column {
  readonly title: string;
  readonly expr: string;
  readonly unit?: string;
  readonly style?: Style;
}

export function chart(title: string, unit: string, queries: PanelQuery[], style: Style = {}): UnplacedPanel {
  const axis = unit === 'unixSeconds' ? {} : { softMin: 0 };
  const legendSort = { by: 'last', descending: true } as const;
  return { type: 'timeseries', title, queries, legendSort, style: { unit, ...axis, ...style } };
}

/** An instant query shows no value for a job that has stopped, where a range would show its last value. */
export function stat({ title, expr, unit = 'short', style }: Column): UnplacedPanel {
  return { type: 'stat', title, queries: [{ expr, instant: true }], style: { unit, noValue: '–', ...style } };
}

/** A table with one row per label set of the columns' results. */
export function table(
  title: string,
  labels: readonly string[],
  columns: readonly Column[],
  sort: Panel['sort'],
): UnplacedPanel {
  const valueName = (at: number): string => (columns.length > 1 ? `Value #${defaultQueryId(at)}` : 'Value');
  const names = [
    ...labels.map((label) => ({ from: label, to: headingOf(label) })),
    ...columns.map((column, at) => ({ from: valueName(at), to: column.title })),
  ];
  return {
    type: 'table',
    title,
    queries: columns.map(({ expr }) => ({ expr, instant: true, format: 'table' })),
    transforms: [
      { type: 'merge' },
      { type: 'keep', match: { type: 'time', except: true } },
      { type: 'rename', names },
    ],
    overrides: columns.map(({ title: name, unit = 'short', style }) => ({
      match: { names: [name] },
      style: { unit, ...style },
    })),
    sort,
  };
}

/** The heading of `http_request_method` is `Method`. */
function headingOf(label: string): string {
  const word = label.slice(label.lastIndexOf('_') + 1);
  return word === 'uri' ? 'URI' : word.charAt(0).toUpperCase() + word.slice(1);
}

/** Places lines of panels below each other. The panels of a line share its width evenly. */
export function placeLines(lines: readonly (readonly [height: number, UnplacedPanel[]])[]): Panel[] {
  const placed: Panel[] = [];
  let y = 0;
  for (const [h, panels] of lines) {
    const edge = (at: number): number => Math.round((at * GRID_COLUMNS) / panels.length);
    placed.push(...panels.map((panel, at) => ({ ...panel, x: edge(at), y, w: edge(at + 1) - edge(at), h })));
    if (panels.length > 0) y += h;
  }
  return placed;
}

/** Splits panels into lines of nearly equal length, with at most three each. */
export function placeCharts(panels: readonly UnplacedPanel[], height: number): Panel[] {
  const count = Math.ceil(panels.length / 3);
  const start = (line: number): number => Math.ceil((line * panels.length) / count);
  return placeLines(
    Array.from({ length: count }, (_, at) => [height, panels.slice(start(at), start(at + 1))]),
  );
}
