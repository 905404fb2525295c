import type { Page } from 'playwright-core';
import { AXE } from './axe.ts';

/** A theme changes only colours, so the other rules run once. */
const COLOUR_RULES = ['color-contrast', 'link-in-text-block'];
const DESCRIBE = '({ violations }) => violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`)';

/** Lists axe's violations in both themes, and the containers that scroll sideways. */
export async function accessibilityProblems(page: Page): Promise<string[]> {
  const problems: string[] = [];
  if (!(await page.evaluate(() => 'axe' in globalThis))) await page.evaluate(AXE);
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme });
    await page.waitForSelector(`html[data-theme="${colorScheme}"]`);
    const runOnly = colorScheme === 'dark' ? COLOUR_RULES : undefined;
    const options = JSON.stringify({ runOnly, resultTypes: ['violations'] });
    problems.push(...(await page.evaluate<string[]>(`axe.run(${options}).then(${DESCRIBE})`)));
  }
  const overflowing = await page
    .locator('html, .crumbs, dialog')
    .evaluateAll((all) =>
      all.filter((each) => each.scrollWidth > each.clientWidth).map((each) => `${each.tagName} overflows`),
    );
  return [...problems, ...overflowing];
}
