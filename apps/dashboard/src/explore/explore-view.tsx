/** The page for ad hoc PromQL queries. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { stepFor } from '@ringwatch/dashboards';
import { PausedBar } from '../chart/paused-bar.tsx';
import { QueryNotes } from '../chart/query-notes.tsx';
import { refreshMsFor, shownSpan } from '../chart/query-steps.ts';
import { RangeControls } from '../chart/range-controls.tsx';
import { RefusedTime } from '../chart/refused-time.tsx';
import { warningsOf } from '../chart/settled-queries.ts';
import { usePolled } from '../chart/use-polled.ts';
import { hasEnded } from '../live/server-clock.ts';
import { navigate, type ExploreRoute, type TimeSpan } from '../route.ts';
import { Examples } from './examples.tsx';
import { ExploreResult, ResultOptions } from './explore-result.tsx';
import { recordQueries } from './query-history.ts';
import { QueryList } from './query-list.tsx';
import { RejectedQuery, runQueries, type ExploreResults } from './run-queries.ts';

export function ExploreView({ route }: { readonly route: ExploreRoute }): JSX.Element {
  const { queries, view, frozen, range } = route;
  const [runs, setRuns] = useState(0);
  const span = (): TimeSpan => shownSpan(route);
  const step = route.step ?? stepFor(span().end - span().start);
  const polled = usePolled(
    JSON.stringify([queries, view, frozen ?? range, step, runs, route.compare]),
    async (signal) => (queries.length === 0 ? undefined : runQueries(route, span(), step, signal)),
    hasEnded(frozen) ? undefined : refreshMsFor(step),
  );
  const { value: results, problem, loading } = polled;
  // A rejected refresh leaves an outdated result, which QueryNotes explains.
  const rejected = problem instanceof RejectedQuery && results === undefined ? problem : undefined;
  const failures = loading ? [] : (results?.results.flatMap((result) => result.problem ?? []) ?? []);
  const marked = rejected ?? failures.find((failure) => failure instanceof RejectedQuery);
  const hasSucceeded = !loading && results !== undefined && failures.length === 0;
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
        <RangeControls range={range} />
      </div>
      <RefusedTime />
      <QueryList queries={queries} span={span()} rejected={marked} onRun={run} />
      {queries.length === 0 ? (
        <Examples route={route} />
      ) : (
        <>
          <h2 class="visually-hidden">Results</h2>
          <ResultOptions route={route} span={span()} results={loading ? undefined : results} />
          {!rejected && (
            <QueryNotes polled={polled} warnings={results ? otherWarnings(results, marked) : []} />
          )}
          {results && <ExploreResult results={results} route={route} loading={loading} />}
          {loading && !results && <p class="muted">Running the query …</p>}
        </>
      )}
      <PausedBar counts={false} />
    </main>
  );
}

/** Leaves out the error that the list of queries shows at its query. */
function otherWarnings({ results, earlier }: ExploreResults, marked: RejectedQuery | undefined): string[] {
  const unmarked = results.map((result) =>
    result.problem === marked ? { ...result, problem: undefined } : result,
  );
  return warningsOf(
    unmarked,
    earlier?.filter((_, index) => results[index]?.problem === undefined),
  );
}
