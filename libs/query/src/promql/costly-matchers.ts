/**
 * A scan applies its matchers on the thread that acknowledges writes, where nothing can interrupt a regular
 * expression. Large expressions are therefore withheld from the scan, and applied in the query thread.
 */
import { compileMatcher, type Labels, type Matcher, type Series } from '@ringwatch/promql';
import { programSizeOf } from '@ringwatch/promql/internal';
import type { QueryContext } from '../query-context.ts';

/** In RE2 instructions, which are about the characters of an expression without counted repetitions. */
const SCAN_PROGRAM_SIZE_MAX = 200;
const MATCH_WORK = 2_000;

export class CostlyMatchers {
  /** The matchers that a scan may apply. */
  readonly others: Matcher[] = [];
  readonly #tests: { name: string; accepts: (value: string) => boolean; results: Map<string, boolean> }[] =
    [];

  constructor(
    private readonly context: QueryContext,
    matchers: readonly Matcher[],
  ) {
    let scanSize = 0;
    for (const matcher of matchers) {
      const size = programSizeOf(matcher);
      if (scanSize + size > SCAN_PROGRAM_SIZE_MAX) {
        this.#tests.push({ name: matcher.name, accepts: compileMatcher(matcher), results: new Map() });
        continue;
      }
      scanSize += size;
      this.others.push(matcher);
    }
  }

  get isEmpty(): boolean {
    return this.#tests.length === 0;
  }

  /** The rejected series no longer count towards the query's limit. */
  async filterSeries(all: readonly Series[]): Promise<readonly Series[]> {
    const kept = await this.filter(all, ({ labels }) => labels);
    this.context.countSeries(kept.length - all.length);
    return kept;
  }

  async filter<T>(items: readonly T[], labelsOf: (item: T) => Labels): Promise<readonly T[]> {
    if (this.isEmpty) return items;
    const kept: T[] = [];
    for (const item of items) if (await this.matches(labelsOf(item))) kept.push(item);
    return kept;
  }

  async matches(labels: Labels): Promise<boolean> {
    for (const { name, accepts, results } of this.#tests) {
      const value = labels[name] ?? '';
      if (!results.has(value)) {
        results.set(value, accepts(value));
        await this.context.checkpoint(MATCH_WORK);
      }
      if (results.get(value) === false) return false;
    }
    return true;
  }
}
