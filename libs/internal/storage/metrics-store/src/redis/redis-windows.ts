/**
 * Writes packed history to Redis. One value holds the concatenated chunks of a host and window.
 *
 * 1. A window is written by compare-and-swap. On a mismatch, the stored content is merged with the new
 * reports. Writers therefore never overwrite each other, and equal reports merge to equal bytes.
 * 2. Later writes are appended to the window. Once the window has ended it is merged, within a fraction of
 * the time spent writing.
 *
 * Tested by libs/internal/storage/metrics-store/src/redis/redis-history.contract.spec.ts.
 */
import { LRUCache } from 'lru-cache';
import { Fault, wallMsOf } from '@ringwatch/kernel';
import { chunkSchemaHash, encodeColumns, splitChunks, type Report, type Schema } from '@ringwatch/metrics';
import {
  isWrongType,
  redisFault,
  scriptCommand,
  type KeyedCommand,
  type RedisReply,
} from '@ringwatch/redis-client';
import {
  knownChunks,
  readWriteChunks,
  WRITE_CHUNKS,
  writeChunksCall,
  type KnownChunks,
  type StoredChunks,
  type WriteChunksOutcome,
} from '@ringwatch/redis-keyspace';
import type { WriteOptions } from '../metrics-store.ts';
import {
  admitBatch,
  lifetimeOf,
  PackedWindow,
  packReports,
  type Batch,
  type PackedChunk,
  type WriteCall,
} from '../packed-reports.ts';
import type { HistoryLink } from './redis-link.ts';

/** Compare-and-swap attempts. Each retry starts from the content that the other writer stored. */
const TRIES = 8;
/** The maximum number of hosts whose newest window is cached. */
const KNOWN_MAX = 50_000;
/** A window is merged this long after it ends, by which time most late reports have arrived. */
const SETTLED_SECONDS = 60;
/** The maximum number of windows queued for merging. Further windows stay unmerged. */
const UNMERGED_MAX = 100_000;
/** Windows per merge round. */
const MERGED_TOGETHER = 16;
const NOTHING = knownChunks(undefined);

/** The state of a host's newest window after this process last wrote it. */
interface KnownWindow {
  readonly window: number;
  readonly known: KnownChunks;
  /** Timestamp of its newest report. */
  readonly newest: number;
}

/** A window with its stored content. */
interface ReadWindow {
  readonly known: KnownChunks;
  readonly chunks: readonly Uint8Array[];
  readonly content: PackedWindow;
}

/** A pending write to one window. */
interface Draft {
  readonly batch: Batch;
  readonly known: KnownChunks;
  readonly chunks: readonly PackedChunk[];
  /** Non-empty and sorted by timestamp. */
  readonly reports: readonly Report[];
  readonly isAppended: boolean;
  /** The newest timestamp in the window after the write, including other writers' reports. */
  readonly newest: number;
}

/** The outcome of a draft whose window width matches the stored one. */
type Outcome = Exclude<WriteChunksOutcome, 'other windows'>;

export class RedisWindows {
  /** The newest window of each recently written host. */
  readonly #known = new LRUCache<string, KnownWindow>({ maxSize: KNOWN_MAX, sizeCalculation: () => 1 });
  /** The windows to merge, by Redis key. */
  readonly #unmerged = new Map<string, Batch>();

  constructor(
    private readonly link: HistoryLink,
    private readonly windowSeconds: number,
  ) {}

