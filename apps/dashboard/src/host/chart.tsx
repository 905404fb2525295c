/** A chart of reports that the page holds in a host window. */
import type { ComponentChildren, JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { isCutOff } from '@ringwatch/live-client';
import { ChartCard } from '../chart/chart-card.tsx';
import type { ChartPoints } from '../chart/chart-shape.ts';
import { pointsWithin } from '../chart/columns.ts';
import { formatValue } from '../format/units.ts';
import { live } from '../live/live-state.ts';
import type { TimeSpan } from '../route.ts';
import type { ColumnReader } from './column-reader.ts';
import type { Panel } from './panel.ts';
import type { EarlierReports } from './use-earlier-reports.ts';

export interface ChartProps {
  readonly panel: Panel;
  readonly reader: ColumnReader;
  readonly span: () => TimeSpan;
  readonly hosts: readonly string[];
  readonly earlier?: EarlierReports | undefined;
  /** True while more data is loading. */
  readonly loading?: boolean;
  /** The PromQL expressions for "Open in Explore". */
  readonly queries?: readonly string[];
  /** Shown below the legend. */
  readonly children?: ComponentChildren;
}

export function Chart(props: ChartProps): JSX.Element {
  const { panel, reader, span, hosts, earlier, loading = false, queries = [] } = props;
  const version = reader.window.changed.value;
  const compared = useMemo(
    () => earlier && pointsOf(panel, earlier.reader, earlier.seconds),
    [panel, earlier],
  );
  const points = useMemo(
    () => ({ ...pointsOf(panel, reader, 0), earlier: compared }),
    [panel, reader, version, compared],
  );
  const shown = span();
  // Without a connection nothing loads, and the banner explains that.
  const isLoading = loading && !isCutOff(live.state.value);
  return (
    <ChartCard
      shape={{ ...panel, hosts }}
      points={points}
      span={shown}
      loading={isLoading}
      headline={panel.headline && { word: panel.headline.word, column: panel.headline.read(reader) }}
      emptyText={isLoading ? 'Loading …' : emptyText(panel, points, shown)}
      queries={queries}
      isOutdated={live.state.value.phase === 'stale'}
    >
      {props.children}
    </ChartCard>
  );
}

function pointsOf({ series }: Panel, reader: ColumnReader, shiftSeconds: number): ChartPoints {
  const times = reader.times.map((time) => time + shiftSeconds);
  return { times, columns: series.map(({ read }) => read(reader)), gapSeconds: reader.gapSeconds };
}

/** Explains why a chart may be empty. Undefined if the connection banner explains it. */
function emptyText(panel: Panel, { times, gapSeconds }: ChartPoints, span: TimeSpan): string | undefined {
  if (isCutOff(live.state.value)) return undefined;
  const { first, after } = pointsWithin(times, span);
  return panel.rates && after > first
    ? `A rate needs a second report within ${formatValue(gapSeconds, 'seconds')}.`
    : 'No value in the time shown.';
}
