/** The time state that all charts of a page share: the displayed range and the cursor position. */
import { computed, effect, signal } from '@preact/signals';
import { view } from '../live/live-state.ts';
import { navigate, route, type TimeSpan } from '../route.ts';

/** The instant under the pointer in any chart, Unix seconds. */
export const cursorTime = signal<number | undefined>(undefined);

/** The range that the viewer zoomed into or paused at. Undefined while the charts follow live data. */
export const frozen = computed(() => route.value.frozen);

effect(() => view(frozen.value === undefined ? 'follow' : 'pause'));

/** Zoom limit. A shorter range would contain no points. */
const SPAN_MIN_SECONDS = 1;

/** Pauses the charts at `span`. Updates are counted but not drawn. */
export function freeze({ start, end }: TimeSpan): void {
  const spare = Math.max(0, SPAN_MIN_SECONDS - (end - start)) / 2;
  navigate({ ...route.peek(), frozen: { start: start - spare, end: end + spare } });
}

/** Doubles the displayed range around its middle. The result does not reach into the future. */
export function zoomOut({ start, end }: TimeSpan): void {
  const later = Math.max(end, Math.min(Math.floor(Date.now() / 1_000), end + (end - start) / 2));
  freeze({ start: Math.max(0, later - 2 * (end - start)), end: later });
}

/** Returns to live data. */
export function follow(): void {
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
