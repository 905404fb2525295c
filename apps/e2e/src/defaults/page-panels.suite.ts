/** The options and links of panels, and finding and editing dashboards. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChildApp } from '@ringwatch/testing';
import type { Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { configure } from '../chaos/configuration.ts';
import { exchange, request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import { accessibilityProblems } from '../page/accessibility.ts';
import { measureRedShare, readTexts, recordTexts } from '../page/canvas.ts';
import { createProbes, PROBE_RULE, saveDashboard, SCRIPT_URL, toRows } from '../page/probe-dashboard.ts';
import { RELEASE_DASHBOARD } from '../page/release-dashboard.ts';
import { IS_DRAWN, panelOf, valuesOf } from '../page/saved-dashboard.ts';
import { appMain } from '../system.ts';
import { openContext, sharedSystem } from './default-system.ts';

const WAIT = { timeout: 30_000 };
const DESKTOP = { width: 1440, height: 1100 };
const WAITS = 'Wait / 2m';

let system: Launched;
let page: Page;
const problems: string[] = [];

const open = (path: string) => page.goto(`${system.url}${path}`);
const button = (name: string) => page.getByRole('button', { name, exact: true });
const link = (name: string) => page.getByRole('link', { name, exact: true });
const field = (name: string) => page.getByLabel(name, { exact: true });
const expectTexts = async (elements: Locator, texts: string[]) => {
  await expect.poll(() => elements.allTextContents(), WAIT).toEqual(texts);
};
const listProtocols = () =>
  page.locator('a').evaluateAll((all: HTMLAnchorElement[]) => [...new Set(all.map((a) => a.protocol))]);

async function openProbes(): Promise<void> {
  if (!page.url().endsWith('/dashboards/probes')) await open('dashboards/probes');
  await expect.poll(() => page.evaluate(IS_DRAWN), WAIT).toBe(true);
}

async function save(key: string): Promise<unknown> {
  await button('Save').click();
  await button('History').waitFor();
  return (await exchange(`${system.url}api/v1/dashboards/${key}`)).body['value'];
}

beforeAll(async () => {
  system = await sharedSystem();
  await createProbes(system);
  await configure({ http: system.configSync }, 'alert-rules/ProbeSlow', PROBE_RULE);
  page = await (await openContext({ viewport: DESKTOP })).newPage();
  await recordTexts(page);
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('console', (message) => {
    if (/Content.Security.Policy/i.test(message.text())) problems.push(message.text());
  });
});

afterEach(() => expect(problems.splice(0)).toEqual([]));
afterAll(async () => {
  await page.context().close();
  await configure({ http: system.configSync }, 'alert-rules/ProbeSlow');
});

test.each(['Map', 'Small map'])(
  'the panel %s shows one failed probe of 60 without scrolling',
  async (name) => {
    await openProbes();
    const tile = panelOf(page, name).getByTitle('site-59: Down');
    expect(await tile.evaluate((each) => getComputedStyle(each).backgroundColor)).toBe('rgb(229, 72, 77)');
    const frame = (await panelOf(page, name).boundingBox())!;
    const { y, height } = (await tile.boundingBox())!;
    expect(height).toBeGreaterThan(5);
    expect(y + height).toBeLessThan(frame.y + frame.height);
  },
);

test.each(['Timeline', 'History'])('the panel %s shows when a probe was down', async (name) => {
  await openProbes();
  const panel = panelOf(page, name);
  await expectTexts(panel.getByRole('listitem'), ['Up', 'Down']);
  await expect.poll(() => measureRedShare(panel), WAIT).toBeGreaterThan(0.15);
  expect(await measureRedShare(panel)).toBeLessThan(0.35);
});

test('a logarithmic axis has its label, and titles and labels expand macros', async () => {
  await openProbes();
  await expect
    .poll(() => readTexts(panelOf(page, WAITS)), WAIT)
    .toEqual(expect.arrayContaining(['Wait per 2m', '10 ms', '1 s', '100 s']));
});

test('a stack of zeros is a line', async () => {
  await openProbes();
  await expect.poll(() => measureRedShare(panelOf(page, 'Zeros')), WAIT).toBeGreaterThan(0.9);
});

test('a valid query is drawn on a fitted axis, beside the error of another query', async () => {
  await openProbes();
  const panel = panelOf(page, 'Availability');
  await panel.getByText('query 2 failed').waitFor();
  await expect.poll(() => readTexts(panel), WAIT).toContain('99.8 %');
});

test('a colour scale fills the cells of a table', async () => {
  await openProbes();
  const colours = await panelOf(page, 'Zones')
    .locator('td[data-type="number"]')
    .evaluateAll((all) => all.map((each) => getComputedStyle(each).backgroundColor));
  expect(colours).toEqual(['rgb(63, 166, 80)', 'rgb(229, 72, 77)', 'rgb(75, 159, 80)']);
});

test('a legend keeps its order, sorts by a column and selects several series', async () => {
  await openProbes();
  const panel = panelOf(page, WAITS);
  await expectTexts(panel.getByRole('rowheader'), ['north', 'west', 'east']);
  await button('Max').click();
  expect(await panel.locator('[aria-sort="ascending"]').textContent()).toBe('Max');
  await expectTexts(panel.getByRole('rowheader'), ['east', 'west', 'north']);
  await button('east').click();
  await button('west').click({ modifiers: ['Control'] });
  await panel.getByRole('img', { name: /^Chart of 2 series.*east.*west/ }).waitFor();
  await button('west').dblclick();
  await panel.getByRole('img', { name: 'Chart of 3 series' }).waitFor();
});

test('the lists of alerts and dashboards follow their filters, and an icon opens a description', async () => {
  await openProbes();
  await expectTexts(panelOf(page, 'Alerts').getByText(/are slow/), ['Probes of west are slow']);
  await expectTexts(panelOf(page, 'Related').getByRole('link'), ['Blackbox / Zone']);
  await button('Description of Map').click();
  await expectTexts(page.locator(':popover-open strong'), ['west']);
  expect(await accessibilityProblems(page)).toEqual([]);
  await page.keyboard.press('Escape');
  await page.setViewportSize({ width: 390, height: 844 });
  expect(await accessibilityProblems(page)).toEqual([]);
  await page.setViewportSize(DESKTOP);
});

test.each<[string, string, () => Locator[]]>([
  ['tag', 'range=1h&var-zone=west', () => [page.locator('.link-bar a')]],
  ['panel', 'var-zone=west', () => [button('Links of Map'), link('Details')]],
  ['cell', 'var-zone=probe-east', () => [panelOf(page, 'Zones').getByRole('link', { name: 'east' })]],
  ['tile', 'var-zone=north', () => [panelOf(page, 'Tiles').getByRole('link', { name: 'north' })]],
  ['legend', 'var-zone=north', () => [button('Links of north'), link('Zone')]],
  ['plot', 'var-zone=east', () => [panelOf(page, WAITS).locator('.u-over'), link('east: Zone')]],
])('the link of a %s opens the other dashboard with %s, and Back returns', async (_, search, steps) => {
  await openProbes();
  for (const step of steps()) await step.click();
  await expect.poll(() => page.url(), WAIT).toBe(`${system.url}dashboards/zone?${search}`);
  await page.goBack();
  await panelOf(page, 'Map').waitFor();
});

test('a URL of Grafana opens the dashboard at its time, or names the missing uid', async () => {
  await open('d/z1/any-slug?var-zone=south&from=1764398000000&to=1764398300000');
  await panelOf(page, 'Zone south').waitFor();
  expect(page.url()).toContain('from=1764398000&to=1764398300');
  await open('d/absent');
  expect(await page.getByRole('main').getByRole('alert').innerText()).toContain('uid “absent”');
});

test('a dashboard with a script as a link is refused', async () => {
  const value = { title: 'Script', links: [{ url: SCRIPT_URL }], rows: [] };
  const response = await exchange(`${system.url}api/v1/dashboards/script`, 'PUT', { value, version: null });
  expect(response.status).toBe(400);
});

test('no variable or label turns a link of a dashboard into a script', async () => {
  const toLinks = (...urls: string[]) => urls.map((url) => ({ url, title: 'Go' }));
  const links = toLinks('$to', '${to:raw}//', '${scheme}://%0Aalert(1)', '/top?find=$to');
  const style = { links: [...links, ...toLinks('${__field.labels.link}', '${__data.fields.link}')] };
  const query = { expr: 'probe_wait_seconds{zone="east"}', instant: true };
  await saveDashboard(system.url, 'links', {
    title: 'Links',
    links,
    variables: ['to', 'scheme'].map((name) => ({ name, type: 'text' })),
    rows: toRows([
      { type: 'stat', title: 'stat', queries: [query], style, links },
      { type: 'table', queries: [{ ...query, format: 'table' }], style },
      { type: 'text', text: '[a]($to) <a href="${to:raw}">b</a> [c](/top?find=${to})' },
    ]),
  });
  for (const to of [SCRIPT_URL, ' \tJava\nScript:alert(1)', 'data:text/html,<script>alert(1)</script>']) {
    await open(`dashboards/links?var-scheme=javascript&var-to=${encodeURIComponent(to)}`);
    await button('Links of stat').click();
    // Only the last link remains: in the bar, the menu, the tile, the cell and the text.
    await expect.poll(() => page.locator('main a[href*="/top?find="][href*="alert"]').count(), WAIT).toBe(5);
    expect(await listProtocols()).toEqual(['http:']);
  }
});

test.each(['alerts?find=ProbeSlow', 'alerts/history?range=5m&find=alertname="ProbeSlow"'])(
  '/%s links to the runbook, and no annotation or label becomes a script',
  async (path) => {
    await vi.waitFor(async () => {
      await open(path);
      await link('Runbook').first().waitFor({ timeout: 4_000 });
    }, WAIT);
    expect(await link('Runbook').first().getAttribute('href')).toBe(PROBE_RULE.annotations.runbook);
    await page.getByText(`runbook_url: ${SCRIPT_URL}`).first().waitFor();
    expect(await listProtocols()).toEqual(['http:']);
    expect(await accessibilityProblems(page)).toEqual([]);
  },
);

test('the list finds dashboards by words and tags, and offers the recent ones', async () => {
  const titlesIn = (name: string) => page.getByRole('list', { name }).locator('b');
  await saveDashboard(system.url, 'unopened', { title: 'Unopened', rows: [] });
  await openProbes();
  await open('dashboards');
  await expectTexts(titlesIn('Recent').first(), ['Blackbox / Views / Probes']);
  expect(await accessibilityProblems(page)).toEqual([]);
  await field('Find by title or tag').fill('blackbox views');
  await expectTexts(titlesIn('Matches'), ['Blackbox / Views / Probes']);
  await field('Find by title or tag').fill('');
  await button('zones').click();
  await expectTexts(titlesIn('Matches'), ['Blackbox / Zone']);
});

test(
  'a dashboard of release 0.2.0 opens, and keeps its settings through every form',
  { tags: ['full'] },
  async () => {
    await saveDashboard(system.url, 'release', RELEASE_DASHBOARD);
    await open('dashboards/release');
    await expectTexts(panelOf(page, 'stat').locator('data'), ['0.02', 'Slow', '3']);
    await expect.poll(() => page.evaluate(IS_DRAWN), WAIT).toBe(true);
    await expectTexts(page.locator('.panel .note, .panel:not(.panel-text) .panel-empty'), []);
    await button('Edit').click();
    for (const { title } of RELEASE_DASHBOARD.rows[0]!.panels) {
      await button(`Edit ${title}`).click();
      await button('Apply').click();
    }
    await button('Settings and variables').click();
    await field('Title').fill('Edited');
    await button('Apply').click();
    expect(await save('release')).toEqual({ ...RELEASE_DASHBOARD, title: 'Edited' });
  },
);

test('the editor duplicates a panel, and sets its options and the tags without JSON', async () => {
  const panel = { type: 'timeseries', title: 'Wait', queries: [{ expr: 'probe_wait_seconds / 2' }] };
  await saveDashboard(system.url, 'forms', { title: 'Forms', rows: toRows([panel]) });
  await open('dashboards/forms');
  await button('Edit').click();
  await button('Duplicate Wait').click();
  await button('Edit Wait (copy)').click();
  await field('Decimals').fill('3');
  await field('Description').fill('Per zone');
  await page.getByRole('checkbox', { name: 'Max' }).check();
  await page.getByLabel('Sort by').selectOption('Max');
  await button('Add value mapping').click();
  await page.getByLabel('Matches').selectOption('A range');
  await field('From').fill('10');
  await field('Text').fill('Slow');
  expect(await accessibilityProblems(page)).toEqual([]);
  await button('Apply').click();
  await button('Settings and variables').click();
  await page.getByLabel('Tags').pressSequentially('a, b,');
  expect(await accessibilityProblems(page)).toEqual([]);
  await button('Apply').click();
  expect(await save('forms')).toMatchObject({
    tags: ['a', 'b'],
    rows: [{ panels: [panel, { x: 8, description: 'Per zone' }] }],
  });
  await expectTexts(panelOf(page, 'Wait (copy)').getByRole('cell'), ['Slow', '1.500', '0.010']);
});

test('a dashboard opens from a marked copy while config-sync is stopped', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-stale-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const start = async (name: string, ...flags: string[]): Promise<ChildApp> => {
    const args = ['--http-port', '0', '--data-dir', join(folder, name), ...flags];
    const app = await ChildApp.start({ main: appMain(name), args });
    onTestFinished(() => app.kill());
    return app;
  };
  const status = (await request(`${system.url}api/v1/status`)) as { brokers: { queries: object } };
  const [broker = ''] = Object.keys(status.brokers.queries);
  const sync = await start('config-sync', '--grpc-port', '0');
  const { http } = await start('visualization-gateway', '--consul-url', sync.http, '--brokers', broker);
  const rows = toRows([{ type: 'stat', title: 'Up', queries: [{ expr: 'sum(probe_up)' }] }]);
  await vi.waitFor(() => saveDashboard(`${http}/`, 'kept', { title: 'Kept', rows }), WAIT);
  await page.goto(`${http}/dashboards`);
  await link('Kept').waitFor();
  await sync.stop();
  await page.reload();
  await page.getByText('This list is a read-only copy').waitFor();
  await link('Kept').click();
  await expect.poll(() => valuesOf(page, 'Up'), WAIT).toEqual([59]);
  const note = page.getByRole('status').filter({ hasText: 'read-only copy' });
  expect(await note.innerText()).toContain('config-sync is not responding');
  expect(await button('Edit').count()).toBe(0);
  expect(await accessibilityProblems(page)).toEqual([]);
  expect((await exchange(`${http}/api/v1/dashboards/kept`)).status).toBe(503);
});

test('imported defaults reach the text columns of a table, and colour a stat without data', async () => {
  const thresholds = { steps: [{ color: 'red' }, { color: 'green', value: 1 }] };
  const down = { type: 'special', options: { match: 'null', result: { text: 'DOWN', color: 'red' } } };
  const absent = { type: 'stat', targets: [{ expr: 'probe_absent' }], options: { colorMode: 'background' } };
  const links = [{ title: 'Zone', url: '/d/z1?var-zone=${__data.fields.zone}' }];
  const panels = [
    { ...absent, title: 'Mapped', fieldConfig: { defaults: { mappings: [down] } } },
    { ...absent, title: 'Base', fieldConfig: { defaults: { noValue: 'DOWN', thresholds } } },
    { ...absent, title: 'Plain', fieldConfig: { defaults: { thresholds } } },
    {
      type: 'table',
      title: 'Cells',
      targets: [
        { expr: 'sum by (zone) (last_over_time(probe_wait_seconds[1h]))', format: 'table', instant: true },
      ],
      fieldConfig: { defaults: { links, thresholds, custom: { cellOptions: { type: 'color-background' } } } },
    },
  ].map((panel, at) => ({
    ...panel,
    gridPos: { x: 4 * at, y: 0, w: panel.type === 'table' ? 12 : 4, h: 6 },
  }));
  await open('dashboards');
  await button('Import').click();
  await page.getByLabel('Or paste').fill(JSON.stringify({ title: 'Defaults', schemaVersion: 39, panels }));
  await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
  const cell = panelOf(page, 'Cells').getByRole('cell', { name: 'west' });
  const tiles = ['Mapped', 'Base'].map((name) => panelOf(page, name).locator('li', { hasText: 'DOWN' }));
  for (const element of [...tiles, cell])
    expect(await element.evaluate((each) => getComputedStyle(each).backgroundColor)).toBe('rgb(229, 72, 77)');
  expect(await cell.getByRole('link').getAttribute('href')).toContain('var-zone=west');
  await expectTexts(panelOf(page, 'Plain').locator('.panel-empty'), ['No data']);
  expect(await accessibilityProblems(page)).toEqual([]);
});
