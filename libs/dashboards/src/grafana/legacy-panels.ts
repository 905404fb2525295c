/** Converts the options of the panel types that Grafana 7 replaced: graph, singlestat and the old table. */
import { patternError } from '../pattern.ts';
import type { FieldMatch, Mapping, Panel, Style, Transform } from '../schema.ts';
import {
  at,
  flag,
  integer,
  nonEmpty,
  number,
  object,
  objects,
  patternOf,
  text,
  texts,
  Unsupported,
  type Json,
  type Note,
} from './json.ts';
import { convertCalculation } from './reducers.ts';
import { convertColour, convertMapping, type Override } from './styles.ts';

const LEGEND_VALUES = ['min', 'max', 'avg', 'current', 'total'];

export function convertLegacyOptions(panel: Json, note: Note): Partial<Panel> {
  switch (panel.type) {
    case 'graph':
      return convertGraph(panel, note);
    case 'singlestat':
    case 'grafana-singlestat-panel':
    case 'grafana-piechart-panel':
      return convertSinglestat(panel);
    case 'table':
    case 'table-old':
      return Array.isArray(panel.styles) ? convertTable(panel, note) : {};
    default:
      return {};
  }
}

function axisStyle({ format, min, max }: Json = {}): Style {
  return { unit: text(format), min: number(min), max: number(max) };
}

function convertGraph(panel: Json, note: Note): Partial<Panel> {
  const mode = text(at(panel, 'xaxis.mode')) ?? 'time';
  if (mode !== 'time') throw new Unsupported(`the x-axis mode "${mode}" is not supported`);
  const [left, right] = objects(panel.yaxes);
  if ((number(left?.logBase) ?? 1) > 1) note('the logarithmic axis is drawn as a linear axis');
  const colours = Object.entries(object(panel.aliasColors)).map(([alias, color]): Json => ({ alias, color }));
  const thresholds = objects(panel.thresholds).map(({ value, colorMode }) => ({
    from: number(value),
    colour: colorMode === 'warning' ? 'orange' : 'red',
  }));
  const legend = object(panel.legend);
  const values = LEGEND_VALUES.filter((id) => legend.values && legend[id]);
  const style: Style = {
    unit: texts(panel.y_formats)[0],
    ...(left && axisStyle(left)),
    decimals: integer(panel.decimals, 0, 20),
    fill: flag(panel.fill),
    thresholds: nonEmpty(thresholds),
    thresholdLines: flag(thresholds.length),
  };
  if (panel.stack) style.stack = panel.percentage ? 'percent' : 'normal';
  if (panel.steppedLine) style.draw = 'steps';
  if (panel.points && !panel.lines) style.draw = 'points';
  if (panel.bars) style.draw = 'bars';
  return {
    style,
    overrides: [...colours, ...objects(panel.seriesOverrides)].flatMap((series) =>
      convertSeries(series, right, note),
    ),
    legend: legend.show === false ? false : nonEmpty(values.map((id) => convertCalculation(id).reducer)),
  };
}

function convertSeries(series: Json, rightAxis: Json | undefined, note: Note): Override[] {
  const alias = text(series.alias) ?? '';
  const style: Style = {
    colour: convertColour(series.color),
    mirrored: flag(series.transform === 'negative-Y'),
    stackGroup: text(series.stack),
    dashed: flag(series.dashes),
    ...(series.yaxis === 2 && { ...axisStyle(rightAxis), rightAxis: true }),
    ...(series.stack !== undefined && { stack: series.stack ? 'normal' : 'none' }),
    ...(series.fill !== undefined && { fill: Boolean(series.fill) }),
  };
  const match = matchOf(alias);
  if (style.unit === undefined && patternError(match.pattern ?? '') !== undefined) {
    note(`the override ${alias} is left out`);
    return [];
  }
  return nonEmpty(style) ? [{ match, style }] : [];
}

function matchOf(name: string): FieldMatch {
  return /^\/.*\/[gi]*$/s.test(name) ? { pattern: patternOf(name) } : { names: [name] };
}

function thresholdsOf({ thresholds, colors }: Json): Style['thresholds'] {
  const limits = texts(thresholds)
    .flatMap((list) => list.split(','))
    .flatMap((limit) => number(limit) ?? []);
  if (limits.length === 0) return undefined;
  const colours = texts(colors);
  return [undefined, ...limits].map((from, index) => ({ from, colour: convertColour(colours[index]) }));
}

function mappingsOf({ mappingType, valueMaps, rangeMaps }: Json): Mapping[] | undefined {
  const maps = objects(mappingType === 2 ? rangeMaps : valueMaps);
  return nonEmpty(maps.flatMap((map) => convertMapping({ ...map, type: mappingType })));
}

function convertSinglestat(panel: Json): Partial<Panel> {
  const gauge = object(panel.gauge);
  const calculation = text(panel.valueName) ?? (panel.type === 'grafana-piechart-panel' ? 'current' : 'avg');
  const format = text(panel.format) ?? 'none';
  const postfix = text(panel.postfix)?.trim();
  const isPlain = format === 'none' || format === 'short';
  const column =
    objects(panel.targets).some((target) => target.format === 'table') && text(panel.tableColumn);
  return {
    ...(gauge.show === true && { type: 'gauge' }),
    ...(calculation === 'name' ? { show: 'name' } : { reduce: convertCalculation(calculation).reducer }),
    ...(column && { fields: { names: [column] }, reduce: 'lastNumber' }),
    sparkline: flag(at(panel, 'sparkline.show')),
    style: {
      unit: postfix && isPlain ? `suffix:${postfix}` : format,
      decimals: integer(panel.decimals, 0, 20),
      mappings: mappingsOf(panel),
      thresholds: panel.colorValue || panel.colorBackground || gauge.show ? thresholdsOf(panel) : undefined,
      ...(gauge.show === true && { min: number(gauge.minValue), max: number(gauge.maxValue) }),
    },
  };
}

function convertTable(panel: Json, note: Note): Partial<Panel> {
  const columns = objects(panel.styles);
  if (columns.some(({ link }) => link)) note('data links are left out');
  // The first matching style applies, whereas the last override wins.
  const overrides = columns.toReversed().map((column): Override => ({
    match: matchOf(text(column.pattern) ?? ''),
    style: {
      name: text(column.alias),
      hidden: column.type === 'hidden',
      unit: column.type === 'date' ? 'dateTime' : column.type === 'number' ? text(column.unit) : 'string',
      decimals: column.type === 'number' ? integer(column.decimals, 0, 20) : undefined,
      mappings: mappingsOf(column),
      ...(Boolean(column.colorMode) && { cell: 'colour', thresholds: thresholdsOf(column) }),
    },
  }));
  return { overrides, transforms: [convertTableTransform(panel)] };
}

function convertTableTransform({ transform, columns }: Json): Transform {
  switch (transform ?? 'table') {
    case 'table':
      return { type: 'merge' };
    case 'timeseries_to_rows':
      return { type: 'rows' };
    case 'timeseries_to_columns':
      return { type: 'join', field: 'Time' };
    case 'timeseries_aggregations':
      return {
        type: 'reduce',
        reducers: objects(columns).map(({ value }) => convertCalculation(text(value) ?? '')),
      };
    default:
      throw new Unsupported(`the table transform "${text(transform)}" is not supported`);
  }
}
