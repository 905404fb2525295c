/** A step of a series deletion in Redis: in its raw reports, and in its packed history. */
import { encodeDay, splitChunks, type Schema } from '@ringwatch/metrics';
import { Mask, maskHours } from '@ringwatch/partition';
import { DEFAULT_RETENTION, lifetimeMsOf, rollupPeriodStart } from '@ringwatch/redis-keyspace';
import { rewritePosition } from '@ringwatch/redis-keyspace/internal';
import type { RedisPages } from '../redis/redis-pages.ts';
import type { RedisWindows } from '../redis/redis-windows.ts';
import { readableHoursIn } from '../summaries/copy-rollups.ts';
import type { SummaryValues } from '../summaries/summary-values.ts';
import { deletePages } from './delete-pages.ts';
import type { RedisRewriter, Rewrite } from './redis-rewriter.ts';
import {
  listHosts,
  maskWindow,
  runStep,
  toRange,
  type RangeSeconds,
  type SeriesStep,
  type StepBackend,
} from './series-step.ts';

const ROLLUP_MS = lifetimeMsOf('rollup', DEFAULT_RETENTION) as number;
/** The entries of a host's index that one request reads. */
const INDEX_PAGE = 1_000;

export interface PackedTier {
  readonly windows: RedisWindows;
  readonly pages: RedisPages;
  readonly summaries: SummaryValues;
  /** Returns the starts of the host's windows that may overlap [start, end). */
  readonly windowsOf: (hostId: string, start: number, end: number) => Promise<number[]>;
}

export function deletePackedSeries(
  rewriter: RedisRewriter,
  tier: PackedTier,
  step: SeriesStep,
): Promise<void> {
  const backend = new PackedStep(rewriter, tier);
  return rewriter.fenced(listHosts(step.tombstones), (hostIds) => runStep(backend, step, hostIds));
}

export function deleteRawSeries(rewriter: RedisRewriter, { tombstones }: SeriesStep): Promise<void> {
  const reported = tombstones.filter(({ origin }) => origin !== 'imported');
  return rewriter.fenced(listHosts(reported), async (hostIds) => {
    for (const hostId of hostIds)
      await deleteRawReports(rewriter, hostId, Mask.of(reported, hostId, 'reported') as Mask);
  });
}

async function deleteRawReports(rewriter: RedisRewriter, hostId: string, mask: Mask): Promise<void> {
  const { keys } = rewriter.link;
  const indexKey = keys.reportIndex(hostId);
  const { start, end } = toRange(mask.span);
  const plan = async (some: readonly string[]): Promise<(Rewrite | undefined)[]> => {
    const stored = await rewriter.read(
      some.map((key) => ({ key, name: 'hmget', args: [key, 'data', 'codec'] })),
    );
    const rewrites: (Rewrite | undefined)[] = [];
    for (const [i, key] of some.entries()) {
      const location = { key, field: 'data', indexKey };
      rewrites.push(await rewriter.planReport(hostId, location, stored[i], (report) => mask.report(report)));
      await rewriter.pause();
    }
    return rewrites;
  };
  const isOwn = (member: string): boolean => {
    const ref = keys.parse(member);
    return ref?.kind === 'report' && ref.hostId === hostId;
  };
  for (let from: string | undefined = String(start); from !== undefined;) {
    const args = [indexKey, from, Number.isFinite(end) ? end : '+inf', 'WITHSCORES', 'LIMIT', 0, INDEX_PAGE];
    const [reply] = await rewriter.read([{ key: indexKey, name: 'zrangebyscore', args }]);
    const page: string[] = ((reply ?? []) as Buffer[]).flat().map(String);
    const members = page.filter((_, i) => i % 2 === 0);
    await rewriter.rewrite(hostId, members.filter(isOwn), plan);
    from = members.length === INDEX_PAGE ? `(${page.at(-1)}` : undefined;
  }
  await rewriter.rewriteLatest(hostId, mask);
}

