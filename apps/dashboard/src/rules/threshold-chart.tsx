/** Charts the values of a rule's query, with a line at the threshold. A new threshold needs no request. */
import { hasHistograms, stepFor } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { ChartCard } from '../chart/chart-card.tsx';
import { queryRange, type QueryResult, type Steps } from '../chart/prometheus-api.ts';
import { seriesNames } from '../chart/promql-text.ts';
import { QueryNotes } from '../chart/query-notes.tsx';
import { columnOf, stepsWithin, timesOf } from '../chart/query-steps.ts';
import type { Column } from '../chart/columns.ts';
import { usePolled } from '../chart/use-polled.ts';
import { formatTick } from '../format/units.ts';
import type { TimeSpan } from '../route.ts';
import type { AlertDraft } from './alert-draft.ts';
import { DEBOUNCE_MS } from './alert-preview.tsx';
import { describeChoice } from './measure-rule.ts';
import { readThreshold } from './threshold.ts';

/** A query with more series is charted as one line of its extreme values. */
const LOADED_SERIES_MAX = 100;
const LINES_MAX = 5;
const HEIGHT = 150;
/** The palette's red, which is drawn dashed. */
const THRESHOLD_COLOUR = 9;

interface Line {
  readonly label: string;
  readonly column: Column;
}

interface Lines {
  readonly times: readonly number[];
  readonly lines: readonly Line[];
  readonly note?: string | undefined;
  readonly warnings?: readonly string[];
  readonly emptyText?: string;
}

const HISTOGRAMS_WARNING =
  'the chart leaves out native histograms, because a threshold applies only to numbers';
const NO_LINES: Lines = { times: [], lines: [] };

export interface ThresholdChartProps {
  readonly draft: AlertDraft;
  readonly span: TimeSpan;
}

export function ThresholdChart({ draft, span }: ThresholdChartProps): JSX.Element | null {
  const { query, operator, choice } = draft;
  const { unit = 'number', value } = readThreshold(draft);
  const limit = operator === '' ? undefined : value;
  const isLow = operator.startsWith('<');
  const polled = usePolled(
    JSON.stringify([query, isLow, span]),
    (signal) => loadLines(query, isLow, span, signal),
    undefined,
  );
  const {
    times,
    lines,
    note,
    warnings = [],
    emptyText = 'No value in the time shown.',
  } = polled.value ?? NO_LINES;
  const points = useMemo(() => {
    const limits = limit === undefined ? [] : [times.map(() => limit)];
    return { times, columns: [...lines.map(({ column }) => column), ...limits], gapSeconds: Infinity };
  }, [polled.value, limit]);
  // The preview reports a query's error.
  if (query.trim() === '' || polled.problem?.status === 400) return null;
  const title = choice === undefined ? 'Values of the query' : describeChoice(choice);
  const series = lines.map(({ label }, colour) => ({ label, colour }));
  if (limit !== undefined) series.push({ label: 'threshold', colour: THRESHOLD_COLOUR });
  const summary = limit === undefined ? title : `${title}, with a line at ${formatTick(limit, unit)}`;
  return (
    // A selection would zoom the page behind the dialog.
    <div
      class="threshold-chart"
      onMouseDownCapture={stopEvent}
      onDblClickCapture={stopEvent}
      onPointerMoveCapture={stopEvent}
      onPointerUpCapture={stopEvent}
    >
      <ChartCard
        shape={{ id: 'rule-form', title, note, unit, kind: 'lines', series, summary }}
        points={points}
        span={span}
        height={HEIGHT}
        loading={polled.loading}
        emptyText={polled.loading ? 'Loading …' : (polled.problem?.detail ?? emptyText)}
        queries={[]}
      >
        <QueryNotes polled={{ ...polled, problem: undefined }} warnings={warnings} />
      </ChartCard>
    </div>
  );
}

function stopEvent(event: Event): void {
  event.stopPropagation();
}

/** Returns the lines that come closest to firing. */
async function loadLines(query: string, isLow: boolean, span: TimeSpan, signal: AbortSignal): Promise<Lines> {
  if (query.trim() === '') return NO_LINES;
  await new Promise((resolve) => setTimeout(resolve, DEBOUNCE_MS));
  const steps = stepsWithin(span, stepFor(span.end - span.start));
  const times = timesOf(steps);
  const word = isLow ? 'lowest' : 'highest';
  const result = await queryRange(query, steps, LOADED_SERIES_MAX, signal);
  const warnings = [...result.warnings, ...(result.series.some(hasHistograms) ? [HISTOGRAMS_WARNING] : [])];
  if (result.series.length > 0 && result.series.every(({ values }) => values.length === 0))
    return { ...NO_LINES, warnings: result.warnings, emptyText: 'The query returns only native histograms.' };
  if (result.truncated) {
    // The line break ends a comment.
    const extreme = await queryRange(`${isLow ? 'min' : 'max'}(${query}\n)`, steps, 1, signal);
    const lines = toLines(extreme, steps).map(({ column }) => ({ label: word, column }));
    return { times, lines, warnings, note: `${word} of over ${LOADED_SERIES_MAX} series` };
  }
  const sign = isLow ? -1 : 1;
  const peakOf = ({ column }: Line): number =>
    column.reduce<number>(
      (peak, each) => (each === null ? peak : Math.max(peak, sign * each)),
      -Number.MAX_VALUE,
    );
  const all = toLines(result, steps).toSorted((a, b) => peakOf(b) - peakOf(a));
  if (all.length === 0) return { ...NO_LINES, warnings };
  const note = all.length > LINES_MAX ? `${word} ${LINES_MAX} of ${all.length} series` : undefined;
  return { times, lines: all.slice(0, LINES_MAX), note, warnings };
}

function toLines(result: QueryResult, steps: Steps): Line[] {
  const series = result.series.filter(({ values }) => values.length > 0);
  const names = seriesNames(series.map(({ metric }) => metric));
  return series.map(({ values }, at) => ({ label: names[at] || 'value', column: columnOf(values, steps) }));
}
