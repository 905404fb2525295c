/**
 * A store that fails, rejects writes, responds late, loses its last acknowledged writes, or restarts empty or
 * from an old backup.
 */
import { Fault, randomBelow, type Clock, type Random } from '@ringwatch/kernel';
import { sameReport, type Report } from '@ringwatch/metrics';
import { RedisHistory, RedisSchemas } from '@ringwatch/metrics-store';
import { Mask, type StoreIdentity, type Tombstone } from '@ringwatch/partition';
import type { FlushMark, LogPosition, StoredRange, StoreOutcome, Target } from '@ringwatch/replica';
import type { KeyedCommand, RedisReply } from '@ringwatch/redis-client';
import { Keyspace } from '@ringwatch/redis-keyspace';
import type { VirtualTime } from '../raft-simulation/virtual-time.ts';
import { RAW_PORTS } from './raw-ports.ts';
import { SeriesFences } from './series-fences.ts';
import { SimulatedPages } from './simulated-pages.ts';
import { SimulatedRedis } from './simulated-redis.ts';

interface Kept {
  readonly report: Report;
  readonly atMs: number;
}

interface Watermark {
  readonly index: number;
  readonly atMs: number;
}

/** Runs `work` in the store, unless the store's identity differs from `to`. */
type Call = <T>(work: () => T, to?: StoreIdentity) => Promise<T>;

/** An undo record, used to lose recent changes. */
interface Change {
  readonly atMs: number;
  readonly undo: () => void;
}

/** The most that a failover loses. It is shorter than the period that the flusher can replay. */
export const LOST_MS_MAX = 40_000;
const COPY_AGE_MS_MAX = 10 * 60_000;
/** The fraction of commands that arrive after their sender has timed out, and their maximum delay. */
const LATE_PART = 0.005;
const LATE_MS_MAX = 60_000;
const TIMEOUT_MS = 1_500;
/** Longer than a run. */
const RETENTION_MS = 2 * 3_600_000;
/** Short, so that a run spans many windows. */
const PACKED_WINDOW_SECONDS = 30;

