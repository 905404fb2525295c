/**
 * The layout of configuration in Consul. Readers watch all of {@link CONFIG_PREFIX}, so the query
 * families, their heads, the dashboards and the history have other prefixes.
 *
 * Tested by layout.spec.ts.
 */
import type { KvEntry, KvListing } from '@ringwatch/consul-client';
import { canonicalJson } from './canonical-json.ts';

/** The Consul keys that every namespace has. */
export interface Layout {
  /** The prefix of the shared families and of the epoch. */
  readonly configPrefix: string;
  /** The key of the epoch record. No family can have its name. */
  readonly metaKey: string;
  readonly historyPrefix: string;
  /** The key of the read mode. */
  readonly modeKey: string;
}

export function layoutOf(prefix: string): Layout {
  return {
    configPrefix: `${prefix}/config/`,
    metaKey: `${prefix}/config/.meta`,
    historyPrefix: `${prefix}/history/`,
    modeKey: `${prefix}/mode`,
  };
}

export const RINGWATCH_PREFIX = 'ringwatch';
/** The {@link Layout} of ringwatch's namespace. */
export const {
  configPrefix: CONFIG_PREFIX,
  metaKey: META_KEY,
  historyPrefix: HISTORY_PREFIX,
  modeKey: MODE_KEY,
} = layoutOf(RINGWATCH_PREFIX);
/** The prefix of the documents of the query families. */
export const QUERY_PREFIX = 'ringwatch/query/';
export const HEAD_PREFIX = 'ringwatch/query-head/';
export const DASHBOARD_PREFIX = 'ringwatch/dashboards/';

const HEAD_FORMAT = 1;
/** Holds the 30 keys of a full transaction at their maximum length, and keeps a head under 4 KiB. */
const RECENT_BYTES_MAX = 3_960;
const RECENT_KEYS_MAX = 60;

/** Removes the keys that only mark a folder, as Consul's web page creates them. They are never documents. */
export function withoutFolders(listing: KvListing): KvListing {
  return { ...listing, entries: listing.entries.filter(({ key }) => !key.endsWith('/')) };
}

/** Returns `family/key` for the Consul key of a document. */
export function idOfKvKey(kvKey: string): string {
  const segments = kvKey.split('/');
  return segments.slice(kvKey.startsWith(DASHBOARD_PREFIX) ? 1 : 2).join('/');
}

export function headKeyOf(family: string): string {
  return `${HEAD_PREFIX}${family}`;
}

/** The summary of a query family. Every transaction that changes the family also writes its head. */
export interface FamilyHead {
  /** Increases by one for each written document or tombstone. Purging a tombstone does not change it. */
  readonly sequence: number;
  /** The number of keys in the family, tombstones included. */
  readonly count: number;
  /** The keys of the last changes, oldest first. The last key is that of change number `sequence`. */
  readonly recent: readonly string[];
}

/** The head of a family that was never written. */
export const EMPTY_HEAD: FamilyHead = { sequence: 0, count: 0, recent: [] };

export function encodeHead({ sequence, count, recent }: FamilyHead): string {
  return canonicalJson({ format: HEAD_FORMAT, sequence, count, recent });
}

/** Returns undefined for an absent or unreadable head. The caller must then list the family. */
export function decodeHead(entry: Pick<KvEntry, 'value'> | undefined): FamilyHead | undefined {
  if (entry === undefined) return undefined;
  try {
    const { format, sequence, count, recent } = JSON.parse(entry.value.toString()) as Record<string, unknown>;
    const isKeys = Array.isArray(recent) && recent.every((key) => typeof key === 'string');
    const isValid = format === HEAD_FORMAT && isCount(sequence) && isCount(count) && isKeys;
    return isValid ? { sequence, count, recent } : undefined;
  } catch {
    return undefined;
  }
}

/** The head after `keys` were written, of which `created` did not exist. */
export function advanceHead(head: FamilyHead, keys: readonly string[], created: number): FamilyHead {
  const recent = [...head.recent, ...keys].slice(-RECENT_KEYS_MAX);
  while (Buffer.byteLength(JSON.stringify(recent)) > RECENT_BYTES_MAX) recent.shift();
  return { sequence: head.sequence + keys.length, count: head.count + created, recent };
}

/** The head after changes to unknown keys, such as manual edits. It makes every reader list the family. */
export function invalidateHead(head: FamilyHead, count: number): FamilyHead {
  return { sequence: head.sequence + 1, count, recent: [] };
}

/** The distinct keys that changed after `sequence`, or undefined if the reader must list the family. */
export function changedSince(head: FamilyHead, sequence: number): readonly string[] | undefined {
  const behind = head.sequence - sequence;
  if (behind < 0 || behind > head.recent.length) return undefined;
  return [...new Set(head.recent.slice(head.recent.length - behind))];
}

function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}
