/** Converts the options of the panel types that Grafana 7 replaced: singlestat, the old pie and table. */
import type { FieldMatch, Link, Mapping, Panel, Style, Transform } from '../schema.ts';
import { readColour } from './colours.ts';
import type { Context } from './context.ts';
import { nonEmpty, number, objects, patternOf, Unsupported } from './json.ts';
import { adaptLink } from './links.ts';
import { convertLegacyMapping } from './mappings.ts';
import type { Option } from './option.ts';
import { convertCalculation } from './reducers.ts';
import type { Override } from './styles.ts';
import { readUnit } from './units.ts';

export function matchOf(name: string): FieldMatch {
  return /^\/.*\/[gi]*$/s.test(name) ? { pattern: patternOf(name) } : { names: [name] };
}

export function convertAliasColours(panel: Option): Override[] {
  const aliases = panel.at('aliasColors').members();
  return aliases.map((alias) => ({ match: { names: [alias.name] }, style: { colour: readColour(alias) } }));
}

function convertThresholds(given: Option, isColoured: boolean): Style['thresholds'] {
  const limits = given
    .at('thresholds')
    .texts()
    .flatMap((list) => list.split(','))
    .flatMap((limit) => number(limit) ?? []);
  if (!isColoured || limits.length === 0) {
    given.deactivate('thresholds', 'colors', 'colorValue');
    return undefined;
  }
  const colours = given.at('colors').items().map(readColour);
  return [undefined, ...limits].map((from, index) => ({ from, colour: colours[index] }));
}

function convertMappings(given: Option): Mapping[] | undefined {
  const isRange = given.at('mappingType').choice({ 1: false, 2: true }) ?? false;
  given.deactivate(isRange ? 'valueMaps' : 'rangeMaps');
  const maps = given.at(isRange ? 'rangeMaps' : 'valueMaps').items();
  return nonEmpty(maps.map((map) => convertLegacyMapping(map, isRange)));
}

export function convertOldPie(panel: Option): Partial<Panel> {
  return {
    reduce: convertCalculation(panel.at('valueName').text() ?? 'current').reducer,
    style: { unit: readUnit(panel.at('format')), decimals: panel.at('decimals').integer(0, 20) },
    overrides: convertAliasColours(panel),
  };
}

export function convertSinglestat(panel: Option): Partial<Panel> {
  const isGauge = panel.at('gauge.show').flag();
  if (!isGauge) panel.deactivate('gauge.minValue', 'gauge.maxValue');
  const calculation = panel.at('valueName').text() ?? 'avg';
  const hasTable = objects(panel.at('targets').value).some((target) => target.format === 'table');
  if (!hasTable) panel.deactivate('tableColumn');
  const column = hasTable && panel.at('tableColumn').text();
  const background = panel.at('colorBackground').flag();
  if (background || isGauge) panel.deactivate('colorValue');
  const isColoured = panel.at('colorValue').flag() ?? background ?? isGauge ?? false;
  return {
    ...(isGauge && { type: 'gauge' }),
    ...(calculation === 'name' ? { show: 'name' } : { reduce: convertCalculation(calculation).reducer }),
    ...(column && { fields: { names: [column] }, reduce: 'lastNumber' }),
    sparkline: panel.at('sparkline.show').flag(),
    background,
    style: {
      unit: convertAffixes(panel),
      decimals: panel.at('decimals').integer(0, 20),
      noValue: panel.at('nullText').text(),
      mappings: convertMappings(panel),
      thresholds: convertThresholds(panel, isColoured),
      ...(isGauge && { min: panel.at('gauge.minValue').number(), max: panel.at('gauge.maxValue').number() }),
    },
  };
}

/** A style has either a unit, a suffix or a prefix. */
function convertAffixes(panel: Option): string {
  const unit = readUnit(panel.at('format')) ?? 'none';
  if (unit !== 'none' && unit !== 'short') return unit;
  const postfix = panel.at('postfix').text()?.trim();
  if (postfix) return `suffix:${postfix}`;
  const prefix = panel.at('prefix').text();
  return prefix ? `prefix:${prefix}` : unit;
}

export function convertOldTable(panel: Option, context: Context): Partial<Panel> {
  if (!Array.isArray(panel.at('styles').value)) return {};
  const sort = panel.at('sort');
  if (sort.at('col').isSet) sort.report('the sort order by the position of a column is left out');
  else sort.deactivate();
  // The first matching style applies, whereas the last override wins.
  const columns = panel.at('styles').items().toReversed();
  return {
    overrides: columns.map((column) => convertColumn(column, context)),
    transforms: [convertTableTransform(panel)],
  };
}

function convertColumn(column: Option, context: Context): Override {
  const type = column.at('type').choice({ hidden: 'hidden', date: 'date', number: 'number', string: null });
  const cell = column.at('colorMode').choice({ value: 'colour', cell: 'background', row: 'background' });
  if (column.at('colorMode').value === 'row')
    column.at('colorMode').report('the colour of a row fills only its cell');
  const style: Style = {
    name: column.at('alias').text(),
    hidden: type === 'hidden',
    unit: type === 'date' ? 'dateTime' : 'string',
    mappings: convertMappings(column),
    cell,
    thresholds: convertThresholds(column, cell !== undefined),
    links: convertColumnLink(column, context),
  };
  if (type === 'number') {
    style.unit = readUnit(column.at('unit'));
    style.decimals = column.at('decimals').integer(0, 20);
  } else column.deactivate('unit', 'decimals');
  return { match: matchOf(column.at('pattern').text() ?? ''), style };
}

function convertColumnLink(column: Option, context: Context): Link[] | undefined {
  const url = column.at('linkUrl').text();
  if (!column.at('link').flag() || url === undefined) {
    column.deactivate('link', 'linkUrl', 'linkTooltip', 'linkTargetBlank');
    return undefined;
  }
  const link = {
    url,
    title: column.at('linkTooltip').text(),
    newTab: column.at('linkTargetBlank').flag(),
  };
  return adaptLink(link, column.at('linkUrl'), context);
}

function convertTableTransform(panel: Option): Transform {
  const transform = panel.at('transform').text() ?? 'table';
  if (transform !== 'timeseries_aggregations') panel.deactivate('columns');
  switch (transform) {
    case 'table':
      return { type: 'merge' };
    case 'timeseries_to_rows':
      return { type: 'rows' };
    case 'timeseries_to_columns':
      return { type: 'join', field: 'Time' };
    case 'timeseries_aggregations': {
      const columns = panel.at('columns').items();
      const reducers = columns.map((column) => convertCalculation(column.at('value').text() ?? ''));
      return { type: 'reduce', reducers };
    }
    default:
      throw new Unsupported(`the table transform "${transform}" is not supported`);
  }
}
