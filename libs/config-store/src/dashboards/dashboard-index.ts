/**
 * Lists the dashboards. Each listing reads the source of truth, so it includes every completed write, but it
 * decodes only the documents whose bytes have changed. The family's quota limits the cache.
 */
import type { KvEntry, KvStore } from '@ringwatch/consul-client';
import { decodeEntry } from '../document.ts';
import { valueOf } from '../families.ts';
import { RINGWATCH } from '../ringwatch-namespace.ts';
import { listFamily } from '../write/read-documents.ts';

export interface DashboardSummary {
  readonly key: string;
  readonly title: string;
  readonly tags: readonly string[];
  /** The identifier of an imported dashboard in Grafana. */
  readonly uid?: string | undefined;
  /** The hash of the document. */
  readonly hash?: string | undefined;
}

interface CachedEntry {
  readonly bytes: Buffer;
  /** Undefined for a deleted or unreadable document. */
  readonly summary: DashboardSummary | undefined;
}

/** A summary has no version, so it does not depend on the epoch. */
const ANY_EPOCH = 1;

export class DashboardIndex {
  readonly #kv: KvStore;
  #entries = new Map<string, CachedEntry>();

  constructor(kv: KvStore) {
    this.#kv = kv;
  }

  /** Returns the summaries, sorted by key. @throws {Fault} `unavailable` while the store is unreachable. */
  async list(): Promise<DashboardSummary[]> {
    const { entries } = await listFamily({ kv: this.#kv, namespace: RINGWATCH }, 'dashboards');
    this.#entries = new Map(entries.map((entry) => [entry.key, this.#decode(entry)]));
    return [...this.#entries.values()].flatMap(({ summary }) => summary ?? []);
  }

  #decode(entry: KvEntry): CachedEntry {
    const cached = this.#entries.get(entry.key);
    return cached?.bytes.equals(entry.value) ? cached : { bytes: entry.value, summary: summarise(entry) };
  }
}

function summarise(entry: KvEntry): DashboardSummary | undefined {
  try {
    const { key, text, hash } = decodeEntry(RINGWATCH, entry, ANY_EPOCH);
    if (text === undefined) return undefined;
    const { title, tags = [], uid } = valueOf('dashboards', text);
    return { key, title, tags, uid: typeof uid === 'string' ? uid : undefined, hash };
  } catch {
    // The listing of the family in the configuration API reports an unreadable document.
    return undefined;
  }
}
