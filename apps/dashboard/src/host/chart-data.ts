/**
 * The data source of a host's charts: its newest reports, or the range at which the viewer paused. Both are
 * backfilled by a query after every snapshot, and when a hidden tab is shown again.
 */
import { effect, signal, type ReadonlySignal } from '@preact/signals';
import { live as connection, view } from '../live/live-state.ts';
import { Problem } from '../live/rest.ts';
import type { TimeSpan } from '../route.ts';
import { backfill, pagesUntil, type QueriedPoint } from './backfill.ts';
import { stepFor } from './chart-step.ts';
import { frozen } from '../chart/chart-time.ts';
import { pointsWithin } from '../chart/columns.ts';
import { ColumnReader, statedInterval, usualInterval } from './column-reader.ts';
import { HostWindow } from './host-window.ts';

/** The state of the historical query. */
export type PastState =
  | { readonly state: 'loading' }
  | { readonly state: 'ready'; readonly missing: readonly string[] }
  | { readonly state: 'failed'; readonly problem: Problem };

export interface ChartData {
  /** Reads the window that is drawn. */
  readonly reader: ColumnReader;
  readonly past: ReadonlySignal<PastState>;
  /** The subscribed window. It is the drawn window, or continues in the background while paused. */
  readonly live: HostWindow;
  /** The range that the charts show. It is the paused range once that range has data. */
  span(): TimeSpan;
  /** Starts filling the window. Returns a function that stops it. */
  start(): () => void;
}

/** The newest `seconds` of a host. */
export function newestData(hostId: string, seconds: number): ChartData {
  const window = new HostWindow(stepFor({ start: 0, end: seconds }));
  const newest = (): TimeSpan => {
    const end = window.newest ?? 0;
    return { start: end - seconds, end };
  };
  const data = dataOf(hostId, new ColumnReader(window), window, newest);
  const start = (): (() => void) => {
    const ends = [
      connection.subscribe({ hosts: { ids: [hostId] } }, window),
      window.changed.subscribe(() => {
        view('update');
        window.trim(newest().start - data.reader.gapSeconds);
      }),
      data.start(),
    ];
    return () => ends.forEach((end) => end());
  };
  return { ...data, start };
}

/** The reports of a fixed range of any age, as in a shared URL. `live` continues meanwhile. */
export function stoppedData(hostId: string, span: TimeSpan, live: HostWindow): ChartData {
  const window = new HostWindow(stepFor(span));
  const interval = (): number => Math.max(statedInterval(live), usualInterval(window.times));
  return dataOf(hostId, new ColumnReader(window, interval, live), live, () => span);
}

function dataOf(hostId: string, reader: ColumnReader, live: HostWindow, span: () => TimeSpan): ChartData {
  const { window } = reader;
  const past = signal<PastState>({ state: 'loading' });
  const load = (): (() => void) => {
    const abort = new AbortController();
    const settle = (state: PastState): void => {
      if (!abort.signal.aborted) past.value = state;
    };
    const { stepSeconds } = window;
    const { newest = 0 } = live;
    const { start, end } = span();
    const margin = reader.gapSeconds; // Rates and lines at the edges need the points beyond them.
    backfill(
      pagesUntil(hostId, end + margin, { stepSeconds }),
      Math.max(0, start - margin),
      abort.signal,
      (points) => window.merge(points.map((point) => withLastReport(point, stepSeconds, newest))),
    ).then(
      ({ missing }) => settle({ state: 'ready', missing }),
      (error: unknown) => settle({ state: 'failed', problem: problemOf(error) }),
    );
    return () => abort.abort();
  };
  return {
    reader,
    past,
    live,
    span: () => {
      const { value: stopped } = frozen;
      return stopped && hasPoints(window, stopped) ? stopped : span();
    },
    start: () => effect(() => (live.snapshots.value === 0 ? undefined : load())),
  };
}

/** A rate needs the time of the last report in the unfinished step, which a rollup lacks. */
function withLastReport(point: QueriedPoint, stepSeconds: number, newest: number): QueriedPoint {
  const isUnfinished = point.timestamp <= newest && newest < point.timestamp + stepSeconds;
  return isUnfinished ? { ...point, samples: { lastTimestamp: newest, ...point.samples } } : point;
}

function hasPoints({ times }: HostWindow, span: TimeSpan): boolean {
  const { first, after } = pointsWithin(times, span);
  return after > first;
}

export function problemOf(error: unknown): Problem {
  return error instanceof Problem
    ? error
    : new Problem(0, 'Could not load the history', String(error), undefined);
}
