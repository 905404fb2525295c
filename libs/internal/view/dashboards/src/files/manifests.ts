/** Finds the dashboards in Kubernetes manifests. */
import { Fault } from '@ringwatch/kernel';
import { at, object, objects, text, texts, type Json } from '../grafana/json.ts';
import { parseJsonFile } from './parse-file.ts';

export interface FoundDocument {
  /** The file, and the place in it. */
  readonly source: string;
  /** @throws {Fault} `invalid_argument`, which names `source`. */
  read(): unknown;
}

const DASHBOARD_KEY = /"(panels|rows|elements)\\?"\s*:/;

/** Tells the manifests with dashboards from the other YAML files of a folder, without parsing them. */
export function mayHoldDashboards(yaml: string): boolean {
  if (/apiVersion: *["']?dashboard\.grafana\.app\//.test(yaml)) return true;
  return /kind: *["']?ConfigMap/.test(yaml) && DASHBOARD_KEY.test(yaml);
}

/** Skips resources of other kinds, such as a Deployment beside a ConfigMap. */
export function findDocuments(resource: Json, file: string): FoundDocument[] {
  const kind = text(resource.kind) ?? '';
  const name = text(at(resource, 'metadata.name'))?.slice(0, 253);
  if (kind.endsWith('List')) {
    // The API omits the kind of a list's items.
    const items = objects(resource.items).map((item) => ({ kind: kind.replace(/List$/, ''), ...item }));
    return items.flatMap((item) => findDocuments(item, file));
  }
  // The content also counts, so that a misspelt kind does not drop a dashboard.
  const hasEntries = texts(Object.values(object(resource.data))).some((entry) => DASHBOARD_KEY.test(entry));
  if (kind === 'ConfigMap' || hasEntries) return findInConfigMap(resource, file, name ?? kind);
  const hasPanels = ['panels', 'spec.panels', 'spec.elements'].some((path) => at(resource, path));
  const isDashboard = kind === '' || /dashboard/i.test(kind) || hasPanels;
  return isDashboard ? [{ source: name ? `${file} (${name})` : file, read: () => resource }] : [];
}

function findInConfigMap({ data, binaryData }: Json, file: string, name: string): FoundDocument[] {
  const found: FoundDocument[] = [];
  for (const [key, value] of Object.entries(object(data))) {
    if (!/\.json$/i.test(key) && !DASHBOARD_KEY.test(text(value) ?? '')) continue;
    const source = `${file} (${name}/${key})`;
    found.push({ source, read: () => (typeof value === 'string' ? parseJsonFile(value, source) : value) });
  }
  for (const key of Object.keys(object(binaryData)).filter((each) => /\.json/i.test(each))) {
    const source = `${file} (${name}/${key})`;
    found.push({ source, read: () => refuseBinary(source) });
  }
  return found;
}

function refuseBinary(source: string): never {
  const detail = `cannot import ${source}: binaryData is not supported; decode it, and import the JSON`;
  throw new Fault('invalid_argument', detail, { reason: 'document_invalid' });
}
