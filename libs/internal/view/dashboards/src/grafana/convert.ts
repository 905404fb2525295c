/** Converts a dashboard in Grafana's classic schema, and lists what it leaves out. */
import { Fault } from '@ringwatch/kernel';
import { PANELS_MAX } from '../limits.ts';
import { dashboardSchema, type Dashboard, type Row, type Variable } from '../schema.ts';
import { secondsOf, withMacros } from '../variables/macros.ts';
import type { Context } from './context.ts';
import { foreignSources, type ForeignSource } from './data-sources.ts';
import { nonEmpty, object, objects, text, texts, Unsupported } from './json.ts';
import { libraryPanels, type FillPanel } from './library-panels.ts';
import { convertDashboardLinks } from './links.ts';
import { collectOmissions, type ImportNote } from './omissions.ts';
import { Option } from './option.ts';
import { convertPanel } from './panels.ts';
import { readRepeat, readTemplate } from './references.ts';
import { readRows, type GivenRow } from './rows.ts';
import { convertVariable } from './variables.ts';

export interface Conversion {
  readonly dashboard: Dashboard;
  readonly notes: ImportNote[];
}

const MACROS = [...withMacros(new Map(), { start: 0, end: 1, step: 1, scrapeInterval: 1 }).keys()];

/** @throws {Fault} `invalid_argument` if there are too many panels. */
export function convertGrafana(source: Option): Conversion {
  const givenRows = readRows(source);
  const givenPanels = givenRows.flatMap(({ panels }) => panels.map(({ given }) => object(given.value)));
  if (givenPanels.length > PANELS_MAX) {
    const detail = `the dashboard has ${givenPanels.length} panels, and the limit is ${PANELS_MAX}; split it`;
    throw new Fault('invalid_argument', detail, { reason: 'document_too_large' });
  }
  const notes: ImportNote[] = [];
  const foreignSource = foreignSources(object(source.value));
  const variables = convertVariables(source, foreignSource, notes);
  const givenVariables = objects(source.at('templating.list').value);
  const adHoc = givenVariables.find(
    ({ filters, datasource }) => objects(filters).length > 0 && !foreignSource(datasource),
  );
  const context: Context = {
    foreignSource,
    variables: new Set([...MACROS, ...variables.map(({ name }) => name)]),
    variableTypes: new Map(givenVariables.map(({ name, type }) => [name, type])),
    panelsById: new Map(givenPanels.map((panel) => [panel.id, new Option(panel)])),
    adHocFilter: text(adHoc?.name),
  };
  const fillPanel = libraryPanels(source);
  const dashboard: Dashboard = {
    title: source.at('title').text()?.trim() || 'Imported dashboard',
    uid: source.at('uid').read((value) => dashboardSchema.shape.uid.safeParse(value).data),
    description: source.at('description').text(),
    tags: nonEmpty(source.at('tags').texts()),
    links: nonEmpty(convertDashboardLinks(source.at('links'), context)),
    range: readRange(source.at('time')),
    refresh: source.at('refresh').read((value) => texts(value).find(secondsOf)),
    variables: nonEmpty(variables),
    rows: givenRows.flatMap((row) => convertRow(row, fillPanel, context, notes)),
  };
  reportAnnotations(source.at('annotations.list'));
  return {
    // JSON drops the fields that are undefined.
    dashboard: JSON.parse(JSON.stringify(dashboard)) as Dashboard,
    notes: [...collectOmissions(source, 'dashboard'), ...notes],
  };
}

function readRange(time: Option): string | undefined {
  const range = time.at('from').text()?.replace(/^now-/, '');
  if (range === undefined || secondsOf(range)) return range;
  time.report('the time range is replaced by the last hour');
  return undefined;
}

/** Every dashboard has the built-in query for the annotations in Grafana's database. No file has these. */
function reportAnnotations(list: Option): void {
  for (const annotation of list.items()) {
    if (annotation.at('builtIn').value) annotation.deactivate();
    else annotation.report(`the annotation "${text(annotation.at('name').value) ?? ''}" is left out`);
  }
}

function convertRow(row: GivenRow, fillPanel: FillPanel, context: Context, notes: ImportNote[]): Row[] {
  const panels = row.panels.map(({ given, ...box }) => {
    const source = fillPanel(given);
    const panel = convertPanel(source, box, context);
    const name = panel.title ?? text(source.at('id').value) ?? '';
    notes.push(...collectOmissions(source, `panel:${text(source.at('type').value)}`, name));
    return panel;
  });
  const title = readTemplate(row.given.at('title'), context);
  const repeat = readRepeat(row.given.at('repeat'), context);
  if (!row.hasTitle) row.given.deactivate('title');
  if (panels.length === 0 && row.given.isSet) row.given.report('the row has no panels, and is left out');
  notes.push(...collectOmissions(row.given, 'row', title ?? ''));
  if (panels.length === 0) return [];
  return [{ title: row.hasTitle ? title : undefined, collapsed: row.collapsed, repeat, panels }];
}

function convertVariables(source: Option, foreignSource: ForeignSource, notes: ImportNote[]): Variable[] {
  const inputs = new Map(
    objects(source.at('__inputs').value).map(({ name, value }) => [`\${${text(name)}}`, value]),
  );
  const variables = new Map<string, Variable>();
  for (const given of source.at('templating.list').items()) {
    const name = text(given.at('name').value) ?? '';
    try {
      // ringwatch is the only data source, so there is nothing to select.
      if (given.at('type').value === 'datasource') given.deactivate();
      else {
        if (variables.has(name)) given.at('name').report('an earlier variable with this name is left out');
        variables.set(name, convertVariable(given, foreignSource, inputs));
      }
    } catch (error) {
      if (!(error instanceof Unsupported)) throw error;
      given.report(`not converted: ${error.message}`);
    }
    notes.push(...collectOmissions(given, 'variable', name));
  }
  return [...variables.values()];
}
