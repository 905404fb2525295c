/**
 * Audits the keys of a Redis: counts them by kind, estimates their memory, and finds inconsistencies. It
 * changes nothing unless repair is requested, and then fixes only entries that are certainly wrong at that
 * moment.
 *
 * 1. Keys are read in pages, so the servers stay responsive.
 * 2. Concurrent writes and expiries are not findings. Neither is an index entry of an expired report, which
 * remains when a host stops reporting.
 */
import { openChunk, splitChunks } from '@ringwatch/metrics';
import {
  isWrongType,
  redisFault,
  scriptCommand,
  type KeyedCommand,
  type RedisClient,
} from '@ringwatch/redis-client';
import {
  lifetimeMsOf,
  DEFAULT_RETENTION,
  HOST_FIELDS,
  REPAIR_INDEX,
  repairIndexCall,
  REPORTS_PER_CALL_MAX,
  type KeyKind,
  type KeyRef,
  type Keyspace,
} from '@ringwatch/redis-keyspace';
import { isBlockFolderIntact, readBlockUploads } from './audit-blocks.ts';
import { arePagesIntact } from './audit-pages.ts';
import { isSummaryIntact } from './audit-summaries.ts';

/**
 * The kinds of inconsistency:
 * - `dangling`: an index entry refers to a missing report.
 * - `unlisted`: a report, a window of packed history, a piece of a block or a host is missing from its index.
 * - `immortal`: a key that should expire has no TTL.
 * - `foreign`: an unknown key has our prefix.
 * - `damaged`: packed history or a summary is unreadable or lacks its schema, or a window has reports outside
 *   its range or with duplicate timestamps, or a block lacks a piece.
 */
export type FindingKind = 'dangling' | 'unlisted' | 'immortal' | 'foreign' | 'damaged';

export interface Finding {
  readonly kind: FindingKind;
  readonly key: string;
}

export interface KeyStats {
  readonly kind: KeyKind;
  readonly count: number;
  /** Their memory use in bytes, including overhead, extrapolated from a sample. */
  readonly bytes: number;
}

export interface RedisAudit {
  readonly stats: readonly KeyStats[];
  /** The number of findings of each kind. */
  readonly found: Readonly<Record<FindingKind, number>>;
  /** The first {@link EXAMPLES_MAX} findings. */
  readonly examples: readonly Finding[];
  /** The number of index entries that the repair added or removed. */
  readonly mended: number;
}

export interface AuditOptions {
  readonly client: RedisClient;
  readonly keyspace: Keyspace;
  /** The deployment prefix of the keyspace, including its colon. Default: none. */
  readonly prefix?: string;
  /** The retention of raw reports, in milliseconds. Default 15 minutes. */
  readonly retentionMs?: number;
  /** Repair the indices. Default false. */
  readonly isRepairing?: boolean;
  /** Called periodically with the number of keys scanned so far. */
  readonly onProgress?: ((keys: number) => void) | undefined;
}

const PAGE = 500;
/** A report that expires within this time may have expired during the check. */
const PAGE_MS = 1_000;
const EXAMPLES_MAX = 20;
/** MEMORY USAGE is expensive, so it is run on one key in this many. */
const SAMPLED = 16;

type ChunkRef = Extract<KeyRef, { readonly kind: 'chunk' }>;

/** A key and its parsed form. */
interface Found {
  readonly key: string;
  readonly ref: KeyRef;
}

/** Scans all keys once. @throws {Fault} see `redisFault`. */
export async function auditRedis(options: AuditOptions): Promise<RedisAudit> {
  const audit = new Audit(options);
  const { client, prefix = '', onProgress } = options;
  let seen = 0;
  for (const server of client.primaries) {
    for (let cursor = '0', more = true; more; more = cursor !== '0') {
      const reply = await server.call('scan', cursor, 'MATCH', `${prefix}monitor:*`, 'COUNT', String(PAGE));
      const [next, keys] = reply as [string, string[]];
      cursor = next;
      for (let from = 0; from < keys.length; from += PAGE) await audit.check(keys.slice(from, from + PAGE));
      onProgress?.((seen += keys.length));
    }
  }
  return audit.result;
}