  /**
   * Writes batches, which must be for distinct windows, and records their outcomes.
   * @returns the newest report of each batch that was written.
   */
  async write(call: WriteCall, batches: readonly Batch[]): Promise<readonly Report[]> {
    const newest: Report[] = [];
    const there = new Map<Batch, ReadWindow>();
    let open = batches;
    for (let tries = 0; open.length > 0; tries++) {
      if (tries === TRIES)
        throw new Fault(
          'unavailable',
          `packed history write conflicted with other writers ${TRIES} times; retry`,
        );
      const drafts = open.flatMap((batch) => this.#draft(call, batch, there.get(batch)) ?? []);
      const outcomes = await this.#send(drafts, call.options);
      const again: Batch[] = [];
      for (const [i, draft] of drafts.entries()) {
        const outcome = outcomes[i] as Outcome;
        if (outcome === 'written') newest.push(draft.reports.at(-1) as Report);
        else if (typeof outcome === 'string')
          for (const place of draft.batch.places) call.outcomes[place] = outcome;
        else {
          there.set(draft.batch, await this.read(draft.batch.hostId, outcome.stored));
          again.push(draft.batch);
        }
      }
      open = again;
    }
    return newest;
  }

  /** Merges ended windows until the monotonic time `untilMs`. */
  async merge(options: WriteOptions, untilMs: number): Promise<void> {
    const { clock, client } = this.link;
    const overSince = wallMsOf(clock) / 1_000 - SETTLED_SECONDS - this.windowSeconds;
    const due: (readonly [key: string, batch: Batch])[] = [];
    this.#unmerged.forEach((batch, key) => batch.window <= overSince && due.push([key, batch]));
    while (due.length > 0 && clock.monotonicMs() < untilMs) {
      const together = due.splice(0, MERGED_TOGETHER);
      const replies = await client.send(
        together.map(([key]) => ({ key, name: 'get', args: [key], isBinary: true })),
      );
      const drafts: Draft[] = [];
      for (const [i, [key, batch]] of together.entries()) {
        this.#unmerged.delete(key);
        const stored = valueOf(replies[i] as RedisReply) as Buffer | null;
        const { known, content } = await this.read(batch.hostId, stored ?? undefined);
        const chunks = content.merged(clock.nowMs());
        const reports = content.reports(0, Infinity, clock.nowMs());
        if (chunks !== undefined && reports.length > 0)
          drafts.push({ batch, known, chunks, reports, isAppended: false, newest: content.newest });
      }
      // If another writer got there first, its version stays. No log position is sent, because the windows
      // may belong to another partition, whose log positions are unrelated.
      await this.#send(drafts, { ...options, logged: undefined });
    }
  }

  /** Decodes a stored window. @throws {Fault} if its schemas cannot be fetched right now. */
  async read(hostId: string, stored: StoredChunks): Promise<ReadWindow> {
    const chunks = stored === undefined ? [] : splitChunks(stored);
    await this.schemasOf(chunks);
    return { known: knownChunks(stored), chunks, content: this.#windowOf(hostId, chunks) };
  }

  /** Fetches the distinct schemas of `chunks`. A lost schema is left out, and costs only its own chunks. */
  async schemasOf(chunks: readonly Uint8Array[]): Promise<Schema[]> {
    const schemas: Schema[] = [];
    for (const hash of new Set(chunks.map(chunkSchemaHash))) {
      try {
        schemas.push(await this.link.schemas.get(hash));
      } catch (error) {
        if (error instanceof Fault && error.retryable) throw error;
      }
    }
    return schemas;
  }

  #windowOf(hostId: string, chunks: readonly Uint8Array[]): PackedWindow {
    return new PackedWindow(hostId, chunks, (hash) => {
      const schema = this.link.schemas.table.get(hash);
      if (schema === undefined) throw new Fault('data_loss', `schema ${hash} is not in Redis`);
      return schema;
    });
  }

  /** Returns undefined if there is nothing to write. */
  #draft(call: WriteCall, batch: Batch, there: ReadWindow | undefined): Draft | undefined {
    const nowMs = this.link.clock.nowMs();
    const find = there?.content.finder(nowMs) ?? (() => undefined);
    const { fresh } = admitBatch(call, batch, nowMs, find);
    if (fresh.length === 0) return undefined;
    const reports = fresh.sort((a, b) => a.timestamp - b.timestamp);
    const chunks = packReports(reports, lifetimeOf(batch.hostId, call.options, nowMs));
    const own = (reports.at(-1) as Report).timestamp;
    const newest = Math.max(own, there?.content.newest ?? own);
    if (there === undefined) {
      const last = this.#known.get(batch.hostId);
      const isNext = last?.window === batch.window && last.newest < (reports[0] as Report).timestamp;
      // If the stored content differs from the assumed one, the reply contains it.
      return { batch, known: isNext ? last.known : NOTHING, chunks, reports, isAppended: isNext, newest };
    }
    if (there.content.unreadable.length > 0) {
      // Chunks after a truncated one would be unreachable, so new chunks always go in front.
      const kept = there.chunks.map((bytes) => ({ bytes: Buffer.from(bytes), expirySeconds: 0 }));
      const all = [...chunks, ...kept];
      return { batch, known: there.known, chunks: all, reports, isAppended: false, newest: Infinity };
    }
    for (const { schema } of reports) this.link.schemas.table.intern(schema);
    const together = [...there.chunks, ...chunks.map(({ bytes }) => bytes)];
    const merged = this.#windowOf(batch.hostId, together).merged(nowMs);
    const isAppended = merged === undefined && there.chunks.length > 0;
    return { batch, known: there.known, chunks: merged ?? chunks, reports, isAppended, newest };
  }

