/** The result of the Explore page: its options, and a chart or a table. */
import { hasHistograms } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { ChartCard } from '../chart/chart-card.tsx';
import { axisFromZero } from '../chart/chart-shape.ts';
import { ChoiceField } from '../chart/choice-field.tsx';
import { linesOf } from '../chart/query-lines.ts';
import { queryTitles } from '../chart/query-titles.ts';
import { formatInstant } from '../format/instant.ts';
import { formatTick, type Unit } from '../format/units.ts';
import { navigate, type ExploreRoute, type TimeSpan } from '../route.ts';
import { AlertForm } from '../rules/alert-form.tsx';
import { DialogButton } from '../shell/dialog-button.tsx';
import { lazyPart } from '../shell/lazy-view.tsx';
import { UNIT_TITLES } from './explore-params.ts';
import { allSeries, csvFileOf, download } from './result-file.ts';
import { ResultTable } from './result-table.tsx';
import { DRAWN_SERIES_MAX, LOADED_SERIES_MAX, type ExploreResults } from './run-queries.ts';

const STEPS_SECONDS = [1, 5, 15, 60, 300, 3_600];
const STEP_CHOICES = STEPS_SECONDS.map((step) => [String(step), formatTick(step, 'seconds')] as const);
const CHART_HEIGHT = { min: 240, share: 0.46 };

const AddToDashboard = lazyPart(
  async () => (await import('../dashboards/editing/add-to-dashboard.tsx')).AddToDashboard,
);

const ResultHeatmaps = lazyPart(async () => (await import('./result-heatmap.tsx')).ResultHeatmaps);

export interface ResultOptionsProps {
  readonly route: ExploreRoute;
  readonly span: TimeSpan;
  /** Undefined while there is no current result. */
  readonly results: ExploreResults | undefined;
}

export function ResultOptions({ route, span, results }: ResultOptionsProps): JSX.Element {
  // A rule cannot contain macros.
  const expanded = results?.queries.map(({ expr }) => expr);
  const series = allSeries(results?.results ?? []);
  const isHeatmap = series.length > 0 && series.every(hasHistograms);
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
      {route.view === 'chart' && (
        <ChoiceField
          title="Axis"
          value={route.isFromZero ? 'zero' : 'fitted'}
          choices={Object.entries({ fitted: 'Fit the data', zero: 'From zero' })}
          onChoose={(axis) => navigate({ ...route, isFromZero: axis === 'zero' })}
        />
      )}
      <div class="result-actions">
        <DialogButton title="Add to dashboard">
          {() => <AddToDashboard route={route} isHeatmap={isHeatmap} />}
        </DialogButton>
        <DialogButton title="Create alert">
          {(close) => (
            <AlertForm queries={expanded ?? route.queries} unit={route.unit} span={span} close={close} />
          )}
        </DialogButton>
        <button
          type="button"
          class="button"
          disabled={results === undefined}
          onClick={() => results && download(csvFileOf(results.results, results.span.end))}
        >
          Download CSV
        </button>
      </div>
    </div>
  );
}

function withTitles(results: ExploreResults): ExploreResults {
  const titles = queryTitles(results.queries.map(({ expr }) => expr));
  return { ...results, queries: results.queries.map((query, at) => ({ ...query, title: titles[at] })) };
}

export interface ExploreResultProps {
  readonly results: ExploreResults;
  readonly route: ExploreRoute;
  readonly loading: boolean;
}

export function ExploreResult({ results, route, loading }: ExploreResultProps): JSX.Element {
  const { drawsAll } = route;
  const linesMax = drawsAll ? Infinity : DRAWN_SERIES_MAX;
  const isChart = results.view === 'chart';
  const series = useMemo(() => allSeries(results.results), [results]);
  const lines = useMemo(
    () => linesOf(isChart ? withTitles(results) : undefined, linesMax),
    [results, linesMax],
  );
  const showsCounts = isChart && series.some(hasHistograms);
  // The chosen unit is that of the observations, not of their number.
  const unit = showsCounts && series.every(hasHistograms) ? 'number' : route.unit;
  const fullHeight = Math.round(Math.min(innerHeight, innerWidth) * CHART_HEIGHT.share);
  const truncated = results.results.some((result) => result.truncated);
  const count = `${truncated ? 'more than ' : ''}${series.length} series`;
  return (
    <>
      {isChart && series.length > DRAWN_SERIES_MAX && (
        <p class="note note-info series-note">
          <span role="status">
            The chart draws {lines.truncated ? `the highest ${lines.series.length} of` : 'all'} {count}.
          </span>
          <button type="button" class="button" onClick={() => navigate({ ...route, drawsAll: !drawsAll })}>
            {drawsAll ? `Draw the highest ${DRAWN_SERIES_MAX}` : `Draw ${truncated ? series.length : 'all'}`}
          </button>
        </p>
      )}
      {truncated && (
        <p class="note note-info query-note" role="status">
          The page and the CSV file hold {LOADED_SERIES_MAX} series of a query. Narrow the selector, or
          aggregate with <code>sum by</code> or <code>topk</code>.
        </p>
      )}
      {showsCounts && <ResultHeatmaps results={results} unit={route.unit} />}
      {isChart ? (
        <ChartCard
          shape={{
            id: 'result',
            title: showsCounts ? 'Result, with each histogram as its count' : 'Result',
            note: `${count}, step ${formatTick(results.steps.step, 'seconds')}`,
            unit,
            kind: 'lines',
            series: lines.series,
            hosts: lines.hosts,
            ...(route.isFromZero && { axes: [axisFromZero(unit)] }),
          }}
          points={lines.points}
          span={results.span}
          height={showsCounts ? CHART_HEIGHT.min : Math.max(CHART_HEIGHT.min, fullHeight)}
          loading={loading}
          emptyText={series.length === 0 ? 'No series in this range.' : 'All values are NaN or infinite.'}
          queries={[]}
          subjectQueries={results.queries.map(({ expr }) => expr)}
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
