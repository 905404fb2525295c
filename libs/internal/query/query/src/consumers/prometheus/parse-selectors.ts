/** Parses the `match[]` of a request. It pauses, because each selector may compile regular expressions. */
import type { Matcher } from '@ringwatch/promql';
import type { QueryContext } from '../../sources/query-context.ts';

const SELECTOR_WORK = 1_000;

export async function parseSelectors(
  context: QueryContext,
  texts: readonly string[],
  parse: (text: string) => readonly Matcher[],
): Promise<(readonly Matcher[])[]> {
  const selectors: (readonly Matcher[])[] = [];
  for (const text of new Set(texts)) {
    selectors.push(parse(text));
    await context.checkpoint(SELECTOR_WORK + text.length);
  }
  return selectors;
}
