/** Charts of a small fleet, below its cells. */

import type { JSX } from 'preact';
import { useEffect, useMemo } from 'preact/hooks';
import { hostFilters, rateWindow } from '@ringwatch/dashboards';
import { measureExpr, MEASURES } from '@ringwatch/host-measures';
import { backfill, pagesUntil } from '../host/backfill.ts';
import { Chart } from '../host/chart.tsx';
import { frozen } from '../chart/chart-time.ts';
import { ColumnReader } from '../host/column-reader.ts';
import { live, view, viewing } from '../live/live-state.ts';
import { presentSeconds } from '../live/server-clock.ts';
import type { TimeSpan } from '../route.ts';
import { FleetTrend, TREND_NAMES, trendPanels } from './fleet-trend.ts';

export const TREND_SECONDS = 300;
const MARGIN_SECONDS = 10;

export function TrendCharts({ hostIds }: { readonly hostIds: readonly string[] }): JSX.Element {
  const ids = hostIds.join('\n');
  const { trend, reader, span, start } = useMemo(() => trendOf(ids.split('\n')), [ids]);
  useEffect(start, [start]);
  const version = trend.window.keysChanged.value;
  const panels = useMemo(
    () => trendPanels(ids.split('\n'), new Set(trend.window.keys())),
    [trend, ids, version],
  );
  return (
    <section aria-label="Charts of these hosts" class="trend">
      <h2 class="visually-hidden">Charts</h2>
      <div class="charts main">
        {panels.map((panel) => (
          <Chart
            key={panel.id}
            panel={panel}
            reader={reader}
            span={span}
            hosts={hostIds}
            queries={queriesOf(panel.id, hostIds)}
          />
        ))}
      </div>
    </section>
  );
}

/** The PromQL equivalent of a chart, for "Open in Explore". */
function queriesOf(panelId: string, hostIds: readonly string[]): readonly string[] {
  const measure = MEASURES.find(({ id }) => panelId === `trend-${id}`);
  if (measure === undefined) return [];
  return hostFilters(hostIds).map((hosts) =>
    measureExpr(measure, { window: rateWindow(0), hosts, isAgentOnly: true }),
  );
}

function trendOf(hostIds: readonly string[]) {
  const abort = new AbortController();
  const trend = new FleetTrend((newest) => past.connected(newest));
  const past = new TrendPast(trend, hostIds, abort.signal);
  const start = (): (() => void) => {
    const unsubscribe = live.subscribe({ hosts: { ids: hostIds }, metrics: { names: TREND_NAMES } }, trend);
    const unfollow = trend.window.changed.subscribe(() => {
      view('update');
      if (viewing.peek().mode === 'following') {
        trend.window.trim((trend.window.newest ?? 0) - TREND_SECONDS - MARGIN_SECONDS);
      }
    });
    const unmove = frozen.subscribe((stopped) => past.moved(stopped));
    return () => {
      unsubscribe();
      unfollow();
      unmove();
      abort.abort();
    };
  };
  const span = (): TimeSpan => {
    const end = trend.window.newest ?? 0;
    return frozen.value ?? until(end);
  };
  return { trend, reader: new ColumnReader(trend.window), span, start };
}

/** Backfills the history before the live updates, and loads the range at which the charts are paused. */
class TrendPast {
  /** The range already requested. Its end is Infinity if live updates continue it. */
  #loaded: TimeSpan | undefined;

  constructor(
    private readonly trend: FleetTrend,
    private readonly hostIds: readonly string[],
    private readonly signal: AbortSignal,
  ) {}

  /** Called when live updates start at `newest` (Unix seconds). Earlier data may be missing. */
  connected(newest: number): void {
    const stopped = frozen.peek();
    const isOld = this.#loaded !== undefined && this.#loaded.end < Infinity;
    if (stopped === undefined || !isOld || !this.#has(stopped)) this.#load(stopped ?? until(newest), newest);
  }

  /** Called when the charts are paused at another range or return to live. */
  moved(stopped: TimeSpan | undefined): void {
    const now = presentSeconds();
    const wanted = stopped ?? until(now);
    const isFirst = stopped === undefined && this.#loaded === undefined;
    if (isFirst || this.#has(wanted)) return; // The first snapshot triggers the initial load.
    this.trend.window.keepWithin(wanted);
    this.#load(wanted, now);
  }

  #has({ start, end }: TimeSpan): boolean {
    return this.#loaded !== undefined && start >= this.#loaded.start && end <= this.#loaded.end;
  }

  #load({ start, end }: TimeSpan, newest: number): void {
    const from = Math.max(0, start - MARGIN_SECONDS);
    this.#loaded = { start: from, end: end < newest - MARGIN_SECONDS ? end : Infinity };
    for (const hostId of this.hostIds) {
      const pages = pagesUntil(hostId, end, { names: TREND_NAMES });
      void backfill(pages, from, this.signal, (reports) => this.trend.merge(hostId, reports)).catch(
        () => undefined, // An empty chart has its own note, and the host's page shows the error.
      );
    }
  }
}

/** Returns the chart range that ends at `end` (Unix seconds). */
function until(end: number): TimeSpan {
  return { start: end - TREND_SECONDS, end };
}
