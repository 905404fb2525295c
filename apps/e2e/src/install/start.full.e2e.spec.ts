// @module-tag chromium
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import type { BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { openBrowser } from '../browser.ts';
import { launch, startCommand, stopLaunchers, type Launched } from '../launcher.ts';
import { AXE } from '../page/axe.ts';

const MOVES_FOR_MS = 30_000;
/** Three times the documented time. */
const FIRST_CHART_MS = 30_000;

let system: Launched;
let browser: BrowserContext;
let page: Page;
const problems: string[] = [];

/** The values in a chart's legend, by label. */
function legend(title: string): Promise<Record<string, number>> {
  return page.evaluate((name) => {
    const cards = [...document.querySelectorAll('section.chart')];
    const card = cards.find((candidate) => candidate.querySelector('h3')?.textContent === name);
    const items = [...(card?.querySelectorAll('.legend li') ?? [])];
    return Object.fromEntries(
      items.map((item) => [
        item.querySelector('.label')?.textContent ?? '',
        Number(item.querySelector('data')?.getAttribute('value') ?? 'NaN'),
      ]),
    );
  }, title);
}

interface PlainReport {
  readonly timestamp: number;
  readonly metrics: Record<string, number>;
}

/** Returns this machine's reports of the last 30 s, over REST. */
async function recent(): Promise<PlainReport[]> {
  const now = Date.now() / 1_000;
  const query = new URLSearchParams({ host: hostname(), start: String(now - 30), end: String(now + 5) });
  const answer = await fetch(`${system.url}api/v1/metrics?${query.toString()}`);
  return ((await answer.json()) as { reports: PlainReport[] }).reports;
}

beforeAll(async () => {
  [system, browser] = await Promise.all([launch('--demo', '5'), openBrowser()]);
  page = browser.pages()[0] ?? (await browser.newPage());
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('console', (message) => {
    if (message.type() === 'error') problems.push(`${message.text()} ${message.location().url}`);
  });
  // Wait for the first report, because the page shows an unknown host as not found.
  const host = `${system.url}api/v1/hosts/${encodeURIComponent(hostname())}`;
  await vi.waitUntil(async () => (await fetch(host)).ok, { timeout: FIRST_CHART_MS });
});

afterAll(async () => {
  await browser?.close();
  await stopLaunchers();
});

describe('npm start', () => {
  test('shows a moving chart of this machine within seconds', async () => {
    await page.goto(`${system.url}hosts/${encodeURIComponent(hostname())}`);
    await expect
      .poll(() => legend('Memory').then((values) => values['free'] ?? 0), { timeout: FIRST_CHART_MS })
      .toBeGreaterThan(0);
  });

  test('shows CPU and memory that move for 30 s', async () => {
    const seen = { cpu: new Set<number>(), memory: new Set<number>() };
    const untilMs = Date.now() + MOVES_FOR_MS;
    let quietSinceMs = Date.now();
    // Allocate memory, because on an idle machine its usage may not change for seconds.
    const held: Buffer[] = [];
    while (Date.now() < untilMs) {
      held.push(Buffer.alloc(2 * 1_024 * 1_024, 1));
      const before = seen.cpu.size;
      seen.cpu.add((await legend('CPU'))['user'] ?? Number.NaN);
      seen.memory.add((await legend('Memory'))['free'] ?? Number.NaN);
      if (seen.cpu.size > before) quietSinceMs = Date.now();
      expect(Date.now() - quietSinceMs).toBeLessThan(6_000);
      await page.waitForTimeout(500);
    }
    expect(seen.cpu.size).toBeGreaterThan(15);
    expect(seen.memory.size).toBeGreaterThan(15);
  });

  test('shows exactly the values that REST returns', async () => {
    await page.keyboard.press('Space');
    const { free, total, cached } = await legend('Memory');
    const answered = (await recent()).map(({ metrics }) => metrics);
    const same = { memory_free_bytes: free, memory_total_bytes: total, memory_cached_bytes: cached };
    expect(answered).toContainEqual(expect.objectContaining(same));
    await page.keyboard.press('KeyL');
  });

  test('memory matches an independent reading of /proc/meminfo within 5 %', async () => {
    const own = (field: string): number =>
      Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(readFileSync('/proc/meminfo', 'utf8'))?.[1]) *
      1_024;
    const last = (await recent()).at(-1)?.metrics ?? {};
    expect(last['memory_total_bytes']).toBe(own('MemTotal'));
    const available = last['memory_available_bytes'] ?? 0;
    expect(Math.abs(available - own('MemAvailable')) / own('MemAvailable')).toBeLessThan(0.05);
  });

  test('shows the fleet with this machine and the synthetic hosts', async () => {
    await page.goto(system.url);
    await page.getByRole('button', { name: 'Table' }).click();
    await expect.poll(() => page.getByRole('row').count(), { timeout: 15_000 }).toBe(7);
  });

  test.each(['', `hosts/${encodeURIComponent(hostname())}`])(
    'the page /%s is accessible by axe',
    async (path) => {
      await page.goto(`${system.url}${path}`);
      await page.waitForSelector('main');
      // Injected through the debugger, so that the page's content security policy stays unchanged.
      const violations = await page.evaluate(
        `${AXE};axe.run().then(({ violations }) => violations.map(({ id }) => id))`,
      );
      expect(violations).toEqual([]);
    },
  );

  test('serves REST and OpenAPI, with a strict content security policy on the page', async () => {
    const home = await fetch(system.url);
    expect(home.headers.get('content-security-policy')).toContain("default-src 'none'");
    const openapi = (await (await fetch(`${system.url}api/v1/openapi.json`)).json()) as { openapi: string };
    expect(openapi.openapi).toMatch(/^3\.1/);
    const missing = await fetch(`${system.url}api/v1/metrics?host=unknown&at=1`);
    expect([missing.status, missing.headers.get('content-type')]).toEqual([
      404,
      expect.stringContaining('problem+json'),
    ]);
  });

  test('the page logged no errors', () => {
    expect(problems.join('\n')).toBe('');
  });

  test('Ctrl-C stops everything and leaves no process', async () => {
    const children = await system.children();
    expect(children).toHaveLength(6);
    expect(await system.stop()).toBe(0);
    const alive = children.filter((pid) => {
      try {
        return process.kill(pid, 0);
      } catch {
        return false;
      }
    });
    expect(alive).toEqual([]);
  });
});

// These cases mostly wait for the launcher's timeout, so they run concurrently.
test.concurrent.each([
  [
    'an unreachable Redis',
    ['--redis', 'redis://127.0.0.1:1'],
    69,
    'Redis at redis://127.0.0.1:1 does not respond',
  ],
  [
    'an unreachable Consul',
    ['--consul', 'http://127.0.0.1:1'],
    69,
    'Consul at http://127.0.0.1:1 does not respond',
  ],
  ['an unknown flag', ['--colour'], 64, 'usage'],
  ['an invalid value', ['--brokers', '2'], 64, 'Run "npm start -- --help" for all flags.'],
])('npm start with %s reports it and starts nothing', async (_title, flags, code, words) => {
  const child = startCommand(...flags);
  let output = '';
  child.stderr?.on('data', (chunk: Buffer) => (output += chunk.toString()));
  expect((await once(child, 'close'))[0]).toBe(code);
  expect(output).toContain(words);
});
