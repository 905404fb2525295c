/**
 * Measures a saved dashboard in Chromium at 1440 × 900, on `npm start` with 24 hours of node exporter series.
 *
 * 1. The time from the navigation until the first screen of Node Exporter Full is drawn. Each of three loads
 *    has an empty browser cache and another host. A first load, which is printed apart, warms the servers up.
 * 2. The page's heap after garbage collection, every minute, while all visible panels refresh every 5 s.
 *
 * usage: ECOSYSTEM_DIR=… npm run bench -- dashboard [minutes, 10]
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { launchChromium } from '../src/browser.ts';
import { launch } from '../src/launcher.ts';
import { importOnPage, IS_DRAWN, NODE_EXPORTER_FULL } from '../src/page/saved-dashboard.ts';
import { remoteWrite } from '../src/prometheus/remote-write.ts';
import { ExporterFleet, SCRAPE_SECONDS } from './exporter-fleet.ts';

const LOADS = 3;
const WINDOW_SECONDS = 600;
const SETTLE_MS = 30_000;
const CHARTS = 4;
const MARK_DRAWN = `(function check() {
  if (${IS_DRAWN}) requestAnimationFrame(() => (globalThis.drawnMs = performance.now()));
  else requestAnimationFrame(check);
})()`;

if (!NODE_EXPORTER_FULL) throw new Error('cannot read the dashboard: set ECOSYSTEM_DIR');
const minutes = Number(process.argv[2] ?? 10);
const fleet = await ExporterFleet.of(1 + LOADS, 'node');
const system = await launch();
const browser = await launchChromium();
const lastScrape = (): number => Math.floor(Date.now() / 1_000 / SCRAPE_SECONDS) * SCRAPE_SECONDS;
// By default a broker refuses samples that are more than a day old.
let written = lastScrape() - 86_400 + WINDOW_SECONDS;

async function writeUntilNow(): Promise<void> {
  while (written < lastScrape()) {
    const end = Math.min(lastScrape(), written + WINDOW_SECONDS);
    for (const body of fleet.writeRequests(written, end)) await remoteWrite(system.broker, body);
    written = end;
  }
}

async function open(target: number): Promise<{ page: Page; drawnMs: number }> {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
  await page.addInitScript(MARK_DRAWN);
  await writeUntilNow();
  await sleep(2_000);
  await page.goto(`${system.url}dashboards/node-exporter-full?var-job=node&var-node=node-${target}:9100`);
  await sleep(4_000);
  if ((await page.locator('canvas').count()) < CHARTS)
    throw new Error('a chart of the first screen has no data');
  return { page, drawnMs: Math.round(await page.evaluate<number>('drawnMs')) };
}

try {
  await writeUntilNow();
  const importer = await browser.newPage();
  const source = JSON.parse(readFileSync(NODE_EXPORTER_FULL, 'utf8')) as object;
  await importOnPage(importer, system.url, Buffer.from(JSON.stringify({ ...source, refresh: '5s' })));
  await importer.close();
  await sleep(SETTLE_MS);
  const loadsMs: number[] = [];
  for (let target = 0; target <= LOADS; target++) {
    const { page, drawnMs } = await open(target);
    loadsMs.push(drawnMs);
    await page.close();
  }
  const firstMs = loadsMs.shift();
  const value = loadsMs.toSorted((a, b) => a - b)[Math.floor(LOADS / 2)];
  console.log(
    JSON.stringify({ bench: 'dashboard', name: 'first screen', unit: 'ms', value, loadsMs, firstMs }),
  );

  const { page } = await open(0);
  const session = await page.context().newCDPSession(page);
  for (let minute = 1; minute <= minutes; minute++) {
    for (let seconds = 0; seconds < 60; seconds += SCRAPE_SECONDS)
      await Promise.all([writeUntilNow(), sleep(SCRAPE_SECONDS * 1_000)]);
    await session.send('HeapProfiler.collectGarbage');
    const { usedSize } = await session.send('Runtime.getHeapUsage');
    const counters = await session.send('Memory.getDOMCounters');
    console.log(
      JSON.stringify({
        bench: 'dashboard',
        name: `heap at minute ${minute}`,
        unit: 'KiB',
        value: Math.round(usedSize / 1_024),
        ...counters,
      }),
    );
  }
} finally {
  await Promise.all([browser.close(), system.stop()]);
}
