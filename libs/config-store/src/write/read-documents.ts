/** Reads documents from the source of truth, with the index and revision that a write needs. */
import type { KvEntry, KvListing, KvStore } from '@ringwatch/consul-client';
import { Fault, toFault } from '@ringwatch/kernel';
import { LARGE_LISTING } from '../dashboards/dashboard-quota.ts';
import { decodeEntry, decodeEpoch, encodeEpoch, META_KEY, type ConfigDocument } from '../document.ts';
import { isQueryFamily, type Family } from '../families.ts';
import { revisionOf } from '../history/history.ts';
import { DASHBOARD_PREFIX, HEAD_PREFIX, kvKeyOf, QUERY_PREFIX, withoutFolders } from '../layout.ts';
import { ABSENT, type Read } from './change.ts';

/** Returns the epoch, and creates it if there is none. @throws {Fault} as {@link decodeEpoch}. */
export async function ensureEpoch(kv: KvStore): Promise<number> {
  for (;;) {
    const meta = await kv.get(META_KEY);
    if (meta !== undefined) return decodeEpoch(meta);
    if (await kv.put(META_KEY, encodeEpoch(1), { cas: 0 })) return 1;
  }
}

/** Returns each of `names` with its current state. */
export async function readDocuments<T extends Pick<ConfigDocument, 'family' | 'key'>>(
  kv: KvStore,
  names: readonly T[],
): Promise<readonly (T & { readonly read: Read })[]> {
  if (names.length === 0) return [];
  const keys = [META_KEY, ...names.map(({ family, key }) => kvKeyOf(family, key))];
  const [meta, ...entries] = await Promise.all(keys.map((key) => kv.get(key))).catch((error: unknown) => {
    throw withRemedy(error, names);
  });
  const epoch = entries.some((entry) => entry !== undefined) ? await epochOf(kv, meta) : 0;
  return names.map((name, at) => ({ ...name, read: readOf(entries[at], epoch) }));
}

/** Returns every stored key of a family, including tombstones and unreadable documents. */
export async function readFamily(kv: KvStore, family: Family): Promise<ReadonlyMap<string, Read>> {
  const prefix = kvKeyOf(family, '');
  const [meta, { entries }] = await Promise.all([kv.get(META_KEY), listFamily(kv, family)]);
  const epoch = entries.length > 0 ? await epochOf(kv, meta) : 0;
  return new Map(entries.map((entry) => [entry.key.slice(prefix.length), readOf(entry, epoch)]));
}

/** Lists the undecoded entries of a family. */
export async function listFamily(kv: KvStore, family: Family): Promise<KvListing> {
  const options = family === 'dashboards' ? LARGE_LISTING : undefined;
  return withoutFolders(await kv.list(kvKeyOf(family, ''), options));
}

/** Names the prefix that a policy lacks, because Consul's refusal does not. */
export function withRemedy(error: unknown, names: readonly { readonly family: Family }[]): unknown {
  const { code, reason } = toFault(error);
  if (reason === 'consul_forbidden' && names.some(({ family }) => family === 'dashboards')) {
    const remedy = `grant the token of config-sync write on key_prefix "${DASHBOARD_PREFIX}"`;
    return new Fault(code, `Consul denies access to dashboards; ${remedy}`, { reason, cause: error });
  }
  if (reason !== 'consul_forbidden' || !names.some(({ family }) => isQueryFamily(family))) return error;
  const detail =
    'Consul denies access to the query families; ' +
    `grant its token write on key_prefix "${QUERY_PREFIX}" and "${HEAD_PREFIX}"`;
  return new Fault(code, detail, { reason, cause: error });
}

async function epochOf(kv: KvStore, meta: KvEntry | undefined): Promise<number> {
  return meta === undefined ? ensureEpoch(kv) : decodeEpoch(meta);
}

function readOf(entry: KvEntry | undefined, epoch: number): Read {
  if (entry === undefined) return ABSENT;
  const cas = entry.modifyIndex;
  try {
    return { document: decodeEntry(entry, epoch), cas, revision: revisionOf(entry) };
  } catch (error) {
    return { document: undefined, unreadable: toFault(error), cas, epoch };
  }
}
