/** The URL parameters that all pages with charts share. */
import { timeUnitFault } from '@ringwatch/metrics';

/** Unix seconds. */
export interface TimeSpan {
  readonly start: number;
  readonly end: number;
}

/** The chart state that all pages share. */
export interface ChartsRoute {
  /**
   * The paused range, or undefined while the charts follow live data. The fleet's map and table show the
   * state at its end.
   */
  readonly frozen: TimeSpan | undefined;
  /** Why the time range in the URL is invalid. Undefined if it is valid or absent. */
  readonly refusedTime: string | undefined;
  /** Ids of the charts that are shown as tables. */
  readonly tables: readonly string[];
  /** The id of the enlarged chart. */
  readonly enlarged?: string | undefined;
}

const TABLES_MAX = 100;
/** Maximum characters of an invalid parameter that its error message repeats. */
const GIVEN_SHOWN = 40;

function timeOf(query: URLSearchParams): Pick<ChartsRoute, 'frozen' | 'refusedTime'> {
  const from = query.get('from');
  const to = query.get('to');
  if (from === null && to === null) return { frozen: undefined, refusedTime: undefined };
  const refusedTime = timeErrorOf('from', from) ?? timeErrorOf('to', to);
  if (refusedTime !== undefined) return { frozen: undefined, refusedTime };
  const start = Number(from);
  const end = Number(to);
  if (start < end) return { frozen: { start, end }, refusedTime: undefined };
  return { frozen: undefined, refusedTime: 'from is not before to' };
}

/** Explains why a parameter is not a valid time. Handwritten URLs often use milliseconds by mistake. */
function timeErrorOf(name: string, text: string | null): string | undefined {
  if (text === null) return `${name} is missing`;
  const seconds = text.trim() === '' ? Number.NaN : Number(text);
  const unit = timeUnitFault(seconds);
  if (unit !== undefined) return `${name}: ${unit.detail}`;
  if (seconds >= 0 && Number.isFinite(seconds)) return undefined;
  return `${name}: “${text.slice(0, GIVEN_SHOWN)}” is not a time in Unix seconds`;
}

export function chartsOf(query: URLSearchParams): ChartsRoute {
  const tables = query.getAll('table').slice(0, TABLES_MAX);
  return { ...timeOf(query), tables, enlarged: query.get('enlarge') ?? undefined };
}

export function addChartViews(query: URLSearchParams, { tables, enlarged }: ChartsRoute): void {
  for (const table of tables) query.append('table', table);
  if (enlarged !== undefined) query.set('enlarge', enlarged);
}

/** Writes the range with millisecond precision, which is finer than a pixel. */
export function addFrozen(query: URLSearchParams, frozen: TimeSpan | undefined): void {
  if (frozen === undefined) return;
  query.set('from', String(Number(frozen.start.toFixed(3))));
  query.set('to', String(Number(frozen.end.toFixed(3))));
}
