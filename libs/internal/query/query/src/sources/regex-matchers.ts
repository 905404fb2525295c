/**
 * A scan runs on the thread that acknowledges writes, where nothing could interrupt a regular expression. It
 * therefore receives only string comparisons, and the query thread applies the regular expressions.
 */
import { compileMatcher, type Labels, type Matcher } from '@ringwatch/promql';
import { excludingMatcher, needsRegex } from '@ringwatch/promql/internal';
import type { SourceContext } from './source-context.ts';

const MATCH_WORK = 2_000;
/** The characters of all values that one selector's exclusions may list. */
const EXCLUDED_CHARACTERS_MAX = 100_000;

interface RegexTest {
  readonly name: string;
  readonly accepts: (value: string) => boolean;
  /** By label value. */
  readonly results: Map<string, boolean>;
}

export class RegexMatchers {
  /** The matchers that a scan may apply. */
  readonly plain: readonly Matcher[];
  readonly #tests: readonly RegexTest[];

  constructor(
    private readonly context: SourceContext,
    matchers: readonly Matcher[],
  ) {
    this.plain = matchers.filter((matcher) => !needsRegex(matcher));
    this.#tests = matchers
      .filter(needsRegex)
      .map((matcher) => ({ name: matcher.name, accepts: compileMatcher(matcher), results: new Map() }));
  }

  /** The labels that the regular expressions test. */
  get names(): string[] {
    return [...new Set(this.#tests.map(({ name }) => name))];
  }

  async filter<T>(items: readonly T[], labelsOf: (item: T) => Labels): Promise<readonly T[]> {
    if (this.#tests.length === 0) return items;
    const kept: T[] = [];
    for (const item of items) if (await this.matches(labelsOf(item))) kept.push(item);
    return kept;
  }

  async matches(labels: Labels): Promise<boolean> {
    for (const test of this.#tests) {
      const value = labels[test.name] ?? '';
      const isAccepted = test.results.get(value) ?? (await this.#evaluate(test, value));
      if (!isAccepted) return false;
    }
    return true;
  }

  /** Returns plain matchers that reject some of the `known` values, and only values that cannot match. */
  async exclusions(known: ReadonlyMap<string, ReadonlySet<string>>): Promise<Matcher[]> {
    const matchers: (Matcher | undefined)[] = [];
    let characters = 0;
    for (const test of this.#tests) {
      const rejected: string[] = [];
      for (const value of known.get(test.name) ?? []) {
        if (characters + value.length > EXCLUDED_CHARACTERS_MAX) break;
        if (await this.#evaluate(test, value)) continue;
        rejected.push(value);
        characters += value.length;
      }
      matchers.push(excludingMatcher(test.name, rejected));
    }
    return matchers.filter((matcher) => matcher !== undefined);
  }

  async #evaluate({ accepts, results }: RegexTest, value: string): Promise<boolean> {
    const isAccepted = accepts(value);
    results.set(value, isAccepted);
    await this.context.checkpoint(MATCH_WORK);
    return isAccepted;
  }
}
