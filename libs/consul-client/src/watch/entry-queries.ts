/** The blocking queries behind KV watches. */
import { toFault } from '@ringwatch/kernel';
import { ConsulKv, entryOf } from '../kv/consul-kv.ts';
import type { KvEntry } from '../kv/kv-store.ts';
import { sameEntries } from '../kv/watch-prefix.ts';
import type { ConsulLink } from '../link/consul-link.ts';
import { WAIT_MS, type Answer, type Query } from './follow.ts';

type Entries = Answer<readonly KvEntry[]>;

/** All entries below a prefix. */
export function prefixQuery(link: ConsulLink, prefix: string): Query<readonly KvEntry[]> {
  const kv = new ConsulKv(link);
  const ask = async (index: number | undefined, signal: AbortSignal): Promise<Entries> => {
    const wait = index === undefined ? {} : { index, waitMs: WAIT_MS };
    const { entries: value, index: now } = await kv.list(prefix, { ...wait, signal });
    return { value, index: now };
  };
  return { ask, isSame: sameEntries };
}

/**
 * Queries one key. While the key is absent, Consul would wake the query on every write to any key, so the
 * query then uses the key as a prefix.
 */
export function keyQuery(link: ConsulLink, key: string): Query<readonly KvEntry[]> {
  const { ask: askAll, isSame } = prefixQuery(link, key);
  let isThere = true;
  const ask = async (index: number | undefined, signal: AbortSignal): Promise<Entries> => {
    if (!isThere && index !== undefined) {
      try {
        const answer = await askAll(index, signal);
        isThere = answer.value.some((entry) => entry.key === key);
        return answer;
      } catch (error) {
        // The token may read this key without the right to list its prefix; the direct read below decides.
        if (toFault(error).code !== 'permission_denied') throw error;
        index = undefined;
      }
    }
    const { body, index: now } = await link.read(
      ({ kv }, common) => kv.get({ key, buffer: true, ...common }),
      {
        index,
        waitMs: WAIT_MS,
        signal,
      },
    );
    isThere = body !== undefined;
    return { value: body === undefined ? [] : [entryOf(body)], index: now };
  };
  return { ask, isSame };
}
