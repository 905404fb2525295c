/** The page that charts the PromQL expressions of its URL. */
import type { JSX } from 'preact';
import { QueryChart } from '../chart/query-chart.tsx';
import { RANGES, type ExploreRoute } from '../route.ts';

export function ExploreView({ route }: { readonly route: ExploreRoute }): JSX.Element {
  const queries = route.queries.map((expr) => ({ expr }));
  return (
    <main class="page">
      <h1>Explore</h1>
      <h2>{route.queries.join(', ')}</h2>
      <QueryChart
        id="result"
        title="Result"
        unit={route.unit}
        rangeSeconds={RANGES[route.range]}
        queries={queries}
      />
    </main>
  );
}
