/** A client of config-sync's HTTP API, which docs/reference/configuration-api.md describes. */
import { ALL_FAMILIES } from '@ringwatch/config-store';
import type { MergeSources, RefillSources } from '@ringwatch/config-store/internal';
import type { ConfigSyncResponses } from '@ringwatch/contracts/internal/http';
import { Failure, type BrokerApi } from './broker-api.ts';
import { EXIT } from './exit-codes.ts';
import { CONFIG_SYNC_REMEDY, configSyncOf, type ConfigSyncFlags } from './find-config-sync.ts';

export interface DocumentId {
  readonly family: string;
  readonly key: string;
}

export interface Document extends DocumentId {
  readonly value: unknown;
}

/** A response of a document route. The families differ only in `value`. */
type OfAnyFamily<Response> = Omit<Response, 'family' | 'value'> & Document;

export type StoredDocument = OfAnyFamily<ConfigSyncResponses['getBrokers']>;

export interface Listing {
  readonly documents: readonly StoredDocument[];
  readonly unreadable: readonly string[];
  /** The documents in force that the source of truth has lost. */
  readonly missing?: readonly StoredDocument[];
}

/** A deletion has no `value`. */
export type HistoryRecord = ConfigSyncResponses['getHistory']['versions'][number];

export type WriteResponse = OfAnyFamily<ConfigSyncResponses['rollback']>;

/** A write against the expected `version`. A deletion has no `value`. */
export interface Change extends DocumentId {
  readonly version: string;
  readonly value?: unknown;
}

export type Plan = ConfigSyncResponses['plan'];

export type ApplyResponse = ConfigSyncResponses['apply'];

export type StoreStatus =
  | (SyncStatus['authority'] & { readonly orphans?: never })
  | NonNullable<SyncStatus['copy']>;

export type SyncStatus = ConfigSyncResponses['getStatus'];

export type Consumer = ConfigSyncResponses['listConsumers']['consumers'][number];

export interface WriteFlags {
  readonly dryRun?: boolean;
  readonly reason?: string;
  readonly ifVersion?: string;
}

/** An apply of 10,000 documents takes several hundred transactions. */
const BULK_TIMEOUT_MS = 600_000;

/** The remedy for {@link Listing.missing}. */
export const REFILL_REMEDY =
  'run "ringwatch config refill" to restore them, or "ringwatch config delete" to remove one';

export const idOf = ({ family, key }: DocumentId): string => `${family}/${key}`;
export const isFamily = (name: string): boolean => ALL_FAMILIES.some((family) => family === name);
export const describeUnknownFamily = (name: string): string =>
  `"${name}" is not a family; use one of ${ALL_FAMILIES.join(', ')}`;

/** @throws {Failure} unless `text` is `family/key`. */
export function parseId(text: string): DocumentId {
  const [, family, key] = /^([^/]+)\/([^/]+)$/.exec(text) ?? [];
  if (family === undefined || key === undefined)
    throw new Failure(`"${text}" is not a document; write family/key, as in brokers/settings`, EXIT.usage);
  if (!isFamily(family)) throw new Failure(describeUnknownFamily(family), EXIT.usage);
  return { family, key };
}

/** Every method throws a {@link Failure} with config-sync's error message. */
export class ConfigApi {
  constructor(private readonly http: BrokerApi) {}

  static async connect(flags: ConfigSyncFlags): Promise<ConfigApi> {
    return new ConfigApi(await configSyncOf(flags));
  }

  list(family: string): Promise<Listing> {
    return this.#call('documents', 'GET', `config/${encodeURIComponent(family)}`);
  }

  get(id: DocumentId): Promise<StoredDocument> {
    return this.#call('version', 'GET', pathOf(id));
  }

  /** Like {@link get}, but returns undefined for an absent document. */
  find(id: DocumentId): Promise<StoredDocument | undefined> {
    return this.get(id).catch((error: Failure) => {
      if (error.reason !== 'document_missing') throw error;
      return undefined;
    });
  }