  async #send(drafts: readonly Draft[], options: WriteOptions): Promise<readonly Outcome[]> {
    const { client, schemas, state } = this.link;
    if (drafts.length === 0) return [];
    state.check(options.to);
    const nowMs = this.link.clock.nowMs();
    const historyMs =
      1_000 * Math.max(...drafts.map(({ batch }) => lifetimeOf(batch.hostId, options, nowMs)));
    const needed = schemas.writesFor(
      new Set(drafts.flatMap(({ reports }) => reports.map((one) => one.schema))),
      historyMs,
    );
    const writes = drafts.map((draft) => this.#commandOf(draft, options));
    const replies = (await client.send([...needed.commands, ...writes])).map(valueOf);
    needed.written();
    return drafts.map((draft, i) => {
      const outcome = readWriteChunks(replies[needed.commands.length + i]);
      if (outcome === 'other windows') throw this.#otherWindows(draft.batch);
      if (outcome === 'written') this.#remember(draft);
      return outcome;
    });
  }

  #commandOf({ batch, known, chunks, reports, isAppended }: Draft, options: WriteOptions): KeyedCommand {
    const [oldest, newest] = [reports[0] as Report, reports.at(-1) as Report];
    const expirySeconds = Math.max(...chunks.map((chunk) => chunk.expirySeconds));
    const call = writeChunksCall(this.link.keys, {
      ...batch,
      lifetimeSeconds: lifetimeOf(batch.hostId, options, this.link.clock.nowMs()),
      windowSeconds: this.windowSeconds,
      known,
      chunks: Buffer.concat(chunks.map(({ bytes }) => bytes)),
      isAppended,
      leftMs: expirySeconds * 1_000 - this.link.clock.nowMs(),
      newest: { timestamp: newest.timestamp, codec: 'columns', data: encodeColumns(newest) },
      oldest: oldest.timestamp,
      labels: newest.labels && JSON.stringify(newest.labels),
      schema: newest.schema.hash,
      logged: options.logged,
    });
    return { ...scriptCommand(WRITE_CHUNKS, call), isBinary: true };
  }

  #otherWindows({ hostId }: Batch): Fault {
    const detail = `the packed history of ${hostId} has a window width other than ${this.windowSeconds} s`;
    return new Fault('unavailable', detail, { reason: 'history_window' });
  }

  #remember({ batch, known, chunks, isAppended, newest }: Draft): void {
    const { hostId, window } = batch;
    const last = this.#known.get(hostId);
    const before = isAppended ? known.bytes : 0;
    const bytes = chunks.reduce((sum, chunk) => sum + chunk.bytes.length, before);
    const { end } = knownChunks((chunks.at(-1) as PackedChunk).bytes);
    if (last !== undefined && last.window > window) return;
    this.#known.set(hostId, { window, known: { bytes, end }, newest });
    if (isAppended && this.#unmerged.size < UNMERGED_MAX)
      this.#unmerged.set(this.link.keys.chunk(hostId, window), batch);
  }
}

/** @throws {Fault} for any error except WRONGTYPE. */
function valueOf([error, value]: RedisReply): unknown {
  if (error !== null && !isWrongType(error)) throw redisFault(error);
  return value;
}
