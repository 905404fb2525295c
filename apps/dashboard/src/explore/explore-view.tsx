/** The page for ad hoc PromQL queries. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { zoomOut } from '../chart/chart-time.ts';
import { PausedBar } from '../chart/paused-bar.tsx';
import { QueryNotes } from '../chart/query-notes.tsx';
import { lastSeconds, refreshMsFor, stepFor } from '../chart/query-steps.ts';
import { RangeControls } from '../chart/range-controls.tsx';
import { RefusedTime } from '../chart/refused-time.tsx';
import { usePolled } from '../chart/use-polled.ts';
import { navigate, RANGES, type ExploreRoute, type TimeSpan } from '../route.ts';
import { Examples } from './examples.tsx';
import { ExploreResult, ResultOptions } from './explore-result.tsx';
import { recordQueries } from './query-history.ts';
import { QueryList } from './query-list.tsx';
import { RejectedQuery, runQueries } from './run-queries.ts';

export function ExploreView({ route }: { readonly route: ExploreRoute }): JSX.Element {
  const { queries, view, frozen, range } = route;
  const [runs, setRuns] = useState(0);
  const span = (): TimeSpan => frozen ?? lastSeconds(RANGES[range]);
  const step = route.step ?? stepFor(span().end - span().start);
  const polled = usePolled(
    JSON.stringify([queries, view, frozen ?? range, step, runs]),
    async (signal) => (queries.length === 0 ? undefined : runQueries(route, span(), step, signal)),
    frozen ? undefined : refreshMsFor(step),
  );
  const { value: results, problem, loading } = polled;
  // A rejected refresh leaves an outdated result, which QueryNotes explains.
  const rejected = problem instanceof RejectedQuery && results === undefined ? problem : undefined;
  const hasSucceeded = !loading && results !== undefined;
  useEffect(() => {
    if (hasSucceeded) recordQueries(queries);
  }, [hasSucceeded, queries]);
  const run = (next: readonly string[]): void => {
    navigate({ ...route, queries: next });
    setRuns(runs + 1);
  };
  return (
    <main class="page" aria-busy={loading}>
      <div class="page-head range-head">
        <h1>Explore</h1>
        <RangeControls route={route} span={span}>
          <button type="button" class="button" onClick={() => zoomOut(span())}>
            Zoom out
          </button>
        </RangeControls>
      </div>
      <RefusedTime />
      <QueryList queries={queries} span={span()} rejected={rejected} onRun={run} />
      {queries.length === 0 ? (
        <Examples route={route} />
      ) : (
        <>
          <h2 class="visually-hidden">Results</h2>
          <ResultOptions route={route} span={span()} results={loading ? undefined : results} />
          {!rejected && (
            <QueryNotes
              polled={polled}
              warnings={results?.results.flatMap(({ warnings }) => warnings) ?? []}
            />
          )}
          {results && <ExploreResult results={results} route={route} loading={loading} />}
          {loading && !results && <p class="muted">Running the query …</p>}
        </>
      )}
      <PausedBar counts={false} />
    </main>
  );
}
