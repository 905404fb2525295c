/** The row of a job that scrapes node exporter: its machines, with the measures of the fleet. */
import { MEASURE_BY_ID, MEASURES, sourceExpr, withHostId, type Measure } from '@ringwatch/host-measures';
import type { Row, Style } from '../schema.ts';
import { chart, placeLines, table, type Column, type UnplacedPanel } from './job-panels.ts';

const HEIGHT = { table: 6, chart: 7 };
const UNITS: Readonly<Record<Measure['unit'], string>> = {
  percent: 'percentunit',
  number: 'short',
  'bytes-per-second': 'binBps',
  seconds: 's',
};
/** The default thresholds of the fleet's map. */
const UTILIZATION: Style = {
  cell: 'colour',
  thresholds: [{ colour: 'green' }, { from: 0.75, colour: 'orange' }, { from: 0.9, colour: 'red' }],
};
const HOST_LINK: Style = { links: [{ title: 'Host', url: '/hosts/?id=${__value.raw}', keepTime: true }] };

export function hasMachines(metrics: ReadonlySet<string>): boolean {
  return [MEASURE_BY_ID.cpu, MEASURE_BY_ID.load].some(({ exporter }) => metrics.has(exporter.names[0]));
}

/** @param matchers select the job's series. @param window the range of a rate. */
export function machinesRow(metrics: ReadonlySet<string>, matchers: readonly string[], window: string): Row {
  const exprOf = (measure: Measure): string =>
    `max by (instance) (${withHostId(sourceExpr(measure, 'exporter', matchers, { window }))})`;
  const measures = MEASURES.filter(({ exporter }) => metrics.has(exporter.names[0]));
  const columns = measures.map((measure): Column => ({
    title: measure.title,
    expr: exprOf(measure),
    unit: UNITS[measure.unit],
    ...(measure.unit === 'percent' && { style: UTILIZATION }),
  }));
  const plain = table('Latest values', ['instance'], columns, {
    field: columns[0]?.title ?? '',
    descending: true,
  });
  const overrides = [...(plain.overrides ?? []), { match: { names: ['Instance'] }, style: HOST_LINK }];
  const chartsOf = (shown: readonly Measure[]): UnplacedPanel[] =>
    shown.map((measure) => {
      const queries = [{ expr: exprOf(measure), legend: '{{instance}}' }];
      return chart(measure.title, UNITS[measure.unit], queries, measure.unit === 'percent' ? { max: 1 } : {});
    });
  const panels = placeLines([
    [HEIGHT.table, [{ ...plain, overrides }]],
    [HEIGHT.chart, chartsOf(measures.filter(({ unit }) => unit === 'percent'))],
    [HEIGHT.chart, chartsOf(measures.filter(({ id, unit }) => unit !== 'percent' && id !== 'uptime'))],
  ]);
  return { title: 'Machines', panels };
}
