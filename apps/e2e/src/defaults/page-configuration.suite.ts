/** The Configuration view of `npm start`, with real version reports from its brokers and gateway. */
import type { BrowserContext } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Launched } from '../launcher.ts';
import { openContext, sharedSystem } from './default-system.ts';

const WAIT = { timeout: 30_000, interval: 100 };
/** Three brokers and the gateway. */
const CONSUMERS = 4;
const MARKUP = '<img src=x onerror=alert(1)>';

let system: Launched;
let browser: BrowserContext;

async function put(path: string, body: string): Promise<void> {
  const request = { method: 'PUT', headers: { 'content-type': 'application/json' }, body };
  const response = await fetch(`${system.configSync}${path}`, request);
  const text = await response.text();
  if (!response.ok) throw new Error(text);
}

beforeAll(async () => {
  [system, browser] = await Promise.all([sharedSystem(), openContext()]);
});

afterAll(async () => {
  await browser?.close();
});

test('the view shows documents, their diffs and the state of each consumer', async () => {
  const path = '/api/v1/config/brokers/settings';
  await put(path, '{"intervalMs": 2000}');
  await put(`${path}?reason=${encodeURIComponent(MARKUP)}`, '{"intervalMs": 3000}');
  const page = await browser.newPage();
  const errors: string[] = [];
  page.on('pageerror', (error) => errors.push(error.message));
  const states = (): Promise<string[]> => page.locator('.config-consumer > b').allTextContents();
  await page.goto(`${system.url}configuration?family=brokers`);
  await expect.poll(states, WAIT).toEqual(Array(CONSUMERS).fill('current'));

  await page.getByRole('button', { name: 'settings' }).click(WAIT);
  const history = page.getByRole('region', { name: 'History' });
  await history.getByText(MARKUP).waitFor(WAIT);
  expect(await history.locator('li').first().locator('del, ins').allTextContents()).toEqual([
    '− intervalMs: 2000',
    '+ intervalMs: 3000',
  ]);

  await put('/v1/kv/ringwatch/config/feature-flags/edited', '{}');
  await expect.poll(states, WAIT).toEqual(Array(CONSUMERS).fill('rejecting'));
  await page.setViewportSize({ width: 375, height: 700 });
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(375);
  await page.getByLabel('Find').fill('no such text');
  await page.getByText('No document matches the search.').waitFor(WAIT);

  await fetch(`${system.configSync}/v1/kv/ringwatch/config/feature-flags/edited`, { method: 'DELETE' });
  await expect.poll(states, WAIT).toEqual(Array(CONSUMERS).fill('current'));

  let status = 503;
  await page.route('**/api/v1/configuration', (route) => route.fulfill({ status, json: {} }));
  await page.getByText('Cannot load the configuration').waitFor(WAIT);
  status = 403;
  await page.getByText('You may not read the configuration.').waitFor(WAIT);
  expect(await states()).toEqual([]);
  expect(errors).toEqual([]);
});
