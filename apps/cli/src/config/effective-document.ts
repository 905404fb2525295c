/** `ringwatch config get --effective`: a document with the defaults of its omitted fields. */
import {
  Failure,
  idOf,
  REFILL_REMEDY,
  type BrokerApi,
  type ConfigApi,
  type DocumentId,
} from '@ringwatch/operator-client';
import { printWarnings } from '../confirm.ts';
import { implicitDocument, readInherited, withDefaults, type DefaultSources } from './document-defaults.ts';

export const NO_VERSION = '0-0';

/** The fields whose defaults depend on the brokers, by family. */
const BROKER_FIELDS: ReadonlyMap<string, string> = new Map([
  ['brokers', 'nodeExporterAliases'],
  ['routes', 'codec'],
  ['alert-rules', 'intervalMs and limit'],
]);

export interface CurrentDocument extends DocumentId {
  readonly version: string;
  /** Undefined if the document is neither stored nor implicit. */
  readonly value: unknown;
  readonly source?: string;
  readonly unreadable?: string;
  readonly missing?: true | undefined;
}

/**
 * Returns the stored document, or else the implicit one with the version {@link NO_VERSION}.
 * @throws {Failure} for a lost document that is still in force, which config-sync 0.5.0 only lists.
 */
export async function readCurrent(api: ConfigApi, id: DocumentId): Promise<CurrentDocument> {
  const stored = await api.find(id);
  if (stored !== undefined) return stored;
  const { missing = [] } = await api.list(id.family);
  if (missing.some(({ key }) => key === id.key))
    throw new Failure(
      `the source of truth has lost documents in force, such as ${idOf(id)}; ${REFILL_REMEDY}`,
    );
  return { ...id, version: NO_VERSION, value: implicitDocument(id) };
}

/** @param broker undefined if no broker is known to belong to this config-sync. */
export async function readEffective(
  api: ConfigApi,
  id: DocumentId,
  broker: BrokerApi | undefined,
): Promise<CurrentDocument> {
  const current = await readCurrent(api, id);
  if (current.value === undefined) throw new Failure(`no document ${idOf(id)}`);
  const inherited = await readInherited(api, [id]);
  if (id.family === 'routes' && inherited.settings === undefined)
    printWarnings(['cannot read brokers/settings, so the inherited retentions are left out']);
  const sources = { ...inherited, broker: await readBrokerDefaults(id, broker) };
  return { ...current, value: withDefaults(id, current.value, sources) };
}

async function readBrokerDefaults(
  { family }: DocumentId,
  broker: BrokerApi | undefined,
): Promise<DefaultSources['broker']> {
  const fields = BROKER_FIELDS.get(family);
  if (fields === undefined) return undefined;
  const status = await broker?.status().catch(() => undefined);
  if (status?.defaults === undefined)
    printWarnings([
      `the default of ${fields} is left out; it needs a current --broker, and the right to read all hosts`,
    ]);
  return status?.defaults;
}
