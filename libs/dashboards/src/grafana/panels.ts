/** Converts one panel. */
import { defaultQueryId } from '../data/query-frames.ts';
import type { Box } from '../layout.ts';
import { GRID_COLUMNS } from '../limits.ts';
import { panelSchema, schemaError, type Panel, type PanelQuery } from '../schema.ts';
import { undefinedVariable } from '../variables/interpolate.ts';
import type { ForeignSource } from './data-sources.ts';
import {
  at,
  flag,
  integer,
  lookUp,
  nonEmpty,
  object,
  objects,
  patternOf,
  text,
  texts,
  Unsupported,
  type Json,
  type Note,
} from './json.ts';
import { convertLegacyOptions } from './legacy-panels.ts';
import { convertCalculation, findReducer } from './reducers.ts';
import { convertDefaults, convertOverride } from './styles.ts';
import { convertTransformation } from './transformations.ts';

export interface PanelContext {
  readonly foreignSource: ForeignSource;
  /** The converted variables and the macros. */
  readonly variables: ReadonlySet<string>;
  readonly panelsById: ReadonlyMap<unknown, Json>;
  /** The name of an ad hoc variable that has filters, which Grafana adds to every query. */
  readonly adHocFilter: string | undefined;
}

const TYPES: Readonly<Record<string, Panel['type']>> = {
  timeseries: 'timeseries',
  graph: 'timeseries',
  stat: 'stat',
  singlestat: 'stat',
  'grafana-singlestat-panel': 'stat',
  gauge: 'gauge',
  bargauge: 'bargauge',
  table: 'table',
  'table-old': 'table',
  piechart: 'pie',
  'grafana-piechart-panel': 'pie',
  heatmap: 'heatmap',
  text: 'text',
};
const TEXT_MODES = { value: 'value', name: 'name', value_and_name: 'both' } as const;
const DEFAULT_REPEAT_COLUMNS = 4;

/** A panel that cannot be converted keeps its place, and states the cause. */
export function convertPanel(given: Json, box: Box, context: PanelContext, note: Note): Panel {
  const title = text(given.title)?.slice(0, 1_000);
  const notes: string[] = [];
  try {
    const panel = { title, ...box, ...convertContent(given, context, (message) => notes.push(message)) };
    const error = schemaError(panelSchema, panel);
    if (error !== undefined) throw new Unsupported(error);
    for (const message of new Set(notes)) note(message);
    return panel;
  } catch (error) {
    if (!(error instanceof Unsupported)) throw error;
    const unsupported = error.message.slice(0, 1_000);
    note(`not converted: ${unsupported}`);
    return { type: 'text', title, ...box, unsupported };
  }
}

