/** The retention of packed history and of raw reports in Redis. Redis itself removes the expired keys. */
import { Fault } from '@ringwatch/kernel';
import { declaredLifetime, LIFETIME_HEADER_BYTES, splitChunks } from '@ringwatch/metrics';
import { isWrongType, redisFault, scriptCommand, type KeyedCommand } from '@ringwatch/redis-client';
import { REPORTS_PER_CALL_MAX } from '@ringwatch/redis-keyspace';
import {
  EXPIRE_PAGES,
  expirePagesCall,
  RETAIN_CHUNKS,
  RETAIN_REPORTS,
  retainChunksCall,
  retainReportsCall,
} from '@ringwatch/redis-keyspace/internal';
import type { CommitChanges } from '@ringwatch/samples';
import type { PackedTier } from '../deletion/redis-step.ts';
import { lifeOf } from '../embedded/chunk-tree.ts';
import type { HistoryLink } from '../redis/redis-link.ts';
import { listPageSpans, retainPages } from './page-lifetimes.ts';
import {
  retainChunks,
  type LifetimeChange,
  type RetainedSpan,
  type StoredLifetimes,
} from './stored-lifetimes.ts';

/** The windows of one round: when it reads their headers, and when it rewrites them. */
const ROUND_WINDOWS = { headers: 512, values: 32 };
/** Compare-and-swap attempts of a window. */
const TRIES = 8;

export class PackedLifetimes implements StoredLifetimes {
  readonly field = 'historyMs';

  constructor(
    private readonly link: HistoryLink,
    private readonly tier: PackedTier,
    private readonly windowSeconds: number,
  ) {}

  /** The first chunk of a window stands for all of them. */
  async list(hostId: string, end: number): Promise<RetainedSpan[]> {
    const { tier, windowSeconds } = this;
    const spans = await listPageSpans(tier.pages.store, hostId, end);
    const all = await tier.windowsOf(hostId, 0, end);
    while (all.length > 0) {
      const windows = all.splice(0, ROUND_WINDOWS.headers);
      const sizes = await this.#read(hostId, windows, 'strlen');
      const headers = await this.#read(hostId, windows, 'getrange', 0, LIFETIME_HEADER_BYTES - 1);
      for (const [i, window] of windows.entries()) {
        const bytes = Number(sizes[i]);
        if (bytes === 0) continue;
        const lifetimeSeconds = declaredLifetime(headers[i] as Buffer);
        spans.push({
          firstMs: window * 1_000,
          lastMs: (window + windowSeconds) * 1_000,
          lifetimeSeconds,
          bytes,
        });
      }
    }
    return spans;
  }

  async change(hostId: string, change: LifetimeChange): Promise<void> {
    const all = await this.tier.windowsOf(hostId, 0, change.end);
    while (all.length > 0) {
      let open = all.splice(0, ROUND_WINDOWS.values);
      for (let tries = 0; open.length > 0; tries++) {
        if (tries === TRIES)
          throw new Fault(
            'unavailable',
            `applying the retention conflicted with other writers ${TRIES} times`,
          );
        open = await this.#changeChunks(hostId, open, change);
      }
    }
    // Pages come last, because a full Redis refuses to rewrite those that remain.
    await this.#changePages(hostId, change);
  }

