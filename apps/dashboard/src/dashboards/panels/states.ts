/** Divides a series into periods of one state. */
import { appearanceOf, thresholdsOf, type Bounds } from '@ringwatch/dashboards';
import { formatCell, formatNumber } from './cell-format.ts';
import { fillGaps } from './gaps.ts';
import type { Series } from './series.ts';

export interface State {
  readonly text: string;
  /** Undefined if the style gives the value no colour. */
  readonly colour: string | undefined;
}

export interface StatePeriod extends State {
  /** The indexes of the steps. `after` is exclusive. */
  readonly first: number;
  after: number;
}

type StateSeries = Pick<Series, 'column' | 'style' | 'type'>;

/** A state is a mapped text, or else the range between two thresholds, or else the value itself. */
function classify(value: number | null, series: StateSeries, bounds: Bounds): State | undefined {
  const { style } = series;
  const { text, colour } = appearanceOf(value, style, bounds);
  if (value === null && colour === undefined) return undefined;
  const thresholds = style.colour || style.colourScale?.length ? [] : thresholdsOf(style, bounds);
  const limits = thresholds.map(({ from }) => from).filter(Number.isFinite);
  const [lowest] = limits;
  if (value === null || text !== undefined || lowest === undefined)
    return { text: formatCell(value, series), colour };
  const reached = limits.findLast((limit) => value >= limit);
  return { text: `${reached === undefined ? '<' : '≥'} ${formatNumber(reached ?? lowest, style)}`, colour };
}

/** Merges neighbouring steps of one state. A status history, whose style draws bars, keeps each step. */
export function findStatePeriods(series: StateSeries, bounds: Bounds): StatePeriod[] {
  const { column, style } = series;
  const values = fillGaps(column, { gaps: style.gaps, draw: 'steps' });
  const states = new Map([...new Set(values)].map((value) => [value, classify(value, series, bounds)]));
  const periods: StatePeriod[] = [];
  for (const [at, value] of values.entries()) {
    const state = states.get(value);
    if (state === undefined) continue;
    const last = periods.at(-1);
    const continues = last?.after === at && last.text === state.text && last.colour === state.colour;
    if (continues && style.draw !== 'bars') last.after = at + 1;
    else periods.push({ ...state, first: at, after: at + 1 });
  }
  return periods;
}
