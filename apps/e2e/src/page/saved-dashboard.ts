import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';

/** Undefined without the published dashboards. */
export const NODE_EXPORTER_FULL =
  process.env['ECOSYSTEM_DIR'] &&
  join(
    process.env['ECOSYSTEM_DIR'],
    'dashboards/rfmoz+grafana-dashboards/prometheus/node-exporter-full.json',
  );

/** A browser expression: every panel on the screen has the response to its queries. */
export const IS_DRAWN = `document.querySelector('.panel-body') !== null &&
  document.querySelector('[aria-busy="true"]') === null`;

export function panelOf(page: Page, name: string): Locator {
  return page.getByRole('article', { name, exact: true });
}

/** Returns the unformatted values of a stat, gauge, bar gauge or pie panel. */
export function valuesOf(page: Page, name: string): Promise<number[]> {
  return panelOf(page, name)
    .locator('data')
    .evaluateAll((all) => all.map((each) => Number(each.getAttribute('value'))));
}

/** Imports a file on the page, opens the dashboard, and returns the import's report. */
export async function importOnPage(page: Page, url: string, buffer: Buffer): Promise<string> {
  await page.goto(`${url}dashboards`);
  await page.getByRole('button', { name: 'Import' }).click();
  await page
    .getByLabel('JSON file')
    .setInputFiles({ name: 'dashboard.json', mimeType: 'application/json', buffer });
  const report = await page.getByRole('dialog').getByRole('status').innerText();
  await page.getByRole('button', { name: 'Save dashboard' }).click();
  await page.locator('.panel-body').first().waitFor();
  return report;
}
