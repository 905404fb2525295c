/**
 * Looks through the keys of a Redis: how many there are of each kind and what they take, and what does not
 * fit together. Nothing is changed unless that is asked for, and then only what is certain at that moment.
 *
 * 1. Reads in pages, so that the servers answer others meanwhile.
 * 2. What is written or expires meanwhile is no finding, nor is a report that an index names for a while
 *    after it has expired: that of a host that is silent is not written any more.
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
  MEND_INDEX,
  mendIndexCall,
  REPORTS_PER_CALL_MAX,
  type KeyKind,
  type KeyRef,
  type Keyspace,
} from '@ringwatch/redis-keyspace';
import { isSummaryWhole } from './audit-summaries.ts';

/**
 * `dangling`: an index names a report that is not there; `unlisted`: a report, a window of packed history
 * or a host is there, and what should lead to it does not; `immortal`: a key that should expire does not;
 * `foreign`: under our prefix and not ours; `damaged`: packed history that cannot be read, has reports of
 * another window or two of one time, or needs a schema that is lost; the same of summaries.
 */
export type FindingKind = 'dangling' | 'unlisted' | 'immortal' | 'foreign' | 'damaged';

export interface Finding {
  readonly kind: FindingKind;
  readonly key: string;
}

export interface KeyStats {
  readonly kind: KeyKind;
  readonly count: number;
  /** What they take in memory with all that goes with them, from some of them; bytes. */
  readonly bytes: number;
}

export interface RedisAudit {
  readonly stats: readonly KeyStats[];
  /** Of each kind of finding, how many. */
  readonly found: Readonly<Record<FindingKind, number>>;
  /** The first {@link EXAMPLES_MAX} findings. */
  readonly examples: readonly Finding[];
  /** Members of indices that came or left, when it was to repair. */
  readonly mended: number;
}

export interface AuditOptions {
  readonly client: RedisClient;
  readonly keyspace: Keyspace;
  /** Deployment prefix of the keyspace with its colon; default none. */
  readonly prefix?: string;
  /** How long reports live, milliseconds. Default 15 minutes. */
  readonly retentionMs?: number;
  /** Mends indices. Default false. */
  readonly isRepairing?: boolean;
  /** Called now and then with the number of keys that were looked at. */
  readonly onProgress?: ((keys: number) => void) | undefined;
}

const PAGE = 500;
/** What expires within this time may have done so while it was looked at. */
const PAGE_MS = 1_000;
const EXAMPLES_MAX = 20;
/** Memory is asked for one key of so many: it costs a server more than the others. */
const SAMPLED = 16;

type ChunkRef = Extract<KeyRef, { readonly kind: 'chunk' }>;

/** A key with what it is. */
interface Found {
  readonly key: string;
  readonly ref: KeyRef;
}

