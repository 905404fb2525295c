/** Converts the `options` of each current panel type. */
import type { Panel } from '../schema.ts';
import type { Context } from './context.ts';
import { flag, nonEmpty, patternOf, Unsupported } from './json.ts';
import type { Option } from './option.ts';
import { convertCalculation, findReducer, findReducerByTitle } from './reducers.ts';
import { readTemplate } from './references.ts';
import { readUnit } from './units.ts';

const LISTED_MAX = 500;

export function convertLegend(panel: Option): Partial<Panel> {
  const legend = panel.at('options.legend');
  if (legend.at('showLegend').boolean() === false || legend.at('displayMode').choice({ hidden: true })) {
    legend.deactivate();
    return { legend: false };
  }
  const calcs = legend.at('calcs').items();
  const values = [...new Set(calcs.flatMap((calc) => calc.read(findReducer) ?? []))];
  const by = legend.at('sortBy').read((title) => (title === 'Name' ? 'name' : findReducerByTitle(title)));
  if (by === undefined) legend.deactivate('sortDesc');
  return { legend: nonEmpty(values), legendSort: by && { by, descending: legend.at('sortDesc').flag() } };
}

export function convertReadings(panel: Option): Partial<Panel> {
  const options = panel.at('options.reduceOptions', 'options.fieldOptions');
  const pattern = options.at('fields').text();
  const fields = pattern === undefined ? undefined : { pattern: patternOf(pattern) };
  if (options.at('values').flag()) {
    options.deactivate('calcs');
    return { reduce: 'rows', fields };
  }
  options.deactivate('limit');
  const { reducer } = convertCalculation(options.at('calcs.0').text() ?? 'lastNotNull');
  return { reduce: reducer === 'lastNumber' ? undefined : reducer, fields };
}

export function convertStat(panel: Option): Partial<Panel> {
  const options = panel.at('options');
  return {
    show: options.at('textMode').choice({ auto: null, value: 'value', name: 'name', value_and_name: 'both' }),
    sparkline: flag(options.at('graphMode').choice({ none: false, area: true, line: true }) ?? true),
    background: options
      .at('colorMode')
      .choice({ none: null, value: null, background: true, background_solid: true }),
  };
}

export function convertTable(panel: Option): Partial<Panel> {
  const footer = panel.at('options.footer');
  if (footer.at('show').value) footer.report('the table footer is left out');
  else footer.deactivate();
  const sort = panel.at('options.sortBy.0');
  const field = sort.at('displayName').text();
  return field === undefined ? {} : { sort: { field, descending: sort.at('desc').flag() } };
}

export function convertHeatmap(panel: Option): Partial<Panel> {
  const calculates = panel
    .at('options.calculate', 'dataFormat')
    .choice({ true: true, false: false, timeseries: true, tsbuckets: false });
  if (calculates) throw new Unsupported('a heatmap that calculates its own buckets is not supported');
  panel.deactivate('options.calculation');
  return {
    style: {
      unit: readUnit(panel.at('options.yAxis.unit', 'yAxis.format')),
      decimals: panel.at('options.yAxis.decimals', 'yAxis.decimals').integer(0, 20),
    },
  };
}

export function convertText(panel: Option, context: Context): Partial<Panel> {
  const content = panel.at('options.content', 'content');
  const text = readTemplate(content, context);
  if (/<(img|script|iframe|style)|!\[/i.test(text ?? ''))
    content.report('images, frames, styles and scripts are left out');
  return { text };
}

export function convertAlertList(panel: Option, context: Context): Partial<Panel> {
  const options = panel.at('options');
  const matchers = readTemplate(options.at('alertInstanceLabelFilter'), context)?.trim();
  const states = (['firing', 'pending'] as const).filter(
    (state) => options.at('stateFilter').at(state).boolean() ?? true,
  );
  if (states.length === 0) options.at('stateFilter').report('the list shows firing and pending alerts');
  return {
    alerts: nonEmpty({
      selector: matchers && !matchers.startsWith('{') ? `{${matchers}}` : matchers,
      name: readTemplate(panel.at('options.alertName', 'nameFilter'), context),
      state: states.length === 1 ? states[0] : undefined,
      limit: panel.at('options.maxItems', 'limit').integer(1, LISTED_MAX),
    }),
  };
}

export function convertDashboardList(panel: Option, context: Context): Partial<Panel> {
  if (!panel.at('options.showSearch', 'search').flag())
    throw new Unsupported('a list of starred or recent dashboards is not supported');
  return {
    dashboards: nonEmpty({
      search: readTemplate(panel.at('options.query', 'query'), context),
      tags: nonEmpty(panel.at('options.tags', 'tags').texts()),
      limit: panel.at('options.maxItems', 'limit').integer(1, LISTED_MAX),
      keepTime: panel.at('options.keepTime').flag(),
      keepVariables: panel.at('options.includeVars').flag(),
    }),
  };
}
