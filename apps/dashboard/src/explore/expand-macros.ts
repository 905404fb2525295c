/** Expands a dashboard's macros in Explore. This module is loaded on demand. */
import { DEFAULT_SCRAPE_SECONDS, interpolateQuery, withMacros } from '@ringwatch/dashboards';
import { measureQueries } from '../chart/scrape-interval.ts';
import type { TimeSpan } from '../route.ts';

export async function expandMacros(
  queries: readonly string[],
  span: TimeSpan,
  step: number,
): Promise<string[]> {
  const expand = (measured = 0): string[] => {
    const scrapeInterval = Math.max(DEFAULT_SCRAPE_SECONDS, measured);
    const scope = withMacros(new Map(), { ...span, step, scrapeInterval });
    return queries.map((expr) => interpolateQuery(expr, scope));
  };
  return expand(await measureQueries(expand, { ...span, step }));
}
