/** Times the fleet page and Top in Chromium, while the hosts keep reporting and the built-in rules run. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Browser, Page } from 'playwright-core';
import { listRules } from '../../src/alerts/alert-history.ts';
import { launchChromium, VIEWPORT } from '../../src/browser.ts';
import { scrape } from '../../src/scrape.ts';
import { median, printFigures, ROUNDS } from './figures.ts';
import { History } from './history.ts';
import { continueReports } from './send-reports.ts';
import type { ServedSystem } from './served-system.ts';

/** Longer than the gateway keeps a result for other viewers. */
const PAUSE_MS = 3_000;
/** The alerts about the hosts' silence end meanwhile. */
const WARM_UP_MS = 45_000;
const WAIT = { timeout: 90_000 };
const SLOWEST_RULES = 5;
const PROBLEMS = '.note-error, .note-warn.query-note';
const RULE_COUNTERS = ['ringwatch_rule_evaluations_missed_total', 'ringwatch_rule_evaluation_failures_total'];

/** Each page with the selectors that match once it is complete. */
const PAGES = [
  { name: 'fleet page', path: '/', complete: ['.overview .legend li'] },
  { name: 'Top page', path: '/top', complete: ['.sparkline', '.legend .label'] },
];

/** @param ranges as in the pages' URLs, such as `24h`. @throws if a page has an error or a warning. */
export async function measurePages(system: ServedSystem, history: History, ranges: string[]): Promise<void> {
  const whole = new History({ ...history.shape, isQueriedOnly: false }, history.end);
  const stopReports = await continueReports(system.broker, whole, system.nowMs);
  await delay(WARM_UP_MS);
  const browser = await launchChromium();
  try {
    const before = await scrape(system.broker.http, ...RULE_COUNTERS);
    await printSlowestRules(system);
    for (const range of ranges)
      for (const { name, path, complete } of PAGES) {
        const timesMs: number[] = [];
        for (let i = 0; i < ROUNDS; i++)
          timesMs.push(await timePage(browser, system, `${path}?range=${range}`, complete));
        printFigures(`latency in Chromium, ${name}, ${range}`, 'ms', [
          { name: 'first visit', value: timesMs[0] as number },
        ]);
        printFigures(`latency in Chromium, ${name}, ${range}`, 'ms', [
          { name: 'median', value: median(timesMs) },
        ]);
      }
    const after = await scrape(system.broker.http, ...RULE_COUNTERS);
    for (const [i, name] of RULE_COUNTERS.entries())
      printFigures('rules meanwhile', 'evaluations', [{ name, value: Number(after[i]) - Number(before[i]) }]);
  } finally {
    await browser.close();
    await stopReports();
  }
}

async function printSlowestRules({ prometheusUrl }: ServedSystem): Promise<void> {
  const rules = (await listRules(prometheusUrl)).sort((a, b) => b.evaluationTime - a.evaluationTime);
  for (const { name, evaluationTime } of rules.slice(0, SLOWEST_RULES))
    printFigures('latency, built-in rule', 'ms', [{ name, value: 1_000 * evaluationTime }]);
}

async function timePage(
  browser: Browser,
  system: ServedSystem,
  path: string,
  complete: readonly string[],
): Promise<number> {
  await delay(PAUSE_MS);
  const page = await browser.newPage({ viewport: VIEWPORT });
  await shiftClock(page, system.nowMs() - Date.now());
  const startMs = performance.now();
  await page.goto(system.url + path);
  for (const selector of complete) await page.locator(`${selector}, ${PROBLEMS}`).first().waitFor(WAIT);
  await page
    .getByRole('progressbar')
    .first()
    .waitFor({ ...WAIT, state: 'detached' });
  const elapsedMs = performance.now() - startMs;
  const problems = await page.locator(PROBLEMS).allTextContents();
  if (problems.length > 0) throw new Error(`the page ${path} is incomplete: ${problems.join(' ')}`);
  const folder = process.env['SCREENSHOTS'];
  if (folder !== undefined) await page.screenshot({ path: `${folder}/${path.replaceAll(/\W/g, '_')}.png` });
  await page.close();
  return elapsedMs;
}

/** The page would correct its clock by the header `Date`, which the servers' shift does not affect. */
async function shiftClock(page: Page, offsetMs: number): Promise<void> {
  await page.addInitScript((byMs) => {
    const realNow = Date.now;
    Date.now = () => realNow() + byMs;
    const get = Reflect.get(Headers.prototype, 'get');
    Headers.prototype.get = function (name) {
      return name.toLowerCase() === 'date' ? null : get.call(this, name);
    };
  }, offsetMs);
}
