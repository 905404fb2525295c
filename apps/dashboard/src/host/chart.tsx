/**
 * One chart panel: title, plot, a legend with the values at the cursor, and a table view. The plot is updated
 * outside Preact, so new data does not rebuild its DOM.
 */
import type { JSX } from 'preact';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { effect } from '@preact/signals';
import uPlot from 'uplot';
import { useSize } from '../fleet/use-size.ts';
import { formatTimeAmong } from '../format/instant.ts';
import { formatValue } from '../format/units.ts';
import { isCutOff } from '../live/live-connection.ts';
import { live, nowMs } from '../live/live-state.ts';
import { route, type TimeSpan } from '../route.ts';
import { palette } from '../theme.ts';
import { chartHeight, chartOptions, colourOf } from './chart-options.ts';
import { ChartTable } from './chart-table.tsx';
import { cursorTime, follow, freeze, toggleTable } from './chart-time.ts';
import { pointsWithin, type Column, type ColumnReader } from './column-reader.ts';
import { drawnData } from './drawn-data.ts';
import type { Panel } from './panel.ts';

const SUMMARY_EVERY_MS = 5_000;

export interface ChartProps {
  readonly panel: Panel;
  readonly reader: ColumnReader;
  readonly span: () => TimeSpan;
  /** True while more data is loading. */
  readonly loading?: boolean;
}

export function Chart({ panel, reader, span, loading = false }: ChartProps): JSX.Element {
  const [plot, { width }] = useSize<HTMLDivElement>();
  const asTable = route.value.tables.includes(panel.id);
  const colours = palette.value;
  usePlot(plot, width, { panel, reader, span }, colours);
  void reader.window.changed.value; // Read so that legend and summary follow the data.
  const columns = columnsOf(panel, reader);
  const shown = pointsWithin(reader.times, span());
  const at = cursorTime.value === undefined ? shown.after - 1 : reader.times.lastIndexOf(cursorTime.value);
  const titleId = `chart-${panel.id}`;
  const summary = useSummary(panel, columns);
  const nothing = nothingDrawn(panel, columns, reader, shown);
  return (
    <section class="card chart" aria-labelledby={titleId} aria-busy={loading}>
      <header>
        <h3 id={titleId} title={panel.title}>
          {panel.title}
        </h3>
        {panel.headline && (
          <span>
            <b>{formatValue(panel.headline.read(reader)[at], panel.unit)}</b> {panel.headline.word}
          </span>
        )}
        {panel.note && <span class="muted">{panel.note}</span>}
        <CursorTime from={span().start} />
        <button
          type="button"
          class="quiet"
          aria-pressed={asTable}
          aria-label={`${panel.title} in numbers`}
          onClick={() => toggleTable(panel.id)}
        >
          Numbers
        </button>
      </header>
      <div class="plot-frame" hidden={asTable}>
        <div
          ref={plot}
          class="plot"
          role="img"
          aria-label={summary}
          style={{ minHeight: `${chartHeight(width)}px` }}
        />
        {nothing && <p class="plot-note">{nothing}</p>}
      </div>
      {asTable && <ChartTable panel={panel} times={reader.times} columns={columns} shown={shown} />}
      <ul class="legend">
        {panel.series.map(({ label, colour }, i) => (
          <li key={`${i} ${label}`}>
            <svg class="swatch" viewBox="0 0 10 10" aria-hidden="true">
              <rect width="10" height="10" rx="2" fill={colourOf(colours, colour)} />
            </svg>
            <span class="label" title={label}>
              {label}
            </span>
            <data value={String(columns[i]?.[at] ?? '')}>{formatValue(columns[i]?.[at], panel.unit)}</data>
          </li>
        ))}
      </ul>
    </section>
  );
}

/** The instant that all legends show while the pointer is in any chart. */
function CursorTime({ from }: { readonly from: number }): JSX.Element | null {
  const { value: time } = cursorTime;
  if (time === undefined) return null;
  return <time class="cursor-time">{formatTimeAmong(time, from, nowMs.value / 1000)}</time>;
}

/** Explains why a chart is empty. Undefined if it has data, or if the connection banner explains it. */
function nothingDrawn(
  panel: Panel,
  columns: readonly Column[],
  reader: ColumnReader,
  { first, after }: ReturnType<typeof pointsWithin>,
): string | undefined {
  if (isCutOff(live.state.value)) return undefined;
  if (columns.some((column) => column.slice(first, after).some((value) => value !== null))) return undefined;
  return panel.rates && after > first
    ? `A rate needs a second report within ${formatValue(reader.gapSeconds, 'seconds')}.`
    : 'No value in the time shown.';
}

/**
 * Manages a uPlot in `element`. It is recreated when series, colours or width change, and otherwise updated.
 */
function usePlot(
  element: { readonly current: HTMLDivElement | null },
  width: number,
  { panel, reader, span }: ChartProps,
  colours: typeof palette.value,
): void {
  const series = useMemo(() => panel.series.map(({ label }) => label).join('\n'), [panel]);
  const current = useRef(panel);
  current.current = panel;
  useEffect(() => {
    if (element.current === null || width === 0) return undefined;
    let magnitude = 1;
    const hooks = {
      span,
      magnitude: () => magnitude,
      onCursor: (time: number | undefined) => void (cursorTime.value = time),
      onSelect: freeze,
      onDoubleClick: follow,
    };
    const chart = new uPlot(chartOptions(panel, colours, width, hooks), [[]], element.current);
    const stop = effect(() => {
      void reader.window.changed.value; // This signal and span() trigger a redraw.
      span();
      const { kind } = current.current;
      const drawn = drawnData(reader.times, columnsOf(current.current, reader), kind, reader.gapSeconds);
      magnitude = drawn.magnitude;
      chart.setData(drawn.data);
    });
    return () => {
      stop();
      chart.destroy();
      cursorTime.value = undefined; // The next plot may have no point at that time.
    };
  }, [width, colours, series, reader, span]);
}

/** The panel's columns, shared between its plot, its legend and its table. */
function columnsOf(panel: Panel, reader: ColumnReader): Column[] {
  return panel.series.map(({ label, read }, i) => {
    return reader.once(`${panel.id} / ${i} ${label}`, () => read(reader)); // Labels may repeat.
  });
}

/** A one-sentence summary for screen readers, throttled so that it is not announced every second. */
function useSummary(panel: Panel, columns: readonly Column[]): string {
  const turn = Math.floor(nowMs.value / SUMMARY_EVERY_MS);
  return useMemo(() => summaryOf(panel, columns), [panel, turn, (columns[0]?.length ?? 0) > 1]);
}

function summaryOf(panel: Panel, columns: readonly Column[]): string {
  const parts = panel.series.map(({ label }, i) => {
    const values = (columns[i] ?? []).filter((value) => value !== null);
    if (values.length === 0) return `${label}: no data`;
    const low = formatValue(Math.min(...values), panel.unit);
    const high = formatValue(Math.max(...values), panel.unit);
    return `${label}: now ${formatValue(values.at(-1), panel.unit)}, between ${low} and ${high}`;
  });
  return `${panel.title}. ${parts.join('. ')}.`;
}
