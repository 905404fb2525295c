/** Turns the results of a panel's queries into the view of its type. */
import {
  appearanceOf,
  framesOf,
  hasHistograms,
  interpolateText,
  mergeFrames,
  missingReadingOf,
  readingsOf,
  styleFrames,
  transformFrames,
  type Frame,
  type Panel,
  type Scope,
} from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useEffect, useMemo } from 'preact/hooks';
import { chartedHosts } from '../../alerts/charted-hosts.ts';
import { usePanelSubject } from '../../changes/panel-subject.ts';
import { isInfo, type Labels } from '../../chart/prometheus-api.ts';
import { seriesNames } from '../../chart/promql-text.ts';
import { QueryNotes } from '../../chart/query-notes.tsx';
import { queryTitles } from '../../chart/query-titles.ts';
import { warnOfCounts, withCounts } from '../../histograms/histogram-counts.ts';
import { HistogramHeatmap } from '../../histograms/histogram-heatmap.tsx';
import { lazyPart } from '../../shell/lazy-view.tsx';
import { useBoardNotices } from '../board-notices.tsx';
import { useBoard } from '../board-state.ts';
import { DashboardsPanel } from '../links/dashboard-links.tsx';
import { LinkScope } from '../links/links.tsx';
import { ErrorNote } from '../use-action.tsx';
import { Heatmap } from './heatmap.tsx';
import { toEarlierSeries, useComparison } from './panel-comparison.ts';
import {
  isChart,
  needsQueries,
  usePanelData,
  withPanelMacros,
  type PanelCache,
  type PanelData,
} from './panel-data.ts';
import { PanelTable } from './panel-table.tsx';
import { Pie } from './pie.tsx';
import { Readings } from './readings.tsx';
import { seriesOf, type ChartProps, type Series } from './series.ts';
import { TimeSeries } from './time-series.tsx';
import { Timeline } from './timeline.tsx';
import './panels.css';

export const Markdown = lazyPart(async () => (await import('./markdown.tsx')).Markdown);
const AlertList = lazyPart(async () => (await import('./alert-list.tsx')).AlertList);

const CHARTS: Partial<Record<Panel['type'], (props: ChartProps) => JSX.Element>> = {
  heatmap: Heatmap,
  timeline: Timeline,
};

/** The evaluator's notices that explain why a query of histograms has no result. */
const DROPPED_HISTOGRAM = /ignored histogram|incompatible sample types/;

export interface PanelBodyProps {
  readonly panel: Panel;
  readonly scope: Scope;
  readonly cache: PanelCache;
  /** Reports the measured scrape interval, on which a title with `$__rate_interval` depends. */
  onMeasure?(seconds: number | undefined): void;
}

export function PanelBody(props: PanelBodyProps): JSX.Element {
  const { panel, scope } = props;
  const { time } = useBoard();
  if (needsQueries(panel) && panel.unsupported === undefined) return <DataPanel {...props} />;
  return (
    <div class="panel-body scrolls" tabIndex={0}>
      <QuerylessPanel {...props} scope={withPanelMacros(panel, scope, time)} />
    </div>
  );
}

function QuerylessPanel({ panel, scope }: PanelBodyProps): JSX.Element {
  const { type, text = '', unsupported } = panel;
  if (unsupported !== undefined) return <p class="panel-empty">Not imported: {unsupported}.</p>;
  if (type === 'alerts') return <AlertList panel={panel} scope={scope} />;
  if (type === 'dashboards') return <DashboardsPanel panel={panel} scope={scope} />;
  return <Markdown text={text} scope={scope} />;
}

function DataPanel({ panel, scope, cache, onMeasure }: PanelBodyProps): JSX.Element {
  const { time } = useBoard();
  const polled = usePanelData(panel, scope, cache);
  const { value: data, loading, problem } = polled;
  const comparison = useComparison(panel, scope, cache);
  const view = useMemo(() => {
    try {
      const extended = withPanelMacros(panel, scope, time, cache.scrapeInterval);
      return (
        data && (
          <LinkScope.Provider value={extended}>
            {viewOf(panel, extended, data, comparison.data)}
          </LinkScope.Provider>
        )
      );
    } catch (error) {
      return <ErrorNote error={error} />;
    }
  }, [panel, scope, data, comparison.data]);
  useEffect(() => onMeasure?.(cache.scrapeInterval), [data]);
  useBoardNotices(data?.warnings);
  const onPress = usePanelSubject(data);
  const warnings = [...(data?.warnings ?? []), ...comparison.warnings].filter(isShownInPanel);
  if (data !== undefined) warnings.push(...histogramWarnings(panel, data));
  return (
    <div class="panel-body" aria-busy={loading} onPointerDown={onPress}>
      {view ?? (loading && <p class="panel-empty">Loading …</p>)}
      {(problem || warnings.length > 0) && (
        <div class="panel-notes" tabIndex={0}>
          <QueryNotes polled={polled} warnings={warnings} />
        </div>
      )}
    </div>
  );
}

