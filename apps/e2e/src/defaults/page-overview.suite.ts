/** The charts that summarise the hosts of the fleet page. */
import type { Locator } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { request } from '../json-request.ts';
import { legendOf } from '../page/chart-legend.ts';
import { nodeReports } from '../page/fleet-reports.ts';
import { openContext, sharedSystem } from './default-system.ts';

const WAIT = { timeout: 30_000 };

test('the overview shows the median, p95, worst value and group averages of each measure', async () => {
  const [system, browser] = await Promise.all([sharedSystem(), openContext()]);
  onTestFinished(() => browser.close());
  const reports = nodeReports();
  expect(await request(`${system.broker}/api/v1/reports`, 'POST', reports)).toMatchObject({
    accepted: reports.length,
  });
  const page = await browser.newPage();
  const errors: string[] = [];
  page.on('pageerror', (error) => errors.push(error.message));
  const overview = (index: number): Locator => page.locator('.overview section.chart').nth(index);

  const percentages = ['50 %', '95 %', '100 %'];
  const expected = { cpu: percentages, memory: percentages, space: percentages, load: ['10', '19', '20'] };
  for (const [metric, [median, p95, worst]] of Object.entries(expected)) {
    await page.goto(`${system.url}?find=node-&metric=${metric}`);
    await expect.poll(() => legendOf(overview(0)), WAIT).toEqual({ median, p95, worst });
  }
  await expect
    .poll(() => legendOf(overview(1)), WAIT)
    .toEqual({ 'tier high': '15', 'tier low': expect.stringMatching(/^4\.50?$/) });
  await page.getByLabel('Colour by').selectOption('network');
  await expect.poll(async () => (await legendOf(overview(0)))['worst'], WAIT).toBe('100 B/s');
  expect(errors).toEqual([]);
});