export class SimulatedStore {
  readonly hosts = new Map<string, Map<number, Kept>>();
  /** The host and timestamp of every report ever written, including lost and deleted ones. */
  readonly taken = new Set<string>();
  isFailing = false;
  isSlow = false;
  /** While true, a few commands to a shared store time out and arrive late. */
  delaysCommands = true;
  server = 1;
  data = 1;
  /** The flush mark that a local store persists. */
  mark: FlushMark | undefined;
  /** True if the store has lost more than a failover can lose. */
  hasLostMuch = false;
  /**
   * If true, the store never loses more than in a failover, so that worse faults cannot mask failover bugs.
   */
  readonly #isSound: boolean;
  /** The log positions of each host's last deletion and last write. */
  readonly #deleted = new Map<string, LogPosition>();
  readonly #written = new Map<string, LogPosition>();
  readonly #fences = new SeriesFences((map, key, value) => this.#set(map, key, value));
  /** The store's packed tier. */
  readonly redis = new SimulatedRedis((key, value) => this.#set(this.redis.values, key, value));
  /** The samples of the packed tier, or of a local store. */
  readonly samples = new SimulatedPages((map, key, value) => this.#set(map, key, value));
  /** Undo records of host changes, in order. Reports carry their own write time. */
  readonly #journal: Change[] = [];
  /** The watermarks written to a shared store, with their times. */
  readonly #watermarks: Watermark[] = [];
  readonly #packedWatermarks: Watermark[] = [];

  constructor(
    readonly time: VirtualTime,
    readonly random: Random,
    /** Makes the identity differ from those of other storage clusters. */
    private readonly name = '',
  ) {
    this.#isSound = random.next() < 0.5;
  }

  /** Number of times the store's identity has changed. */
  get changes(): number {
    return this.server + this.data - 2;
  }

  /** Fails over to a server that lacks the most recent writes. */
  failOver(): void {
    this.#loseSince(this.time.nowMs - randomBelow(this.random, LOST_MS_MAX));
  }

  /** Restarts the server from its last save. */
  restore(): void {
    if (this.#isSound) return this.failOver();
    this.hasLostMuch = true;
    this.#loseSince(this.time.nowMs - randomBelow(this.random, COPY_AGE_MS_MAX));
  }

  #loseSince(keptUntilMs: number): void {
    this.server++;
    for (const watermarks of [this.#watermarks, this.#packedWatermarks])
      while ((watermarks.at(-1)?.atMs ?? -Infinity) > keptUntilMs) watermarks.pop();
    while ((this.#journal.at(-1)?.atMs ?? -Infinity) > keptUntilMs) this.#journal.pop()?.undo();
    for (const reports of this.hosts.values())
      for (const [timestamp, { atMs }] of reports) if (atMs > keptUntilMs) reports.delete(timestamp);
  }

  empty(): void {
    if (this.#isSound) return;
    this.data++;
    this.hasLostMuch = true;
    this.hosts.clear();
    this.redis.values.clear();
    this.samples.clear();
    this.#journal.length = 0;
    this.#deleted.clear();
    this.#written.clear();
    this.#fences.clear();
    this.#watermarks.length = 0;
    this.#packedWatermarks.length = 0;
  }

  /** True if the store has this identity. */
  is({ server, data }: StoreIdentity): boolean {
    return server === String(this.server) && data === this.name + this.data;
  }

  /** Returns the function through which one process calls the store. */
  #caller(scope: Target['scope'], isOver: () => boolean): Call {
    return (work, to) =>
      new Promise((resolve, reject) => {
        if (scope === 'shared' && this.delaysCommands && this.random.next() < LATE_PART) {
          this.#deliverLate(work);
          this.time.after(TIMEOUT_MS, () => {
            if (!isOver()) reject(new Fault('unavailable', 'the store timed out'));
          });
          return;
        }
        this.time.after(randomBelow(this.random, this.isSlow ? 3_000 : 10), () => {
          if (isOver()) return;
          if (this.isFailing) reject(new Fault('unavailable', 'the store is unavailable'));
          else if (to !== undefined && !this.is(to))
            reject(new Fault('unavailable', 'the store identity has changed'));
          else resolve(attempt(work));
        });
      });
  }

  /** Returns the raw tier as a storage target for one process. */
  target(id: string, scope: Target['scope'], isOver: () => boolean): Target {
    const call = this.#caller(scope, isOver);
    return {
      ...RAW_PORTS,
      id,
      scope,
      retentionMs: () => RETENTION_MS,
      write: (reports, { logged, to }) =>
        call(() => reports.map((report) => this.#write(report, logged)), to),
      forget: (hostIds, deleted, to) => {
        const position = scope === 'local' ? undefined : deleted;
        return call(() => {
          for (const hostId of hostIds) this.#forget(hostId, position);
          if (scope === 'local') this.samples.forget(hostIds, undefined);
        }, to);
      },
      deleteSeries: (tombstones, { logged, to }) =>
        call(() => {
          this.#deleteSeries(tombstones, scope === 'local' ? undefined : logged);
          if (scope === 'local') this.samples.deleteSeries(tombstones, undefined);
        }, to),
      samples: scope === 'local' ? this.#sampleStore(call) : undefined,
      identity: () => call(() => ({ server: String(this.server), data: this.name + this.data })),
      point: (hostId, timestamp) => call(() => this.hosts.get(hostId)?.get(timestamp)?.report),
      range: (hostId, start, end, limit) => call(() => this.#range(hostId, start, end, limit)),
      readWatermark: () => call(() => this.#watermarks.at(-1)?.index ?? 0),
      keepWatermark: (_logId: string, index: number) =>
        this.#watermarks.push({ index, atMs: this.time.nowMs }) > 0,
      recall: () => call(() => this.mark),
      remember: (_logId: string, mark: FlushMark) => (this.mark = mark),
    };
  }

  /** Returns the packed tier as a storage target, using the production Redis writer. */
  packedTarget(id: string, clock: Clock, shareBytes: number, isOver: () => boolean): Target {
    const call = this.#caller('shared', isOver);
    let written: StoreIdentity | undefined;
    const send = (commands: readonly KeyedCommand[]): Promise<readonly RedisReply[]> => {
      const isWrite = commands.some(({ name }) => name === 'evalsha');
      return call(() => commands.map((command) => this.redis.run(command)), isWrite ? written : undefined);
    };
    const client = {
      send: (commands: readonly KeyedCommand[]) =>
        send(commands).catch((error: Error) => commands.map((): RedisReply => [error])),
      read: async (commands: readonly KeyedCommand[]) => ({ replies: await send(commands), stalenessMs: 0 }),
      call: async (command: KeyedCommand) => (await send([command]))[0]?.[1],
      close: async () => undefined,
    };
    const keys = new Keyspace();
    const schemas = new RedisSchemas({ client, keyspace: keys, clock });
    const who = (): StoreIdentity => ({ server: String(this.server), data: this.name + this.data });
    const history = new RedisHistory(
      {
        client,
        keys,
        schemas,
        clock,
        identity: () => call(who),
        caveat: undefined,
        passOver: () => undefined,
        state: {
          check: (to) => {
            if (to !== undefined && !this.is(to))
              throw new Fault('unavailable', 'the store identity has changed');
            written = to;
          },
          readWatermark: async () => undefined,
          keepWatermark: () => true,
        },
      },
      PACKED_WINDOW_SECONDS,
    );
    return {
      ...RAW_PORTS,
      id,
      scope: 'shared',
      retentionMs: () => RETENTION_MS,
      writeBytes: shareBytes / 8,
      gatherMs: PACKED_WINDOW_SECONDS * 1_000,
      write: (reports, options) => history.write(reports, options),
      forget: async (hostIds, deleted, to) => {
        await history.forget(hostIds, deleted, to);
        await call(() => this.samples.forget(hostIds, deleted), to);
      },
      deleteSeries: async (all, options) => {
        const tombstones = all.filter(({ origin }) => origin === 'reported');
        await history.deleteSeries({ tombstones, options, invalidate: async () => undefined });
        await call(() => this.samples.deleteSeries(all, options.logged), options.to);
      },
      samples: this.#sampleStore(call),
      identity: async () => {
        const identity = await history.identity();
        schemas.belongTo(identity);
        return identity;
      },
      point: (hostId, timestamp) => history.point(hostId, timestamp),
      range: (hostId, start, end, limit) => history.range(hostId, start, end, limit),
      readWatermark: () => call(() => this.#packedWatermarks.at(-1)?.index ?? 0),
      keepWatermark: (_logId, index) => this.#packedWatermarks.push({ index, atMs: this.time.nowMs }) > 0,
    };
  }

  #sampleStore(call: Call): Target['samples'] {
    return {
      write: (hosts, { logged, to }) => call(() => this.samples.write(hosts, logged), to),
      pages: (hostId, range) => call(() => this.samples.pages(hostId, range)),
    };
  }

  /** Delivers a command late, even if its sender has exited, provided that the server is unchanged. */
  #deliverLate(work: () => unknown): void {
    const { changes } = this;
    this.time.after(randomBelow(this.random, LATE_MS_MAX), () => {
      if (this.changes === changes && !this.isFailing) attempt(work).catch(() => undefined);
    });
  }

  #forget(hostId: string, position: LogPosition | undefined): void {
    if (position !== undefined) {
      const [deleted, written] = [this.#deleted.get(hostId), this.#written.get(hostId)];
      if (compare(position, deleted) <= 0 || compare(position, written) < 0) return;
      this.#set(this.#deleted, hostId, position);
      this.#fences.remove(hostId);
    }
    this.#set(this.hosts, hostId, undefined);
  }

  #deleteSeries(tombstones: readonly Tombstone[], step: LogPosition | undefined): void {
    for (const hostId of this.#fences.raise(tombstones, step)) {
      const mask = Mask.of(tombstones, hostId, 'reported');
      const reports = this.hosts.get(hostId);
      if (mask === undefined || reports === undefined) continue;
      if (step !== undefined && compare(step, this.#deleted.get(hostId)) <= 0) continue;
      for (const [timestamp, kept] of reports) {
        const report = mask.report(kept.report);
        if (report !== kept.report) this.#set(reports, timestamp, report && { ...kept, report });
      }
    }
  }

  #set<K, T>(map: Map<K, T>, key: K, value: T | undefined): void {
    const before = map.get(key);
    const put = (one: T | undefined): void => {
      if (one === undefined) map.delete(key);
      else map.set(key, one);
    };
    this.#journal.push({ atMs: this.time.nowMs, undo: () => put(before) });
    put(value);
  }

  #write(report: Report, logged: LogPosition | undefined): StoreOutcome {
    this.#fences.check(report.hostId, logged);
    this.taken.add(`${report.hostId} ${report.timestamp}`);
    if (logged !== undefined) {
      if (compare(logged, this.#deleted.get(report.hostId)) <= 0) return 'expired';
      if (compare(logged, this.#written.get(report.hostId)) > 0)
        this.#set(this.#written, report.hostId, logged);
    }
    const reports = this.hosts.get(report.hostId) ?? new Map<number, Kept>();
    this.hosts.set(report.hostId, reports);
    const known = reports.get(report.timestamp)?.report;
    if (known !== undefined) return sameReport(known, report) ? 'duplicate' : { kept: known };
    reports.set(report.timestamp, { report, atMs: this.time.nowMs });
    return 'written';
  }

  #range(hostId: string, start: number, end: number, limit: number): StoredRange {
    const reports = [...(this.hosts.get(hostId)?.values() ?? [])].map(({ report }) => report);
    const wanted = reports.filter(({ timestamp }) => timestamp >= start && timestamp < end);
    return { reports: wanted.toSorted((a, b) => a.timestamp - b.timestamp).slice(0, limit), unreadable: [] };
  }
}

/** Runs `work` at once, and turns its error into a rejection. */
async function attempt<T>(work: () => T): Promise<T> {
  return work();
}

/** Compares positions as the Redis scripts do: negative if `position` precedes `known`. */
function compare(position: LogPosition, known: LogPosition | undefined): number {
  if (known === undefined) return 1;
  return position.index - known.index;
}
