/** The reads and writes of imported series and their rollups, over the windows and the blocks together. */
import {
  toRollupPages,
  toSampleSeries,
  type FoundSeries,
  type Resolution,
  type SpanMs,
} from '@ringwatch/history-blocks';
import { TimeSlices } from '@ringwatch/kernel';
import { metricName, schemaOf } from '@ringwatch/metrics';
import type { PackedTarget, TargetWrite } from '@ringwatch/replica';
import {
  DAY_MS,
  dayStartMs,
  encodePage,
  firstAfter,
  HOUR_MS,
  hourStartMs,
  layOutPages,
  subtractSeries,
  type HostSeries,
  type PageRange,
  type SampleCounts,
  type SampleSeries,
  type StoredPage,
  type StoredPages,
} from '@ringwatch/samples';
import type { SealedHistory } from '../sealed-history.ts';
import { HostBlocks, ignoreFault, sealedEndMs } from './host-blocks.ts';

const NO_BYTES = new Uint8Array(0);
const DAY_SECONDS = DAY_MS / 1_000;

export class SealedSamples {
  constructor(
    private readonly history: SealedHistory,
    private readonly windows: PackedTarget,
  ) {}

  /** Encodes the selected series of the blocks as pages. */
  pages(hostId: string, range: PageRange): Promise<StoredPages> {
    const { windows } = this;
    const readWindows = (end: number): Promise<StoredPages> =>
      windows.samples.pages(hostId, { ...range, end });
    return readPart(
      this.#blocksOf(hostId, 'raw', range),
      range,
      windows.summaries.windowSeconds,
      readWindows,
    );
  }

  /** A series may be in two pages of one day. */
  async rollupPages(hostId: string, range: PageRange): Promise<StoredPages> {
    const start = Math.floor(range.start / DAY_SECONDS) * DAY_SECONDS;
    const end = Math.ceil(range.end / DAY_SECONDS) * DAY_SECONDS;
    const blocks = this.#blocksOf(hostId, 'hourly', { ...range, start, end, wants: undefined });
    const part = await readPart(blocks, range, DAY_SECONDS, (until) =>
      this.windows.sampleRollups.pages(hostId, { ...range, end: Math.min(until, range.end) }),
    );
    return { ...part, pages: part.pages.toSorted((a, b) => dayStartMs(a.firstMs) - dayStartMs(b.firstMs)) };
  }

  async firstRollupMs(hostId: string, end: number): Promise<number> {
    const storedMs = await this.windows.sampleRollups.firstMs(hostId, end);
    const spans = await this.#blocksOf(hostId, 'hourly', { start: 0, end }).spans();
    return Math.min(storedMs, ...spans.map(({ firstMs }) => firstMs));
  }

  async unbuiltDays(hostId: string, range: PageRange, lastMs: number): Promise<number[]> {
    const start = hourStartMs(lastMs) / 1_000;
    const spans = await this.#blocksOf(hostId, 'hourly', { start, end: Infinity }).spans();
    const hasLast = spans.some((span) => span.lastMs >= start * 1_000);
    const stored = await this.windows.sampleRollups.unbuiltDays(hostId, range, hasLast ? 0 : lastMs);
    const raw = this.#blocksOf(hostId, 'raw', range);
    const waiting = await raw.spans(raw.blocks.filter(({ isRolledUp }) => !isRolledUp));
    return [...(stored ?? []), ...waiting.map(({ firstMs }) => dayStartMs(firstMs))];
  }

  /** Passes on only the samples that the blocks lack. */
  async write(partition: number, hosts: readonly HostSeries[], options: TargetWrite): Promise<SampleCounts> {
    const endMs = sealedEndMs(this.history.readableOf(partition));
    const known = { duplicates: 0, conflicts: 0 };
    const slices = new TimeSlices(this.history.clock, () => true);
    const fresh: HostSeries[] = [];
    for (const host of hosts) {
      const isLate = host.series.some(({ timestamps }) => (timestamps[0] as number) < endMs);
      const rest = isLate ? await this.#subtract(host, known).catch(ignoreFault) : undefined;
      fresh.push(rest ?? host);
      if (isLate) await slices.pause();
    }
    const counts = await this.windows.samples.write(fresh, options);
    return {
      ...counts,
      duplicates: counts.duplicates + known.duplicates,
      conflicts: counts.conflicts + known.conflicts,
    };
  }