class Audit {
  readonly #options: AuditOptions;
  readonly #stats = new Map<KeyKind, { count: number; sampled: number; bytes: number }>();
  readonly #found: Record<FindingKind, number> = {
    dangling: 0,
    unlisted: 0,
    immortal: 0,
    foreign: 0,
    damaged: 0,
  };
  readonly #examples: Finding[] = [];
  #mended = 0;

  constructor(options: AuditOptions) {
    this.#options = options;
  }

  get result(): RedisAudit {
    const stats = Array.from(this.#stats, ([kind, { count, sampled, bytes }]) => {
      return { kind, count, bytes: sampled === 0 ? 0 : Math.round((bytes / sampled) * count) };
    });
    return { stats, found: this.#found, examples: this.#examples, mended: this.#mended };
  }

  async check(keys: readonly string[]): Promise<void> {
    const known = keys.flatMap((key): Found[] => {
      const ref = this.#options.keyspace.parse(key);
      if (ref === undefined) this.#add('foreign', key);
      return ref === undefined ? [] : [{ key, ref }];
    });
    await this.#count(known);
    await this.#checkLifetimes(known);
    await this.#checkReports(known);
    await this.#checkHosts(known);
    await this.#checkBlocks(known);
    for (const { key, ref } of known) if (ref.kind === 'chunk') await this.#checkWindow(key, ref);
    const ask = (commands: readonly KeyedCommand[]): Promise<readonly unknown[]> => this.#ask(commands);
    for (const { key, ref } of known) {
      const hasPages = ref.kind === 'pages' || ref.kind === 'rollup-pages';
      if (hasPages && !(await arePagesIntact(ref, this.#options.keyspace, ask))) this.#add('damaged', key);
      if (ref.kind !== 'summary' && ref.kind !== 'rollup') continue;
      if (!(await isSummaryIntact(key, ref, this.#options.keyspace, ask))) this.#add('damaged', key);
    }
    for (const { key, ref } of known)
      if (ref.kind === 'report-index') await this.#checkIndex(key, ref.hostId);
  }

  async #count(known: readonly Found[]): Promise<void> {
    const sampled: Found[] = [];
    for (const one of known) {
      const stats = this.#stats.getOrInsertComputed(one.ref.kind, () => ({ count: 0, sampled: 0, bytes: 0 }));
      if (stats.count++ % SAMPLED === 0) sampled.push(one);
    }
    const sizes = await this.#ask(sampled.map(({ key }) => ({ key, name: 'memory', args: ['usage', key] })));
    for (const [i, { ref }] of sampled.entries()) {
      const stats = this.#stats.get(ref.kind);
      if (stats === undefined || sizes[i] === null) continue;
      stats.sampled++;
      stats.bytes += Number(sizes[i]);
    }
  }

  async #checkLifetimes(known: readonly Found[]): Promise<void> {
    const mortal = known.filter(({ ref }) => lifetimeMsOf(ref.kind, DEFAULT_RETENTION) !== undefined);
    const left = await this.#ask(mortal.map(({ key }) => ({ key, name: 'pttl', args: [key] })));
    for (const [i, { key }] of mortal.entries()) if (left[i] === -1) this.#add('immortal', key);
  }

  async #checkReports(known: readonly Found[]): Promise<void> {
    const reports = known.filter(({ ref }) => ref.kind === 'report');
    const { keyspace } = this.#options;
    const scores = await this.#ask(
      reports.map(({ key, ref }) => {
        const index = keyspace.reportIndex((ref as { readonly hostId: string }).hostId);
        return { key: index, name: 'zscore', args: [index, key] };
      }),
    );
    const unlisted = reports.filter((_, i) => scores[i] === null);
    const still = await this.#ask(unlisted.map(({ key }) => ({ key, name: 'exists', args: [key] })));
    for (const [i, { key, ref }] of unlisted.entries()) {
      // An old report that was written with a slow clock can outlive its index entry.
      if (still[i] !== 1 || ref.kind !== 'report' || this.#hasExpired(ref.timestamp)) continue;
      this.#add('unlisted', key);
      await this.#repair(ref.hostId, [ref.timestamp]);
    }
  }

  async #checkHosts(known: readonly Found[]): Promise<void> {
    const all = this.#options.keyspace.hosts();
    const hosts = known.flatMap(({ key, ref }) => (ref.kind === 'host' ? [{ key, hostId: ref.hostId }] : []));
    const seen = await this.#ask(hosts.map(({ key }) => ({ key, name: 'hget', args: [key, 'last_seen'] })));
    const scores = await this.#ask(
      hosts.map(({ hostId }) => ({ key: all, name: 'zscore', args: [all, hostId] })),
    );
    // A deleted host has no `last_seen` field.
    for (const [i, { key }] of hosts.entries())
      if (seen[i] !== null && scores[i] === null) this.#add('unlisted', key);
  }

  async #checkBlocks(known: readonly Found[]): Promise<void> {
    const { keyspace } = this.#options;
    const ask = (commands: readonly KeyedCommand[]): Promise<readonly unknown[]> => this.#ask(commands);
    const uploadsByFolder = new Map<string, ReadonlySet<string>>();
    for (const { key, ref } of known) {
      if (ref.kind === 'block-folder' && !(await isBlockFolderIntact(ref.folder, keyspace, ask)))
        this.#add('damaged', key);
      if (ref.kind !== 'block-piece') continue;
      const uploads = uploadsByFolder.get(ref.folder) ?? (await readBlockUploads(ref.folder, keyspace, ask));
      uploadsByFolder.set(ref.folder, uploads);
      if (uploads.has(ref.upload)) continue;
      const [exists] = await ask([{ key, name: 'exists', args: [key] }]);
      if (exists === 1) this.#add('unlisted', key);
    }
  }

  async #checkWindow(key: string, { hostId, windowStart }: ChunkRef): Promise<void> {
    const { keyspace } = this.#options;
    const host = keyspace.host(hostId);
    const { packedFirst, packedLast, packedWindow } = HOST_FIELDS;
    const [value, bounds] = (await this.#ask([
      { key, name: 'get', args: [key], isBinary: true },
      { key: host, name: 'hmget', args: [host, packedFirst, packedLast, packedWindow] },
    ])) as [Buffer | null, readonly (string | null)[] | null];
    if (value === null) return;
    const [first = 0, last = 0, width = 0] = (bounds ?? []).map(Number);
    if (windowStart < first || windowStart > last) this.#add('unlisted', key);
    const hashes = schemasOf(value, windowStart, windowStart + width);
    const schemas = (hashes ?? []).map((hash) => keyspace.schema(hash));
    const there = await this.#ask(schemas.map((schema) => ({ key: schema, name: 'exists', args: [schema] })));
    if (hashes === undefined || there.includes(0)) this.#add('damaged', key);
  }

  async #checkIndex(index: string, hostId: string): Promise<void> {
    for (let from = 0, more = true; more;) {
      const range = [index, from, from + REPORTS_PER_CALL_MAX - 1];
      const [page] = await this.#ask([{ key: index, name: 'zrange', args: range }]);
      const members = (page ?? []) as readonly string[];
      more = members.length === REPORTS_PER_CALL_MAX;
      const there = await this.#ask(members.map((key) => ({ key: index, name: 'exists', args: [key] })));
      const gone = members.filter((_, i) => there[i] === 0);
      const timestamps = gone.flatMap((key) => {
        const ref = this.#options.keyspace.parse(key);
        if (ref?.kind !== 'report') return [];
        if (!this.#hasExpired(ref.timestamp)) this.#add('dangling', key);
        return [ref.timestamp];
      });
      const left = await this.#repair(hostId, timestamps);
      from += members.length - left;
    }
  }

  #hasExpired(timestamp: number): boolean {
    const { retentionMs = DEFAULT_RETENTION.rawMs } = this.#options;
    return timestamp * 1_000 + retentionMs <= Date.now() + PAGE_MS;
  }

  /** @returns the number of index entries added or removed. */
  async #repair(hostId: string, timestamps: readonly number[]): Promise<number> {
    const { client, keyspace, isRepairing = false, retentionMs = DEFAULT_RETENTION.rawMs } = this.#options;
    if (!isRepairing || timestamps.length === 0) return 0;
    const call = repairIndexCall(keyspace, { ...DEFAULT_RETENTION, rawMs: retentionMs }, hostId, timestamps);
    const mended = Number(await client.call(scriptCommand(REPAIR_INDEX, call)));
    this.#mended += mended;
    return mended;
  }

  #add(kind: FindingKind, key: string): void {
    this.#found[kind]++;
    if (this.#examples.length < EXAMPLES_MAX) this.#examples.push({ kind, key });
  }

  /** Sends commands and returns their replies, with null for a key of the wrong type. */
  async #ask(commands: readonly KeyedCommand[]): Promise<readonly unknown[]> {
    return (await this.#options.client.send(commands)).map(([error, value]) => {
      if (error === null) return value;
      if (isWrongType(error)) return null;
      throw redisFault(error);
    });
  }
}

/**
 * Returns the hashes of the schemas that the chunks need. Returns undefined if the chunks are unreadable,
 * repeat a timestamp, or have one outside [start, end).
 */
function schemasOf(value: Buffer, start: number, end: number): readonly string[] | undefined {
  try {
    const chunks = splitChunks(value).map((bytes) => openChunk(bytes));
    const timestamps = chunks.flatMap((chunk) => [...chunk.timestamps()]);
    const isSound = timestamps.every((timestamp) => timestamp >= start && timestamp < end);
    if (!isSound || new Set(timestamps).size < timestamps.length) return undefined;
    return [...new Set(chunks.map(({ schemaHash }) => schemaHash))];
  } catch {
    return undefined;
  }
}
