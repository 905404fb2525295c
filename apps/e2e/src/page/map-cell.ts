import type { Page } from 'playwright-core';

/** Returns the description of the map's first cell, such as `db-1, online: CPU busy 20 %`. */
export async function firstCellOf(page: Page): Promise<string> {
  const map = page.locator('.fleet-map');
  await map.press('Home');
  return (await map.locator('[aria-live]').textContent()) ?? '';
}
