/** A document's regular expressions run in every viewer's browser, so they use RE2, which is linear. */
import { toFault } from '@ringwatch/kernel';
import { compileRegex, probeRegex, RegexBudget } from '@ringwatch/promql/internal/notation';

/** Returns why `pattern` is invalid, or undefined. */
export function patternError(pattern: string): string | undefined {
  try {
    new RegexBudget().charge(pattern);
    probeRegex(pattern);
    return undefined;
  } catch (error) {
    return toFault(error).detail;
  }
}

/** Returns why the fields named `pattern` of an unvalidated value are too costly together, or undefined. */
export function patternBudgetError(value: unknown): string | undefined {
  const budget = new RegexBudget();
  const pending = [value];
  try {
    for (const item of pending) {
      if (typeof item !== 'object' || item === null) continue;
      if ('pattern' in item && typeof item.pattern === 'string') budget.charge(item.pattern);
      for (const child of Object.values(item)) pending.push(child);
    }
    return undefined;
  } catch (error) {
    return toFault(error).detail;
  }
}

/** Returns a test for a match anywhere in a text. */
export function patternTest(pattern: string): (text: string) => boolean {
  const regex = compileRegex(pattern);
  return (text) => regex.matcher(text).find();
}

/** Returns a function that replaces the first match, or returns undefined without one. `$1` is a group. */
export function patternReplacer(pattern: string, template: string): (text: string) => string | undefined {
  const regex = compileRegex(pattern);
  return (text) => {
    const match = regex.matcher(text);
    if (!match.find()) return undefined;
    const replacement = template.replaceAll(/\$(\d)/g, (whole, group: string) =>
      Number(group) <= match.groupCount() ? (match.group(Number(group)) ?? '') : whole,
    );
    return text.slice(0, match.start()) + replacement + text.slice(match.end());
  };
}
