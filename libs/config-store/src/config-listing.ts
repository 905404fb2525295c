/**
 * Lists the configuration, and refuses a listing from which Consul's ACLs removed documents. `ConsulKv`
 * detects a listing that is marked as filtered or is empty. This module covers a policy that denies only a
 * part of the prefix, on a Consul that does not mark it: a direct read of a hidden key is refused with 403.
 *
 * Tested by config-listing.contract.spec.ts.
 */
import { isDeepStrictEqual } from 'node:util';
import type { KvListing, KvStore } from '@ringwatch/consul-client';
import { Fault, toFault } from '@ringwatch/kernel';
import { withoutFolders } from './layout.ts';
import type { Namespace, NamespaceKv } from './namespace.ts';

/** Limit of direct reads per listing for keys that the previous listing had. */
const VANISHED_PROBES_MAX = 8;

/** Returns a `list` for one prefix that throws `permission_denied` when a key is hidden. */
export function verifiedListing(
  { kv, namespace }: NamespaceKv,
  defaults: { minTimeoutMs?: number } = {},
): Pick<KvStore, 'list'> {
  let previous: readonly string[] = [];
  let verifiedIndex: number | undefined;
  return {
    list: async (prefix, options) => {
      const listing = withoutFolders(await kv.list(prefix, { ...defaults, ...options }));
      // An expired blocking query hides nothing new, since a hidden write raises the index too.
      const keys = listing.entries.map(({ key }) => key);
      const hasTimedOut = listing.index === verifiedIndex && options?.index === verifiedIndex;
      if (hasTimedOut && isDeepStrictEqual(keys, previous)) return listing;
      const probes = keysToProbe(namespace, listing, previous).filter((key) => key.startsWith(prefix));
      await Promise.all(probes.map((key) => checkReadable({ kv, namespace }, key, options?.signal)));
      previous = keys;
      verifiedIndex = listing.index;
      return listing;
    },
  };
}

/** The absent ones of: the keys with fixed names, one key per family, and the previous listing's keys. */
function keysToProbe(
  namespace: Namespace,
  { entries }: KvListing,
  previous: readonly string[],
): readonly string[] {
  const listed = new Set(entries.map(({ key }) => key));
  const definitions = namespace.sharedFamilies.map((family) => namespace.definitionOf(family));
  const onlyKeys = definitions.flatMap(({ kvPrefix, onlyKey }) =>
    onlyKey === undefined ? [] : kvPrefix + onlyKey,
  );
  const fixed = [namespace.layout.metaKey, ...onlyKeys];
  const covered = [...listed, ...fixed];
  const folders = definitions
    .map(({ kvPrefix }) => kvPrefix)
    .filter((folder) => !covered.some((key) => key.startsWith(folder)));
  const isAbsent = (key: string): boolean => !listed.has(key);
  const vanished = previous.filter(isAbsent).slice(0, VANISHED_PROBES_MAX);
  return [...new Set([...fixed.filter(isAbsent), ...folders, ...vanished])];
}

async function checkReadable(
  { kv, namespace }: NamespaceKv,
  key: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  try {
    await kv.get(key, signal);
  } catch (cause) {
    if (toFault(cause).code !== 'permission_denied') throw cause;
    const { configPrefix } = namespace.layout;
    const remedy = `use a token whose policy grants read on all of key_prefix "${configPrefix}"`;
    throw new Fault('permission_denied', `Consul ACLs hide "${key}": ${remedy}`, {
      cause,
      reason: 'consul_filtered',
    });
  }
}
