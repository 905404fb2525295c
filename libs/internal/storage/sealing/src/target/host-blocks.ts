/** Reads one host's series from the blocks on the main thread, in time slices. */
import {
  BlockScan,
  REPORTS_KEY,
  type BlockOrigin,
  type BlockSeries,
  type FoundSeries,
  type LiveBlock,
  type RangeSeconds,
  type Resolution,
  type ScanOptions,
  type SeriesQuery,
  type SpanMs,
} from '@ringwatch/history-blocks';
import { Fault, TimeSlices } from '@ringwatch/kernel';
import type { BlockHint } from '@ringwatch/metrics';
import { DAY_MS, dayStartMs } from '@ringwatch/samples';
import type { SealedHistory } from '../sealed-history.ts';

/** One part of a paged read has about this many rows of all series. */
const PART_ROWS = 500_000;

export interface HostRead extends RangeSeconds, Pick<ScanOptions, 'wants'> {
  readonly hostId: string;
  readonly origin: BlockOrigin;
  readonly resolution: Resolution;
  readonly blocks?: BlockHint | undefined;
  /** Receives the description of each corrupt block. Without it, the read throws the fault. */
  readonly unreadable?: Set<string> | undefined;
}

export class HostBlocks {
  readonly #slices: TimeSlices;

  constructor(
    private readonly history: SealedHistory,
    readonly read: HostRead,
  ) {
    this.#slices = new TimeSlices(history.clock, () => true);
  }

  /** The blocks that are listed now, and that overlap the range. */
  get blocks(): readonly LiveBlock[] {
    const { history } = this;
    const { hostId, resolution, start, end, blocks } = this.read;
    const partition = history.partitionOf(hostId);
    const listed = blocks?.isLocalOnly
      ? history.blocksOf(partition)
      : history.readableOf(partition, blocks?.skips);
    return listed.filter(
      (block) =>
        block.resolution === resolution &&
        block.startMs < end * 1_000 &&
        block.endMs > start * 1_000 &&
        block.lifetimeSeconds === (blocks?.lifetimeSeconds ?? block.lifetimeSeconds),
    );
  }

  /** A retention that no row of the blocks exceeds. */
  get lifetimeSeconds(): number {
    return Math.max(0, ...this.blocks.map((block) => block.lifetimeSeconds));
  }

  readonly pause = (): Promise<void> => this.#slices.pause();

  with(changes: Partial<HostRead>): HostBlocks {
    return new HostBlocks(this.history, { ...this.read, ...changes });
  }

  /** Returns the series by key, without reading their rows. */
  find(): Promise<FoundSeries[]> {
    return this.#scan(async (_, found) => found);
  }

  /** Returns the series by key. */
  series(): Promise<BlockSeries[]> {
    return this.#scan((scan, found) => scan.readAll(found));
  }

  /** Returns the times of the host's first and last row in each block that has the host. */
  async spans(blocks: readonly LiveBlock[] = this.blocks): Promise<SpanMs[]> {
    const { hostId, origin } = this.read;
    const release = this.history.hold();
    const spans: SpanMs[] = [];
    for await (const { block, hosts } of this.history.reader.hostsOfEach(blocks)) {
      const span =
        hosts === undefined ? { firstMs: block.startMs, lastMs: block.endMs - 1 } : hosts[origin].get(hostId);
      if (span !== undefined) spans.push(span);
      await this.pause();
    }
    release();
    return spans;
  }

  /**
   * Reads the first part of the range from the windows, and returns the blocks of the same part. Windows are
   * read first, because a window is removed only after its block is listed.
   */
  async withWindows<T extends { readonly nextStart: number | undefined }>(
    windowSeconds: number,
    readWindows: (end: number) => Promise<T>,
  ): Promise<{ readonly stored: T; readonly sealed: HostBlocks }> {
    const planned = await this.#findPartEnd(windowSeconds);
    const stored = await readWindows(planned);
    const end = stored.nextStart ?? planned;
    return {
      stored: { ...stored, nextStart: end < this.read.end ? end : undefined },
      sealed: this.with({ end }),
    };
  }

  /** The range up to the end of the oldest block's day. Undefined if there is no block. */
  firstDay(): HostBlocks | undefined {
    const [first] = this.blocks.toSorted((a, b) => a.startMs - b.startMs);
    if (first === undefined) return undefined;
    const start = Math.max(this.read.start, first.startMs / 1_000);
    return this.with({ start, end: Math.min(this.read.end, (dayStartMs(first.endMs - 1) + DAY_MS) / 1_000) });
  }

  async #findPartEnd(windowSeconds: number): Promise<number> {
    const day = this.firstDay();
    if (day === undefined) return this.read.end;
    const { start, end, blocks } = day.read;
    let rows = 0;
    for (const { segments } of blocks?.isSchemasOnly === true ? [] : await day.find())
      for (const { segment } of segments) rows += segment.clock.rows;
    const seconds = (end - start) * Math.min(1, PART_ROWS / rows);
    return Math.min(this.read.end, Math.ceil((start + seconds) / windowSeconds) * windowSeconds);
  }

  async #scan<T>(use: (scan: BlockScan, found: FoundSeries[]) => Promise<T[]>): Promise<T[]> {
    const { history, blocks, pause } = this;
    if (blocks.length === 0) return [];
    const { hostId, origin, start, end, wants, unreadable, blocks: hint = {} } = this.read;
    const onFault: ScanOptions['onFault'] = (_, fault) => {
      if (unreadable === undefined || fault.code !== 'data_loss') throw fault;
      unreadable.add(fault.detail);
    };
    const scan = new BlockScan(history.reader, blocks, {
      start,
      end,
      wants,
      pause,
      onFault,
      nowMs: history.clock.nowMs(),
    });
    const query: SeriesQuery = {
      hostIds: { [origin]: [hostId] },
      names: hint.names && [REPORTS_KEY, ...hint.names],
      accepts: ({ key }) => key === REPORTS_KEY || (hint.matchesKey?.(key) ?? true),
    };
    const release = history.hold();
    try {
      return await use(scan, await scan.find(query));
    } finally {
      release();
    }
  }
}

/** The raw blocks have no row from this time on. */
export function sealedEndMs(blocks: readonly LiveBlock[]): number {
  return blocks.reduce(
    (latest, { resolution, endMs }) => (resolution === 'raw' ? Math.max(latest, endMs) : latest),
    0,
  );
}

/** For a lookup that must not stop ingest. */
export function ignoreFault(error: unknown): undefined {
  if (!(error instanceof Fault)) throw error;
}
