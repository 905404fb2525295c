/**
 * Raw reports in Redis: a hash per report, a time index and metadata per host, and an index of hosts. The
 * keys are a public contract (libs/redis-keyspace). One script writes all keys of a host atomically.
 * Standalone, Sentinel and Cluster deployments are supported.
 *
 * 1. {@link RedisStore.identity} changes when the servers may have lost data. Schemas are then rewritten with
 * the reports that need them.
 * 2. A key that holds a value of the wrong type affects only that key.
 */
import { Fault, SingleFlight, wallMsOf } from '@ringwatch/kernel';
import { sameReport, type Report } from '@ringwatch/metrics';
import {
  redisFault,
  scriptCommand,
  type KeyedCommand,
  type RedisReply,
  type ServerInfo,
} from '@ringwatch/redis-client';
import {
  DEFAULT_RETENTION,
  DELETE_HOST,
  deleteHostCall,
  readWriteReports,
  REPORTS_PER_CALL_MAX,
  WRITE_REPORTS,
  writeReportsCall,
  type LogPosition,
  type WriteReportOutcome,
} from '@ringwatch/redis-keyspace';
import { RedisRewriter } from '../deletion/redis-rewriter.ts';
import { deleteRawSeries } from '../deletion/redis-step.ts';
import type { SeriesStep } from '../deletion/series-step.ts';
import {
  retentionMsOf,
  writtenAtMs,
  type MetricsStore,
  type StoredHost,
  type StoredRange,
  type StoreIdentity,
  type WriteOptions,
  type WriteOutcome,
} from '../metrics-store.ts';
import { ignoreWrongType, RedisHosts } from './redis-hosts.ts';
import { RedisLink, type RedisLinkOptions } from './redis-link.ts';
import { MoveDestination } from './move-destination.ts';
import { ReportCodec, type CodecName } from './report-codec.ts';
import { ReportReader } from './report-reader.ts';
import { RawLifetimes } from '../retention/redis-lifetimes.ts';
import type { StoredLifetimes } from '../retention/stored-lifetimes.ts';

export interface RedisStoreOptions extends RedisLinkOptions {
  /** The codec for writes. Reads accept both codecs. Default `json`. */
  readonly codec?: CodecName | ((hostId: string) => CodecName);
}

/** Index entries per request. */
const INDEX_PAGE = 1_000;
/** The minimum number of reports per read. */
const READ_PAGE_MIN = 100;

/**
 * The approximate number of reports per round of commands; formatting one takes about 10 µs. With fewer,
 * Redis would sit idle while this process does other work.
 */
const REPORTS_PER_ROUND = 600;

/** The reports of one host in a write, with their indices in that write. */
interface HostGroup {
  readonly reports: Report[];
  readonly positions: number[];
}

export class RedisStore implements MetricsStore {
  readonly kind = 'redis';
  readonly destination: MoveDestination;
  readonly lifetimes: StoredLifetimes;
  readonly #link: RedisLink;
  readonly #hosts: RedisHosts;
  readonly #codec: ReportCodec;
  readonly #reader: ReportReader;
  /** Replaced after a series deletion, so that no later caller joins an earlier read. */
  #ranges = new SingleFlight<StoredRange>();

