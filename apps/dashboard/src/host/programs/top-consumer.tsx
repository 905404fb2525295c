import type { JSX } from 'preact';
import { shownPoint } from '../../chart/shown-point.ts';
import { formatValue } from '../../format/units.ts';
import { shownName } from '../../shell/shown-name.ts';
import { TopicLink } from '../linked-chart.tsx';
import { findTopRow, readRows, type Resource } from './program-rows.ts';
import type { ProgramTableProps } from './program-table.tsx';
import { RESOURCE_UNITS } from './resources.ts';

const WORDS: Readonly<Record<Resource, string>> = {
  cpu: 'Most CPU',
  memory: 'Most memory',
  read: 'Most reads',
  written: 'Most writes',
};

/** Names the largest consumer below a chart, from where the table is usually out of view. */
export function TopConsumer(props: ProgramTableProps & { readonly resource: Resource }): JSX.Element {
  const { route, series, reader, span, resource } = props;
  const row = findTopRow(readRows(series, reader.window, shownPoint(reader, span)), resource);
  return (
    <p class="top-consumer">
      <span class="muted">{WORDS[resource]}:</span>{' '}
      <TopicLink to={{ ...route, chart: 'programs', sort: resource }}>
        {row === undefined ? 'none reported' : <bdi>{shownName(row.name)}</bdi>}
      </TopicLink>{' '}
      {row && <b>{formatValue(row[resource], RESOURCE_UNITS[resource])}</b>}
      {row && resource === 'cpu' && <span class="muted"> of a core</span>}
    </p>
  );
}