function isShownInPanel(warning: string): boolean {
  return !isInfo(warning) || DROPPED_HISTOGRAM.test(warning);
}

function histogramWarnings({ type, transforms }: Panel, { results }: PanelData): string[] {
  if (type !== 'heatmap') return warnOfCounts(results);
  const all = results.flatMap(({ series }) => series);
  if (!all.some(hasHistograms)) return [];
  const warnings: string[] = [];
  // A service that sends both forms of a histogram would count twice.
  if (all.some(({ values }) => values.length > 0))
    warnings.push('the heatmap shows the native histograms of the result, and leaves out its floats');
  if (transforms?.length) warnings.push('transformations do not apply to a heatmap of native histograms');
  return warnings;
}

/** Series are named as in Explore, unless the panel may refer to their full names. */
function shortNamesOf(
  { overrides, transforms, fields }: Panel,
  { results }: PanelData,
): Map<Labels, string | undefined> | undefined {
  if (overrides || transforms || fields) return undefined;
  const titles = queryTitles(results.map(({ query }) => query.expr));
  const unnamed = results.flatMap(({ query, series }, at) =>
    query.legend || query.format ? [] : series.map(({ metric }) => ({ metric, title: titles[at] })),
  );
  const names = seriesNames(unnamed.map(({ metric }) => metric));
  const nameOf = ({ metric, title }: (typeof unnamed)[number], at: number): string | undefined =>
    Object.keys(metric).length === 0 ? title : names[at];
  return new Map(unnamed.map((each, at) => [each.metric, nameOf(each, at)]));
}

function buildFrames(panel: Panel, scope: Scope, data: PanelData): readonly Frame[] {
  const results = data.results.map(({ query, series }) => ({ query, series: series.map(withCounts) }));
  const transformed = transformFrames(framesOf(results, scope, shortNamesOf(panel, data)), panel.transforms);
  const needsMerge = panel.type === 'table' && transformed.length > 1;
  return needsMerge ? [mergeFrames(transformed)] : transformed;
}

function buildSeries(panel: Panel, scope: Scope, data: PanelData): Series[] {
  const frames = styleFrames(buildFrames(panel, scope, data), panel, scope);
  return seriesOf(frames, data.steps).map((series) => {
    const axisLabel = series.style.axisLabel && interpolateText(series.style.axisLabel, scope);
    return { ...series, style: { ...series.style, axisLabel } };
  });
}

function viewOf(panel: Panel, scope: Scope, data: PanelData, compared: PanelData | undefined): JSX.Element {
  const empty = (
    <p class="panel-empty">{appearanceOf(null, panel.style ?? {}, { min: 0, max: 0 }).text ?? 'No data'}</p>
  );
  const histograms = data.results.flatMap(({ series }) => series.filter(hasHistograms));
  if (panel.type === 'heatmap' && histograms.length > 0)
    return (
      <HistogramHeatmap series={histograms} steps={data.steps} span={data.span} style={panel.style ?? {}} />
    );
  if (isChart(panel)) {
    const series = buildSeries(panel, scope, data);
    const Chart = CHARTS[panel.type] ?? TimeSeries;
    const earlier = compared && toEarlierSeries(buildSeries(panel, scope, compared), compared.steps);
    const hosts = chartedHosts(
      series.map(({ labels = {} }) => labels),
      data.results.map(({ query }) => query.expr),
    );
    return series.length === 0 ? (
      empty
    ) : (
      <Chart
        panel={panel}
        series={series}
        span={data.span}
        steps={data.steps}
        earlier={earlier}
        hosts={hosts}
      />
    );
  }
  const sources = buildFrames(panel, scope, data);
  const frames = styleFrames(sources, panel, scope);
  if (panel.type === 'table')
    return frames[0]?.[0]?.values.length ? (
      <PanelTable panel={panel} frame={frames[0]} source={sources[0] ?? []} />
    ) : (
      empty
    );
  const readings = readingsOf(frames, panel, Math.floor(data.latest) * 1_000);
  if (readings.length === 0) {
    const missing = missingReadingOf(panel);
    return missing ? <Readings panel={{ ...panel, show: 'value' }} readings={[missing]} /> : empty;
  }
  return panel.type === 'pie' ? <Pie readings={readings} /> : <Readings panel={panel} readings={readings} />;
}
