/** Reads documents from the source of truth, with the index and revision that a write needs. */
import type { KvEntry, KvListing } from '@ringwatch/consul-client';
import { Fault, toFault } from '@ringwatch/kernel';
import { LARGE_LISTING } from '../dashboards/dashboard-quota.ts';
import { decodeEntry, decodeEpoch, encodeEpoch, type ConfigDocument } from '../document.ts';
import { revisionOf } from '../history/history.ts';
import { DASHBOARD_PREFIX, HEAD_PREFIX, QUERY_PREFIX, withoutFolders } from '../layout.ts';
import type { Namespace, NamespaceKv } from '../namespace.ts';
import { ABSENT, type Read } from './change.ts';

/** The documents in the memory of this process, including tombstones. */
export interface DocumentMemory {
  readonly documents: readonly ConfigDocument[];
  findDocument(family: string, key: string): ConfigDocument | undefined;
}

export interface DocumentKv extends NamespaceKv {
  /** Reveals lost documents. It is read before `kv`, so that a concurrent write cannot look like a loss. */
  readonly memory?: DocumentMemory | undefined;
}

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
  store: DocumentKv,
  names: readonly T[],
): Promise<readonly (T & { readonly read: Read })[]> {
  if (names.length === 0) return [];
  const { kv, namespace, memory } = store;
  const remembered = names.map(({ family, key }) => memory?.findDocument(family, key));
  const keys = [namespace.layout.metaKey, ...names.map(({ family, key }) => namespace.kvKeyOf(family, key))];
  const [meta, ...entries] = await Promise.all(keys.map((key) => kv.get(key))).catch((error: unknown) => {
    throw withRemedy(namespace, error, names);
  });
  const epoch = entries.some((entry) => entry !== undefined) ? await epochOf(store, meta) : 0;
  return names.map((name, at) => {
    const entry = entries[at];
    return {
      ...name,
      read: entry === undefined ? readAbsent(remembered[at]) : readOf(namespace, entry, epoch),
    };
  });
}

/** Returns every key of a family, including tombstones and unreadable documents, and the lost ones. */
export async function readFamily(store: DocumentKv, family: string): Promise<ReadonlyMap<string, Read>> {
  const { kv, namespace, memory } = store;
  const remembered = memory?.documents.filter((one) => one.family === family && one.text !== undefined);
  const prefix = namespace.kvKeyOf(family, '');
  const [meta, { entries }] = await Promise.all([
    kv.get(namespace.layout.metaKey),
    listFamily(store, family),
  ]);
  const epoch = entries.length > 0 ? await epochOf(store, meta) : 0;
  const reads = new Map(
    entries.map((entry) => [entry.key.slice(prefix.length), readOf(namespace, entry, epoch)]),
  );
  for (const document of remembered ?? []) reads.getOrInsert(document.key, readAbsent(document));
  return reads;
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

function readAbsent(remembered: ConfigDocument | undefined): Read {
  return remembered?.text === undefined ? ABSENT : { ...ABSENT, lost: remembered };
}

function readOf(namespace: Namespace, entry: KvEntry, epoch: number): Read {
  const cas = entry.modifyIndex;
  try {
    return { document: decodeEntry(namespace, entry, epoch), cas, revision: revisionOf(entry) };
  } catch (error) {
    return { document: undefined, unreadable: toFault(error), cas, epoch };
  }
}
