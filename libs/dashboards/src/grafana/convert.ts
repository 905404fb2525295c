/** Converts a Grafana dashboard, and lists what it leaves out. */
import { Fault } from '@ringwatch/kernel';
import { PANELS_MAX } from '../limits.ts';
import type { Dashboard, Variable } from '../schema.ts';
import { secondsOf, withMacros } from '../variables/macros.ts';
import { foreignSources, type ForeignSource } from './data-sources.ts';
import { at, nonEmpty, object, objects, text, texts, Unsupported, type Json } from './json.ts';
import { convertPanel } from './panels.ts';
import { readRows } from './rows.ts';
import { convertVariable } from './variables.ts';

export interface ImportNote {
  /** The panel, the variable, or "dashboard". */
  readonly place: string;
  readonly message: string;
}

const MACROS = [...withMacros(new Map(), { start: 0, end: 1, step: 1, scrapeInterval: 1 }).keys()];

/** @throws {Fault} `invalid_argument` if there are too many panels. */
export function convertGrafana(source: Json): { dashboard: Dashboard; notes: ImportNote[] } {
  const givenRows = readRows(source);
  const givenPanels = givenRows.flatMap(({ panels }) => panels.map(({ given }) => given));
  if (givenPanels.length > PANELS_MAX) {
    const detail = `the dashboard has ${givenPanels.length} panels, and the limit is ${PANELS_MAX}; split it`;
    throw new Fault('invalid_argument', detail, { reason: 'document_too_large' });
  }
  const notes = omissionsOf(source).map((message) => ({ place: 'dashboard', message }));
  const foreignSource = foreignSources(source);
  const variables = convertVariables(source, foreignSource, notes);
  const adHoc = objects(at(source, 'templating.list')).find(
    ({ filters, datasource }) => objects(filters).length > 0 && !foreignSource(datasource),
  );
  const context = {
    foreignSource,
    variables: new Set([...MACROS, ...variables.map(({ name }) => name)]),
    panelsById: new Map(givenPanels.map((panel) => [panel.id, panel])),
    adHocFilter: text(adHoc?.name),
  };
  const library = new Map(
    objects(Object.values(object(source.__elements))).map(({ uid, model }) => [uid, model]),
  );
  const rows = givenRows.map((row) => ({
    ...row,
    repeat: variables.find(({ name }) => name === row.repeat)?.name,
    panels: row.panels.map(({ given, ...box }) => {
      const panel = { ...given, ...object(library.get(at(given, 'libraryPanel.uid') ?? '')) };
      const place = `panel "${text(panel.title) ?? text(panel.id) ?? ''}"`;
      return convertPanel(panel, box, context, (message) => notes.push({ place, message }));
    }),
  }));
  const dashboard: Dashboard = {
    title: text(source.title)?.trim() || 'Imported dashboard',
    description: text(source.description),
    tags: nonEmpty(texts(source.tags)),
    range: rangeOf(source),
    refresh: texts(source.refresh).find(secondsOf),
    variables: nonEmpty(variables),
    rows,
  };
  // JSON drops the fields that are undefined.
  return { dashboard: JSON.parse(JSON.stringify(dashboard)) as Dashboard, notes };
}

function rangeOf({ time }: Json): string | undefined {
  const range = text(at(time, 'from'))?.replace(/^now-/, '');
  return secondsOf(range) ? range : undefined;
}

function omissionsOf(source: Json): string[] {
  const omissions: string[] = [];
  if (objects(source.links).length > 0) omissions.push('links are left out');
  if (objects(at(source, 'annotations.list')).some(({ builtIn }) => !builtIn))
    omissions.push('annotations are left out');
  if (source.time && rangeOf(source) === undefined)
    omissions.push('the time range is replaced by the last hour');
  return omissions;
}

function convertVariables(source: Json, foreignSource: ForeignSource, notes: ImportNote[]): Variable[] {
  // An export for sharing moves the value of each constant to an input.
  const inputs = new Map<unknown, unknown>(
    objects(source.__inputs).map(({ name, value }) => [`\${${text(name)}}`, value]),
  );
  const variables = new Map<string, Variable>();
  for (const given of objects(at(source, 'templating.list'))) {
    if (given.type === 'datasource') continue;
    try {
      const variable = convertVariable(
        { ...given, query: inputs.get(given.query) ?? given.query },
        foreignSource,
      );
      variables.set(variable.name, variable);
    } catch (error) {
      if (!(error instanceof Unsupported)) throw error;
      notes.push({
        place: `variable "${text(given.name) ?? ''}"`,
        message: `not converted: ${error.message}`,
      });
    }
  }
  return [...variables.values()];
}
