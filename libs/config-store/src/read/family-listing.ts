/**
 * The timeout and the backoff for listing a query family. Consul encodes a whole listing even if the client
 * has disconnected, so readers that time out and retry soon keep it overloaded. The count in the family's
 * head gives the size in advance. A small family keeps the client's timeout and the backoff of its watch.
 *
 * Tested by family-listing.spec.ts.
 */
import type { KvEntry, KvListOptions } from '@ringwatch/consul-client';
import { backoffMs, type Random } from '@ringwatch/kernel';
import { decodeHead } from '../layout.ts';

const LARGE_FAMILY_KEYS = 500;
const TIMEOUT_MS_PER_KEY = 6;
const TIMEOUT_MS_MAX = 60_000;
const BACKOFF_BASE_MS = 2_000;

/** The options of `KvStore.list` for the family of `head`. */
export function listingOptions(head: KvEntry | undefined): Pick<KvListOptions, 'minTimeoutMs'> {
  const count = decodeHead(head)?.count ?? 0;
  if (count < LARGE_FAMILY_KEYS) return {};
  return { minTimeoutMs: Math.min(count * TIMEOUT_MS_PER_KEY, TIMEOUT_MS_MAX) };
}

/** The jittered pause before a listing that follows `failures` failed ones: at most half of its timeout. */
export function listingBackoffMs(head: KvEntry | undefined, failures: number, random: Random): number {
  const { minTimeoutMs } = listingOptions(head);
  if (failures === 0 || minTimeoutMs === undefined) return 0;
  return backoffMs(random, failures, BACKOFF_BASE_MS, minTimeoutMs / 2);
}