function convertContent(given: Json, context: PanelContext, note: Note): Omit<Panel, keyof Box> {
  if (given.libraryPanel && !given.targets)
    throw new Unsupported('the file lacks this library panel; export the dashboard for sharing externally');
  const type = lookUp(TYPES, given.type);
  if (type === undefined) throw new Unsupported(`the panel type "${text(given.type)}" is not supported`);
  if (objects(given.links).length > 0) note('panel links are left out');
  if (given.alert) note('the alert is left out; create a rule for it');
  const repeat = texts(given.repeat).find((name) => context.variables.has(name));
  const columns = integer(given.maxPerRow, 1, GRID_COLUMNS) ?? DEFAULT_REPEAT_COLUMNS;
  const common = {
    type,
    description: text(given.description),
    repeat,
    repeatColumns: repeat && given.repeatDirection !== 'v' ? columns : undefined,
  };
  if (type === 'text') {
    const content = text(at(given, 'options.content') ?? given.content);
    if (/<(img|script|iframe|style)|!\[/i.test(content ?? ''))
      note('images, frames, styles and scripts are left out');
    return { ...common, text: content };
  }
  const queries = convertQueries(given, context);
  const options = { ...convertOptions(given, type, note), ...convertLegacyOptions(given, note) };
  const defaults = at(given, 'options.fieldOptions.defaults') ?? at(given, 'fieldConfig.defaults');
  const overrides = objects(at(given, 'fieldConfig.overrides')).flatMap((each) =>
    convertOverride(each, note),
  );
  const style = { ...options.style, ...convertDefaults(object(defaults), type, note) };
  if (type === 'stat' && at(given, 'options.colorMode') === 'none') {
    delete style.thresholds;
    delete style.colour;
  }
  const [minStep] = texts([...objects(given.targets).map(({ interval }) => interval), given.interval]);
  return {
    ...common,
    ...options,
    queries,
    minStep: minStep?.replace(/^>/, '').replace(/^\d+$/, '$&s'),
    points: integer(given.maxDataPoints, 1, 2_000),
    range: text(given.timeFrom)?.replace(/^now-/, ''),
    shift: text(given.timeShift),
    style: nonEmpty(style),
    overrides: nonEmpty([...(options.overrides ?? []), ...overrides]),
    transforms: nonEmpty([
      ...objects(given.transformations).flatMap(convertTransformation),
      ...(options.transforms ?? []),
    ]),
  };
}

function convertQueries(given: Json, context: PanelContext): PanelQuery[] {
  if (context.adHocFilter !== undefined)
    throw new Unsupported(`the ad hoc filters of $${context.adHocFilter} are not supported`);
  const [first = {}] = objects(given.targets);
  // The data source "Dashboard" reuses the results of another panel.
  const reused = first.panelId === undefined ? undefined : context.panelsById.get(first.panelId);
  if (first.withTransforms && reused?.transformations)
    throw new Unsupported('reusing the transformed data of another panel is not supported');
  const owner = reused ?? given;
  const shown = objects(owner.targets).filter(({ hide }) => !hide);
  for (const { datasource } of shown) {
    const foreign = context.foreignSource(datasource ?? owner.datasource);
    if (foreign !== undefined) throw new Unsupported(`the data source "${foreign}" is not supported`);
  }
  const targets = shown.filter(({ expr }) => text(expr)?.trim());
  if (targets.length === 0) throw new Unsupported('the panel has no PromQL query');
  return targets.map((target, index) => {
    const expr = text(target.expr)?.trim() ?? '';
    checkReferences(expr, context.variables);
    return {
      id: target.refId === defaultQueryId(index) ? undefined : text(target.refId),
      expr,
      legend: target.legendFormat === '__auto' ? undefined : text(target.legendFormat),
      instant: flag(target.instant && (target.range !== true || given.type === 'table')),
      format: lookUp({ table: 'table', heatmap: 'buckets' } as const, target.format),
    };
  });
}

function checkReferences(expr: string, variables: ReadonlySet<string>): void {
  if (/\$\{__(from|to):|\$\{\w+\./.test(expr))
    throw new Unsupported('date formats and properties of variables are not supported');
  const unknown = undefinedVariable(expr, variables);
  if (unknown !== undefined)
    throw new Unsupported(`the variable $${unknown} is not defined, or was not converted`);
}

function convertOptions(given: Json, type: Panel['type'], note: Note): Partial<Panel> {
  const options = object(given.options);
  switch (type) {
    case 'timeseries':
      return { legend: convertLegend(object(options.legend), note) };
    case 'table': {
      if (at(options, 'footer.show')) note('the table footer is left out');
      const [sort] = objects(options.sortBy);
      return { sort: sort && { field: text(sort.displayName) ?? '', descending: flag(sort.desc) } };
    }
    case 'heatmap':
      if (options.calculate ?? given.dataFormat === 'timeseries')
        throw new Unsupported('a heatmap that calculates its own buckets is not supported');
      return { style: { unit: text(at(options, 'yAxis.unit') ?? at(given, 'yAxis.format')) } };
    default: {
      const { calcs, values, fields } = object(options.reduceOptions ?? options.fieldOptions);
      const reduce = values ? 'rows' : convertCalculation(texts(calcs)[0] ?? 'lastNotNull').reducer;
      const pattern = text(fields);
      if (options.showPercentChange) note('the percent change is left out');
      return {
        reduce: reduce === 'lastNumber' ? undefined : reduce,
        fields: pattern === undefined ? undefined : { pattern: patternOf(pattern) },
        show: lookUp(TEXT_MODES, options.textMode),
        sparkline: flag(type === 'stat' && options.graphMode !== 'none'),
      };
    }
  }
}

function convertLegend({ showLegend, displayMode, calcs }: Json, note: Note): Panel['legend'] {
  if (showLegend === false || displayMode === 'hidden') return false;
  for (const id of texts(calcs))
    if (findReducer(id) === undefined) note(`the legend value "${id}" is left out`);
  return nonEmpty([...new Set(texts(calcs).flatMap((id) => findReducer(id) ?? []))]);
}
