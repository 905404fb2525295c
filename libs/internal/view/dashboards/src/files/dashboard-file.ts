/** Reads a file that holds dashboards of Grafana or of ringwatch. */
import { Fault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import { convertGrafana } from '../grafana/convert.ts';
import { at, object, objects, type Json } from '../grafana/json.ts';
import type { ImportNote } from '../grafana/omissions.ts';
import { Option } from '../grafana/option.ts';
import { convertV2 } from '../grafana/v2/convert-v2.ts';
import { FILE_BYTES_MAX, FILE_DASHBOARDS_MAX } from '../limits.ts';
import { checkDashboard, type Dashboard } from '../schema.ts';
import { keyOfTitle } from '../vocabulary.ts';
import { findDocuments } from './manifests.ts';
import { parseFile } from './parse-file.ts';

export interface ConvertedDashboard {
  /** The key that follows from the title. */
  readonly key: string;
  readonly dashboard: Dashboard;
  readonly notes: readonly ImportNote[];
  readonly panels: { readonly total: number; readonly converted: number };
}

export interface DashboardFile {
  readonly dashboards: readonly ConvertedDashboard[];
  /** The causes for the refused dashboards of a file that holds several. */
  readonly errors: readonly string[];
}

/** @throws {Fault} `invalid_argument`, which names `source`, if the file or its only dashboard is invalid. */
export function readDashboardFile(bytes: Uint8Array, source: string): DashboardFile {
  if (bytes.length > FILE_BYTES_MAX)
    throw refusal(source, `the file is larger than ${FILE_BYTES_MAX} bytes; split it`, 'document_too_large');
  const resources = objects(parseFile(decodeText(bytes, { source }), source));
  const found = resources.flatMap((resource) => findDocuments(resource, source));
  if (found.length === 0)
    throw refusal(source, 'the file has no dashboard, and no ConfigMap with a key that ends in .json');
  if (found.length > FILE_DASHBOARDS_MAX) {
    const cause = `it has ${found.length} dashboards, and the limit is ${FILE_DASHBOARDS_MAX}; split it`;
    throw refusal(source, cause, 'document_too_large');
  }
  const dashboards: ConvertedDashboard[] = [];
  const errors: string[] = [];
  for (const document of found) {
    try {
      dashboards.push(convertDocument(object(document.read()), document.source));
    } catch (error) {
      if (!(error instanceof Fault) || found.length === 1) throw error;
      errors.push(error.detail);
    }
  }
  return { dashboards, errors };
}

function convertDocument(file: Json, source: string): ConvertedDashboard {
  try {
    const read = readDocument(file);
    const dashboard = checkDashboard(read.dashboard);
    const panels = dashboard.rows.flatMap((row) => row.panels);
    const converted = panels.filter(({ unsupported }) => unsupported === undefined).length;
    return {
      key: keyOfTitle(dashboard.title),
      dashboard,
      notes: read.notes,
      panels: { total: panels.length, converted },
    };
  } catch (error) {
    throw error instanceof Fault ? refusal(source, error.detail, error.reason) : error;
  }
}

function readDocument(file: Json): { dashboard: unknown; notes: ImportNote[] } {
  // The HTTP APIs of Grafana and of ringwatch wrap the document. The name of a resource is its uid.
  const document = object(file.dashboard ?? file.spec ?? file.value ?? file);
  const grafana = { ...document, uid: document.uid ?? at(file, 'metadata.name') };
  if (Array.isArray(document.panels)) return convertGrafana(new Option(grafana));
  if (Array.isArray(document.rows)) {
    const panels = objects(document.rows).flatMap((row) => objects(row.panels));
    const isGrafana =
      'schemaVersion' in document || panels.some((panel) => 'targets' in panel || 'span' in panel);
    return isGrafana ? convertGrafana(new Option(grafana)) : { dashboard: document, notes: [] };
  }
  if (document.elements && document.layout) return convertV2(grafana);
  const detail =
    'the file is not a dashboard, because it has no "panels", "rows", or "elements" and "layout"';
  throw new Fault('invalid_argument', detail, { reason: 'document_invalid' });
}

function refusal(source: string, cause: string, reason = 'document_invalid'): Fault {
  return new Fault('invalid_argument', `cannot import ${source}: ${cause}`, { reason });
}
