/** The configuration in an embedded store: its undecoded entries, and its documents. */
import { existsSync } from 'node:fs';
import { EmbeddedConsul, type KvEntry, type KvStore } from '@ringwatch/consul-client';
import { LARGE_LISTING } from '../dashboards/dashboard-quota.ts';
import { decodeListing, type AuthorityState } from '../document.ts';
import {
  CONFIG_PREFIX,
  DASHBOARD_PREFIX,
  HEAD_PREFIX,
  HISTORY_PREFIX,
  MODE_KEY,
  QUERY_PREFIX,
  withoutFolders,
} from '../layout.ts';
import { RINGWATCH } from '../ringwatch-namespace.ts';

const DOCUMENT_PREFIXES = [CONFIG_PREFIX, QUERY_PREFIX, DASHBOARD_PREFIX];
/** All prefixes that config-sync writes. Its Consul policy grants no common prefix. */
export const OWN_PREFIXES = [...DOCUMENT_PREFIXES, HISTORY_PREFIX, HEAD_PREFIX, MODE_KEY];

export interface EmbeddedContents extends AuthorityState {
  /** The entries under {@link OWN_PREFIXES}. */
  readonly entries: readonly KvEntry[];
}

/** True for the key of a document or of the epoch. */
export function isDocumentKey(key: string): boolean {
  return DOCUMENT_PREFIXES.some((prefix) => key.startsWith(prefix));
}

export async function listPrefix(kv: KvStore, prefix: string): Promise<readonly KvEntry[]> {
  return withoutFolders(await kv.list(prefix, LARGE_LISTING)).entries;
}

export async function readContents(embedded: KvStore): Promise<EmbeddedContents> {
  const listings = await Promise.all(OWN_PREFIXES.map((prefix) => listPrefix(embedded, prefix)));
  const entries = listings.flat();
  const state = decodeListing(RINGWATCH, {
    entries: entries.filter(({ key }) => isDocumentKey(key)),
    index: 0,
  });
  return { ...state, entries };
}

/**
 * Reads the embedded store at `path`. A missing file is an empty store.
 * @throws {Fault} if the file is corrupt, or another process has opened it.
 */
export async function readEmbeddedFile(path: string): Promise<EmbeddedContents> {
  if (!existsSync(path)) return { epoch: undefined, documents: [], unreadable: [], entries: [] };
  const embedded = await EmbeddedConsul.open({ path });
  try {
    return await readContents(embedded);
  } finally {
    await embedded.close();
  }
}
