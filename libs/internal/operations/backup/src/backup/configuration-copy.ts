/** Reads and writes the configuration documents of a backup through config-sync, their only writer. */
import { isDeepStrictEqual } from 'node:util';
import { ALL_FAMILIES, QUERY_FAMILIES } from '@ringwatch/config-store';
import { ConfigApi, EXIT, Failure, idOf, type BrokerApi } from '@ringwatch/operator-client';

/** A line of the part `configuration`. */
export interface ConfigDocument {
  readonly family: string;
  readonly key: string;
  readonly value: unknown;
}

export interface ConfigurationFlags {
  /** False with `--no-configuration`. */
  readonly configuration: boolean;
  /** The address of config-sync; by default the broker names it. */
  readonly configSync?: string;
}

export interface RestoredConfiguration {
  /** Documents as `family/key`: those that now have the value of the backup. */
  readonly restored: readonly string[];
  /** Documents that exist with another value, which was not replaced. */
  readonly kept: readonly string[];
}

interface Listing {
  readonly documents: readonly ConfigDocument[];
  readonly unreadable: readonly string[];
  /** The documents in force that the source of truth has lost. */
  readonly missing?: readonly ConfigDocument[];
}

/** The documents per request. config-sync splits each request into transactions. */
const BATCH_DOCUMENTS = 1_000;

/** The documents of all families. `onGap` is called for each family or document that cannot be read. */
export async function readConfiguration(
  configSync: BrokerApi,
  onGap: (gap: string) => void,
): Promise<ConfigDocument[]> {
  const all: ConfigDocument[] = [];
  for (const family of ALL_FAMILIES) {
    try {
      const listing = (await configSync.request('GET', `config/${family}`)) as Listing;
      const { documents, unreadable, missing = [] } = listing;
      all.push(...[...documents, ...missing].map(({ key, value }) => ({ family, key, value })));
      for (const cause of unreadable) onGap(`the current value of a configuration document: ${cause}`);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      onGap(`the configuration family ${family}: ${error.message}`);
    }
  }
  // Without its source of truth, config-sync lists the documents that it remembers.
  const { authority } = (await configSync.request('GET', 'status')) as {
    authority: { fault?: string | null };
  };
  if (typeof authority.fault === 'string') onGap(`recent changes of the configuration: ${authority.fault}`);
  return all;
}

/**
 * Creates the documents that do not exist yet. An existing document stays: it may name this system's own
 * Redis, or revoke a token that the backup still allows.
 * @param mayRedirect false when creating a storage cluster would point live brokers at the original's Redis.
 * @throws {Failure} before any write when `mayRedirect` is false and a storage cluster is missing.
 */
export async function restoreConfiguration(
  configSync: BrokerApi,
  documents: readonly ConfigDocument[],
  mayRedirect: boolean,
): Promise<RestoredConfiguration> {
  const existing = new Map<string, unknown>();
  for (const family of new Set(documents.map((document) => document.family))) {
    const listing = (await configSync.request('GET', `config/${encodeURIComponent(family)}`)) as Listing;
    for (const document of listing.documents) existing.set(idOf(document), document.value);
  }
  const missing = documents.filter((document) => !existing.has(idOf(document)));
  const clusters = missing.filter(({ family }) => family === 'storage-clusters');
  if (clusters.length > 0 && !mayRedirect) {
    const remedy = 'create those documents first, or pass --same-redis to use the addresses in the backup';
    const names = clusters.map(idOf).join(', ');
    throw new Failure(`restoring ${names} would send reports to the original's Redis; ${remedy}`, EXIT.usage);
  }
  const singles = missing.filter(({ family }) => !QUERY_FAMILIES.some((name) => name === family));
  // A route needs its storage cluster and its bucket.
  const buckets = missing.filter(({ family }) => family === 'buckets');
  for (const document of new Set([...clusters, ...buckets, ...singles])) {
    const path = `config/${encodeURIComponent(document.family)}/${encodeURIComponent(document.key)}`;
    const content = { headers: { 'if-none-match': '*' }, value: document.value };
    const written = configSync.request('PUT', path, content).catch((error: Failure) => {
      // A backup may hold a rule that does not pass today's checks.
      if (!/^(promql|template)_/.test(error.reason ?? '')) throw error;
      return configSync.request('PUT', `${path}?allowBroken=true`, content);
    });
    await written.catch(({ message, exitCode }: Failure) => {
      throw new Failure(`restoring ${idOf(document)} failed: ${message}`, exitCode);
    });
  }
  for (const family of QUERY_FAMILIES) await createInBatches(new ConfigApi(configSync), family, missing);
  for (const document of missing) existing.set(idOf(document), document.value);
  const isEqual = (one: ConfigDocument): boolean => isDeepStrictEqual(existing.get(idOf(one)), one.value);
  return {
    restored: documents.filter(isEqual).map(idOf),
    kept: documents.filter((one) => !isEqual(one)).map(idOf),
  };
}

/** Creates those of `documents` that belong to `family`. */
async function createInBatches(
  api: ConfigApi,
  family: string,
  documents: readonly ConfigDocument[],
): Promise<void> {
  const changes = documents.filter((one) => one.family === family).map((one) => ({ ...one, version: '0-0' }));
  for (let start = 0; start < changes.length; start += BATCH_DOCUMENTS) {
    const batch = changes.slice(start, start + BATCH_DOCUMENTS);
    await api.apply(batch, 'restored from a backup').catch(({ message, exitCode }: Failure) => {
      throw new Failure(`restoring ${family} failed: ${message}`, exitCode);
    });
  }
}
