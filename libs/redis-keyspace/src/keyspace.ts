/**
 * The key grammar. No other code builds or parses Redis keys. The bare form is the documented, human-readable
 * contract. The tagged forms wrap the host in a hash tag for Redis Cluster.
 *
 * 1. `parse(build(ref))` equals `ref`, and distinct refs never share a key (names are encoded injectively).
 * 2. `parse` accepts only the output of `build`. Any other spelling of a number or name yields undefined.
 * 3. Under `tagged`, all keys of a host share a slot, as the scripts require.
 */
import { assert, Fault } from '@ringwatch/kernel';
import { BEACONS, type KeyRef, type SummaryPart } from './key-ref.ts';
import { decodeName, encodeName } from './name.ts';
import { formatSeconds, parseSeconds, utcDay } from './seconds.ts';
import { evenTags } from './slot.ts';

/**
 * `bare` is for standalone Redis and Sentinel, and `tagged` is for Redis Cluster.
 *
 * `tagged-day` is deprecated; use `tagged`. It spreads a host's chunks over slots by UTC day, but the chunk
 * script must update a chunk and the host's metadata atomically, in one slot. It still builds and parses
 * keys, but `writeChunksCall` rejects it.
 */
export type KeyProfile = 'bare' | 'tagged' | 'tagged-day';

export interface KeyspaceOptions {
  /** Default `bare`. */
  readonly profile?: KeyProfile;
  /** Prepended to every key and channel, followed by a colon. 1 to 64 letters, digits, `_`, `.` or `-`. */
  readonly prefix?: string;
  /** Gives all configuration keys the hash tag `{config}`, as Redis Cluster requires. Default false. */
  readonly isConfigTagged?: boolean;
}

const PREFIX = /^[A-Za-z0-9_.-]{1,64}$/;
const NAME = '([^:{}]+)';
const TIME = '([0-9.]+)';
const NUMBER = '(\\d{1,15})';
const CONFIG_ROOT = 'ringwatch:(?:config|\\{config\\})';
const BEACON_TAGS = evenTags(BEACONS);

/** Builds and parses the keys of one deployment. Stateless and safe to share. */
export class Keyspace {
  readonly profile: KeyProfile;
  readonly #prefix: string;
  readonly #configRoot: string;
  readonly #grammar: readonly Rule[];

  /** @throws {Fault} `invalid_argument` if the prefix is empty, too long or has a reserved character. */
  constructor(options: KeyspaceOptions = {}) {
    const { profile = 'bare', prefix, isConfigTagged = false } = options;
    if (prefix !== undefined && !PREFIX.test(prefix)) {
      const detail = `invalid key prefix "${prefix}": use 1 to 64 letters, digits, "_", "." or "-"`;
      throw new Fault('invalid_argument', detail, { reason: 'key_prefix_invalid' });
    }
    this.profile = profile;
    this.#prefix = prefix === undefined ? '' : `${prefix}:`;
    this.#configRoot = isConfigTagged ? 'ringwatch:{config}' : 'ringwatch:config';
    this.#grammar = grammarOf(profile);
  }

  /** `monitor:metrics:{host}:{timestamp}` */
  report(hostId: string, timestamp: number): string {
    return `${this.#prefix}monitor:metrics:${this.#host(hostId)}:${formatSeconds(timestamp)}`;
  }

  /** `monitor:index:metrics:{host}` */
  reportIndex(hostId: string): string {
    return `${this.#prefix}monitor:index:metrics:${this.#host(hostId)}`;
  }

  /** `monitor:hosts:{host}` */
  host(hostId: string): string {
    return `${this.#prefix}monitor:hosts:${this.#host(hostId)}`;
  }

  /** `monitor:hosts` */
  hosts(): string {
    return `${this.#prefix}monitor:hosts`;
  }

  /** `monitor:chunks:{host}:{windowStart}` */
  chunk(hostId: string, windowStart: number): string {
    const day = this.profile === 'tagged-day' ? utcDay(windowStart) : undefined;
    return `${this.#prefix}monitor:chunks:${this.#host(hostId, day)}:${formatSeconds(windowStart)}`;
  }

