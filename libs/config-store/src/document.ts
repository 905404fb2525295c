/**
 * Configuration documents and their encoding in the source of truth. Each is stored in an envelope under
 * the key that its namespace gives it. A deletion is an envelope too (a tombstone), so its ModifyIndex fences
 * the copies like any other change.
 *
 * 1. An envelope with an unknown format, a wrong hash or an invalid value is unreadable. Readers report it
 * and keep their previous version. It counts as present, so it never causes a deletion.
 * 2. Versions depend on the epoch, so an unreadable epoch makes the whole source of truth `unavailable`.
 *
 * Tested by document-table.spec.ts, config-relay.spec.ts and config-writer.spec.ts.
 */
import { Fault, toFault } from '@ringwatch/kernel';
import type { KvEntry, KvListing } from '@ringwatch/consul-client';
import { CONFIG_EPOCH_MAX } from '@ringwatch/redis-keyspace';
import { canonicalJson, hashOf } from './canonical-json.ts';
import { idOfKvKey } from './layout.ts';
import type { Namespace } from './namespace.ts';
import type { ConfigVersion } from './version.ts';

const FORMAT = 1;

/** The key, outside the configuration prefix, of the JSON record of the cluster that brokers bootstrapped. */
export const BOOTSTRAP_KEY = 'ringwatch/founding';

export interface ConfigDocument<F extends string = string> {
  readonly family: F;
  readonly key: string;
  readonly version: ConfigVersion;
  /** Canonical JSON, or undefined for a tombstone. */
  readonly text: string | undefined;
  /** The SHA-256 of the canonical JSON in hex. Empty for a tombstone. */
  readonly hash: string;
  /** When it was written, Unix milliseconds. */
  readonly atMs: number;
  /** The author, if known. */
  readonly by?: string;
}

/** The time, author and reason of a write. Only the history keeps the reason. */
export type Stamp = Pick<ConfigDocument, 'atMs'> & {
  readonly by?: string | undefined;
  readonly reason?: string | undefined;
};

/** The fault reason for an invalid epoch record. */
export const EPOCH_UNREADABLE = 'epoch_unreadable';

interface Envelope {
  readonly format: number;
  readonly atMs: number;
  readonly hash: string;
  readonly by?: unknown;
  /** Absent means deleted. */
  readonly value?: unknown;
}

/** The envelope of a document's content. `revision` numbers its history record, if it has one. */
export function encodeEnvelope(text: string | undefined, { atMs, by }: Stamp, revision?: number): string {
  const hash = text === undefined ? '' : hashOf(text);
  const envelope = {
    format: FORMAT,
    atMs,
    hash,
    ...(by !== undefined && { by }),
    ...(revision !== undefined && { revision }),
  };
  return canonicalJson(text === undefined ? envelope : { ...envelope, value: JSON.parse(text) as unknown });
}

/** @throws {Fault} `data_loss`, reason `document_unreadable`. */
export function decodeEntry(namespace: Namespace, entry: KvEntry, epoch: number): ConfigDocument {
  try {
    const [family = '', key = ''] = idOfKvKey(entry.key).split('/', 2);
    namespace.checkKey(family, key);
    if (entry.key !== namespace.kvKeyOf(family, key))
      throw new Fault('invalid_argument', `expected the key ${namespace.kvKeyOf(family, key)}`);
    const { format, atMs, hash, value, by } = readEnvelope(entry.value.toString('utf8'));
    if (format !== FORMAT) throw new Fault('failed_precondition', `format ${format} is unknown`);
    const text = value === undefined ? undefined : namespace.checkValue(family, value);
    if (hash !== (text === undefined ? '' : hashOf(text)))
      throw new Fault('data_loss', 'the hash does not match');
    return {
      family,
      key,
      version: { epoch, index: entry.modifyIndex },
      text,
      hash,
      atMs,
      ...(typeof by === 'string' && { by }),
    };
  } catch (error) {
    const detail = `${entry.key} is unreadable: ${toFault(error).detail}`;
    throw new Fault('data_loss', detail, { reason: 'document_unreadable', cause: error });
  }
}

function readEnvelope(text: string): Envelope {
  const envelope = JSON.parse(text) as unknown;
  if (typeof envelope !== 'object' || envelope === null) {
    throw new Fault('data_loss', 'the value is not a document envelope');
  }
  const { atMs } = envelope as Envelope;
  if (!Number.isFinite(atMs) || atMs < 0) throw new Fault('data_loss', 'atMs is not a valid time');
  return envelope as Envelope;
}

/** The contents of the source of truth at one moment. */
export interface AuthorityState {
  /** Undefined before the first write: an empty or a wiped Consul. */
  readonly epoch: number | undefined;
  readonly documents: readonly ConfigDocument[];
  readonly unreadable: readonly Unreadable[];
}

/** An entry in the source of truth that is not a valid document, most likely after a manual edit. */
export interface Unreadable {
  /** The entry's key without its prefix. For a document, that is `family/key`. */
  readonly id: string;
  readonly fault: Fault;
}

/** Returns the name of a document in status reports. */
export function idOf({ family, key }: { readonly family: string; readonly key: string }): string {
  return `${family}/${key}`;
}

/**
 * Decodes a listing of documents and the epoch. Without an epoch there are no versions, so the result has no
 * documents.
 * @throws {Fault} as {@link decodeEpoch}.
 */
export function decodeListing(namespace: Namespace, { entries }: KvListing): AuthorityState {
  const { metaKey } = namespace.layout;
  const meta = entries.find(({ key }) => key === metaKey);
  const epoch = meta === undefined ? undefined : decodeEpoch(meta);
  const documents: ConfigDocument[] = [];
  const unreadable: Unreadable[] = [];
  for (const entry of entries) {
    if (entry.key === metaKey || epoch === undefined) continue;
    try {
      documents.push(decodeEntry(namespace, entry, epoch));
    } catch (error) {
      unreadable.push({ id: idOfKvKey(entry.key), fault: toFault(error) });
    }
  }
  return { epoch, documents, unreadable };
}

/** The record that carries the epoch. */
export function encodeEpoch(epoch: number): string {
  return canonicalJson({ format: FORMAT, epoch });
}

/**
 * Decodes the epoch record.
 * @throws {Fault} `unavailable`, reason `epoch_unreadable`. The relay replaces such a record within seconds.
 * @throws {Fault} `failed_precondition`, reason `authority_too_new`, for a record in a newer format.
 */
export function decodeEpoch(entry: KvEntry): number {
  let record: unknown;
  try {
    record = JSON.parse(entry.value.toString('utf8'));
  } catch {
    // Invalid JSON is handled below, like any other invalid value.
  }
  const { format, epoch } = (record ?? {}) as { readonly format?: unknown; readonly epoch?: unknown };
  if (typeof format === 'number' && Number.isSafeInteger(format) && format > FORMAT) {
    const detail = `${entry.key} has format ${format}, this program reads ${FORMAT}`;
    throw new Fault('failed_precondition', detail, { reason: 'authority_too_new' });
  }
  const isEpoch = typeof epoch === 'number' && Number.isSafeInteger(epoch) && epoch > 0;
  if (format === FORMAT && isEpoch && epoch <= CONFIG_EPOCH_MAX) return epoch;
  throw new Fault('unavailable', `${entry.key} is unreadable`, { reason: EPOCH_UNREADABLE });
}