  /** Reads only the hours that have a late sample. */
  async #subtract(
    { hostId, series }: HostSeries,
    counts: { duplicates: number; conflicts: number },
  ): Promise<HostSeries> {
    const keysByHour = new Map<number, Set<string>>();
    for (const { key, timestamps } of series) {
      for (let row = 0; row < timestamps.length;) {
        const hourMs = hourStartMs(timestamps[row] as number);
        keysByHour.set(hourMs, (keysByHour.get(hourMs) ?? new Set<string>()).add(key));
        row = firstAfter(timestamps, hourMs + HOUR_MS - 1);
      }
    }
    const rest = new Map(series.map((one) => [one.key, one]));
    for (const [hourMs, keys] of keysByHour) {
      const hour = this.#blocksOf(hostId, 'raw', { start: hourMs / 1_000, end: (hourMs + HOUR_MS) / 1_000 });
      const spans = await hour.spans();
      if (!spans.some(({ firstMs, lastMs }) => firstMs < hourMs + HOUR_MS && lastMs >= hourMs)) continue;
      const names = [...new Set(Array.from(keys, metricName))];
      for (const sealed of await hour
        .with({ blocks: { names, matchesKey: (key) => keys.has(key) } })
        .series()) {
        const { key } = sealed.id;
        rest.set(key, subtractSeries(rest.get(key) as SampleSeries, toSampleSeries(sealed), counts));
        await hour.pause();
      }
    }
    return { hostId, series: [...rest.values()].filter(({ timestamps }) => timestamps.length > 0) };
  }

  #blocksOf(hostId: string, resolution: Resolution, range: PageRange): HostBlocks {
    const blocks = { ...range.blocks, isSchemasOnly: range.isSchemasOnly };
    return new HostBlocks(this.history, { ...range, blocks, hostId, origin: 'imported', resolution });
  }
}

async function readPart(
  blocks: HostBlocks,
  { start, end, selects = () => true, isSchemasOnly = false }: PageRange,
  windowSeconds: number,
  readWindows: (end: number) => Promise<StoredPages>,
): Promise<StoredPages> {
  const unreadable = new Set<string>();
  const { stored, sealed } = await blocks.with({ unreadable }).withWindows(windowSeconds, readWindows);
  const encode = blocks.read.resolution === 'raw' ? encodeSamples : encodeRollups;
  const all = isSchemasOnly ? describePages(await sealed.find()) : await encode(sealed);
  // The index has the first time of each rollup, and not the last.
  const reachMs = isSchemasOnly && blocks.read.resolution === 'hourly' ? HOUR_MS : 0;
  const pages = all.filter(
    (page) => (page.lastMs + reachMs) / 1_000 >= start && page.firstMs / 1_000 < end && selects(page.schema),
  );
  return { ...stored, pages: [...pages, ...stored.pages], unreadable: [...unreadable, ...stored.unreadable] };
}

/** Returns a page without bytes for each set of series that share their first and last time. */
function describePages(found: readonly FoundSeries[]): StoredPage[] {
  const groups = new Map<string, SpanMs & { readonly keys: Set<string> }>();
  for (const { segment } of found.flatMap(({ segments }) => segments)) {
    const { firstMs, lastMs } = segment.clock;
    const group = groups.get(`${firstMs} ${lastMs}`) ?? { firstMs, lastMs, keys: new Set<string>() };
    group.keys.add(segment.key);
    groups.set(`${firstMs} ${lastMs}`, group);
  }
  return Array.from(groups.values(), ({ keys, ...span }) => ({
    ...span,
    schema: schemaOf([...keys]),
    bytes: NO_BYTES,
  }));
}

async function encodeSamples(sealed: HostBlocks): Promise<StoredPage[]> {
  const { lifetimeSeconds } = sealed;
  const series = (await sealed.series()).map(toSampleSeries);
  const pages: StoredPage[] = [];
  for (const table of series.length === 0 ? [] : layOutPages(series)) {
    pages.push(encodePage(table, lifetimeSeconds));
    await sealed.pause();
  }
  return pages;
}

async function encodeRollups(sealed: HostBlocks): Promise<StoredPage[]> {
  return toRollupPages(await sealed.series(), sealed.pause);
}
