/** Viewing, importing and editing saved dashboards. */
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import { accessibilityProblems } from '../page/accessibility.ts';
import { importOnPage, panelOf, valuesOf } from '../page/saved-dashboard.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { openContext, sharedSystem } from './default-system.ts';
import { loseNextResponse } from '../page/lost-response.ts';

const WAIT = { timeout: 30_000 };
const DESKTOP = { width: 1440, height: 1000 };
const MARKUP = '<img src=/planted onerror=alert(1)>';
const ODD = 'a"} or \\.*';
const ORDERS = 'shop_orders{shop=~"$shop"}';

const panel = (type: string, rest: object = {}) => ({
  type,
  title: type,
  gridPos: { w: 6, h: 6 },
  targets: [{ expr: ORDERS, legendFormat: '{{shop}}' }],
  ...rest,
});
const GRAFANA = {
  title: 'Shops',
  refresh: '5s',
  templating: {
    list: [
      {
        type: 'query',
        name: 'shop',
        query: 'label_values(shop_orders, shop)',
        multi: true,
        includeAll: true,
      },
    ],
  },
  panels: [
    ...['timeseries', 'gauge', 'bargauge', 'piechart', 'geomap'].map((type) => panel(type)),
    panel('stat', {
      targets: [{ expr: `sum(${ORDERS})` }],
      fieldConfig: { defaults: { unit: 'kbytes', thresholds: { steps: [{ color: 'yellow' }] } } },
    }),
    panel('table', { targets: [{ expr: `sum by (shop) (${ORDERS})`, format: 'table', instant: true }] }),
    panel('heatmap', { targets: [{ expr: 'shop_wait_bucket', format: 'heatmap' }] }),
    panel('text', {
      title: MARKUP,
      content:
        `**bold** $shop ${MARKUP} ![x](/planted) ` +
        `[a](javascript:alert(1)) <script>alert(1)</script> [b](http://127.0.0.1/)`,
    }),
    panel('stat', { title: 'Shop $shop', repeat: 'shop', gridPos: { w: 24, h: 3 } }),
    panel('text', { gridPos: { w: 24, h: 40 } }),
    panel('stat', { title: 'below', targets: [{ expr: 'vector(41)' }] }),
    {
      type: 'row',
      title: 'More',
      collapsed: true,
      panels: [panel('stat', { title: 'inside', targets: [{ expr: 'vector(42)' }] })],
    },
  ],
};

let system: Launched;
let page: Page;
const problems: string[] = [];
const queries: URLSearchParams[] = [];

const click = (name: string | RegExp) => page.getByRole('button', { name, exact: true }).click();
const expectValues = async (name: string, values: number[]) => {
  await expect.poll(() => valuesOf(page, name), WAIT).toEqual(values);
};
const expectTitles = async (titles: string[]) => {
  await expect.poll(() => page.locator('.panel h3').allTextContents(), WAIT).toEqual(titles);
};
const saved = (key: string) =>
  request(`${system.url}api/v1/dashboards/${key}`) as Promise<{ version: string; value: object }>;

async function save(button = 'Save'): Promise<void> {
  await click(button);
  await page.getByRole('button', { name: 'History' }).waitFor();
}

beforeAll(async () => {
  system = await sharedSystem();
  const timesMs = Array.from({ length: 120 }, (_, i) => Date.now() - (119 - i) * 30_000);
  const series = (labels: object, value: number) => ({
    labels: { job: 'shop', instance: 'shop:80', ...labels },
    timesMs,
    values: timesMs.map(() => value),
  });
  const orders = [MARKUP, ODD, 'b'].map((shop, i) => series({ __name__: 'shop_orders', shop }, 2 ** i));
  const buckets = ['1', '+Inf'].map((le, i) => series({ __name__: 'shop_wait_bucket', le }, 3 + 7 * i));
  await remoteWrite(system.broker, encodeWriteRequest([...orders, ...buckets]));
  page = await (await openContext({ viewport: DESKTOP })).newPage();
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('console', (message) => {
    if (/Content.Security.Policy/i.test(message.text())) problems.push(message.text());
  });
  page.on('dialog', (dialog) => {
    if (dialog.type() === 'alert') problems.push('a script ran');
    void dialog.accept();
  });
  page.on('request', (sent) => {
    const { pathname, searchParams } = new URL(sent.url());
    if (pathname === '/planted') problems.push('an image was loaded');
    if (pathname.endsWith('/query_range')) queries.push(searchParams);
  });
});

