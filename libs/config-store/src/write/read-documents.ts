/** Reads documents from the source of truth, with the index and revision that a write needs. */
import type { KvEntry, KvListing } from '@ringwatch/consul-client';
import { Fault, toFault } from '@ringwatch/kernel';
import { LARGE_LISTING } from '../dashboards/dashboard-quota.ts';
import { decodeEntry, decodeEpoch, encodeEpoch, type ConfigDocument } from '../document.ts';
import { revisionOf } from '../history/history.ts';
import { DASHBOARD_PREFIX, HEAD_PREFIX, QUERY_PREFIX, withoutFolders } from '../layout.ts';
import type { Namespace, NamespaceKv } from '../namespace.ts';
import { ABSENT, type Read } from './change.ts';

/** Returns the epoch, and creates it if there is none. @throws {Fault} as {@link decodeEpoch}. */
export async function ensureEpoch({ kv, namespace }: NamespaceKv): Promise<number> {
  const { metaKey } = namespace.layout;
  for (;;) {
    const meta = await kv.get(metaKey);
    if (meta !== undefined) return decodeEpoch(meta);
    if (await kv.put(metaKey, encodeEpoch(1), { cas: 0 })) return 1;
  }
}

/** Returns each of `names` with its current state. */
export async function readDocuments<T extends Pick<ConfigDocument, 'family' | 'key'>>(
  store: NamespaceKv,
  names: readonly T[],
): Promise<readonly (T & { readonly read: Read })[]> {
  if (names.length === 0) return [];
  const { kv, namespace } = store;
  const keys = [namespace.layout.metaKey, ...names.map(({ family, key }) => namespace.kvKeyOf(family, key))];
  const [meta, ...entries] = await Promise.all(keys.map((key) => kv.get(key))).catch((error: unknown) => {
    throw withRemedy(namespace, error, names);
  });
  const epoch = entries.some((entry) => entry !== undefined) ? await epochOf(store, meta) : 0;
  return names.map((name, at) => ({ ...name, read: readOf(namespace, entries[at], epoch) }));
}

/** Returns every stored key of a family, including tombstones and unreadable documents. */
export async function readFamily(store: NamespaceKv, family: string): Promise<ReadonlyMap<string, Read>> {
  const { kv, namespace } = store;
  const prefix = namespace.kvKeyOf(family, '');
  const [meta, { entries }] = await Promise.all([
    kv.get(namespace.layout.metaKey),
    listFamily(store, family),
  ]);
  const epoch = entries.length > 0 ? await epochOf(store, meta) : 0;
  return new Map(entries.map((entry) => [entry.key.slice(prefix.length), readOf(namespace, entry, epoch)]));
}

/** Lists the undecoded entries of a family. */
export async function listFamily({ kv, namespace }: NamespaceKv, family: string): Promise<KvListing> {
  const options = namespace.kindOf(family) === 'dashboards' ? LARGE_LISTING : undefined;
  return withoutFolders(await kv.list(namespace.kvKeyOf(family, ''), options));
}

/** Names the prefix that a policy lacks, because Consul's refusal does not. */
export function withRemedy(
  namespace: Namespace,
  error: unknown,
  names: readonly { readonly family: string }[],
): unknown {
  const { code, reason } = toFault(error);
  if (
    reason === 'consul_forbidden' &&
    names.some(({ family }) => namespace.kindOf(family) === 'dashboards')
  ) {
    const remedy = `grant the token of config-sync write on key_prefix "${DASHBOARD_PREFIX}"`;
    return new Fault(code, `Consul denies access to dashboards; ${remedy}`, { reason, cause: error });
  }
  if (reason !== 'consul_forbidden' || !names.some(({ family }) => namespace.kindOf(family) === 'query'))
    return error;
  const detail =
    'Consul denies access to the query families; ' +
    `grant its token write on key_prefix "${QUERY_PREFIX}" and "${HEAD_PREFIX}"`;
  return new Fault(code, detail, { reason, cause: error });
}

async function epochOf(store: NamespaceKv, meta: KvEntry | undefined): Promise<number> {
  return meta === undefined ? ensureEpoch(store) : decodeEpoch(meta);
}

function readOf(namespace: Namespace, entry: KvEntry | undefined, epoch: number): Read {
  if (entry === undefined) return ABSENT;
  const cas = entry.modifyIndex;
  try {
    return { document: decodeEntry(namespace, entry, epoch), cas, revision: revisionOf(entry) };
  } catch (error) {
    return { document: undefined, unreadable: toFault(error), cas, epoch };
  }
}
