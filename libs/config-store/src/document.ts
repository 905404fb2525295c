/**
 * A configuration document and how the authority keeps it: in Consul under `ringwatch/config/{family}/{key}`,
 * in an envelope, so that a deletion is a document too. Its ModifyIndex then fences the copies like any other
 * change.
 *
 * 1. An envelope of an unknown format, with a wrong hash or an invalid value is unreadable: readers report it
 *    and keep what they had. It counts as present: nothing is deleted because it cannot be read.
 * 2. Without the epoch no version can be told, so an unreadable epoch makes the whole authority
 *    `unavailable`.
 *
 * Tested by document-table.spec.ts, config-relay.spec.ts and config-writer.spec.ts.
 */
import { Fault, toFault } from '@ringwatch/kernel';
import type { KvEntry, KvListing } from '@ringwatch/consul-client';
import { CONFIG_EPOCH_MAX } from '@ringwatch/redis-keyspace';
import { canonicalJson, hashOf } from './canonical-json.ts';
import { checkFamily, checkKey, checkValue, type Family } from './families.ts';
import type { ConfigVersion } from './version.ts';

const FORMAT = 1;

/** Prefix of everything that configuration keeps in Consul. */
export const CONFIG_PREFIX = 'ringwatch/config/';

/** Beside the configuration: which cluster the brokers have founded, as JSON. */
export const FOUNDING_KEY = 'ringwatch/founding';

/** Key of the authority's own record: the epoch. No family can be named like it. */
export const META_KEY = `${CONFIG_PREFIX}.meta`;

export interface ConfigDocument {
  readonly family: Family;
  readonly key: string;
  readonly version: ConfigVersion;
  /** Canonical JSON; undefined means deleted. */
  readonly text: string | undefined;
  /** SHA-256 of the canonical JSON, hex; of a deleted document, empty. */
  readonly hash: string;
  /** When it was written, Unix milliseconds. */
  readonly atMs: number;
  /** Who asked for it, where that was known. */
  readonly by?: string;
}

/** When something is written, and for whom. */
export type Stamp = Pick<ConfigDocument, 'atMs'> & { readonly by?: string | undefined };

/** The reason of an epoch that is no epoch. */
export const EPOCH_UNREADABLE = 'epoch_unreadable';

interface Envelope {
  readonly format: number;
  readonly atMs: number;
  readonly hash: string;
  readonly by?: unknown;
  /** Absent means deleted. */
  readonly value?: unknown;
}

/** Key in Consul. */
export function kvKeyOf(family: Family, key: string): string {
  return `${CONFIG_PREFIX}${family}/${key}`;
}

/** The envelope of a document's content. */
export function encodeEnvelope(text: string | undefined, { atMs, by }: Stamp): string {
  const hash = text === undefined ? '' : hashOf(text);
  const envelope = { format: FORMAT, atMs, hash, ...(by !== undefined && { by }) };
  return canonicalJson(text === undefined ? envelope : { ...envelope, value: JSON.parse(text) as unknown });
}

/** @throws {Fault} `data_loss`, reason `document_unreadable`. */
export function decodeEntry(entry: KvEntry, epoch: number): ConfigDocument {
  try {
    const [familyName = '', key = ''] = entry.key.slice(CONFIG_PREFIX.length).split('/', 2);
    const family = checkFamily(familyName);
    checkKey(family, key);
    if (entry.key !== kvKeyOf(family, key)) throw new Fault('invalid_argument', 'the key has further parts');
    const { format, atMs, hash, value, by } = readEnvelope(entry.value.toString('utf8'));
    if (format !== FORMAT) throw new Fault('failed_precondition', `format ${format} is unknown`);
    const text = value === undefined ? undefined : checkValue(family, value);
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
    throw new Fault('data_loss', 'it is not the envelope of a document');
  }
  const { atMs } = envelope as Envelope;
  if (!Number.isFinite(atMs) || atMs < 0) throw new Fault('data_loss', 'its time is none');
  return envelope as Envelope;
}

/** What the authority holds at one moment. */
export interface AuthorityState {
  /** Undefined before the first write: an empty or a wiped Consul. */
  readonly epoch: number | undefined;
  readonly documents: readonly ConfigDocument[];
  readonly unreadable: readonly Unreadable[];
}

/** An entry of the authority that is no document, most likely edited by hand. */
export interface Unreadable {
  /** Its key without {@link CONFIG_PREFIX}: `family/key` where it has the name of a document. */
  readonly id: string;
  readonly fault: Fault;
}

/** How a document is named in reports. */
export function idOf({ family, key }: Pick<ConfigDocument, 'family' | 'key'>): string {
  return `${family}/${key}`;
}

/**
 * Reads a listing of {@link CONFIG_PREFIX}. Without an epoch there is no version, so it holds no documents
 * then. @throws {Fault} as {@link decodeEpoch}.
 */
export function decodeListing({ entries }: KvListing): AuthorityState {
  const meta = entries.find(({ key }) => key === META_KEY);
  const epoch = meta === undefined ? undefined : decodeEpoch(meta);
  const documents: ConfigDocument[] = [];
  const unreadable: Unreadable[] = [];
  for (const entry of entries) {
    if (entry.key === META_KEY || epoch === undefined) continue;
    try {
      documents.push(decodeEntry(entry, epoch));
    } catch (error) {
      unreadable.push({ id: entry.key.slice(CONFIG_PREFIX.length), fault: toFault(error) });
    }
  }
  return { epoch, documents, unreadable };
}

/** The record that carries the epoch. */
export function encodeEpoch(epoch: number): string {
  return canonicalJson({ format: FORMAT, epoch });
}

/**
 * The epoch that a record carries.
 * @throws {Fault} `unavailable`, reason `epoch_unreadable`: the relay replaces it within seconds.
 * @throws {Fault} `failed_precondition`, reason `authority_too_new`, for a record of a later format.
 */
export function decodeEpoch(entry: KvEntry): number {
  let record: unknown;
  try {
    record = JSON.parse(entry.value.toString('utf8'));
  } catch {
    // Not JSON; the same answer as for another value.
  }
  const { format, epoch } = (record ?? {}) as { readonly format?: unknown; readonly epoch?: unknown };
  if (typeof format === 'number' && Number.isSafeInteger(format) && format > FORMAT) {
    const detail = `${META_KEY} has format ${format}, this program reads ${FORMAT}`;
    throw new Fault('failed_precondition', detail, { reason: 'authority_too_new' });
  }
  const isEpoch = typeof epoch === 'number' && Number.isSafeInteger(epoch) && epoch > 0;
  if (format === FORMAT && isEpoch && epoch <= CONFIG_EPOCH_MAX) return epoch;
  throw new Fault('unavailable', `${META_KEY} is unreadable`, { reason: EPOCH_UNREADABLE });
}
