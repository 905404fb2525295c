import { hasHistograms } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { UNIT_IDS } from '../dashboards/panel-units.ts';
import type { Unit } from '../format/units.ts';
import { HistogramHeatmap } from '../histograms/histogram-heatmap.tsx';
import { queryName, type ExploreResults } from './run-queries.ts';

interface ResultHeatmapsProps {
  readonly results: ExploreResults;
  readonly unit: Unit;
}

/** One heatmap for each query that returned native histograms. */
export function ResultHeatmaps({ results, unit }: ResultHeatmapsProps): JSX.Element {
  const style = useMemo(() => ({ unit: UNIT_IDS[unit] }), [unit]);
  return (
    <>
      {results.results.map(({ series }, at) => {
        const count = series.filter(hasHistograms).length;
        if (count === 0) return null;
        const title = results.results.length > 1 ? `Histograms of query ${queryName(at)}` : 'Histograms';
        return (
          <section key={at} class="card chart result-heatmap" aria-label={title}>
            <header>
              <h3>{title}</h3>
              <span class="muted">{count === 1 ? '1 series' : `sum of ${count} series`}</span>
            </header>
            <HistogramHeatmap series={series} steps={results.steps} span={results.span} style={style} />
          </section>
        );
      })}
    </>
  );
}
