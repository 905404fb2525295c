/** Turns the results of a panel's queries into the view of its type. */
import {
  appearanceOf,
  framesOf,
  mergeFrames,
  readingsOf,
  styleFrames,
  transformFrames,
  type Panel,
  type Scope,
  type StyledFrame,
} from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { chartedHosts } from '../../alerts/charted-hosts.ts';
import { isInfo, type Labels } from '../../chart/prometheus-api.ts';
import { seriesNames } from '../../chart/promql-text.ts';
import { QueryNotes } from '../../chart/query-notes.tsx';
import { lazyPart } from '../../shell/lazy-view.tsx';
import { useBoardNotices } from '../board-notices.tsx';
import { ErrorNote } from '../use-action.tsx';
import { Heatmap } from './heatmap.tsx';
import { toEarlierSeries, useComparison } from './panel-comparison.ts';
import { isChart, usePanelData, type PanelCache, type PanelData } from './panel-data.ts';
import { PanelTable } from './panel-table.tsx';
import { Pie } from './pie.tsx';
import { Readings } from './readings.tsx';
import { seriesOf } from './series.ts';
import { TimeSeries } from './time-series.tsx';
import './panels.css';

export const Markdown = lazyPart(async () => (await import('./markdown.tsx')).Markdown);

export interface PanelBodyProps {
  readonly panel: Panel;
  readonly scope: Scope;
  readonly cache: PanelCache;
}

export function PanelBody(props: PanelBodyProps): JSX.Element {
  const { type, text = '', unsupported } = props.panel;
  if (type !== 'text' && unsupported === undefined) return <DataPanel {...props} />;
  return (
    <div class="panel-body scrolls" tabIndex={0}>
      {unsupported === undefined ? (
        <Markdown text={text} scope={props.scope} />
      ) : (
        <p class="panel-empty">Not imported: {unsupported}.</p>
      )}
    </div>
  );
}

function DataPanel({ panel, scope, cache }: PanelBodyProps): JSX.Element {
  const polled = usePanelData(panel, scope, cache);
  const { value: data, loading, problem } = polled;
  const comparison = useComparison(panel, scope, cache);
  const view = useMemo(() => {
    try {
      return data && viewOf(panel, scope, data, comparison.data);
    } catch (error) {
      return <ErrorNote error={error} />;
    }
  }, [panel, scope, data, comparison.data]);
  useBoardNotices(data?.warnings);
  const warnings = [...(data?.warnings ?? []), ...comparison.warnings].filter((warning) => !isInfo(warning));
  return (
    <div class="panel-body" aria-busy={loading}>
      {view ?? (loading && <p class="panel-empty">Loading …</p>)}
      {(problem || warnings.length > 0) && (
        <div class="panel-notes" tabIndex={0}>
          <QueryNotes polled={polled} warnings={warnings} />
        </div>
      )}
    </div>
  );
}

/** Series are named as in Explore, unless the panel may refer to their full names. */
function shortNamesOf(
  { overrides, transforms, fields }: Panel,
  { results }: PanelData,
): Map<Labels, string | undefined> | undefined {
  if (overrides || transforms || fields) return undefined;
  const unnamed = results.filter(({ query }) => !query.legend && !query.format);
  const all = unnamed.flatMap(({ series }) => series.map(({ metric }) => metric));
  const names = seriesNames(all);
  return new Map(all.map((labels, at) => [labels, names[at]]));
}

function styledFramesOf(panel: Panel, scope: Scope, data: PanelData): readonly StyledFrame[] {
  const transformed = transformFrames(
    framesOf(data.results, scope, shortNamesOf(panel, data)),
    panel.transforms,
  );
  const needsMerge = panel.type === 'table' && transformed.length > 1;
  return styleFrames(needsMerge ? [mergeFrames(transformed)] : transformed, panel, scope);
}

function viewOf(panel: Panel, scope: Scope, data: PanelData, compared: PanelData | undefined): JSX.Element {
  const frames = styledFramesOf(panel, scope, data);
  const empty = (
    <p class="panel-empty">{appearanceOf(null, panel.style ?? {}, { min: 0, max: 0 }).text ?? 'No data'}</p>
  );
  if (panel.type === 'table')
    return frames[0]?.[0]?.values.length ? <PanelTable panel={panel} frame={frames[0]} /> : empty;
  if (isChart(panel)) {
    const series = seriesOf(frames, data.steps);
    const Chart = panel.type === 'heatmap' ? Heatmap : TimeSeries;
    const earlier =
      compared &&
      toEarlierSeries(seriesOf(styledFramesOf(panel, scope, compared), compared.steps), compared.steps);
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
  const readings = readingsOf(frames, panel);
  if (readings.length === 0) return empty;
  return panel.type === 'pie' ? <Pie readings={readings} /> : <Readings panel={panel} readings={readings} />;
}