afterEach(() => expect(problems.splice(0)).toEqual([]));
afterAll(() => page.context().close());

test('an import reports what it leaves out, and every panel type shows its values', async () => {
  expect(await importOnPage(page, system.url, Buffer.from(JSON.stringify(GRAFANA)))).toMatch(
    /12 of 13 panels[^]*panel type "geomap"/,
  );
  await expectValues('gauge', [1, 2, 4]);
  await expectValues('bargauge', [1, 2, 4]);
  await expectValues('piechart', [4, 2, 1]);
  await expectValues(`Shop ${ODD}`, [2]);
  await panelOf(page, 'stat').getByText('7 KiB').waitFor();
  await panelOf(page, 'table').getByRole('row', { name: 'b 4' }).waitFor();
  await panelOf(page, 'heatmap').getByRole('img', { name: 'highest value is 7' }).waitFor();
  await panelOf(page, 'geomap').getByText('Not imported').waitFor();
  await panelOf(page, 'timeseries').locator('.u-over').hover();
  await page.getByRole('tooltip').getByText(MARKUP).waitFor();
  expect(await panelOf(page, 'heatmap').locator('.u-cursor-x').isVisible()).toBe(true);
  await page.mouse.move(0, 0);
  expect(
    await panelOf(page, MARKUP)
      .locator('.markdown *')
      .evaluateAll((all) => all.map((each) => each.getAttribute('href') ?? each.tagName)),
  ).toEqual(['P', 'STRONG', 'http://127.0.0.1/']);
  expect(await accessibilityProblems(page)).toEqual([]);
});

test('only visible panels query, and a refresh requests only the newest steps', async () => {
  const lengthsOf = (expr: string) =>
    queries
      .filter((query) => query.get('query')?.startsWith(expr))
      .map((query) => Number(query.get('end')) - Number(query.get('start')));
  await expect.poll(() => lengthsOf('sum(').length, WAIT).toBeGreaterThan(1);
  expect(lengthsOf('sum(').filter((seconds) => seconds > 300)).toHaveLength(1);
  expect(lengthsOf('vector(')).toEqual([]);
  await panelOf(page, 'below').scrollIntoViewIfNeeded();
  await expectValues('below', [41]);
  expect(lengthsOf('vector(42')).toEqual([]);
  await click(/^More/);
  await expectValues('inside', [42]);
});

test('the link holds the range and the variables, and a phone shows one column', async () => {
  await click('shop: All');
  for (const name of [ODD, 'b']) await page.getByRole('checkbox', { name, exact: true }).check();
  await click(/^Time range/);
  await click('6h');
  await page.reload();
  await expectValues('stat', [6]);
  await page.getByRole('button', { name: 'Time range: Last 6h' }).waitFor();
  await page.setViewportSize({ width: 390, height: 844 });
  expect(
    new Set(
      await page.locator('.panel').evaluateAll((all) => all.map((each) => each.getBoundingClientRect().left)),
    ).size,
  ).toBe(1);
  expect(await accessibilityProblems(page)).toEqual([]);
  await page.setViewportSize(DESKTOP);
});

