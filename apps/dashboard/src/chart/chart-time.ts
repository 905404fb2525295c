/** The time state that all charts of a page share: the displayed range and the cursor position. */
import { computed, effect, signal } from '@preact/signals';
import { view } from '../live/live-state.ts';
import { presentSeconds } from '../live/server-clock.ts';
import { navigate, route, type TimeSpan } from '../route.ts';
import { RANGE_MAX_SECONDS, rangeOfSeconds, secondsOfRange, type Range } from './ranges.ts';

/** The instant under the pointer in any chart, Unix seconds. */
export const cursorTime = signal<number | undefined>(undefined);

/** The instant that the viewer has clicked on a host's page, Unix seconds. */
export const keptTime = computed(() => (route.value.page === 'host' ? route.value.at : undefined));

/** The range that the viewer zoomed into or paused at. Undefined while the charts follow live data. */
export const frozen = computed(() => route.value.frozen);

/** The charts also draw the data from this many seconds earlier. Undefined without a comparison. */
export const compareSeconds = computed(() => {
  const { compare } = route.value;
  return compare === undefined ? undefined : secondsOfRange(compare);
});

effect(() => view(frozen.value === undefined ? 'follow' : 'pause'));

/** Zoom limit. A shorter range would contain no points. */
const SPAN_MIN_SECONDS = 1;

/** Pauses the charts at `span`. Updates are counted but not drawn. */
export function freeze({ start, end }: TimeSpan): void {
  const spare = Math.max(0, SPAN_MIN_SECONDS - (end - start)) / 2;
  navigate({ ...route.peek(), frozen: { start: start - spare, end: end + spare } });
}

/** Keeps an instant after the pointer has left the chart. Undefined returns to the latest values. */
export function keepTime(at: number | undefined): void {
  const here = route.peek();
  if (here.page !== 'host') return;
  navigate({ ...here, at }, 'replace');
  cursorTime.value = undefined;
}

/** Follows live data over `range`. */
export function showLast(range: Range): void {
  const here = route.peek();
  if ('range' in here) navigate({ ...here, range, frozen: undefined });
}

/** Doubles the displayed range. Live charts stay live, and a paused range grows around its middle. */
export function zoomOut({ start, end }: TimeSpan): void {
  const length = Math.min(RANGE_MAX_SECONDS, 2 * (end - start));
  if (frozen.peek() === undefined) return showLast(rangeOfSeconds(length));
  const later = Math.max(end, Math.min(Math.floor(presentSeconds()), end + (end - start) / 2));
  freeze({ start: Math.max(0, later - length), end: later });
}

/** Moves the displayed range by half its length. A range that reaches the present follows live data. */
export function stepTime({ start, end }: TimeSpan, direction: 'earlier' | 'later'): void {
  const half = (end - start) / 2;
  const seconds = direction === 'later' ? half : -Math.min(half, start);
  // Half a step of tolerance covers the time that has passed since the user left live data.
  const reachesNow = direction === 'later' && end + 1.5 * half >= presentSeconds();
  if (reachesNow) showLast(rangeOfSeconds(end - start));
  else freeze({ start: start + seconds, end: end + seconds });
}

/** Returns to live data. */
export function follow(): void {
  if (keptTime.peek() !== undefined) keepTime(undefined);
  if (frozen.peek() !== undefined) navigate({ ...route.peek(), frozen: undefined });
}

/** Pauses at the displayed range, or resumes. */
export function togglePause(shown: TimeSpan): void {
  if (frozen.peek() === undefined) freeze(shown);
  else follow();
}

/** Enlarges the chart with this id. Undefined closes the enlarged chart. */
export function enlarge(id: string | undefined): void {
  navigate({ ...route.peek(), enlarged: id });
}

/** Shows a chart as a table, or again as a chart. */
export function toggleTable(id: string): void {
  const here = route.peek();
  const { tables } = here;
  navigate({ ...here, tables: tables.includes(id) ? tables.filter((each) => each !== id) : [...tables, id] });
}
