/** The namespace of ringwatch's configuration, which is the default of every class of this package. */
import {
  ACCESS_KEY,
  QUERY_DOCUMENTS_MAX,
  RULE_DOCUMENTS_MAX,
  schemaIssues,
  SCHEMAS,
  SETTINGS_KEY,
  type Family,
} from './families.ts';
import type { FamilySchemas } from './family-schema.ts';
import { DASHBOARD_PREFIX, QUERY_PREFIX, RINGWATCH_PREFIX } from './layout.ts';
import { DOCUMENT_BYTES_MAX, DOCUMENTS_MAX, Namespace, type FamilyDefinition } from './namespace.ts';
import { normalizeDocument } from './write/normalize.ts';

/** Enough for about 2,000 tokens, and within Consul's value size limit including the envelope. */
const ACCESS_BYTES_MAX = 500 * 1024;
const DASHBOARD_BYTES_MAX = 220 * 1024;

const QUERY = { kind: 'query', documentsMax: QUERY_DOCUMENTS_MAX } as const;

const EXCEPTIONS: Partial<Record<Family, Partial<FamilyDefinition>>> = {
  brokers: { onlyKey: SETTINGS_KEY },
  'alert-rules': { documentsMax: RULE_DOCUMENTS_MAX },
  access: { kind: 'access', onlyKey: ACCESS_KEY, documentBytesMax: ACCESS_BYTES_MAX },
  'query-storages': { ...QUERY, kvPrefix: `${QUERY_PREFIX}query-storages/` },
  'query-routes': { ...QUERY, kvPrefix: `${QUERY_PREFIX}query-routes/` },
  dashboards: { kind: 'dashboards', kvPrefix: DASHBOARD_PREFIX, documentBytesMax: DASHBOARD_BYTES_MAX },
};

export type RingwatchSchemas = typeof SCHEMAS;

export const RINGWATCH: Namespace<RingwatchSchemas> = new Namespace(
  RINGWATCH_PREFIX,
  undefined,
  SCHEMAS,
  (family, { configPrefix }) => ({
    kind: 'plain',
    kvPrefix: `${configPrefix}${family}/`,
    documentBytesMax: DOCUMENT_BYTES_MAX,
    documentsMax: DOCUMENTS_MAX,
    normalize: (key, value) => normalizeDocument(family, key, value),
    findIssues: (value) => schemaIssues(family, value),
    toOutput: (value) => value,
    ...EXCEPTIONS[family],
  }),
);

export interface NamespaceOption<S extends FamilySchemas> {
  /** The result of `defineNamespace`. Default: ringwatch's configuration. */
  readonly namespace?: Namespace<S> | undefined;
}
