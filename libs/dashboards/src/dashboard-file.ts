/** Reads a file that holds a Grafana dashboard or a ringwatch dashboard. */
import { Fault } from '@ringwatch/kernel';
import { decodeText, DEFAULT_JSON_LIMITS, parseJson } from '@ringwatch/kernel/internal/text';
import { convertGrafana, type ImportNote } from './grafana/convert.ts';
import { object, objects, type Json } from './grafana/json.ts';
import { FILE_BYTES_MAX } from './limits.ts';
import { checkDashboard, type Dashboard } from './schema.ts';
import { keyOfTitle } from './vocabulary.ts';

export interface DashboardFile {
  /** The key that follows from the title. */
  readonly key: string;
  readonly dashboard: Dashboard;
  readonly notes: readonly ImportNote[];
  readonly panels: { readonly total: number; readonly converted: number };
}

const JSON_LIMITS = { ...DEFAULT_JSON_LIMITS, itemsMax: 500_000, containersMax: 150_000 };

/** @throws {Fault} `invalid_argument`, which names `source` and the cause. */
export function readDashboardFile(bytes: Uint8Array, source: string): DashboardFile {
  if (bytes.length > FILE_BYTES_MAX) {
    const detail = `cannot import ${source}: the file is larger than ${FILE_BYTES_MAX} bytes; split it`;
    throw new Fault('invalid_argument', detail, { reason: 'document_too_large' });
  }
  const file = object(parseJson(decodeText(bytes, { source }), { source, limits: JSON_LIMITS }));
  try {
    // The HTTP APIs of Grafana and of ringwatch wrap the document.
    const read = readDocument(object(file.dashboard ?? file.spec ?? file.value ?? file));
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
    if (!(error instanceof Fault)) throw error;
    throw new Fault(error.code, `cannot import ${source}: ${error.detail}`, { reason: error.reason });
  }
}

function readDocument(document: Json): { dashboard: unknown; notes: ImportNote[] } {
  if (Array.isArray(document.panels)) return convertGrafana(document);
  if (Array.isArray(document.rows)) {
    const panels = objects(document.rows).flatMap((row) => objects(row.panels));
    const isGrafana =
      'schemaVersion' in document || panels.some((panel) => 'targets' in panel || 'span' in panel);
    return isGrafana ? convertGrafana(document) : { dashboard: document, notes: [] };
  }
  const detail = document.elements
    ? 'Grafana\'s schema V2 is not supported; export the dashboard with the model "Classic"'
    : 'the file is not a dashboard, because it has neither "panels" nor "rows"';
  throw new Fault('invalid_argument', detail, { reason: 'document_invalid' });
}
