/** Rules are created, edited, disabled and deleted on the page, on a phone's screen. */
import type { BrowserContext, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { exchange, request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import { accessibilityProblems } from '../page/accessibility.ts';
import { legendOf } from '../page/chart-legend.ts';
import { loseNextResponse } from '../page/lost-response.ts';
import { machineSeries, STRAINED } from '../prometheus/machine-series.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { openContext, sharedSystem } from './default-system.ts';

const WAIT = { timeout: 30_000 };
const OF_FILE = {
  expression: 'absent_gauge > 1',
  severity: 'info',
  file: 'team/<b>rules</b>.yml',
  keepFiringForMs: 1_000,
};

let system: Launched;
let browser: BrowserContext;
let page: Page;
const problems: string[] = [];

const documentUrl = (key: string): string => `${system.configSync}/api/v1/config/alert-rules/${key}`;
const stored = async (key: string): Promise<unknown> => (await exchange(documentUrl(key))).body['value'];
const dialog = (): Locator => page.getByRole('dialog');
const press = (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click();
const row = (name: string): Locator => page.locator('.rules-table tr', { hasText: name });

async function choose(title: string, label: string): Promise<void> {
  await dialog().getByRole('combobox', { name: title, exact: true }).selectOption({ label });
}

/** Stores a rule with a short interval, and opens its alerts once it fires. */
async function showAlerts(key: string, name: string, value: object): Promise<void> {
  onTestFinished(async () => {
    await request(documentUrl(key), 'DELETE');
  });
  await request(documentUrl(key), 'PUT', { ...value, intervalMs: 1_000 });
  const alerts = (): Promise<string> => request(`${system.url}prometheus/api/v1/alerts`).then(JSON.stringify);
  await expect.poll(alerts, WAIT).toContain(name);
  await page.goto(`${system.url}alerts?find=${name}`);
}

async function openRule(key: string, value?: object): Promise<void> {
  onTestFinished(async () => {
    await exchange(documentUrl(key), 'DELETE');
  });
  if (value !== undefined) await request(documentUrl(key), 'PUT', value);
  const listed = (): Promise<string> => request(`${system.url}prometheus/api/v1/rules`).then(JSON.stringify);
  await expect.poll(listed, WAIT).toContain(key);
  await page.goto(`${system.url}alerts?find=${key}`);
  await press(`Edit ${key}`);
}

async function saveThreshold(threshold: string): Promise<void> {
  await dialog().getByLabel('Threshold').fill(threshold);
  await press('Save rule');
}

beforeAll(async () => {
  [system, browser] = await Promise.all([
    sharedSystem(),
    openContext({ viewport: { width: 390, height: 844 } }),
  ]);
  page = await browser.newPage();
  page.setDefaultTimeout(WAIT.timeout);
  page.on('pageerror', (error) => problems.push(error.message));
});

afterEach(() => expect(problems.splice(0)).toEqual([]));

afterAll(() => browser?.close());

test('a new rule states its value and threshold, and the page says that nobody is notified', async () => {
  onTestFinished(async () => {
    await request(documentUrl('Answer'), 'DELETE');
  });
  await page.goto(`${system.url}alerts`);
  await page.getByText('no receiver and no Alertmanager is configured').waitFor();
  const addReceiver = page.getByRole('link', { name: 'Add a receiver' });
  expect(await addReceiver.getAttribute('href')).toBe('/add?what=receiver');
  await press('New rule');
  await dialog().getByLabel('Name').fill('Answer');
  await press('PromQL');
  await dialog().locator('.cm-content').fill('vector(42)');
  await dialog().getByLabel('For', { exact: true }).fill('0s');
  await dialog().getByText('The query is now at 42.').waitFor();
  await saveThreshold('40');
  await dialog().getByText('Nobody is notified').waitFor();
  await dialog().getByRole('link', { name: 'Show it in Alerts' }).click();
  await dialog().waitFor({ state: 'detached' });
  await page.getByText('The value is 42, above the threshold of 40').waitFor();
  expect(await accessibilityProblems(page)).toEqual([]);

  await press('Edit rule Answer');
  await dialog().getByText('would have fired once').waitFor();
  await dialog().getByLabel('Threshold').fill('50');
  await dialog().getByText('would have fired 0 times').waitFor();
  await press('Save rule');
  await row('Answer').getByText('vector(42) > 50').waitFor();
  expect(await stored('Answer')).toMatchObject({ summary: expect.stringContaining('threshold of 50') });
});

test('a threshold on a measure covers agents and node exporters, and reopens as a measure', async () => {
  const name = '内存不足';
  const metrics = { memory_total_bytes: 2 ** 32, memory_available_bytes: 500 * 2 ** 20 };
  const timesMs = [Date.now() - 60_000];
  await request(`${system.broker}/api/v1/reports`, 'POST', [
    {
      hostId: 'low-agent',
      timestamp: Date.now() / 1_000 - 60,
      intervalMs: 60_000,
      labels: { tier: 'db' },
      metrics,
    },
  ]);
  const exporters = Object.entries({ 'low-node:9100': 'db', 'low-other:9100': 'web' }).map(
    ([instance, tier]) => ({
      labels: { __name__: 'node_memory_MemAvailable_bytes', job: 'node', instance, tier },
      timesMs,
      values: [300 * 2 ** 20],
    }),
  );
  await remoteWrite(system.broker, encodeWriteRequest(exporters));
  await page.goto(`${system.url}alerts`);
  await press('New rule');
  await dialog().getByLabel('Name').fill(name);
  await choose('Measure', 'Memory available');
  await choose('Hosts', 'Hosts with a label');
  await dialog().getByLabel('Host label').fill('tier');
  await dialog().getByLabel('Label value').fill('db');
  await dialog().getByLabel('For', { exact: true }).fill('0s');
  await dialog().getByLabel('Threshold').pressSequentially('90%');
  await press('Save rule');
  await dialog().getByText('"90%" is not a size. Enter one such as 600MiB.').waitFor();
  await dialog().getByLabel('Threshold').fill('600MiB');
  const legend = (): Promise<unknown> => legendOf(dialog().locator('section.chart'));
  await expect
    .poll(legend, WAIT)
    .toEqual({ 'low-agent': '500 MiB', 'low-node': '300 MiB', threshold: '600 MiB' });
  await dialog().getByRole('region', { name: 'Firings' }).getByText('300 MiB').waitFor();
  expect(await accessibilityProblems(page)).toEqual([]);
  await press('Save rule');
  await dialog().getByText(`The rule ${name} is saved`).waitFor();
  await showAlerts('rule', name, (await stored('rule')) as object);
  const summary = 'Memory available on low-node is 300MiB, below the threshold of 600MiB';
  const card = page.locator('.alert-card', { hasText: summary });
  await card.getByRole('link', { name: 'Show on host' }).click();
  await page.waitForURL(/hosts\/low-node\?.*chart=memory/);
  await page.goBack();
  await row(name).getByText('Memory available of the hosts with tier=db below 600MiB').waitFor();

  await press(`Edit ${name}`);
  expect(await dialog().getByLabel('Threshold').inputValue()).toBe('600MiB');
  await choose('Hosts', 'Listed hosts');
  await dialog().getByLabel('Hosts, separated by commas').fill('low-a*, low-other, typo');
  await dialog()
    .getByText(/No current host matches .*typo/)
    .waitFor();
  await expect
    .poll(legend, WAIT)
    .toEqual({ 'low-agent': '500 MiB', 'low-other': '300 MiB', threshold: '600 MiB' });
  await press('Save rule');
  await row(name).getByText('Memory available of low-a*, low-other, typo below 600MiB').waitFor();

  await press('New rule');
  await dialog().getByLabel('Name').fill(name);
  await saveThreshold('90');
  await dialog().getByRole('alert').getByText('already exists').waitFor();
});

test('each measure has the value of a node exporter, in its unit', { tags: ['full'] }, async () => {
  const timesMs = Array.from({ length: 20 }, (_, i) => Date.now() - (19 - i) * 15_000);
  const series = machineSeries(STRAINED).map(({ labels, valueAt }) => ({
    labels: { ...labels, job: 'node', instance: 'hot.example:9100' },
    timesMs,
    values: timesMs.map((timeMs) => valueAt(timeMs, 0)),
  }));
  await remoteWrite(system.broker, encodeWriteRequest(series));
  await page.goto(`${system.url}alerts`);
  await press('New rule');
  await choose('Hosts', 'Listed hosts');
  await dialog().getByLabel('Hosts, separated by commas').fill('hot.example');
  const values = {
    'CPU busy': / 100 %/,
    'Memory used': / 95 %/,
    'Memory available': /\d (?:[KMG]i)?B\./,
    'Disk space used': / 96 %/,
    'Disk space available': /\d (?:[KMG]i)?B\./,
    'Disk I/O': / (?:400|3\d\d) B\/s/,
    Network: / (?:200|1\d\d) B\/s/,
    'Load (1 min)': / at 2/,
    Uptime: / 3[.\d]* d/,
  };
  for (const [title, value] of Object.entries(values)) {
    await choose('Measure', title);
    expect(await dialog().getByText(`${title} is now`).textContent()).toMatch(value);
  }
});

/** Reports two programs, of which one has 2 GiB. */
async function reportPrograms(hostId: string): Promise<void> {
  const metrics = {
    'program_resident_bytes{program="python3 sync.py",user="app"}': 2 ** 31,
    'program_resident_bytes{program="cron",user="root"}': 2 ** 20,
  };
  const report = { hostId, timestamp: Date.now() / 1_000 - 60, intervalMs: 60_000, metrics };
  await request(`${system.broker}/api/v1/reports`, 'POST', [report]);
}

/** Saves the open form with a threshold of 1 GiB, and returns the address of the alert's host link. */
async function saveProgramAlert(name: string, subject: string): Promise<string | null> {
  await dialog().getByLabel('Name').fill(name);
  await dialog().getByLabel('For', { exact: true }).fill('0s');
  await dialog().getByLabel('Threshold').fill('1GiB');
  await dialog().locator('details pre', { hasText: 'chart_url' }).waitFor({ state: 'attached' });
  await press('Save rule');
  await dialog().getByText(`The rule ${name} is saved`).waitFor();
  await showAlerts(name, name, (await stored(name)) as object);
  const summary = `${subject} is 2GiB, above the threshold of 1GiB`;
  const card = page.locator('.alert-card', { hasText: summary });
  return card.getByRole('link', { name: 'Show on host' }).getAttribute('href');
}

test('a threshold on the memory of programs names the program, and leads to the programs', async () => {
  await reportPrograms('leaking');
  await page.goto(`${system.url}alerts`);
  await press('New rule');
  await choose('Measure', 'Program memory');
  const link = await saveProgramAlert('LargeProgram', 'Program memory of python3 sync.py on leaking');
  expect(link).toMatch(/^\/hosts\/leaking\?.*chart=programs/);
});

test('an alert from a chart names its metric and its series, and leads to the host', async () => {
  await reportPrograms('charted');
  await page.goto(`${system.url}explore?query=program_resident_bytes{instance="charted"}`);
  await press('Create alert');
  const link = await saveProgramAlert(
    'Charted',
    'program_resident_bytes (program=python3 sync.py) on charted',
  );
  expect(link).toMatch(/^\/hosts\/charted\?.*chart=programs/);
});

test('a failed check leads to Targets, and not to the host that runs it', async () => {
  const instance = 'https://shop.example/health';
  const labels = { __name__: 'probe_success', job: 'checks', instance, host_name: 'checker' };
  const writeResult = async (value: number): Promise<void> => {
    await remoteWrite(
      system.broker,
      encodeWriteRequest([{ labels, timesMs: [Date.now()], values: [value] }]),
    );
  };
  await writeResult(0);
  onTestFinished(() => writeResult(1));
  const rules = await request(`${system.url}prometheus/api/v1/rules?rule_name[]=CheckFailing`);
  const { data } = rules as { data: { groups: { rules: { name: string; annotations: object }[] }[] } };
  const builtIn = data.groups.flatMap((group) => group.rules).find(({ name }) => name === 'CheckFailing');
  const rule = { expression: 'probe_success == 0', severity: 'warning', annotations: builtIn?.annotations };
  await showAlerts('CheckFailing', 'CheckFailing', rule);
  const card = page.locator('.alert-card', { hasText: `The check of ${instance} fails` });
  await card.getByText('The host checker only runs the check.').waitFor();
  expect(await card.locator('a[href^="/hosts/"], a[href^="/changes"]').count()).toBe(0);
  await card.getByRole('link', { name: 'Show in Targets' }).click();
  await page.locator('.targets li', { hasText: instance }).first().waitFor();

  await page.goto(system.url);
  const listed = page
    .getByRole('list', { name: 'Alerts about checks' })
    .getByRole('link', { name: instance });
  await listed.waitFor();
  expect(await accessibilityProblems(page)).toEqual([]);
  await listed.click();
  await page.waitForURL(/targets\?find=https/);
});

test('a range that ends in the future is shown up to now, and names no time of a pause', async () => {
  const now = Math.floor(Date.now() / 1_000);
  await page.goto(`${system.url}alerts/history?from=${now - 1_800}&to=${now + 1_800}`);
  await page.getByText('Shown up to now').waitFor();
  expect(await page.getByText('Paused at').count()).toBe(0);
});

test('a past alert keeps its threshold, text, host and length after its rule has changed', async () => {
  const expression = 'label_replace(vector(9), "instance", "past-1", "", "")';
  const rule = { expression: `${expression} > 5`, severity: 'info', summary: 'Queue is {{ $value }}' };
  await showAlerts('Past', 'Past', rule);
  const changed = {
    expression: `${expression} > 20`,
    severity: 'info',
    summary: 'Changed',
    intervalMs: 1_000,
  };
  await request(documentUrl('Past'), 'PUT', changed);
  const history = () => request(`${system.url}api/v1/alerts/history?matchers=alertname="Past"`);
  await expect.poll(history, WAIT).toMatchObject({ periods: [{ isFiring: false }], stepSeconds: 1 });
  await request(documentUrl('Past'), 'PUT', { ...changed, disabled: true });
  await page.goto(`${system.url}alerts/history?range=24h&find=Past`);
  const period = page.locator('.period-table tbody tr');
  expect(await period.locator('td').nth(1).textContent()).toMatch(/^\d+ s$/);
  await period.getByRole('link').click();
  const details = page.getByRole('region', { name: 'Selected alert' });
  await details.getByText('Queue is 9').waitFor();
  await details.getByRole('link', { name: 'past-1', exact: true }).waitFor();
  await expect
    .poll(() => legendOf(details.locator('section.chart')), WAIT)
    .toEqual({ value: '9', threshold: '5' });
  expect(await details.getByText('current rule').count()).toBe(0);
});

test('a description shows the text between backticks as code', async () => {
  const annotations = { description: 'Run `<b>df</b> -h` first.' };
  await showAlerts('Coded', 'Coded', { expression: 'vector(1)', severity: 'info', annotations });
  expect(await page.locator('.alert-card .annotation code').textContent()).toBe('<b>df</b> -h');
});

test('a held alert says that its data is missing', async () => {
  const annotations = { data_missing: 'The host is offline.' };
  await showAlerts('Held', 'Held', { expression: 'vector(1)', severity: 'info', annotations });
  await page.locator('.alert-card .note-warn', { hasText: 'The host is offline.' }).waitFor();
  expect(await page.locator('.alert-card').textContent()).not.toContain('data_missing');
});

test('a panel creates an alert from its query, and keeps its unit in Explore', async () => {
  const url = `${system.configSync}/api/v1/config/dashboards/errors`;
  const chart = { type: 'timeseries', title: 'Errors', x: 0, y: 0, w: 24, h: 9 };
  const panel = { ...chart, queries: [{ expr: 'vector(0.02)' }], style: { unit: 'percentunit' } };
  await request(url, 'PUT', { title: 'Errors', rows: [{ panels: [panel] }] });
  onTestFinished(async () => {
    await request(url, 'DELETE');
  });
  await page.goto(`${system.url}dashboards/errors`);
  await press('Alert on Errors');
  await dialog().getByText('The query is now at 2 %.').waitFor();
  await dialog().getByLabel('Threshold').fill('5%');
  await dialog().getByText('vector(0.02) > 0.05').first().waitFor();
  expect(await accessibilityProblems(page)).toEqual([]);
  page.once('dialog', (question) => void question.accept());
  await press('Close');
  await press('Enlarge Errors');
  await press('Open in Explore');
  await page.waitForURL(/explore.*unit=percent/);
});

test("a file's rule names its file, and an edit meets the conflict check and the history", async () => {
  await openRule('OfFile', OF_FILE);
  await dialog().getByText(`A file owns this rule: ${OF_FILE.file}`).waitFor();
  expect(await row('OfFile').textContent()).toContain(OF_FILE.file);
  await request(documentUrl('OfFile'), 'PUT', { ...OF_FILE, expression: 'absent_gauge > 2' });
  await saveThreshold('3');
  await dialog().getByRole('alert').getByText('+ expression: "absent_gauge > 2"').waitFor();
  await dialog().getByText('Labels and annotations').click();
  expect(await accessibilityProblems(page)).toEqual([]);
  await press('Replace with mine');
  await dialog().waitFor({ state: 'detached' });
  expect(await stored('OfFile')).toEqual({ ...OF_FILE, expression: 'absent_gauge > 3' });

  await press('Edit OfFile');
  await dialog().getByText('History', { exact: true }).click();
  await dialog().getByRole('button', { name: 'Restore' }).last().click();
  await expect.poll(() => dialog().getByLabel('Threshold').inputValue(), WAIT).toBe('1');
  expect(await stored('OfFile')).toEqual(OF_FILE);
});

test('an invalid query is refused, and a deletion can be undone', async () => {
  const value = { expression: 'sum(absent_gauge)', severity: 'info', record: 'Recorded' };
  await openRule('Recorded', value);
  await dialog().locator('.cm-content').fill('absent_gauge[1m]');
  await press('Save rule');
  await dialog().getByRole('alert').getByText('not a range vector').waitFor();
  await press('Delete');
  await dialog().getByText('is deleted').waitFor();
  expect(await stored('Recorded')).toBeUndefined();
  await press('Undo');
  await dialog().getByRole('button', { name: 'Save rule' }).waitFor();
  expect(await stored('Recorded')).toEqual(value);
});

test('a built-in rule is disabled, enabled, changed and reset, and then has no document', async () => {
  const key = 'HostDiskFullWithinADay';
  await openRule(key);
  await press('Disable');
  await row(key).getByText('disabled', { exact: true }).waitFor();
  await page.reload();
  await press(`Edit ${key}`);
  await press('Enable');
  await dialog().getByRole('button', { name: 'Disable' }).waitFor();
  expect(await stored(key)).toBeUndefined();

  expect(await dialog().getByLabel('Threshold').inputValue()).toBe('1d');
  expect(await dialog().locator('.query-field').count()).toBe(0);
  await press('Edit query');
  await dialog().locator('.cm-content').waitFor();
  await saveThreshold('3600');
  await dialog().waitFor({ state: 'detached' });
  expect(await stored(key)).toMatchObject({ expression: expect.stringMatching(/ < 3600$/) });
  await press(`Edit ${key}`);
  await press('Reset to built-in');
  await dialog().getByText('applies again').waitFor();
  expect(await stored(key)).toBeUndefined();
});

test('restoring an earlier version leaves a disabled rule disabled', async () => {
  const value = { expression: 'absent_gauge > 1', severity: 'info' };
  await openRule('Dormant', value);
  await saveThreshold('2');
  await press('Edit Dormant');
  await press('Disable');
  await dialog().getByRole('button', { name: 'Enable' }).waitFor();
  await dialog().getByText('History', { exact: true }).click();
  await dialog().getByRole('button', { name: 'Restore' }).last().click();
  await expect.poll(() => dialog().getByLabel('Threshold').inputValue(), WAIT).toBe('1');
  expect(await stored('Dormant')).toEqual({ ...value, disabled: true });
});

test('a filled form survives Back, Escape, ×, an invalid field and a lost response', async () => {
  const key = 'High_load.2';
  await request(documentUrl('High_load'), 'PUT', {
    name: 'High load',
    expression: 'a > 1',
    severity: 'info',
  });
  onTestFinished(async () => {
    for (const each of ['High_load', key]) await exchange(documentUrl(each), 'DELETE');
  });
  await page.goto(system.url);
  await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Alerts' }).click();
  await press('New rule');
  await dialog().getByLabel('Name').fill('High_load');
  // Playwright answers each question with Cancel.
  await page.evaluate(
    () =>
      new Promise((resolve) => {
        addEventListener('popstate', () => resolve(undefined));
        history.back();
      }),
  );
  expect(page.url()).toBe(`${system.url}alerts`);
  for (let presses = 0; presses < 3; presses++) await page.keyboard.press('Escape');
  await press('Close');
  await dialog().getByLabel('For', { exact: true }).fill('999w');
  await dialog().getByText('For is 999w, and the limit is 30 days.').waitFor();
  await dialog().getByLabel('For', { exact: true }).fill('5m');
  await loseNextResponse(page, 'POST', /alert-rules$/);
  await saveThreshold('90');
  await dialog().getByRole('alert').getByText('not responding').waitFor();
  await saveThreshold('80');
  await dialog().getByText('The rule High_load is saved').waitFor();
  expect(await stored(key)).toMatchObject({ name: 'High_load', expression: expect.stringMatching(/> 0.8$/) });
  await press('Close');

  await page.goto(`${system.url}alerts?find=High_load`);
  await press('Edit High_load');
  await dialog().getByLabel('Summary').fill('x'.repeat(20_000));
  await press('Save rule');
  await dialog().getByRole('alert').getByText('Summary: enter at most 16384 characters').waitFor();
  await dialog().getByLabel('Summary').fill('x');
  await loseNextResponse(page, 'PUT', /alert-rules\//);
  await press('Save rule');
  await dialog().getByRole('alert').getByText('not responding').waitFor();
  await press('Save rule');
  await dialog().waitFor({ state: 'detached' });
});

test('a silence names its limit and an Alertmanager, and its retry adds no second one', async () => {
  await page.route(/api\/v1\/alerts$/, async (route) => {
    const overview = (await (await route.fetch()).json()) as object;
    await route.fulfill({ json: { ...overview, hasAlertmanager: true } });
  });
  onTestFinished(() => page.unrouteAll({ behavior: 'ignoreErrors' }));
  await page.goto(`${system.url}alerts`);
  await press('New silence');
  await dialog().getByText('Alertmanager still gets the alerts.').waitFor();
  await dialog().getByLabel('Matchers').fill('alertname="Retried"');
  await dialog().getByLabel('Duration').fill('999w');
  await dialog().getByText('Duration must be from 1s to 366d.').waitFor();
  await dialog().getByLabel('Duration').fill('1m');
  await dialog().getByLabel('Author').fill('ops');
  await dialog().getByLabel('Comment').fill('retried');
  await page.keyboard.press('Escape');
  await loseNextResponse(page, 'POST', /silences$/);
  await press('Add silence');
  await dialog().getByRole('alert').getByText('not responding').waitFor();
  await press('Add silence');
  await dialog().waitFor({ state: 'detached' });
  const { silences } = (await request(`${system.url}api/v1/silences`)) as {
    silences: { id: string; comment: string }[];
  };
  const own = silences.filter(({ comment }) => comment === 'retried');
  expect(own).toHaveLength(1);
  await request(`${system.url}api/v1/silences/${own[0]?.id}`, 'DELETE');
});
