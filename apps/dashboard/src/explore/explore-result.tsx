/** The result of the Explore page: its options, and a chart or a table. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { ChartCard } from '../chart/chart-card.tsx';
import { ChoiceField } from '../chart/choice-field.tsx';
import { linesOf } from '../chart/query-lines.ts';
import { formatInstant } from '../format/instant.ts';
import { formatTick, type Unit } from '../format/units.ts';
import { navigate, type ExploreRoute } from '../route.ts';
import { UNIT_TITLES } from './explore-params.ts';
import { allSeries, csvFileOf, download } from './result-file.ts';
import { ResultTable } from './result-table.tsx';
import { DRAWN_SERIES_MAX, LOADED_SERIES_MAX, type ExploreResults } from './run-queries.ts';

const STEPS_SECONDS = [1, 5, 15, 60, 300, 3_600];
const STEP_CHOICES = STEPS_SECONDS.map((step) => [String(step), formatTick(step, 'seconds')] as const);
const CHART_HEIGHT = { min: 240, share: 0.46 };

export interface ResultOptionsProps {
  readonly route: ExploreRoute;
  /** Undefined while there is no current result. */
  readonly results: ExploreResults | undefined;
}

export function ResultOptions({ route, results }: ResultOptionsProps): JSX.Element {
  return (
    <div class="toolbar result-options">
      <div class="segments" role="group" aria-label="View">
        {(['chart', 'table'] as const).map((view) => (
          <button
            key={view}
            type="button"
            aria-pressed={route.view === view}
            onClick={() => navigate({ ...route, view })}
          >
            {view === 'chart' ? 'Chart' : 'Table'}
          </button>
        ))}
      </div>
      <ChoiceField
        title="Unit"
        value={route.unit}
        choices={Object.entries(UNIT_TITLES)}
        onChoose={(unit) => navigate({ ...route, unit: unit as Unit })}
      />
      {route.view === 'chart' && (
        <ChoiceField
          title="Step"
          value={String(route.step ?? '')}
          choices={[['', 'Automatic'], ...STEP_CHOICES]}
          onChoose={(step) => navigate({ ...route, step: Number(step) || undefined })}
        />
      )}
      <button
        type="button"
        class="button download"
        disabled={results === undefined}
        onClick={() => results && download(csvFileOf(results.results, results.span.end))}
      >
        Download CSV
      </button>
    </div>
  );
}

export interface ExploreResultProps {
  readonly results: ExploreResults;
  readonly unit: Unit;
  readonly loading: boolean;
}

export function ExploreResult({ results, unit, loading }: ExploreResultProps): JSX.Element {
  const isChart = results.view === 'chart';
  const series = useMemo(() => allSeries(results.results), [results]);
  const lines = useMemo(() => linesOf(isChart ? results : undefined, DRAWN_SERIES_MAX), [results]);
  const truncated = results.results.some((result) => result.truncated);
  const count = `${truncated ? 'more than ' : ''}${series.length} series`;
  return (
    <>
      {(truncated || lines.truncated) && (
        <p class="note note-info query-note" role="status">
          {isChart && `The chart draws ${lines.series.length} of ${count}. `}
          {truncated && `The table and the CSV file hold the first ${LOADED_SERIES_MAX} series of a query. `}
          Narrow the selector, or aggregate with <code>sum by</code> or <code>topk</code>.
        </p>
      )}
      {isChart ? (
        <ChartCard
          shape={{
            id: 'result',
            title: 'Result',
            note: `${count}, step ${formatTick(results.steps.step, 'seconds')}`,
            unit,
            kind: 'lines',
            series: lines.series,
          }}
          points={lines.points}
          span={results.span}
          height={Math.max(
            CHART_HEIGHT.min,
            Math.round(Math.min(innerHeight, innerWidth) * CHART_HEIGHT.share),
          )}
          loading={loading}
          emptyText={series.length === 0 ? 'No series in this range.' : 'All values are NaN or infinite.'}
          queries={[]}
        />
      ) : (
        <>
          <p class="muted">
            {count} at {formatInstant(results.span.end)}
          </p>
          {series.length > 0 && <ResultTable series={series} unit={unit} />}
        </>
      )}
    </>
  );
}
