import type { Page } from 'playwright-core';

/** Lets the next matching request take effect, and withholds its response from the page. */
export async function loseNextResponse(page: Page, method: string, url: RegExp): Promise<void> {
  let isLost = false;
  await page.route(url, async (route) => {
    if (isLost || route.request().method() !== method) return route.fallback();
    isLost = true;
    await route.fetch();
    await route.abort();
  });
}