  /** Newest first. */
  async history(id: DocumentId): Promise<readonly HistoryRecord[]> {
    return (await this.#call<{ versions: HistoryRecord[] }>('versions', 'GET', `${pathOf(id)}/history`))
      .versions;
  }

  put({ value, ...id }: Document, flags: WriteFlags): Promise<WriteResponse> {
    return this.#call('version', 'PUT', pathOf(id) + queryOf(flags), value, flags.ifVersion);
  }

  delete(id: DocumentId, flags: WriteFlags): Promise<WriteResponse> {
    return this.#call('version', 'DELETE', pathOf(id) + queryOf(flags), undefined, flags.ifVersion);
  }

  rollback(id: DocumentId, version: string, { reason, ...flags }: WriteFlags): Promise<WriteResponse> {
    const path = `${pathOf(id)}/rollback${queryOf(flags)}`;
    return this.#call('version', 'POST', path, { version, reason }, flags.ifVersion);
  }

  plan(documents: readonly Document[], prune: readonly string[] = [], force = false): Promise<Plan> {
    const bare = documents.map(({ family, key, value }) => ({ family, key, value }));
    return this.#call('changes', 'POST', 'plan', { documents: bare, prune, force });
  }

  apply(changes: readonly Change[], reason?: string): Promise<ApplyResponse> {
    const bare = changes.map(({ family, key, version, value }) => ({ family, key, version, value }));
    return this.#call('applied', 'POST', 'apply', { changes: bare, reason });
  }

  /** Like {@link plan}, for documents that were in force before: a rule need not pass today's checks. */
  planRestore(documents: readonly Document[]): Promise<Plan> {
    const bare = documents.map(({ family, key, value }) => ({ family, key, value }));
    return this.#call('changes', 'POST', 'plan', { documents: bare, allowBroken: true });
  }

  /** Applies the changes of {@link planRestore}. */
  applyRestore(changes: readonly Change[], reason: string): Promise<ApplyResponse> {
    const bare = changes.map(({ family, key, version, value }) => ({ family, key, version, value }));
    return this.#call('applied', 'POST', 'apply', { changes: bare, reason, allowBroken: true });
  }

  refillSources(): Promise<RefillSources> {
    return this.#call('stored', 'GET', 'recovery/saved');
  }

  mergeSources(): Promise<MergeSources> {
    return this.#call('stored', 'GET', 'recovery/embedded');
  }

  async dismissEmbedded(): Promise<void> {
    await this.http.request('POST', 'recovery/embedded/dismiss');
  }

  /** Makes the stored documents supersede all versions up to the epoch `after`. */
  async raiseEpoch(after: number): Promise<void> {
    await this.#call('epoch', 'POST', 'recovery/epoch', { after });
  }

  status(): Promise<SyncStatus> {
    return this.#call('authority', 'GET', 'status');
  }

  async consumers(): Promise<readonly Consumer[]> {
    return (await this.#call<{ consumers: Consumer[] }>('consumers', 'GET', 'consumers')).consumers;
  }

  /** Reads the mode, or switches it if `change` is given. */
  mode(change?: { readonly mode: string; readonly force: boolean }): Promise<{ readonly mode: string }> {
    return this.#call('mode', change === undefined ? 'GET' : 'PUT', 'mode', change);
  }

  /** @param field a field that every valid response has. */
  async #call<T>(field: string, method: string, path: string, value?: unknown, version?: string): Promise<T> {
    const headers: Record<string, string> = version === undefined ? {} : { 'if-match': `"${version}"` };
    const content = value === undefined && version === undefined ? undefined : { headers, value };
    const timeoutMs = method === 'POST' || path.startsWith('recovery/') ? BULK_TIMEOUT_MS : undefined;
    const response = await this.http.request(method, path, content, timeoutMs);
    if (typeof response === 'object' && response !== null && field in response) return response as T;
    throw new Failure(`the server is not config-sync; ${CONFIG_SYNC_REMEDY}`);
  }
}

function pathOf({ family, key }: DocumentId): string {
  return `config/${encodeURIComponent(family)}/${encodeURIComponent(key)}`;
}

function queryOf({ dryRun, reason }: WriteFlags): string {
  const query = new URLSearchParams({
    ...(dryRun === true && { dryRun: 'true' }),
    ...(reason && { reason }),
  });
  return query.size === 0 ? '' : `?${query.toString()}`;
}