  /** `monitor:schema:{hash}` */
  schema(hash: string): string {
    return `${this.#prefix}monitor:schema:${encodeName(hash)}`;
  }

  /** `monitor:pages:{host}:{windowStart}` */
  pages(hostId: string, windowStart: number): string {
    return `${this.#prefix}monitor:pages:${this.#host(hostId)}:${formatSeconds(windowStart)}`;
  }

  /** `monitor:page-schema:{host}:{hash}` */
  pageSchema(hostId: string, hash: string): string {
    return `${this.#prefix}monitor:page-schema:${this.#host(hostId)}:${encodeName(hash)}`;
  }

  /** `monitor:page-hosts` */
  pageHosts(): string {
    return `${this.#prefix}monitor:page-hosts`;
  }

  /** `monitor:rollup-pages:{host}:{day}` */
  rollupPages(hostId: string, day: number): string {
    return `${this.#prefix}monitor:rollup-pages:${this.#host(hostId)}:${formatSeconds(day)}`;
  }

  /** `monitor:rollup-schema:{host}:{hash}` */
  rollupSchema(hostId: string, hash: string): string {
    return `${this.#prefix}monitor:rollup-schema:${this.#host(hostId)}:${encodeName(hash)}`;
  }

  /** `monitor:rollup-days:{host}` */
  rollupDays(hostId: string): string {
    return `${this.#prefix}monitor:rollup-days:${this.#host(hostId)}`;
  }

  /** `monitor:aggregation:1h:{host}` */
  rollup(hostId: string): string {
    return `${this.#prefix}monitor:aggregation:1h:${this.#host(hostId)}`;
  }

  /** `monitor:summary:{partition}:{windowStart}:{part}` */
  summary(partition: number, windowStart: number, part: SummaryPart): string {
    const last = part === '1h' ? part : count(part);
    const suffix = `${count(partition)}:${formatSeconds(windowStart)}:${last}`;
    return `${this.#prefix}monitor:summary:${suffix}`;
  }

  /** `monitor:watermark:{partition}`, in a Redis Cluster one for each of {@link beacons}. */
  watermark(partition: number, beacon?: number): string {
    return `${this.#prefix}monitor:watermark:${count(partition)}${this.#beacon(beacon)}`;
  }

  /** `monitor:canary`, in a Redis Cluster one for each of {@link beacons}. */
  canary(beacon?: number): string {
    return `${this.#prefix}monitor:canary${this.#beacon(beacon)}`;
  }

  /** `monitor:owner` */
  owner(): string {
    return `${this.#prefix}monitor:owner`;
  }

  /** The `beacon` arguments for {@link canary} and {@link watermark}: only undefined under `bare`. */
  get beacons(): readonly (number | undefined)[] {
    return this.profile === 'bare' ? [undefined] : Array.from(BEACON_TAGS.keys());
  }

  /** `monitor:block-folder:{folder}`. A folder is a hash tag, as a host is. */
  blockFolder(folder: string): string {
    return `${this.#prefix}monitor:block-folder:${this.#host(folder)}`;
  }

  /** `monitor:block-piece:{folder}:{upload}:{piece}` */
  blockPiece(folder: string, upload: string, piece: number): string {
    return `${this.#prefix}monitor:block-piece:${this.#host(folder)}:${encodeName(upload)}:${count(piece)}`;
  }

  /** `ringwatch:config:{family}` */
  config(family: string): string {
    return `${this.#prefix}${this.#configRoot}:${encodeName(family)}`;
  }

  /** `ringwatch:config:{family}:versions` */
  configVersions(family: string): string {
    return `${this.config(family)}:versions`;
  }

  /** `ringwatch:config:{family}:tombstones` */
  configTombstones(family: string): string {
    return `${this.config(family)}:tombstones`;
  }

  /** `ringwatch:config:{family}:stream` */
  configStream(family: string): string {
    return `${this.config(family)}:stream`;
  }

