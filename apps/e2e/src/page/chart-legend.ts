import type { Locator } from 'playwright-core';

/** Returns the values in a chart's legend, by label. */
export async function legendOf(chart: Locator): Promise<Record<string, string | undefined>> {
  const [labels, values] = await Promise.all(
    ['.label', 'data'].map((part) => chart.locator(`.legend ${part}`).allTextContents()),
  );
  return Object.fromEntries((labels ?? []).map((label, i) => [label, values?.[i]]));
}