  #changePages(hostId: string, change: LifetimeChange): Promise<void> {
    const { link, tier } = this;
    const { store, commit } = tier.pages.openRewrite({ retentionMs: change.minMs }, false);
    const commitOrExpire: CommitChanges = async (changes) => {
      const nowMs = link.clock.nowMs();
      if (changes.some(({ expiryMs }) => expiryMs > nowMs)) return commit(changes);
      // A full Redis refuses the rewrite, but accepts a TTL, which frees its memory.
      const commands = changes.map((one) => scriptCommand(EXPIRE_PAGES, expirePagesCall(link.keys, one)));
      const replies = await send(link, commands);
      return replies.map((reply) => (reply === 0 ? 'outdated' : 'written'));
    };
    return retainPages(store, commitOrExpire, hostId, change);
  }

  /** @returns the windows that another writer has changed meanwhile. */
  async #changeChunks(hostId: string, windows: readonly number[], change: LifetimeChange): Promise<number[]> {
    const { link } = this;
    const values = (await this.#read(hostId, windows, 'get')) as (Buffer | null)[];
    const commands = new Map<number, KeyedCommand>();
    for (const [i, window] of windows.entries()) {
      const expected = values[i];
      if (!expected) continue;
      const stored = splitChunks(expected).map((bytes) => Buffer.from(bytes));
      const retained = retainChunks(stored, change);
      if (retained === undefined) continue;
      if (stored.some((bytes) => declaredLifetime(bytes) * 1_000 < change.minMs))
        await this.tier.summaries.keepSchemas(await this.tier.windows.schemasOf(stored), change.minMs);
      const leftMs = Math.max(...retained.map((bytes) => lifeOf(bytes).expiryMs)) - link.clock.nowMs();
      const rewrite = {
        hostId,
        window,
        expected,
        chunks: Buffer.concat(retained),
        leftMs,
        retentionMs: change.minMs,
      };
      commands.set(window, scriptCommand(RETAIN_CHUNKS, retainChunksCall(link.keys, rewrite)));
    }
    const replies = await send(link, [...commands.values()]);
    return [...commands.keys()].filter((_, i) => replies[i] === 0);
  }

  #read(hostId: string, windows: readonly number[], name: string, ...args: number[]): Promise<unknown[]> {
    const keys = windows.map((window) => this.link.keys.chunk(hostId, window));
    return send(
      this.link,
      keys.map((key) => ({ key, name, args: [key, ...args], isBinary: true })),
    );
  }
}

export class RawLifetimes implements StoredLifetimes {
  readonly field = 'rawMs';

  constructor(private readonly link: HistoryLink) {}

  /** The TTL of the last report in a page of the index stands for the page, and is rounded to a minute. */
  async list(hostId: string, end: number): Promise<RetainedSpan[]> {
    const spans: RetainedSpan[] = [];
    for await (const reports of this.#readIndex(hostId, end)) {
      const { key, timeMs: lastMs } = reports.at(-1) as IndexedReport;
      const leftMs = Number(await this.link.client.call({ key, name: 'pttl', args: [key] }));
      const lifetimeSeconds = 60 * Math.round((this.link.clock.nowMs() + leftMs - lastMs) / 60_000);
      if (leftMs > 0)
        spans.push({ firstMs: (reports[0] as IndexedReport).timeMs, lastMs, lifetimeSeconds, bytes: 0 });
    }
    return spans;
  }

  async change(hostId: string, change: LifetimeChange): Promise<void> {
    const { link } = this;
    for await (const reports of this.#readIndex(hostId, change.end)) {
      const call = retainReportsCall(link.keys, {
        ...change,
        hostId,
        reports,
        nowMs: link.clock.nowMs(),
      });
      await send(link, [scriptCommand(RETAIN_REPORTS, call)]);
    }
  }

  /** Yields pages that are not empty. A foreign member of the index is left out. */
  async *#readIndex(hostId: string, end: number): AsyncGenerator<IndexedReport[]> {
    const { keys } = this.link;
    const indexKey = keys.reportIndex(hostId);
    for (let from: string | undefined = '-inf'; from !== undefined;) {
      const args = [indexKey, from, `(${end}`, 'WITHSCORES', 'LIMIT', 0, REPORTS_PER_CALL_MAX];
      const [reply] = await send(this.link, [{ key: indexKey, name: 'zrangebyscore', args }]);
      const page: string[] = ((reply ?? []) as unknown[]).flat().map(String);
      const reports: IndexedReport[] = [];
      for (let at = 0; at < page.length; at += 2) {
        const key = page[at] as string;
        const ref = keys.parse(key);
        if (ref?.kind === 'report' && ref.hostId === hostId)
          reports.push({ key, timeMs: Number(page[at + 1]) * 1_000 });
      }
      if (reports.length > 0) yield reports;
      from = page.length === 2 * REPORTS_PER_CALL_MAX ? `(${page.at(-1)}` : undefined;
    }
  }
}

interface IndexedReport {
  readonly key: string;
  readonly timeMs: number;
}

/** Sends to the primaries. A key of the wrong type gives null. */
async function send({ client }: HistoryLink, commands: readonly KeyedCommand[]): Promise<unknown[]> {
  if (commands.length === 0) return [];
  return (await client.send(commands)).map(([error, reply]) => {
    if (error !== null && !isWrongType(error)) throw redisFault(error);
    return error === null ? reply : null;
  });
}