  /** `ringwatch:config:.state`, the revisions and the confirmation of the copy. No family has this name. */
  configState(): string {
    return this.config('.state');
  }

  /** The publish/subscribe channel `ringwatch:config:changes`; channels and keys are separate name spaces. */
  configChannel(): string {
    return `${this.#prefix}ringwatch:config:changes`;
  }

  /** The key of `ref`. */
  build(ref: KeyRef): string {
    switch (ref.kind) {
      case 'report':
        return this.report(ref.hostId, ref.timestamp);
      case 'report-index':
        return this.reportIndex(ref.hostId);
      case 'host':
        return this.host(ref.hostId);
      case 'hosts':
        return this.hosts();
      case 'chunk':
        return this.chunk(ref.hostId, ref.windowStart);
      case 'schema':
        return this.schema(ref.hash);
      case 'pages':
        return this.pages(ref.hostId, ref.windowStart);
      case 'page-schema':
        return this.pageSchema(ref.hostId, ref.hash);
      case 'page-hosts':
        return this.pageHosts();
      case 'rollup-pages':
        return this.rollupPages(ref.hostId, ref.windowStart);
      case 'rollup-schema':
        return this.rollupSchema(ref.hostId, ref.hash);
      case 'rollup-days':
        return this.rollupDays(ref.hostId);
      case 'rollup':
        return this.rollup(ref.hostId);
      case 'summary':
        return this.summary(ref.partition, ref.windowStart, ref.part);
      case 'watermark':
        return this.watermark(ref.partition, ref.beacon);
      case 'canary':
        return this.canary(ref.beacon);
      case 'owner':
        return this.owner();
      case 'block-folder':
        return this.blockFolder(ref.folder);
      case 'block-piece':
        return this.blockPiece(ref.folder, ref.upload, ref.piece);
      case 'config':
        return this.config(ref.family);
      case 'config-versions':
        return this.configVersions(ref.family);
      case 'config-tombstones':
        return this.configTombstones(ref.family);
      case 'config-stream':
        return this.configStream(ref.family);
    }
  }

