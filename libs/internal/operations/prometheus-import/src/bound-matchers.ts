/** Finds the matchers of `le` and `quantile` that depend on the spelling of Prometheus 2. */
import { compileMatcher, parse, selectorsOf, type Matcher } from '@ringwatch/promql';
import { normalizeBound } from '@ringwatch/scrape';
import { BOUND_LABELS } from './bound-spellings.ts';

interface Rule {
  readonly expression: string;
  readonly record?: string | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
}

/** Tried on every pattern, besides the numbers in its text. */
const COMMON_BOUNDS = ['0', '1', '2', '5', '10', '30', '60', '100', '1000'];
const NUMBER = /-?\d+(?:\.\d+)?(?:e[+-]?\d+)?/gi;
const NUMBERS_MAX = 100;

/**
 * Returns one message per outdated matcher of a valid rule.
 * @param all a label that one of these rules sets is not normalised.
 */
export function describeOutdatedMatchers({ expression }: Rule, all: readonly Rule[]): string[] {
  const messages = new Set<string>();
  for (const { matchers } of selectorsOf(parse(expression))) {
    const metric = matchers.find(({ name }) => name === '__name__')?.value ?? '';
    for (const matcher of matchers) {
      const { name, type, value } = matcher;
      const bound = findOutdatedBound(matcher);
      if (bound === undefined) continue;
      if (all.some(({ record, labels }) => record === metric && labels?.[name] !== undefined)) continue;
      const remedy = `write ${name}="${normalizeBound(bound)}", as histograms and summaries are stored`;
      messages.add(`${name}${type}${JSON.stringify(value)} no longer matches the bound ${bound}; ${remedy}`);
    }
  }
  return [...messages];
}

function findOutdatedBound({ name, type, value }: Matcher): string | undefined {
  if (!BOUND_LABELS.some((label) => label === name)) return undefined;
  if (type === '=' || type === '!=') return normalizeBound(value) === value ? undefined : value;
  const matches = compileMatcher({ name, type: '=~', value });
  const numbers = value.replaceAll('\\', '').match(NUMBER) ?? [];
  const candidates = [...numbers.slice(0, NUMBERS_MAX), ...COMMON_BOUNDS];
  return candidates.find((bound) => matches(bound) && !matches(normalizeBound(bound)));
}
