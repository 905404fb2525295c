/**
 * Retired hosts, their pages, and the chart of a notification, on three brokers with the default rules. If
 * `RINGWATCH_SCREENSHOTS` names a folder, screenshots of the views are saved there.
 */
// @module-tag chromium
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { ChildApp, stopAll } from '@ringwatch/testing';
import type { BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openBrowser } from '../browser.ts';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { appMain } from '../system.ts';

const WAIT = { timeout: 180_000, interval: 500 };
const SCREENSHOTS = process.env['RINGWATCH_SCREENSHOTS'];

interface PagerEvent {
  readonly dedup_key: string;
  readonly routing_key: string;
  readonly payload?: { readonly class: string; readonly source: string };
}

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-retirement-'));
/** The hosts of the open `HostOffline` incidents of the receiver `pager`. */
const incidents = new Map<string, string>();
const pagerDuty = createServer((request, response) => {
  void json(request).then((body) => {
    const { dedup_key: key, routing_key: receiver, payload } = body as PagerEvent;
    if (payload === undefined) incidents.delete(key);
    else if (receiver === 'pager' && payload.class === 'HostOffline') incidents.set(key, payload.source);
    return response.end();
  });
});
let system: Launched;
let browser: BrowserContext;

const cli = (...words: string[]) =>
  promisify(execFile)(process.execPath, [appMain('cli'), ...words, '--gateway', system.url]);
const paged = (): string[] => [...incidents.values()].sort();

async function listHosts(query = ''): Promise<string[]> {
  const response = await fetch(`${system.url}api/v1/hosts?${query}`);
  const { hosts = [] } = (await response.json()) as { hosts?: { hostId: string }[] };
  return hosts.map(({ hostId }) => hostId);
}

async function startAgent(hostId: string, ...flags: string[]): Promise<ChildApp> {
  const broker = /broker\S*\s+http\S+\s+gRPC (\S+)/.exec(system.output())?.[1] ?? '';
  const args = ['--http-port', '0', '--host-id', hostId, '--data-dir', join(folder, hostId), ...flags];
  const agent = await ChildApp.start({ main: appMain('agent'), args: [...args, '--brokers', broker] });
  await expect.poll(() => listHosts('retired=false'), WAIT).toContain(hostId);
  return agent;
}

function scrape(timeMs: number): Promise<void> {
  const series = ['up', 'node_load1'].map((name) => ({
    labels: { __name__: name, job: 'node', instance: 'scraped:9100' },
    timesMs: [timeMs],
    values: [1],
  }));
  return remoteWrite(system.broker, encodeWriteRequest(series));
}

async function screenshot(page: Page, name: string): Promise<void> {
  if (SCREENSHOTS === undefined) return;
  await page.screenshot({
    path: join(SCREENSHOTS, `${name}.png`),
    clip: { x: 0, y: 0, width: 1280, height: 850 },
  });
}

beforeAll(async () => {
  await once(pagerDuty.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(pagerDuty.address() as AddressInfo).port}`;
  const receivers = [{ name: 'pager' }, { name: 'old', group_by: ['alertname'] }].map((own) => {
    writeFileSync(join(folder, own.name), own.name);
    return {
      ...own,
      type: 'pagerduty',
      url,
      routing_key_file: own.name,
      group_wait: '0s',
      group_interval: '0s',
    };
  });
  writeFileSync(join(folder, 'receivers.yml'), JSON.stringify({ receivers }));
  system = await launch('--demo', '0', '--receivers', join(folder, 'receivers.yml'));
  browser = await openBrowser();
}, WAIT.timeout);

afterAll(async () => {
  pagerDuty.close().closeAllConnections();
  await Promise.all([browser.close(), stopAll(), stopLaunchers()]);
});

test('only an agent with --retire-on-stop retires itself', WAIT, async () => {
  await scrape(Date.now() - 190_000);
  const agents = await Promise.all([startAgent('spot', '--retire-on-stop'), startAgent('stopped')]);
  for (const agent of agents) await agent.stop();
  expect(await listHosts('retired=true')).toEqual(['spot']);
});

test.each([0, 1, -1])(
  "a steady rate does not sink if the viewer's clock is %i h ahead",
  WAIT,
  async (hours) => {
    const now = Math.floor(Date.now() / 1_000);
    const times = Array.from({ length: 121 }, (_, i) => now - 1_200 + 10 * i);
    const labels = { __name__: 'errors_total', job: `shop${hours}` };
    const series = {
      labels,
      timesMs: times.map((time) => time * 1_000),
      values: times.map((_, i) => 17 * i),
    };
    await remoteWrite(system.broker, encodeWriteRequest([series]));
    const page = await browser.newPage();
    await page.addInitScript((aheadMs) => {
      const readClock = Date.now;
      Date.now = () => readClock() + aheadMs;
    }, hours * 3_600_000);
    const query = `sum(rate(errors_total{job="${labels.job}"}[5m]))`;
    await page.goto(
      `${system.url}explore?${new URLSearchParams({ query, from: `${now - 600}`, to: `${now + 600}` })}`,
    );
    await expect
      .poll(() => page.locator('.plot').getAttribute('aria-label'), WAIT)
      .toMatch(/between 1\.\d+ and 1\.7/);
    await screenshot(page, `explore-clock${hours}`);
    await page.close();
  },
);

test('alerts test points out the receiver whose hosts share an incident', WAIT, async () => {
  const { stderr } = await cli('alerts', 'test', '--strict');
  expect(stderr.match(/^hint: \w+/gm)).toEqual(['hint: old']);
});

test('each dead host opens an incident, which the button or the command closes', WAIT, async () => {
  await expect.poll(paged, WAIT).toEqual(['scraped', 'stopped']);
  const page = await browser.newPage();
  await page.goto(`${system.url}hosts/stopped`);
  await page.getByRole('button', { name: 'Retire …' }).click();
  await screenshot(page, 'retire-dialog');
  await page.getByRole('button', { name: 'Retire it' }).click();
  await page.locator('.badge', { hasText: 'retired' }).waitFor();
  const inFlightMs = Date.now() - 1;
  expect((await cli('hosts', 'retire', 'scraped')).stdout).toBe('retired scraped\n');
  await expect.poll(paged, WAIT).toEqual([]);
  await screenshot(page, 'retired-host');
  await page.goto(system.url);
  await page.getByRole('button', { name: 'Show 3 retired' }).waitFor();
  await screenshot(page, 'retired-fleet');
  await page.close();
  await scrape(inFlightMs);
  expect(await listHosts('retired=true')).toEqual(['scraped', 'spot', 'stopped']);
});

test('a retired host keeps its status and history, and returns with new data', WAIT, async () => {
  expect((await cli('hosts', '--retired')).stdout).toMatch(/^spot +offline, retired/m);
  expect((await cli('query', 'last_over_time(load1[1h])')).stdout).toContain('spot');
  await scrape(Date.now());
  await startAgent('spot');
  expect(await listHosts('retired=true')).toEqual(['stopped']);
});
