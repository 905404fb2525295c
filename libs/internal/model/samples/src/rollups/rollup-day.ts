/** The rollup pages of one host and day. Series stay encoded until they are needed. */
import { Fault } from '@ringwatch/kernel';
import { cutByKey } from '../pages/page-layout.ts';
import type { Pause } from '../pages/page-reader.ts';
import type { EncodedPage } from '../pages/page.ts';
import type { StoredPage } from '../sample-store.ts';
import { DAY_HOURS } from './rollup-columns.ts';
import { RollupPage, RollupPageWriter } from './rollup-page.ts';
import { dayStartMs, groupByStay, mergeRollups, type Rollup } from './rollup.ts';

/** Rollups of one day by series key. A `Map` satisfies it. */
export interface RollupsByKey {
  keys(): Iterable<string>;
  get(key: string): readonly Rollup[] | undefined;
}

interface Location {
  readonly page: RollupPage;
  readonly column: number;
  /** A series is in several pages if it has several stays in an hour, or comes from two stores. */
  readonly other: Location | undefined;
}

/** The series between two pauses. */
const SERIES_PER_STEP = 16;

/** Groups rollup pages by the start of their day, in Unix milliseconds. */
export function pagesByDay(pages: readonly StoredPage[]): Map<number, StoredPage[]> {
  const byDay = new Map<number, StoredPage[]>();
  for (const page of pages) {
    const dayMs = dayStartMs(page.firstMs);
    const members = byDay.get(dayMs) ?? [];
    members.push(page);
    byDay.set(dayMs, members);
  }
  return byDay;
}

export class RollupDay implements RollupsByKey {
  /** See {@link RollupPage.stamps}. {@link encode} writes them. */
  stamps = Array.from({ length: DAY_HOURS }, () => 0);
  hasCorruptPage = false;
  readonly #series = new Map<string, Location>();

  private constructor(
    private readonly dayMs: number,
    private readonly pause: Pause | undefined,
  ) {}

  /** Skips corrupt pages. @throws {Fault} `unimplemented` for a page that must not be replaced. */
  static async open(
    dayMs: number,
    pages: readonly StoredPage[],
    pause: Pause | undefined,
  ): Promise<RollupDay> {
    const day = new RollupDay(dayMs, pause);
    for (const page of pages) {
      day.#add(page);
      await pause?.();
    }
    return day;
  }

  keys(): Iterable<string> {
    return this.#series.keys();
  }

  get(key: string): readonly Rollup[] {
    const found = this.#series.get(key);
    const rollups = found?.page.rollupsOf(found.column) ?? [];
    for (let next = found?.other; next !== undefined; next = next.other)
      rollups.push(...next.page.rollupsOf(next.column));
    return found?.other === undefined ? rollups : mergeRollups(rollups, []);
  }

  /**
   * Encodes the series of this day and of `added`.
   * @param merge returns the rollups of a series. It may change {@link stamps}.
   */
  async encode(
    added: RollupsByKey,
    merge: (own: readonly Rollup[], added: readonly Rollup[]) => readonly Rollup[],
  ): Promise<EncodedPage[]> {
    const keys = [...this.keys()];
    for (const key of added.keys()) if (!this.#series.has(key)) keys.push(key);
    if (keys.length === 0) return [];
    const writers: RollupPageWriter[] = [];
    for (const part of cutByKey(keys.sort().map((key) => ({ key })))) {
      // A page has one rollup per series and hour, so each further stay goes into another page.
      const byStay: RollupPageWriter[] = [];
      for (const [i, { key }] of part.entries()) {
        for (const [stay, rollups] of groupByStay(merge(this.get(key), added.get(key) ?? [])).entries()) {
          byStay[stay] ??= new RollupPageWriter(this.dayMs);
          byStay[stay].add(key, rollups);
        }
        if (i % SERIES_PER_STEP === 0) await this.pause?.();
      }
      writers.push(...byStay);
    }
    const pages: EncodedPage[] = [];
    for (const writer of writers) {
      pages.push(writer.finish(this.stamps));
      await this.pause?.();
    }
    return pages;
  }

  #add({ schema, bytes }: StoredPage): void {
    try {
      const page = new RollupPage(bytes);
      if (page.dayMs !== this.dayMs) throw new Fault('data_loss', 'a rollup page belongs to another day');
      if (this.#series.size === 0) this.stamps = page.stamps;
      for (const [column, key] of schema.keys.entries())
        this.#series.set(key, { page, column, other: this.#series.get(key) });
    } catch (error) {
      if (!(error instanceof Fault) || error.code !== 'data_loss') throw error;
      this.hasCorruptPage = true;
    }
  }
}
