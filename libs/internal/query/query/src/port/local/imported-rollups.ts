/** Copies the selected series out of a host's rollup pages, without decoding them. */
import { Fault } from '@ringwatch/kernel';
import type { Schema } from '@ringwatch/metrics';
import { isFirstDeleted, type HostRecord } from '@ringwatch/partition';
import { isReadable, sampleRollupsOf, type SampleRollupStore } from '@ringwatch/replica';
import {
  DAY_MS,
  HOUR_MS,
  isDeltaKey,
  isPartKey,
  pagesByDay,
  REPORT_JOBS,
  RollupPage,
  type PageRange,
  type StoredPage,
  type StoredPages,
} from '@ringwatch/samples';
import type { TimeRange } from '../../model/expiry.ts';
import { HOUR_SECONDS } from '../../model/hours.ts';
import { labelsOfKey } from '../../model/key-labels.ts';
import { beforeFirstRollup, type RollupPart } from '../../model/rollup-request.ts';
import { mayBeSplit } from '../../model/selector-hosts.ts';
import type { ExactRollups, ExpiredHours, RollupScanOptions, RollupSource } from './rollup-scan.ts';

export class ImportedRollups implements RollupSource {
  /** A sample on the hour has its own rollup. */
  readonly span = { firstMs: 1, lastMs: HOUR_MS - 1 };
  /** By schema hash: whether a selected series needs each of its samples. */
  readonly #needsSamples = new Map<string, boolean>();

  constructor(private readonly options: RollupScanOptions) {}

  async *expired(hours: ExpiredHours): AsyncGenerator<RollupPart> {
    const { host, start, end, expired } = hours;
    // Older samples expired before they had rollups.
    const firstMs = await this.#firstRollupMs(host, end);
    if (!isFirstDeleted(host)) hours.addUncovered(beforeFirstRollup(host.samples?.firstMs ?? 0, firstMs));
    await this.#reportUnbuiltDays(hours);
    for await (const { schema, bytes } of this.#expiredPages(hours, false)) {
      try {
        yield this.#partOf(new RollupPage(bytes), schema, (hour) => hour >= start && hour < end, expired);
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
        addCorrupt(hours, error.detail);
      }
    }
  }

  async *schemas(hours: ExpiredHours): AsyncGenerator<Schema> {
    const seen = new Set<string>();
    for await (const { schema } of this.#expiredPages(hours, true)) {
      if (!seen.has(schema.hash)) yield schema;
      seen.add(schema.hash);
    }
  }

