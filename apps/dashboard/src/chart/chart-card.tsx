/** A chart for any data source: title, plot or table, a legend with the values at the cursor, and actions. */
import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { useAlertPeriods } from '../alerts/alert-periods.ts';
import { useChartSubject } from '../changes/chart-subjects.ts';
import { formatTimeAmong } from '../format/instant.ts';
import { digitsAmong, formatValue } from '../format/units.ts';
import { nowMs } from '../live/live-state.ts';
import { route } from '../route.ts';
import { shownName } from '../shell/shown-name.ts';
import { WrappedName } from '../shell/wrapped-name.tsx';
import { ChartActions } from './chart-actions.tsx';
import { ChartAlerts } from './chart-alerts.tsx';
import { ChartTable } from './chart-table.tsx';
import { enlarge, keepTime, keptTime } from './chart-time.ts';
import { ComparisonNote } from './comparison-note.tsx';
import { pointAt, pointsWithin, type Column } from './columns.ts';
import { Legend } from './legend.tsx';
import { Plot, type PlotProps } from './plot.tsx';
import { Progress } from './progress.tsx';
import { selectedTime, shownPoint } from './shown-point.ts';
import { topicAttributes } from './topic-attributes.ts';

/** The fraction of the window's height that an enlarged plot fills. */
const ENLARGED_SHARE = 0.62;

export interface ChartCardProps extends PlotProps {
  /** True while data is loading. */
  readonly loading: boolean;
  /** True if the range ends with the last data of a silent source, and not with the present. */
  readonly isOutdated?: boolean;
  /** One number for the whole chart, beside its title. */
  readonly headline?: { readonly word: string; readonly column: Column } | undefined;
  /** The text over a plot that has no value in the range. */
  readonly emptyText: string | undefined;
  /** The PromQL expressions for "Open in Explore". Without any, the link is absent. */
  readonly queries: readonly string[];
  /** The expressions for "What changed?". The default is `queries`. */
  readonly subjectQueries?: readonly string[];
  /** Warnings and errors, below the legend. */
  readonly children?: ComponentChildren;
}

export function ChartCard(props: ChartCardProps): JSX.Element {
  const alerts = useAlertPeriods(props.shape.hosts, props.span);
  return (
    <>
      <ChartSection {...props} alerts={alerts} enlarged={false} />
      {route.value.enlarged === props.shape.id && <EnlargedChart {...props} alerts={alerts} />}
    </>
  );
}

function EnlargedChart(props: ChartCardProps): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const element = dialog.current;
    element?.showModal();
    return () => element?.close(); // Returns the focus to the button that opened the dialog.
  }, []);
  const onCancel = (): void => enlarge(undefined);
  return (
    <dialog
      ref={dialog}
      class="card enlarged"
      aria-label={`${props.shape.title}, enlarged`}
      onCancel={onCancel}
    >
      <ChartSection {...props} height={Math.round(innerHeight * ENLARGED_SHARE)} enlarged />
    </dialog>
  );
}

function ChartSection(props: ChartCardProps & { readonly enlarged: boolean }): JSX.Element {
  const { shape, points, span, headline, emptyText, enlarged, alerts } = props;
  const { times, columns, earlier } = points;
  const onPress = useChartSubject({
    hosts: shape.hosts ?? [],
    queries: props.subjectQueries ?? props.queries,
  });
  const asTable = route.value.tables.includes(shape.id);
  const shown = pointsWithin(times, span);
  const at = shownPoint(points, span);
  const time = selectedTime(span) ?? (props.isOutdated ? times[at] : undefined);
  const earlierAt = earlier ? pointAt(earlier.times, times[at] ?? span.end, earlier.gapSeconds) : -1;
  const digits = useMemo(() => digitsAmong(columns), [columns]);
  const isEmpty = columns.every((column) => column.slice(shown.first, shown.after).every((v) => v === null));
  return (
    <section
      class={enlarged ? 'chart' : 'card chart'}
      aria-label={shape.label ?? shape.title}
      aria-busy={props.loading}
      onPointerDown={onPress}
      {...topicAttributes(enlarged ? undefined : shape.topic)}
    >
      <header>
        <h3 title={shownName(shape.title)}>
          <WrappedName name={shape.title} />
        </h3>
        {headline && (
          <span>
            <b>{formatValue(headline.column[at], shape.unit)}</b> {headline.word}
          </span>
        )}
        {shape.note && <span class="muted">{shape.note}</span>}
        {props.loading && <Progress />}
        {time !== undefined && <LegendTime time={time} from={span.start} />}
        <ChartActions shape={shape} span={span} queries={props.queries} enlarged={enlarged} />
      </header>
      <div class="plot-frame" hidden={asTable}>
        <Plot shape={shape} points={points} span={span} alerts={alerts} height={props.height} />
        {isEmpty && emptyText && (
          <p class="plot-note">
            <span>{emptyText}</span>
          </p>
        )}
      </div>
      {asTable && <ChartTable shape={shape} times={times} columns={columns} shown={shown} digits={digits} />}
      <Legend
        shape={shape}
        values={columns.map((column) => column[at])}
        earlier={earlier?.columns.map((column) => column[earlierAt])}
        digits={digits}
      />
      <ComparisonNote earlier={earlier} />
      <ChartAlerts periods={alerts ?? []} span={span} namesHosts={shape.hosts?.length !== 1} />
      {props.children}
    </section>
  );
}

/** The instant that the legend shows, unless it is the end of the range. A kept time can be released. */
function LegendTime({ time, from }: { readonly time: number; readonly from: number }): JSX.Element {
  const text = formatTimeAmong(time, from, nowMs.value / 1000);
  if (time !== keptTime.value) return <time class="cursor-time">{text}</time>;
  return (
    <button
      type="button"
      class="cursor-time kept-time"
      aria-label={`${text}: show the latest values`}
      title="Show the latest values"
      onClick={() => keepTime(undefined)}
    >
      <time>{text}</time> ×
    </button>
  );
}