  /** Connects automatically. @throws {Fault} `invalid_argument` for an invalid URL. */
  constructor({ codec = 'json', ...options }: RedisStoreOptions) {
    this.#link = new RedisLink(options);
    const { client, schemas } = this.#link;
    this.#codec = new ReportCodec(typeof codec === 'string' ? () => codec : codec, schemas);
    this.#hosts = new RedisHosts(this.#link, this.#codec);
    this.#reader = new ReportReader(client, this.#codec);
    this.destination = new MoveDestination(this.#link);
    this.lifetimes = new RawLifetimes(this.#link);
  }

  /** Resolves once connected. @throws {Fault} as `RedisClient.ready`. */
  ready(): Promise<void> {
    return this.#link.client.ready();
  }

  /** Reads INFO from every primary. @throws {Fault} if one does not respond. */
  readServers(): Promise<readonly ServerInfo[]> {
    return this.#link.readServers();
  }

  /** See `Ownership.refusal`. */
  get refusal(): string | undefined {
    return this.#link.refusal;
  }

  async write(reports: readonly Report[], options: WriteOptions): Promise<readonly WriteOutcome[]> {
    const outcomes = new Array<WriteOutcome>(reports.length);
    for (const groups of roundsOf(groupByHost(reports))) {
      const written = (await this.#writeGroups(groups, options)).values();
      for (const { positions } of groups)
        for (const position of positions) outcomes[position] = written.next().value as WriteOutcome;
    }
    return outcomes;
  }

  /** Writes the groups and returns the outcome of each report, in group order. */
  async #writeGroups(groups: readonly HostGroup[], options: WriteOptions): Promise<readonly WriteOutcome[]> {
    this.#link.state.check(options.to);
    const reports = groups.flatMap((group) => group.reports);
    const schemas = this.#codec.schemasFor(reports);
    const writes = groups.map((group) => this.#writeOf(group.reports, options));
    const replies = await this.#link.client.send([...schemas.commands, ...writes]);
    const repliedMs = this.#link.clock.monotonicMs();
    for (const [error] of replies) if (error !== null) this.#link.passOver(error);
    const found = replies.slice(schemas.commands.length).map(([error, reply], i) => {
      const count = groups[i]?.reports.length as number;
      return error === null ? readWriteReports(reply) : new Array<WriteReportOutcome>(count).fill('refused');
    });
    const outcomes = await this.#resolveConflicts(reports, found.flat());
    schemas.written();
    const there = groups.filter((_, i) => found[i]?.some(isStored));
    await this.#hosts.add(
      there.map((group) => newestOf(group.reports)),
      repliedMs,
    );
    return outcomes;
  }

  async point(hostId: string, timestamp: number): Promise<Report | undefined> {
    const found = (await this.#reader.read([{ hostId, key: this.#link.keys.report(hostId, timestamp) }]))
      .reports[0];
    if (found instanceof Fault) throw found;
    return found;
  }

  range(hostId: string, start: number, end: number, limit: number): Promise<StoredRange> {
    const key = JSON.stringify([hostId, start, end, limit]);
    return this.#ranges.run(key, () => this.#range(hostId, start, end, limit));
  }

  async #range(hostId: string, start: number, end: number, limit: number): Promise<StoredRange> {
    const index = this.#link.keys.reportIndex(hostId);
    const until = Number.isFinite(end) ? `(${end}` : '+inf';
    let from = Number.isFinite(start) ? String(start) : '-inf';
    const reports: Report[] = [];
    const unreadable: string[] = [];
    let stalenessMs = 0;
    // Entries of expired reports do not count towards the limit, so several index pages may be needed.
    for (let more = true; more && reports.length < limit;) {
      const span = [index, from, until, 'WITHSCORES', 'LIMIT', 0, INDEX_PAGE];
      const named = await this.#link.client.read([{ key: index, name: 'zrangebyscore', args: span }]);
      const [error, found] = named.replies[0] as RedisReply;
      if (error !== null) throw redisFault(error);
      const page = found as string[];
      stalenessMs = Math.max(stalenessMs, named.stalenessMs);
      const keys = page.filter((_, i) => i % 2 === 0);
      more = keys.length === INDEX_PAGE;
      from = `(${page.at(-1)}`;
      while (keys.length > 0 && reports.length < limit) {
        const wanted = keys.splice(0, Math.max(READ_PAGE_MIN, limit - reports.length));
        const read = await this.#reader.read(
          wanted.map((key) => ({ hostId, key })),
          true,
        );
        stalenessMs = Math.max(stalenessMs, read.stalenessMs);
        for (const found of read.reports) {
          if (found instanceof Fault) unreadable.push(found.detail);
          else if (found !== undefined) reports.push(found);
        }
      }
    }
    return { reports: reports.slice(0, limit), unreadable, ...(stalenessMs > 0 && { stalenessMs }) };
  }

  host(hostId: string): Promise<StoredHost | undefined> {
    return this.#hosts.get(hostId);
  }

  hostIds(offset: number, limit: number): Promise<string[]> {
    return this.#hosts.ids(offset, limit);
  }

  async forget(hostIds: readonly string[], deleted?: LogPosition, to?: StoreIdentity): Promise<void> {
    for (const hostId of hostIds) {
      let reply: unknown;
      do {
        const reports = await this.#indexed(hostId);
        this.#link.state.check(to);
        const call = deleteHostCall(this.#link.keys, DEFAULT_RETENTION, hostId, reports, deleted);
        reply = await this.#link.client.call(scriptCommand(DELETE_HOST, call));
      } while (reply === 1);
      // A negative reply means that the host has reported again since its deletion.
      if (reply === 0) await this.#hosts.unlist([hostId]);
    }
  }

  /** For ringwatch's own packages: it carries no compatibility promise. */
  async deleteSeries(step: SeriesStep): Promise<void> {
    await deleteRawSeries(new RedisRewriter(this.#link, 'raw', this.#codec, step.options), step);
    this.#ranges = new SingleFlight();
  }

  /** Returns the keys of a host's oldest reports from its index, and removes foreign entries from it. */
  async #indexed(hostId: string): Promise<readonly string[]> {
    const key = this.#link.keys.reportIndex(hostId);
    const page = { key, name: 'zrange', args: [key, 0, REPORTS_PER_CALL_MAX - 1] };
    const members = (await this.#link.client.call(page).catch(ignoreWrongType)) as string[];
    const isOurs = (member: string): boolean => {
      const ref = this.#link.keys.parse(member);
      return ref?.kind === 'report' && ref.hostId === hostId;
    };
    const foreign = members.filter((member) => !isOurs(member));
    if (foreign.length > 0) await this.#link.client.call({ key, name: 'zrem', args: [key, ...foreign] });
    return members.filter(isOurs);
  }

  /** See `RedisLink.identity`. */
  identity(isFresh?: boolean): Promise<StoreIdentity> {
    return this.#link.identity(isFresh);
  }

  /** See `RedisState.readWatermark`. */
  readWatermark(partition: number, logId: string): Promise<number | undefined> {
    return this.#link.state.readWatermark(partition, logId);
  }

  /** See `RedisState.keepWatermark`. */
  keepWatermark(partition: number, logId: string, index: number): boolean {
    return this.#link.state.keepWatermark(partition, logId, index);
  }

  /** A warning for the operator about the servers' configuration. */
  get caveat(): string | undefined {
    return this.#link.caveat;
  }

  close(): Promise<void> {
    return this.#link.client.close();
  }

  #writeOf(reports: readonly Report[], options: WriteOptions): KeyedCommand {
    const newest = newestOf(reports);
    const retention = { ...DEFAULT_RETENTION, rawMs: retentionMsOf(options, newest.hostId) };
    const call = writeReportsCall(this.#link.keys, retention, {
      hostId: newest.hostId,
      reports: reports.map((report) => this.#codec.encode(report)),
      nowMs: writtenAtMs(newest, options, this.#link.clock.nowMs()),
      unconfirmedMs: writtenAtMs(newest, options, wallMsOf(this.#link.clock)),
      ...(newest.labels && { labels: JSON.stringify(newest.labels) }),
      schema: newest.schema.hash,
      logged: options.logged,
    });
    return scriptCommand(WRITE_REPORTS, call);
  }

  /** Decodes apparent conflicts and compares them. Equal reports can differ in their codec or `late` flag. */
  async #resolveConflicts(
    reports: readonly Report[],
    found: readonly WriteReportOutcome[],
  ): Promise<readonly WriteOutcome[]> {
    const others = reports.filter((_, i) => hasDifferentBytes(found[i]));
    const { reports: stored } = await this.#reader.read(
      others.map(({ hostId, timestamp }) => ({ hostId, key: this.#link.keys.report(hostId, timestamp) })),
    );
    const kept = stored.values();
    return found.map((outcome, i) => {
      if (!hasDifferentBytes(outcome)) return outcome;
      const { value } = kept.next();
      const other = value instanceof Fault ? undefined : value;
      return other !== undefined && sameReport(other, reports[i] as Report) ? 'duplicate' : { kept: other };
    });
  }
}

/** True if different bytes were already stored under the key. */
function hasDifferentBytes(outcome: WriteReportOutcome | undefined): outcome is 'conflict' | 'other-codec' {
  return outcome === 'conflict' || outcome === 'other-codec';
}

function isStored(outcome: WriteReportOutcome): boolean {
  return outcome !== 'refused' && outcome !== 'expired';
}

/**
 * Groups reports by host, within the size limit of one script call. Reports with the same host and timestamp
 * keep their order.
 */
function groupByHost(reports: readonly Report[]): HostGroup[] {
  const groups: HostGroup[] = [];
  const open = new Map<string, HostGroup>();
  for (const [position, report] of reports.entries()) {
    let group = open.get(report.hostId);
    if (group === undefined || group.reports.length >= REPORTS_PER_CALL_MAX) {
      group = { reports: [], positions: [] };
      open.set(report.hostId, group);
      groups.push(group);
    }
    group.reports.push(report);
    group.positions.push(position);
  }
  return groups;
}

/** Splits a write into sequential rounds, each of which takes only milliseconds to prepare. */
function roundsOf(groups: readonly HostGroup[]): HostGroup[][] {
  const rounds: HostGroup[][] = [];
  let room = 0;
  for (const group of groups) {
    if (room <= 0) {
      rounds.push([]);
      room = REPORTS_PER_ROUND;
    }
    rounds.at(-1)?.push(group);
    room -= group.reports.length;
  }
  return rounds;
}

function newestOf(reports: readonly Report[]): Report {
  return reports.reduce((a, b) => (b.timestamp >= a.timestamp ? b : a));
}
