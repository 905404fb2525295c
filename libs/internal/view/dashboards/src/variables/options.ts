/** Builds the options of a variable from its list, or from the values that its query returns. */
import { compileRegex } from '@ringwatch/promql/internal/notation';
import { FILTERED_VALUES_MAX, OPTIONS_MAX } from '../limits.ts';
import type { Variable } from '../schema.ts';
import { interpolateOption, interpolatePattern, type Scope, type VariableOption } from './interpolate.ts';

const NATURAL = new Intl.Collator('en', { numeric: true });

/** Returns how many values of its query a variable reads. */
export function listingLimitOf({ pattern }: Variable): number {
  return pattern ? FILTERED_VALUES_MAX : OPTIONS_MAX;
}

/** Fills other variables into the options and the default of a list. */
export function expandList(variable: Variable, scope: Scope): Variable {
  if (variable.type !== 'list' || scope.size === 0) return variable;
  return {
    ...variable,
    default: variable.default?.map((value) => interpolateOption(value, scope)),
    options: variable.options?.map(({ value, text }) => ({
      value: interpolateOption(value, scope),
      text: text && interpolateOption(text, scope),
    })),
  };
}

export function buildOptions(
  variable: Variable,
  listed: readonly string[],
  scope: Scope,
): { options: VariableOption[]; isTruncated: boolean } {
  const texts = listed.slice(0, listingLimitOf(variable));
  const found: Iterable<VariableOption> = variable.pattern
    ? extractOptions(texts, interpolatePattern(variable.pattern, scope), variable.everyMatch)
    : texts.map((value) => ({ value }));
  const distinct = new Map<string, VariableOption>();
  for (const option of found) {
    distinct.set(option.value, option);
    if (distinct.size > OPTIONS_MAX) break;
  }
  const options = [...distinct.values()].slice(0, OPTIONS_MAX);
  if (!variable.unsorted) options.sort((a, b) => NATURAL.compare(a.text ?? a.value, b.text ?? b.value));
  if (variable.descending) options.reverse();
  return { options, isTruncated: listed.length > texts.length || distinct.size > options.length };
}

function* extractOptions(
  texts: readonly string[],
  pattern: string,
  everyMatch = false,
): Iterable<VariableOption> {
  const regex = compileRegex(pattern);
  const groups = regex.namedGroups() as Record<string, number | undefined>;
  const named = groups['value'] ?? groups['text'];
  for (const whole of texts) {
    const match = regex.matcher(whole);
    const groupOf = (group: number | undefined): string | undefined =>
      group === undefined || group > regex.groupCount() ? undefined : (match.group(group) ?? undefined);
    const matches: { value: string | undefined; text: string | undefined }[] = [];
    while (match.find()) {
      matches.push({ value: groupOf(named ?? 1), text: groupOf(groups['text']) });
      if (!everyMatch || match.end() === whole.length) break;
    }
    if (named === undefined) yield* matches.map(({ value = whole }) => ({ value }));
    else if (matches.length > 0) {
      // With `a="(?<text>…)|b="(?<value>…)`, two matches supply the two parts of one option.
      const text = matches.find((each) => each.text !== undefined)?.text;
      yield { value: matches.find(({ value }) => value !== undefined)?.value ?? text ?? whole, text };
    }
  }
}
