import type { KvListing, KvStore } from '@ringwatch/consul-client';
import { expect, test, vi } from 'vitest';
import { verifiedListing } from './config-listing.ts';
import { RINGWATCH } from './ringwatch-namespace.ts';

const { configPrefix } = RINGWATCH.layout;
const FLAG = `${configPrefix}feature-flags/flag`;

test.each([
  { change: 'nothing', index: 7, keys: [FLAG], probes: false },
  { change: 'the index', index: 8, keys: [FLAG], probes: true },
  { change: 'the keys', index: 7, keys: [], probes: true },
])(
  'a blocking query that changes $change probes the absent keys: $probes',
  async ({ index, keys, probes }) => {
    const listingOf = (at: number, listed: string[]) =>
      ({
        index: at,
        entries: listed.map((key) => ({ key, value: Buffer.from('{}') })),
      }) as unknown as KvListing;
    const list = vi.fn<KvStore['list']>().mockResolvedValueOnce(listingOf(7, [FLAG]));
    const get = vi.fn<KvStore['get']>();
    const store = verifiedListing({ kv: { list, get } as unknown as KvStore, namespace: RINGWATCH });
    await store.list(configPrefix);
    get.mockClear();
    list.mockResolvedValueOnce(listingOf(index, keys));
    await store.list(configPrefix, { index: 7 });
    expect(get.mock.calls.length > 0).toBe(probes);
  },
);