  async *exact(host: HostRecord, candidates: readonly number[]): AsyncGenerator<ExactRollups> {
    const { targets, revisions } = this.options.replica;
    const histories = targets.historiesOf(host.hostId).filter(({ target }) => target.samples !== undefined);
    const [store] = this.#storesOf(host);
    if (store === undefined || histories.length > 1) return;
    const flushed = histories[0]?.mark()?.flushed ?? 0;
    const stored = new Set(
      candidates.filter((hour) => revisions.lastIndexOf(hour, hour + HOUR_SECONDS) <= flushed),
    );
    const range = { start: candidates[0] as number, end: (candidates.at(-1) as number) + HOUR_SECONDS };
    for await (const { pages, unreadable } of this.#read(store, host, {
      ...range,
      blocks: { skips: 'all' },
    })) {
      if (unreadable.length > 0) continue;
      for (const [dayMs, ofDay] of pagesByDay(pages)) {
        const opened = await this.#openExact(ofDay);
        if (opened[0] === undefined) continue;
        const startMs = Math.max(dayMs, range.start * 1_000);
        const endMs = Math.min(dayMs + DAY_MS, range.end * 1_000);
        const current = await store.exactHours(host.hostId, opened[0].stamps, startMs, endMs);
        const hours = current.map((hourMs) => hourMs / 1_000).filter((hour) => stored.has(hour));
        if (hours.length === 0) continue;
        const parts = ofDay.map(({ schema }, i) =>
          this.#partOf(opened[i] as RollupPage, schema, (hour) => hours.includes(hour), []),
        );
        yield { hours, parts };
      }
    }
  }

  /** Returns no page if the result for one of the selected series would differ from that of its samples. */
  async #openExact(pages: readonly StoredPage[]): Promise<RollupPage[]> {
    const { filter, use, read } = this.options;
    const opened: RollupPage[] = [];
    for (const { schema, bytes } of pages) {
      await read.pause();
      const page = new RollupPage(bytes);
      const columns = filter.matchingColumnsOf(schema);
      const addsLosses = use === 'rate' || use === 'increase';
      const needsSamples = this.#needsSamples.getOrInsertComputed(schema.hash, () =>
        columns
          .map((column) => schema.keys[column] as string)
          .some((key) => mayHaveTwin(key) || isPartKey(key) || (addsLosses && isDeltaKey(key))),
      );
      if (needsSamples || (addsLosses && columns.some((column) => page.hasManyFalls(column)))) return [];
      opened.push(page);
    }
    return opened;
  }

  async *#expiredPages(hours: ExpiredHours, isSchemasOnly: boolean): AsyncGenerator<StoredPage> {
    const { host, start, end } = hours;
    for (const store of this.#storesOf(host)) {
      for await (const { pages, unreadable } of this.#read(store, host, { start, end, isSchemasOnly })) {
        if (unreadable[0] !== undefined) addCorrupt(hours, unreadable[0]);
        yield* pages;
      }
    }
  }

  async *#read(
    store: SampleRollupStore,
    { hostId }: HostRecord,
    range: PageRange,
  ): AsyncGenerator<StoredPages> {
    const { filter, wants, read, request } = this.options;
    const selects = (schema: Schema): boolean => filter.matchingColumnsOf(schema).length > 0;
    const blocks = { names: filter.names, skips: request.skipsBlocks, ...range.blocks };
    for (let start: number | undefined = range.start; start !== undefined;) {
      await read.pause();
      const part: StoredPages = await store.pages(hostId, { ...range, start, wants, selects, blocks });
      start = part.nextStart;
      yield part;
    }
  }

  /** Samples that expired while the brokers were down, or behind, have no rollups yet. */
  async #reportUnbuiltDays({ host, start, end, addUncovered }: ExpiredHours): Promise<void> {
    const stores = this.#storesOf(host);
    const { lastMs: writtenMs = 0, aliveMs = 0, deletedLastMs = 0 } = host.samples ?? {};
    // The last write of a rule is a staleness marker, which has no rollup and may come hours after a sample.
    const newestMs = Math.min(writtenMs, aliveMs);
    // After a route change, it is unknown which store received the newest sample.
    const lastMs = stores.length === 1 && deletedLastMs < newestMs ? newestMs : 0;
    for (const store of stores)
      for (const dayMs of await store.unbuiltDays(host.hostId, { start, end }, lastMs))
        addUncovered({ start: dayMs / 1_000, end: (dayMs + DAY_MS) / 1_000 });
  }

  /** Infinity if the host has no rollup before `end`. */
  async #firstRollupMs(host: HostRecord, end: number): Promise<number> {
    const firstsMs = await Promise.all(this.#storesOf(host).map((store) => store.firstMs(host.hostId, end)));
    return Math.min(...firstsMs);
  }

  #storesOf({ hostId }: HostRecord): SampleRollupStore[] {
    const { targets, state } = this.options.replica;
    const readable = targets.historiesOf(hostId).filter((history) => isReadable(hostId, history, state));
    return readable.flatMap(({ target }) => sampleRollupsOf(target) ?? []);
  }

  #partOf(
    page: RollupPage,
    schema: Schema,
    counts: (hour: number) => boolean,
    expired: readonly TimeRange[],
  ): RollupPart {
    const columns = this.options.filter.matchingColumnsOf(schema);
    const keys = columns.map((column) => schema.keys[column] as string);
    let hours = 0;
    for (let hour = 0; hour * HOUR_MS < DAY_MS; hour++)
      if (counts(page.dayMs / 1_000 + hour * HOUR_SECONDS)) hours |= 1 << hour;
    return { isImported: true, keys, expired, page: page.project(columns), hours };
  }
}

function mayHaveTwin(key: string): boolean {
  const labels = labelsOfKey(key);
  return REPORT_JOBS.includes(labels['job'] ?? '') || mayBeSplit(labels);
}

function addCorrupt({ host, start, end, addGap }: ExpiredHours, detail: string): void {
  addGap({
    what: 'history',
    from: start,
    to: end,
    why: `rollups of ${host.hostId} cannot be read: ${detail}`,
    cause: 'corrupt',
  });
}
