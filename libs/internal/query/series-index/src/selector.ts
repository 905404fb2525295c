/** Finds the series that match a list of matchers: it walks the shortest postings and tests the rest. */
import { acceptedValues, compileMatcher, type Matcher } from '@ringwatch/promql';
import { NONE, type LabelIndex } from './label-index.ts';

/** A computation that yields the work of each short step, in samples, so that its caller can pause. */
export type Steps<T> = Generator<number, T, void>;

export const SERIES_PER_STEP = 4_096;
/** The work that one run of a regular expression counts as. */
const REGEX_WORK = 200;
/** The results that one regular expression remembers across indexes. */
const REMEMBERED_VALUES_MAX = 1_024;

interface Test {
  readonly name: string;
  readonly accepts: (value: string) => boolean;
  readonly acceptsAbsent: boolean;
  /** The only values that can match, if the matcher lists them. */
  readonly values: readonly string[] | undefined;
  /** Only for a regular expression. */
  readonly results: Map<string, boolean> | undefined;
}

export class Selector {
  /** Regular expressions come last. */
  readonly #tests: readonly Test[];

  /** @throws {Fault} `invalid_argument` for an invalid regular expression. */
  constructor(matchers: readonly Matcher[]) {
    const tests = matchers.map(testOf);
    this.#tests = [...tests.filter(({ results }) => !results), ...tests.filter(({ results }) => results)];
  }

  /** Returns the matching ids with from <= id < to, in no particular order. */
  *match(index: LabelIndex, from: number, to: number): Steps<number[]> {
    const pairs = this.#shortestListed(index) ?? (yield* this.#matchingPairs(index, to - from));
    let ids =
      pairs === undefined
        ? Array.from({ length: to - from }, (_, i) => from + i)
        : yield* seriesOfPairs(index, pairs, from, to);
    for (const test of this.#tests) if (ids.length > 0) ids = yield* filter(index, ids, test);
    for (const { results } of this.#tests) if ((results?.size ?? 0) > REMEMBERED_VALUES_MAX) results?.clear();
    return ids;
  }

  /** The pairs of the list of values that has the fewest series. Undefined if no matcher has such a list. */
  #shortestListed(index: LabelIndex): number[] | undefined {
    let shortest: number[] | undefined;
    let fewest = Infinity;
    for (const { name, values, acceptsAbsent } of this.#tests) {
      if (values === undefined || acceptsAbsent) continue;
      const byValue = index.pairsOf(name);
      const pairs = values.map((value) => byValue.get(value) ?? NONE).filter((pair) => pair !== NONE);
      const count = pairs.reduce((sum, pair) => sum + index.countOf(pair), 0);
      if (count >= fewest) continue;
      shortest = pairs;
      fewest = count;
    }
    return shortest;
  }

  /** Tests each value of a required label, unless that costs more than testing the series themselves. */
  *#matchingPairs(index: LabelIndex, seriesCount: number): Steps<number[] | undefined> {
    const test = this.#tests.find((one) => !one.acceptsAbsent && index.pairsOf(one.name).size < seriesCount);
    if (test === undefined) return undefined;
    const pairs: number[] = [];
    for (const [value, pair] of index.pairsOf(test.name)) {
      const isMatch = quickResult(test, value) ?? (yield* runRegex(test, value));
      if (isMatch) pairs.push(pair);
    }
    return pairs;
  }
}

function testOf(matcher: Matcher): Test {
  const accepts = compileMatcher(matcher);
  const values = acceptedValues(matcher);
  const isRegex = values === undefined && matcher.type !== '!=';
  return {
    name: matcher.name,
    accepts,
    acceptsAbsent: accepts(''),
    values: values && [...new Set(values)],
    results: isRegex ? new Map() : undefined,
  };
}

/** Undefined if the result needs a run of a regular expression. */
function quickResult({ results, accepts }: Test, value: string): boolean | undefined {
  return results === undefined ? accepts(value) : results.get(value);
}

function* runRegex({ results, accepts }: Test, value: string): Steps<boolean> {
  const isMatch = accepts(value);
  results?.set(value, isMatch);
  yield REGEX_WORK;
  return isMatch;
}

function* seriesOfPairs(
  index: LabelIndex,
  pairs: readonly number[],
  from: number,
  to: number,
): Steps<number[]> {
  const ids: number[] = [];
  for (const pair of pairs) {
    for (
      let posting = index.newestPosting(pair);
      posting !== NONE;
      posting = index.previousPosting(posting)
    ) {
      const id = index.seriesAt(posting);
      if (id < from) break;
      if (id >= to) continue;
      ids.push(id);
      if (ids.length % SERIES_PER_STEP === 0) yield SERIES_PER_STEP;
    }
  }
  return ids;
}

function* filter(index: LabelIndex, ids: readonly number[], test: Test): Steps<number[]> {
  const kept: number[] = [];
  for (let i = 0; i < ids.length; i++) {
    const id = ids[i] as number;
    const value = index.labelOf(id, test.name);
    const isMatch = quickResult(test, value) ?? (yield* runRegex(test, value));
    if (isMatch) kept.push(id);
    if ((i + 1) % SERIES_PER_STEP === 0) yield SERIES_PER_STEP;
  }
  return kept;
}
