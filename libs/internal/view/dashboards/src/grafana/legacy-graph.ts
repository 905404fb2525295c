/** Converts the options of the graph panel, which Grafana 8 replaced. */
import { patternError } from '../pattern.ts';
import type { Panel, Style } from '../schema.ts';
import { readColour } from './colours.ts';
import type { Context } from './context.ts';
import { flag, nonEmpty, text, Unsupported } from './json.ts';
import { convertAliasColours, matchOf } from './legacy-panels.ts';
import { convertLinks } from './links.ts';
import type { Option } from './option.ts';
import { convertCalculation, findReducer } from './reducers.ts';
import { readTemplate } from './references.ts';
import type { Override } from './styles.ts';
import { readUnit } from './units.ts';

const LEGEND_VALUES = ['min', 'max', 'avg', 'current', 'total'];
const GAPS = { null: 'show', connected: 'connect', 'null as zero': 'zero' } as const;
const THRESHOLD_COLOURS = { critical: 'red', warning: 'orange', ok: 'green', custom: null };

export function convertGraph(panel: Option, context: Context): Partial<Panel> {
  const mode = panel.at('xaxis.mode').text() ?? 'time';
  if (mode !== 'time') throw new Unsupported(`the x-axis mode "${mode}" is not supported`);
  const thresholds = panel.at('thresholds').items().map(convertThreshold);
  const style: Style = {
    ...convertAxis(panel, 0, context),
    ...convertDrawing(panel),
    decimals: panel.at('decimals').integer(0, 20),
    thresholds,
    thresholdLines: flag(thresholds.length),
    links: convertLinks(panel.at('options.dataLinks'), context),
  };
  if (panel.at('stack').flag()) style.stack = panel.at('percentage').flag() ? 'percent' : 'normal';
  else panel.deactivate('percentage', 'tooltip.value_type');
  const rightAxis = { ...convertAxis(panel, 1, context), rightAxis: true };
  if (style.axisLabel) rightAxis.axisLabel ??= '';
  for (const end of ['min', 'max'] as const) {
    if (style[end] !== undefined && rightAxis[end] === undefined)
      panel.at('yaxes.1.format').report(`the right axis has the ${end} of the left axis`);
  }
  const series = panel
    .at('seriesOverrides')
    .items()
    .flatMap((each) => convertSeries(each, rightAxis));
  if (!series.some((each) => each.style.rightAxis)) panel.deactivate('yaxes.1', 'y_formats.1', 'yaxis');
  const { overrides = [], ...legend } = convertLegend(panel.at('legend'));
  return { style, ...legend, overrides: [...convertAliasColours(panel), ...series, ...overrides] };
}

function convertAxis(panel: Option, index: number, context: Context): Style {
  const axis = panel.at(`yaxes.${index}`);
  return {
    unit: readUnit(panel.at(`yaxes.${index}.format`, `y_formats.${index}`)) ?? 'short',
    min: axis.at('min').number(),
    max: axis.at('max').number(),
    log: (axis.at('logBase').number() ?? 1) > 1,
    axisLabel: readTemplate(axis.at('label'), context),
  };
}

function convertThreshold(threshold: Option): NonNullable<Style['thresholds']>[number] {
  const named = threshold.at('colorMode').choice(THRESHOLD_COLOURS);
  const custom = readColour(threshold.at('lineColor'));
  return { from: threshold.at('value').number(), colour: named ?? custom ?? 'red' };
}

/** Converts the options that a panel and a series share. */
function convertDrawing(given: Option): Style {
  const style: Style = {
    fill: given.at('fill').boolean(),
    dashed: given.at('dashes').boolean(),
    gaps: given.at('nullPointMode').choice(GAPS),
  };
  const hasLines = given.at('lines').boolean();
  if (hasLines) style.draw = 'lines';
  if (given.at('steppedLine').flag()) style.draw = 'steps';
  if (!hasLines && given.at('points').flag()) style.draw = 'points';
  if (given.at('bars').flag()) style.draw = 'bars';
  if (hasLines === false && style.draw === undefined) given.at('lines').report('a hidden line is drawn');
  return style;
}

function convertSeries(series: Option, rightAxis: Style): Override[] {
  const alias = series.at('alias').text() ?? '';
  const isStacked = series.at('stack').boolean();
  const style: Style = {
    ...convertDrawing(series),
    colour: readColour(series.at('color')),
    mirrored: series.at('transform').choice({ 'negative-Y': true }),
    stackGroup: text(series.at('stack').value),
    unlisted: series.at('legend').choice({ true: false, false: true }),
    hidden: series.at('hiddenSeries').boolean(),
    ...series.at('yaxis').choice({ 1: null, 2: rightAxis }),
    ...(isStacked !== undefined && { stack: isStacked ? 'normal' : 'none' }),
  };
  const match = matchOf(alias);
  if (style.unit === undefined && patternError(match.pattern ?? '') !== undefined) {
    series.report(`the override ${alias} is left out`);
    return [];
  }
  return nonEmpty(style) ? [{ match, style }] : [];
}

function convertLegend(legend: Option): Partial<Panel> {
  if (legend.at('show').boolean() === false) {
    legend.deactivate();
    return { legend: false };
  }
  const hasValues = legend.at('values').flag();
  if (!hasValues) legend.deactivate(...LEGEND_VALUES);
  const values = LEGEND_VALUES.filter((id) => hasValues && legend.at(id).flag());
  if (!LEGEND_VALUES.some((id) => legend.at(id).value)) legend.deactivate('values');
  const by = legend.at('sort').read(findReducer);
  if (by === undefined) legend.deactivate('sortDesc');
  const overrides: Override[] = [];
  if (legend.at('hideZero').flag()) overrides.push({ match: { only: 'zero' }, style: { unlisted: true } });
  if (legend.at('hideEmpty').flag())
    overrides.push({ match: { only: 'missing' }, style: { unlisted: true } });
  return {
    legend: nonEmpty(values.map((id) => convertCalculation(id).reducer)),
    legendSort: by && { by, descending: legend.at('sortDesc').flag() },
    overrides,
  };
}
