/**
 * Keeps the chunk bytes that scans have read from Redis, by host and window.
 *
 * 1. A window is cached only while Redis has all of its reports, and an entry is valid while the window's
 *    revision, the host's incarnation, the routes and the store's identity are unchanged.
 * 2. The entries of a scan become usable when the scan has confirmed the store's identity. Otherwise they
 *    could hold the bytes of a server that replaced the store during the scan.
 * 3. Corrupt chunks and the responses of Redis replicas are never cached. Neither is a host with history in
 *    several storage clusters, because moving it changes its windows without a log entry.
 * 4. A full cache admits few windows. A range that exceeds it would otherwise replace each entry before its
 *    use.
 */
import type { Clock } from '@ringwatch/kernel';
import { openChunk, splitChunks, type WindowCache } from '@ringwatch/metrics';
import type { HostRecord } from '@ringwatch/partition';
import type { History, ScanPart, ChangeReader } from '@ringwatch/replica';
import { LRUCache } from 'lru-cache';
import { ENTRY_AGE_MS_MAX, type CacheUsage } from '../../runtime/cache-usage.ts';
import { generationOf, storeStamp } from './cache-stamps.ts';

/** The estimated size of an entry's key and objects. */
const ENTRY_BYTES = 400;
/** A full cache admits one of this many windows. */
const ADMITS_EVERY = 16;

interface Entry {
  readonly value: Uint8Array;
  readonly stamp: string;
  readonly sinceIndex: number;
  readonly revision: number;
  readonly scan: { readonly startedMs: number; isConfirmed: boolean };
}

/** The cache as the scan of one partition uses it. */
export interface CachedScan {
  readonly cacheOf: (host: HostRecord, history: History) => WindowCache | undefined;
  /** Passes the scan's parts on, and makes its entries usable if it ends without a gap. */
  confirming(parts: AsyncIterable<ScanPart>): AsyncIterable<ScanPart>;
}

export class ChunkCache {
  readonly #entries: LRUCache<string, Entry>;
  readonly #counts = { hits: 0, misses: 0 };
  #offered = 0;

  /** @param bytesMax at least 1. */
  constructor(
    bytesMax: number,
    private readonly clock: Pick<Clock, 'monotonicMs'>,
  ) {
    const sizeCalculation = ({ value }: Entry): number => ENTRY_BYTES + value.length;
    this.#entries = new LRUCache({ maxSize: bytesMax, sizeCalculation });
  }

  get usage(): CacheUsage {
    return { ...this.#counts, bytes: this.#entries.calculatedSize };
  }

  /**
   * @param counts receives the hits and misses of this scan, in windows.
   * @returns undefined for the embedded store, which the operating system caches.
   */
  begin(replica: ChangeReader, counts: Omit<CacheUsage, 'bytes'>): CachedScan | undefined {
    const { revisions, state, targets } = replica;
    if (!targets.isShared) return undefined;
    const scan = { startedMs: this.clock.monotonicMs(), isConfirmed: false };
    const cacheOf: CachedScan['cacheOf'] = ({ hostId, sinceIndex }, history) => {
      const packed = targets.historiesOf(hostId).filter(({ target }) => target.packed !== undefined);
      if (packed.length > 1) return undefined;
      const stamp = `${generationOf(replica)} ${state.routes.since} ${storeStamp(history)}`;
      const { flushed = 0 } = history.mark() ?? {};
      // A scan may still read a host that has been deleted since it began.
      if (state.hosts.get(hostId)?.sinceIndex !== sinceIndex || flushed < sinceIndex) return undefined;
      return (from, to) => {
        if (revisions.lastIndexOf(from, to) > flushed) return undefined;
        const [key, revision] = [`${from} ${hostId}`, revisions.revisionOf(from, to)];
        const value = this.#find(key, { stamp, sinceIndex, revision, scan });
        const outcome = value === undefined ? 'misses' : 'hits';
        counts[outcome]++;
        this.#counts[outcome]++;
        const fill = (read: Uint8Array): void => {
          // The copy does not keep the socket's buffer in memory.
          if (this.#admits(read) && isIntact(read))
            this.#entries.set(key, { value: new Uint8Array(read), stamp, sinceIndex, revision, scan });
        };
        return { value, fill };
      };
    };
    const confirming = async function* (parts: AsyncIterable<ScanPart>): AsyncGenerator<ScanPart> {
      for await (const part of parts) {
        if (part.kind === 'end') scan.isConfirmed = part.gaps.length === 0 && part.stalenessMs === 0;
        yield part;
      }
    };
    return { cacheOf, confirming };
  }

  #admits({ length }: Uint8Array): boolean {
    const { calculatedSize, maxSize } = this.#entries;
    if (calculatedSize + ENTRY_BYTES + length <= maxSize) return true;
    this.#offered++;
    return this.#offered % ADMITS_EVERY === 0;
  }

  #find(key: string, wanted: Omit<Entry, 'value'>): Uint8Array | undefined {
    const entry = this.#entries.get(key);
    const isValid =
      entry?.revision === wanted.revision &&
      entry.sinceIndex === wanted.sinceIndex &&
      entry.stamp === wanted.stamp &&
      entry.scan.isConfirmed &&
      wanted.scan.startedMs - entry.scan.startedMs < ENTRY_AGE_MS_MAX;
    return isValid ? entry.value : undefined;
  }
}

function isIntact(value: Uint8Array): boolean {
  try {
    for (const chunk of splitChunks(value)) openChunk(chunk);
    return true;
  } catch {
    return false; // The query thread reports the corrupt chunk as a gap.
  }
}