class PackedStep implements StepBackend {
  constructor(
    private readonly rewriter: RedisRewriter,
    private readonly tier: PackedTier,
  ) {}

  deleteSamples(hostId: string, mask: Mask): Promise<void> {
    return this.#deletePages(hostId, mask, false);
  }

  deleteSampleRollups(hostId: string, mask: Mask): Promise<void> {
    return this.#deletePages(hostId, mask, true);
  }

  async deleteReports(hostId: string, mask: Mask): Promise<void> {
    const { rewriter, tier } = this;
    const { start, end } = toRange(mask.span);
    const windows = await tier.windowsOf(hostId, start, end);
    const all = windows.map((window) => rewriter.link.keys.chunk(hostId, window));
    const plan = async (keys: readonly string[]): Promise<(Rewrite | undefined)[]> => {
      const stored = await rewriter.read(keys.map((key) => ({ key, name: 'get', args: [key] })));
      const rewrites: (Rewrite | undefined)[] = [];
      for (const [i, key] of keys.entries()) {
        rewrites.push(await this.#planWindow(key, stored[i] as Buffer | null, mask));
        await rewriter.pause();
      }
      return rewrites;
    };
    // The windows keep their retention, which may be longer than the current one.
    await rewriter.rewrite(hostId, all, plan, ROLLUP_MS);
    await rewriter.rewriteLatest(hostId, mask);
  }

  summarisedWindows(hostId: string, { start, end }: RangeSeconds): Promise<number[]> {
    return this.tier.windowsOf(hostId, start, end);
  }

  async deleteReportRollups(hostId: string, mask: Mask): Promise<void> {
    const { rewriter } = this;
    const key = rewriter.link.keys.rollup(hostId);
    const { start, end } = toRange(mask.span);
    const [listed] = await rewriter.read([{ key, name: 'hkeys', args: [key] }]);
    const fields = ((listed ?? []) as Buffer[]).map(String);
    const days = fields.filter((day) => Number(day) >= rollupPeriodStart(start) && Number(day) < end);
    const plan = async (some: readonly string[]): Promise<(Rewrite | undefined)[]> => {
      const stored = await rewriter.read(some.map((field) => ({ key, name: 'hget', args: [key, field] })));
      const rewrites: (Rewrite | undefined)[] = [];
      for (const [i, field] of some.entries()) {
        rewrites.push(await this.#planDay(key, field, stored[i] as Buffer | null, mask));
        await rewriter.pause();
      }
      return rewrites;
    };
    await rewriter.rewrite(hostId, days, plan, ROLLUP_MS);
  }

  #deletePages(hostId: string, mask: Mask, isRollups: boolean): Promise<void> {
    const { options, step, pause } = this.rewriter;
    const logged = options.logged && rewritePosition(step);
    const rewriting = this.tier.pages.openRewrite({ ...options, logged }, isRollups);
    return deletePages({ ...rewriting, pause, isRollups }, hostId, mask);
  }

  async #planWindow(key: string, expected: Buffer | null, mask: Mask): Promise<Rewrite | undefined> {
    if (expected === null) return undefined;
    const chunks = splitChunks(expected);
    const kept = maskWindow(mask, chunks, await this.tier.windows.schemasOf(chunks));
    if (kept === undefined) return undefined;
    const value = kept.length === 0 ? undefined : Buffer.concat(kept.map(({ bytes }) => bytes));
    return { key, expected, value, schemas: kept.flatMap(({ schema }) => schema ?? []) };
  }

  async #planDay(
    key: string,
    field: string,
    expected: Buffer | null,
    mask: Mask,
  ): Promise<Rewrite | undefined> {
    if (expected === null) return undefined;
    const hours = await readableHoursIn(expected, this.tier.summaries);
    const kept = hours && maskHours(mask, Number(field), hours);
    if (kept === undefined) return undefined;
    const schemas: Schema[] = Array.from(kept.values(), ({ schema }) => schema);
    return { key, field, expected, value: kept.size === 0 ? undefined : encodeDay(kept), schemas };
  }
}
