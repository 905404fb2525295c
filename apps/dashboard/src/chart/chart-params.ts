/** The URL parameters that all pages with charts share. */
import { timeUnitFault } from '@ringwatch/metrics';
import { presentSeconds } from '../live/server-clock.ts';
import type { ViewOptions } from '../shell/view-options.ts';
import { isRange, RANGE_FORM, secondsOfRange, type Range } from './ranges.ts';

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
  /** The charts also draw the data from this much earlier. */
  readonly compare?: Range | undefined;
  /** Ids of the charts that are shown as tables. */
  readonly tables: readonly string[];
  /** The id of the enlarged chart. */
  readonly enlarged?: string | undefined;
  readonly options?: ViewOptions | undefined;
}

const TABLES_MAX = 100;
/** Maximum characters of an invalid parameter that its error message repeats. */
const GIVEN_SHOWN = 40;

/** The time that a URL asks for. `range` is undefined if the view's default applies. */
interface AskedTime extends Pick<ChartsRoute, 'frozen' | 'refusedTime' | 'compare'> {
  readonly range: Range | undefined;
}

function timeOf(query: URLSearchParams): AskedTime {
  const errors: string[] = [];
  const durationOf = (name: string): Range | undefined => {
    const text = query.get(name) ?? undefined;
    if (text === undefined || isRange(text)) return text;
    errors.push(`${name}: “${text.slice(0, GIVEN_SHOWN)}” is not ${RANGE_FORM}`);
    return undefined;
  };
  const asked = { range: durationOf('range'), compare: durationOf('compare') };
  const time = { ...asked, frozen: undefined, refusedTime: errors[0] };
  const from = query.get('from');
  const to = query.get('to');
  if (from === null && to === null) return time;
  const ago = agoOf(from);
  if (ago !== undefined && (to ?? 'now') === 'now') return { ...time, range: ago };
  const error = timeErrorOf('from', from) ?? timeErrorOf('to', to);
  if (error !== undefined) return { ...time, refusedTime: error };
  const now = Math.floor(presentSeconds());
  const frozen = { start: secondsOfTime(from, now), end: secondsOfTime(to, now) };
  return frozen.start < frozen.end ? { ...time, frozen } : { ...time, refusedTime: 'from is not before to' };
}

/** Returns the duration of a relative time as Grafana writes it: `now-3h`. */
function agoOf(text: string | null): Range | undefined {
  const duration = text?.startsWith('now-') ? text.slice('now-'.length) : '';
  return isRange(duration) ? duration : undefined;
}

function secondsOfTime(text: string | null, now: number): number {
  if (text === 'now') return now;
  const ago = agoOf(text);
  return ago === undefined ? Number(text) : now - secondsOfRange(ago);
}

/** Explains why a parameter is not a valid time. Handwritten URLs often use milliseconds by mistake. */
function timeErrorOf(name: string, text: string | null): string | undefined {
  if (text === null) return `${name} is missing`;
  if (text === 'now' || agoOf(text) !== undefined) return undefined;
  const seconds = text.trim() === '' ? Number.NaN : Number(text);
  const unit = timeUnitFault(seconds);
  if (unit !== undefined) return `${name}: ${unit.detail}`;
  if (seconds >= 0 && Number.isFinite(seconds)) return undefined;
  return `${name}: “${text.slice(0, GIVEN_SHOWN)}” is not a time in Unix seconds, or a time such as now-3h`;
}

/** @param defaultRange applies if the URL has no valid range. */
export function chartsOf<Default extends Range | undefined>(
  query: URLSearchParams,
  defaultRange: Default,
): ChartsRoute & { readonly range: Range | Default } {
  const tables = query.getAll('table').slice(0, TABLES_MAX);
  const time = timeOf(query);
  return { ...time, range: time.range ?? defaultRange, tables, enlarged: query.get('enlarge') ?? undefined };
}

export function addChartViews(query: URLSearchParams, { compare, tables, enlarged }: ChartsRoute): void {
  if (compare !== undefined) query.set('compare', compare);
  for (const table of tables) query.append('table', table);
  if (enlarged !== undefined) query.set('enlarge', enlarged);
}

/** Writes the range with millisecond precision, which is finer than a pixel. */
export function addFrozen(query: URLSearchParams, frozen: TimeSpan | undefined): void {
  if (frozen === undefined) return;
  query.set('from', String(Number(frozen.start.toFixed(3))));
  query.set('to', String(Number(frozen.end.toFixed(3))));
}