/** Looks at everything once. @throws {Fault} see `redisFault`. */
export async function auditRedis(options: AuditOptions): Promise<RedisAudit> {
  const audit = new Audit(options);
  const { client, prefix = '', onProgress } = options;
  let seen = 0;
  for (const server of client.primaries) {
    for (let cursor = '0', more = true; more; more = cursor !== '0') {
      const reply = await server.call('scan', cursor, 'MATCH', `${prefix}monitor:*`, 'COUNT', String(PAGE));
      const [next, keys] = reply as [string, string[]];
      cursor = next;
      for (let from = 0; from < keys.length; from += PAGE) await audit.look(keys.slice(from, from + PAGE));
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

  async look(keys: readonly string[]): Promise<void> {
    const known = keys.flatMap((key): Found[] => {
      const ref = this.#options.keyspace.parse(key);
      if (ref === undefined) this.#add('foreign', key);
      return ref === undefined ? [] : [{ key, ref }];
    });
    await this.#count(known);
    await this.#lookAtLifetimes(known);
    await this.#lookAtReports(known);
    await this.#lookAtHosts(known);
    for (const { key, ref } of known) if (ref.kind === 'chunk') await this.#lookAtWindow(key, ref);
    for (const { key, ref } of known) {
      if (ref.kind !== 'summary' && ref.kind !== 'rollup') continue;
      const ask = (commands: readonly KeyedCommand[]): Promise<readonly unknown[]> => this.#ask(commands);
      if (!(await isSummaryWhole(key, ref, this.#options.keyspace, ask))) this.#add('damaged', key);
    }
    for (const { key, ref } of known)
      if (ref.kind === 'report-index') await this.#lookAtIndex(key, ref.hostId);
  }

  async #count(known: readonly Found[]): Promise<void> {
    const sampled: Found[] = [];
    for (const one of known) {
      const stats = this.#stats.get(one.ref.kind) ?? { count: 0, sampled: 0, bytes: 0 };
      this.#stats.set(one.ref.kind, stats);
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

  async #lookAtLifetimes(known: readonly Found[]): Promise<void> {
    const mortal = known.filter(({ ref }) => lifetimeMsOf(ref.kind, DEFAULT_RETENTION) !== undefined);
    const left = await this.#ask(mortal.map(({ key }) => ({ key, name: 'pttl', args: [key] })));
    for (const [i, { key }] of mortal.entries()) if (left[i] === -1) this.#add('immortal', key);
  }

  async #lookAtReports(known: readonly Found[]): Promise<void> {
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
      // Of an old one that was written by a clock that is behind, the key may outlive its place in the index.
      if (still[i] !== 1 || ref.kind !== 'report' || this.#hasExpired(ref.timestamp)) continue;
      this.#add('unlisted', key);
      await this.#mend(ref.hostId, [ref.timestamp]);
    }
  }

  async #lookAtHosts(known: readonly Found[]): Promise<void> {
    const all = this.#options.keyspace.hosts();
    const hosts = known.flatMap(({ key, ref }) => (ref.kind === 'host' ? [{ key, hostId: ref.hostId }] : []));
    const seen = await this.#ask(hosts.map(({ key }) => ({ key, name: 'hget', args: [key, 'last_seen'] })));
    const scores = await this.#ask(
      hosts.map(({ hostId }) => ({ key: all, name: 'zscore', args: [all, hostId] })),
    );
    // One that was deleted was last seen never.
    for (const [i, { key }] of hosts.entries())
      if (seen[i] !== null && scores[i] === null) this.#add('unlisted', key);
  }

  async #lookAtWindow(key: string, { hostId, windowStart }: ChunkRef): Promise<void> {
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

  async #lookAtIndex(index: string, hostId: string): Promise<void> {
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
      const left = await this.#mend(hostId, timestamps);
      from += members.length - left;
    }
  }

  #hasExpired(timestamp: number): boolean {
    const { retentionMs = DEFAULT_RETENTION.rawMs } = this.#options;
    return timestamp * 1_000 + retentionMs <= Date.now() + PAGE_MS;
  }

  /** @returns how many entries of the index came or left. */
  async #mend(hostId: string, timestamps: readonly number[]): Promise<number> {
    const { client, keyspace, isRepairing = false, retentionMs = DEFAULT_RETENTION.rawMs } = this.#options;
    if (!isRepairing || timestamps.length === 0) return 0;
    const call = mendIndexCall(keyspace, { ...DEFAULT_RETENTION, rawMs: retentionMs }, hostId, timestamps);
    const mended = Number(await client.call(scriptCommand(MEND_INDEX, call)));
    this.#mended += mended;
    return mended;
  }

  #add(kind: FindingKind, key: string): void {
    this.#found[kind]++;
    if (this.#examples.length < EXAMPLES_MAX) this.#examples.push({ kind, key });
  }

  /** Replies; null where the key is of another type than ours would be. */
  async #ask(commands: readonly KeyedCommand[]): Promise<readonly unknown[]> {
    return (await this.#options.client.send(commands)).map(([error, value]) => {
      if (error === null) return value;
      if (isWrongType(error)) return null;
      throw redisFault(error);
    });
  }
}

/**
 * Hashes of the schemas that chunks need; undefined when they cannot be read, or have anything but one report
 * for each of their times, from `start` to before `end`.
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
