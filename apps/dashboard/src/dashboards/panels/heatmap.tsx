/** The heatmap of classic histograms has one row per bucket. The panel's unit is that of the bounds. */
import type { JSX } from 'preact';
import type { Column } from '../../chart/columns.ts';
import { timesOf } from '../../chart/query-steps.ts';
import { shownText } from '../../shell/shown-name.ts';
import { formatNumber } from './cell-format.ts';
import { HeatmapPlot, type HeatmapLayout } from './heatmap-plot.tsx';
import { rowAxis } from './row-chart.ts';
import type { ChartProps } from './series.ts';

export function Heatmap(props: ChartProps): JSX.Element {
  const { span, steps } = props;
  const rows = bucketsOf(props);
  const layout: HeatmapLayout = {
    subject: `${rows.length} buckets`,
    axis: rowAxis(rows.map(({ name }) => name)),
    columns: timesOf(steps).map((_, step) =>
      rows.map(({ column }, row) => ({ extent: [row, row + 1], count: column[step] ?? 0 })),
    ),
    gapPixels: 1,
    linesAt: (step) =>
      rows.map(({ name, column }) => ({ name, count: column[step] ?? 0 })).filter(({ count }) => count !== 0),
  };
  return <HeatmapPlot layout={layout} steps={steps} span={span} />;
}

/** Adds up the buckets that several histograms have in common. */
function bucketsOf({ panel, series, steps }: ChartProps): { name: string; column: Column }[] {
  const times = timesOf(steps);
  const buckets = [...Map.groupBy(series, ({ labels, name }) => labels?.['le'] ?? name)].map(
    ([key, members]) => {
      const bound = Number(key.replace(/Inf$/, 'Infinity'));
      const name = Number.isNaN(bound) ? shownText(key) : formatNumber(bound, panel.style ?? {});
      const column = times.map((_, at) => members.reduce((sum, member) => sum + (member.column[at] ?? 0), 0));
      return { name, bound, column };
    },
  );
  return buckets.sort((a, b) => a.bound - b.bound || 0);
}