  /** Parses `key`. Returns undefined if it does not belong to this prefix and profile. */
  parse(key: string): KeyRef | undefined {
    if (!key.startsWith(this.#prefix)) return undefined;
    const bare = key.slice(this.#prefix.length);
    for (const { pattern, read } of this.#grammar) {
      const match = pattern.exec(bare);
      if (match === null) continue;
      const ref = read(match[1] ?? '', match[2] ?? '', match[3] ?? '');
      return ref !== undefined && this.build(ref) === key ? ref : undefined; // Invariant 2.
    }
    return undefined;
  }

  #host(hostId: string, day?: string): string {
    const name = encodeName(hostId);
    if (this.profile === 'bare') return name;
    return day === undefined ? `{${name}}` : `{${name}:${day}}`;
  }

  #beacon(beacon: number | undefined): string {
    if (beacon === undefined && this.profile === 'bare') return '';
    const tag = this.profile === 'bare' ? undefined : BEACON_TAGS[beacon ?? -1];
    assert(tag !== undefined, `invalid beacon for profile ${this.profile}: ${beacon}`);
    return `:{${tag}}`;
  }
}

interface Rule {
  readonly pattern: RegExp;
  readonly read: (first: string, second: string, third: string) => KeyRef | undefined;
}

function grammarOf(profile: KeyProfile): readonly Rule[] {
  const host = profile === 'bare' ? NAME : `\\{${NAME}\\}`;
  const chunkHost = profile === 'tagged-day' ? `\\{${NAME}:\\d{4}-\\d\\d-\\d\\d\\}` : host;
  const beacon = profile === 'bare' ? '' : `:\\{${NUMBER}\\}`;
  const beaconed = <T extends KeyRef>(tag: string, ref: T): T | undefined => {
    const beacon = BEACON_TAGS.indexOf(Number(tag));
    return profile === 'bare' ? ref : beacon < 0 ? undefined : { ...ref, beacon };
  };
  const rule = (text: string, read: Rule['read']): Rule => ({ pattern: new RegExp(`^${text}$`), read });
  return [
    rule(`monitor:metrics:${host}:${TIME}`, (host, time) =>
      named(host, (hostId) => timed(time, (timestamp) => ({ kind: 'report', hostId, timestamp }))),
    ),
    rule(`monitor:index:metrics:${host}`, (host) =>
      named(host, (hostId) => ({ kind: 'report-index', hostId })),
    ),
    rule('monitor:hosts', () => ({ kind: 'hosts' })),
    rule(`monitor:hosts:${host}`, (host) => named(host, (hostId) => ({ kind: 'host', hostId }))),
    rule(`monitor:chunks:${chunkHost}:${TIME}`, (host, time) =>
      named(host, (hostId) => timed(time, (windowStart) => ({ kind: 'chunk', hostId, windowStart }))),
    ),
    rule(`monitor:schema:${NAME}`, (hash) => named(hash, (hash) => ({ kind: 'schema', hash }))),
    ...(['pages', 'rollup-pages'] as const).map((kind) =>
      rule(`monitor:${kind}:${host}:${TIME}`, (host, time) =>
        named(host, (hostId) => timed(time, (windowStart) => ({ kind, hostId, windowStart }))),
      ),
    ),
    ...(['page-schema', 'rollup-schema'] as const).map((kind) =>
      rule(`monitor:${kind}:${host}:${NAME}`, (host, hash) =>
        named(host, (hostId) => named(hash, (hash) => ({ kind, hostId, hash }))),
      ),
    ),
    rule(`monitor:rollup-days:${host}`, (host) => named(host, (hostId) => ({ kind: 'rollup-days', hostId }))),
    rule('monitor:page-hosts', () => ({ kind: 'page-hosts' })),
    rule(`monitor:aggregation:1h:${host}`, (host) => named(host, (hostId) => ({ kind: 'rollup', hostId }))),
    rule(`monitor:summary:${NUMBER}:${TIME}:(\\d{1,15}|1h)`, (partition, time, part) =>
      timed(time, (windowStart) => ({
        kind: 'summary',
        partition: Number(partition),
        windowStart,
        part: part === '1h' ? part : Number(part),
      })),
    ),
    rule(`monitor:watermark:${NUMBER}${beacon}`, (partition, tag) =>
      beaconed(tag, { kind: 'watermark', partition: Number(partition) }),
    ),
    rule(`monitor:canary${beacon}`, (tag) => beaconed(tag, { kind: 'canary' })),
    rule('monitor:owner', () => ({ kind: 'owner' })),
    rule(`monitor:block-folder:${host}`, (name) =>
      named(name, (folder) => ({ kind: 'block-folder', folder })),
    ),
    rule(`monitor:block-piece:${host}:${NAME}:${NUMBER}`, (name, id, piece) =>
      named(name, (folder) =>
        named(id, (upload) => ({ kind: 'block-piece', folder, upload, piece: Number(piece) })),
      ),
    ),
    rule(`${CONFIG_ROOT}:${NAME}`, (name) => named(name, (family) => ({ kind: 'config', family }))),
    rule(`${CONFIG_ROOT}:${NAME}:versions`, (name) =>
      named(name, (family) => ({ kind: 'config-versions', family })),
    ),
    rule(`${CONFIG_ROOT}:${NAME}:tombstones`, (name) =>
      named(name, (family) => ({ kind: 'config-tombstones', family })),
    ),
    rule(`${CONFIG_ROOT}:${NAME}:stream`, (name) =>
      named(name, (family) => ({ kind: 'config-stream', family })),
    ),
  ];
}

function count(number: number): number {
  assert(Number.isSafeInteger(number) && number >= 0, `expected a non-negative integer: ${number}`);
  return number;
}

function named(encoded: string, then: (name: string) => KeyRef | undefined): KeyRef | undefined {
  const name = decodeName(encoded);
  return name === undefined ? undefined : then(name);
}

function timed(text: string, then: (seconds: number) => KeyRef): KeyRef | undefined {
  const seconds = parseSeconds(text);
  return seconds === undefined ? undefined : then(seconds);
}