test('a dashboard is built from Explore and in the editor, and an edit is rolled back', async () => {
  await page.goto(`${system.url}explore?query=shop_orders`);
  await click('Add to dashboard');
  await page.getByLabel('Title of the new dashboard').fill('Built');
  await click('Add');
  await page.getByRole('link', { name: 'Open the dashboard' }).click();
  await click('Edit');
  await click('Add panel');
  await page.getByLabel('Title', { exact: true }).fill('Total');
  await page.locator('.cm-content').fill('sum(shop_orders)');
  await page.getByLabel('Type').focus();
  await page.getByLabel('Type').selectOption('Stat');
  await page.getByRole('group', { name: 'Preview' }).locator('data[value="7"]').waitFor();
  expect(await accessibilityProblems(page)).toEqual([]);
  await click('Apply');
  await page.getByLabel('Move Total').dragTo(page.getByLabel('Move shop_orders'), { steps: 4 });
  await page.getByLabel('Resize Total').press('ArrowUp');
  expect(await accessibilityProblems(page)).toEqual([]);
  await page.reload();
  await save();
  expect((await saved('built')).value).toMatchObject({
    rows: [
      {
        panels: [
          { x: 12, y: 0 },
          { x: 0, y: 0, h: 7 },
        ],
      },
    ],
  });
  await click('Edit');
  await click('Delete Total');
  await save();
  await expectTitles(['shop_orders']);
  await click('History');
  await page
    .getByRole('listitem')
    .filter({ hasText: 'Added “Total”' })
    .getByRole('button', { name: 'Restore' })
    .click();
  await expectTitles(['Total', 'shop_orders']);
});

test.each([
  ['Save mine as a copy', 'built-2'],
  ['Replace with mine', 'built'],
])('after a concurrent edit, "%s" keeps both versions', async (choice, key) => {
  await page.goto(`${system.url}dashboards/built`);
  await click('Edit');
  await click('Delete Total');
  const { version, value } = await saved('built');
  await request(`${system.url}api/v1/dashboards/built`, 'PUT', {
    version,
    value: { ...value, description: choice },
  });
  await click('Save');
  await save(choice);
  expect((await saved(key)).value).toMatchObject({ rows: [{ panels: [{ title: 'shop_orders' }] }] });
  expect(JSON.stringify(await request(`${system.url}api/v1/dashboards/built/history`))).toContain(choice);
});

test(
  'the page imports every dashboard of a pasted ConfigMap, and names a broken one',
  { tags: ['full'] },
  async () => {
    const entries = ['Map A', 'Map B'].map(
      (title, index) => `  ${index}.json: |\n    ${JSON.stringify({ ...GRAFANA, title })}`,
    );
    await page.goto(`${system.url}dashboards`);
    await click('Import');
    await page
      .getByLabel('Or paste')
      .fill(['kind: ConfigMap', 'data:', ...entries, '  c.json: x'].join('\n'));
    await page.getByRole('dialog').getByText('(ConfigMap/c.json)').waitFor();
    expect(await accessibilityProblems(page)).toEqual([]);
    await save('Save 2 dashboards');
    expect(page.url()).toContain('dashboards/map-a');
    expect((await saved('map-b')).value).toMatchObject({ title: 'Map B' });
  },
);

test('an import names the missing metrics, and its retry adds no second dashboard', async () => {
  const queries = [{ expr: 'shop_orders' }, { expr: 'shop:orders:rate5m' }];
  const panel = { type: 'timeseries', title: 'Orders', x: 0, y: 0, w: 24, h: 9, legend: ['max'], queries };
  await page.goto(`${system.url}dashboards`);
  await page.getByRole('button', { name: 'Import' }).click();
  await page.getByLabel('Or paste').fill(JSON.stringify({ title: 'Retried', rows: [{ panels: [panel] }] }));
  await page.getByText('no data in the last day: shop:orders:rate5m.').waitFor();
  await loseNextResponse(page, 'PUT', /dashboards\/retried$/);
  await page.getByRole('button', { name: 'Save dashboard' }).click();
  await page.getByRole('alert').getByText('not responding').waitFor();
  await page.getByRole('button', { name: 'Save dashboard' }).click();
  await panelOf(page, 'Orders').waitFor();
  expect(page.url()).toMatch(/dashboards\/retried$/);

  // The link holds the order of the legend.
  await panelOf(page, 'Orders').getByRole('button', { name: 'Max' }).click();
  await page.reload();
  await panelOf(page, 'Orders').locator('th[aria-sort=descending]', { hasText: 'Max' }).waitFor();
});
