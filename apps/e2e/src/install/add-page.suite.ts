/** The Add page of a system with `--listen`. Each test pastes what the page's buttons copy. */
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { IS_FULL } from '../../../../tools/services/seeds.mjs';
import { startPrometheus } from '../../../../tools/services/index.mjs';
import { launchChromium } from '../browser.ts';
import { accessibilityProblems } from '../page/accessibility.ts';
import { signInWithToken } from '../page/sign-in-form.ts';

export interface ListeningSystem {
  readonly pageUrl: () => string;
  /** The working folder of `shell`. */
  readonly folder: string;
  readonly data: string;
  /** Runs a script as the operator, and resolves with its output. */
  readonly shell: (script: string) => Promise<string>;
}

const SOON = { timeout: 60_000, interval: 300 };
/** Its exporter reads the environment. Only the complete SDK would also read the service's name. */
const OTLP_SERVICE = `
  const { OTLPMetricExporter } = require("@opentelemetry/exporter-metrics-otlp-proto");
  const { MeterProvider, PeriodicExportingMetricReader } = require("@opentelemetry/sdk-metrics");
  const { diag, DiagConsoleLogger, DiagLogLevel } = require("@opentelemetry/api");
  diag.setLogger(new DiagConsoleLogger(), DiagLogLevel.ERROR);
  const provider = new MeterProvider({
    readers: [new PeriodicExportingMetricReader({ exporter: new OTLPMetricExporter() })],
  });
  provider.getMeter("shop").createCounter("orders").add(3);
  provider.shutdown();`;

export function testAddPage({ pageUrl, folder, data, shell }: ListeningSystem): void {
  const errors: string[] = [];
  const requested: string[] = [];
  const service = createServer((request, response) => {
    requested.push(request.url ?? '');
    response.setHeader('content-type', 'text/plain; version=0.0.4').end('cart_items 7\n');
  });
  let browser: Browser;
  let page: Page;
  let address: string;

  const result = (): Locator => page.getByRole('region', { name: 'Result' });
  const resultText = (): Promise<string> => result().innerText();
  const button = (name: string, within: Page | Locator = page): Locator =>
    within.getByRole('button', { name, exact: true });

  async function openPage(): Promise<Page> {
    const context = await browser.newContext({
      ignoreHTTPSErrors: true,
      permissions: ['clipboard-read', 'clipboard-write'],
      viewport: { width: 390, height: 844 },
    });
    const opened = await context.newPage();
    opened.setDefaultTimeout(SOON.timeout);
    opened.on('pageerror', (error) => errors.push(error.message));
    return opened;
  }

  async function openSection(name: string): Promise<void> {
    await page.goto(`${pageUrl()}add`);
    await page.getByRole('navigation', { name: 'Add' }).getByRole('link', { name }).click();
    await result().getByText('Waiting for a new').waitFor();
  }

  async function copy(destination: string): Promise<string> {
    const figure = page.locator('.snippet:visible', { hasText: destination });
    await figure.getByRole('button', { name: 'Copy' }).click();
    await figure.getByText('Copied').waitFor();
    return page.evaluate<string>('navigator.clipboard.readText()');
  }

  beforeAll(async () => {
    await once(service.listen(0, '127.0.0.1'), 'listening');
    address = `127.0.0.1:${(service.address() as AddressInfo).port}`;
    browser = await launchChromium();
    page = await openPage();
  });

  afterEach(async () => {
    expect(await accessibilityProblems(page)).toEqual([]);
    expect(errors).toEqual([]);
  });

  afterAll(async () => {
    await browser?.close();
    await service[Symbol.asyncDispose]();
  });

  test('the sign-in form names the file with the token', async () => {
    await page.goto(`${pageUrl()}add`);
    const file = await page.locator('.sign-in code', { hasText: '.token' }).innerText();
    expect(await accessibilityProblems(page)).toEqual([]);
    await signInWithToken(page, `${pageUrl()}add`, readFileSync(join(data, file), 'utf8'));
    await page.getByRole('heading', { name: 'Add a machine' }).waitFor();
  });

  test('a join command adds a machine; its token and the host can be revoked', async () => {
    await openSection('Machine');
    await button('Create a join command').click();
    const command = await copy('A shell on the machine');
    const joinAs = (id: string): Promise<string> =>
      shell(`${command} --no-start --dir ${id} --host-id ${id}`);
    expect(await joinAs('db-7')).toContain('db-7 has joined');
    // Another machine does not have the operator's variables.
    const agent = `env -i '${process.execPath}' db-7/package/main.js --config db-7/agent.yaml`;
    await shell(`${agent} > db-7/log 2>&1 & echo $! > db-7/pid`);
    onTestFinished(async () => {
      await shell('kill $(cat db-7/pid)');
    });
    await expect.poll(resultText, SOON).toMatch(/1 new machine\s+new\s+db-7\s+online/);

    const token = page.getByRole('listitem').filter({ hasText: /rw_(\w{12})/.exec(command)?.[1] });
    await button('Revoke …', token).click();
    await button('Revoke it', token).click();
    await token.getByText('revoked', { exact: true }).waitFor();
    expect(await page.locator('.snippet').count()).toBe(0);
    expect(await joinAs('db-8')).toContain('the join token was revoked');

    const host = page.getByRole('region', { name: 'Enrolled hosts' }).locator('li', { hasText: 'db-7' });
    for (const [verb, state] of [
      ['Revoke', 'revoked'],
      ['Release', 'released'],
    ] as const) {
      await button(`${verb} …`, host).click();
      await button(`${verb} it`, host).click();
      await host.locator('.muted', { hasText: state }).waitFor();
      expect(await shell('ringwatch join list')).toMatch(new RegExp(`^db-7 +${state}$`, 'm'));
    }
  });

  test("a pasted target appears with its health, and a typing error with the file's name", async () => {
    const file = join(data, 'targets.yml');
    await openSection('Exporter');
    await page.getByLabel('Address or URL').fill(`http://user:secret@${address}`);
    await page.getByText('A targets file cannot hold a login.').waitFor();
    expect(await page.locator('.snippet').count()).toBe(0);
    await page.getByLabel('Address or URL').fill(`http://${address}/own?format=text`);
    await page.getByLabel('Job').fill('cart: "eu"');
    const text = await copy(file);
    appendFileSync(file, text);
    await expect.poll(resultText, SOON).toMatch(/1 new target.*cart: "eu"\s+up/s);
    expect(requested).toContain('/own?format=text');
    appendFileSync(file, '- target: [a]\n');
    await expect.poll(resultText, SOON).toContain('targets.yml, group 2: unknown key "target"');
    writeFileSync(file, text);
    await result().getByRole('link').first().click();
    await page.getByRole('heading', { name: 'cart: "eu" 1 of 1 up' }).waitFor();
  });

  test('a pasted check appears with the cause of its failure', async () => {
    const file = join(data, 'targets.yml');
    await openSection('Check');
    await page.getByLabel('URL or address').fill(`${address}/health`);
    await page.getByLabel('Expected status').fill('200 to 204, 401');
    await page.getByLabel('Expected text').fill('"status": <ok>');
    appendFileSync(file, `${await copy(file)}  labels: { __scrape_interval__: 1s }\n`);
    await expect.poll(resultText, SOON).toMatch(/1 new check.*health\s+down\s+text not found/s);
    expect(await accessibilityProblems(page)).toEqual([]);
    await result().getByRole('link').first().click();
    await page.getByRole('heading', { name: 'checks 0 of 1 up' }).waitFor();
    await page.getByText(/checked .* ago in/).waitFor();
  });

  test('a real Prometheus writes with the pasted section', { tags: ['prometheus'] }, async () => {
    await openSection('Prometheus');
    expect(await shell(await copy('A shell on the server'))).toBe('');
    const job = { job_name: 'forwarded', scrape_interval: '1s', static_configs: [{ targets: [address] }] };
    const files = ['ringwatch.token', 'ringwatch-ca.pem'];
    const prometheus = await startPrometheus({
      configuration: `scrape_configs: [${JSON.stringify(job)}]\n${await copy('remote_write:')}`,
      files: Object.fromEntries(files.map((name) => [name, readFileSync(join(folder, name), 'utf8')])),
    });
    if (prometheus.reason !== undefined) throw new Error(prometheus.reason);
    onTestFinished(() => prometheus.kill());
    await expect.poll(resultText, SOON).toMatch(/^1 new job\s+new\s+forwarded\s+1 instance/);
    expect(await resultText()).not.toContain('cart');
    expect(await accessibilityProblems(page)).toEqual([]);
    await result().getByRole('link', { name: 'forwarded' }).click();
    await page.getByText('cart_items').first().waitFor();
  });

  test('the OpenTelemetry SDK exports with the pasted variables', async () => {
    await openSection('OpenTelemetry');
    const steps = [await copy('A shell on the server'), await copy("The service's shell")];
    const run = `cd '${import.meta.dirname}' && node --input-type=commonjs -e '${OTLP_SERVICE}'`;
    expect(await shell([...steps, run].join('\n'))).toBe('');
    await expect.poll(resultText, SOON).toMatch(/^1 new job\s+new\s+unknown_service\S*\s+1 instance$/);
  });

  test('pasted receivers are loaded, and an invalid file is reported', async () => {
    const file = join(data, 'receivers.yml');
    await openSection('Receiver');
    const kinds = IS_FULL ? ['Webhook', 'Slack', 'E-mail', 'PagerDuty', 'Webhook'] : ['Webhook', 'Slack'];
    for (const [at, kind] of kinds.entries()) {
      await button(kind).click();
      const secret = kind === 'PagerDuty' ? 'a'.repeat(32) : `http://${address}/secret-${at}`;
      writeFileSync(await page.locator('code.path').innerText(), `${secret}\n`);
      const text = await copy(file);
      // No alert may leave for the real PagerDuty, or for the example's mail server.
      const local = text.replace('smtp.example.com:587', '127.0.0.1:1');
      appendFileSync(file, kind === 'PagerDuty' ? `${text}    url: http://${address}/\n` : local);
      await expect.poll(resultText, SOON).toContain(`${at + 1} new receiver`);
    }
    const webhook = result().getByRole('listitem').first();
    const sendTest = async (): Promise<string> => {
      await button('Send a test message', webhook).click();
      await button('Send a test message', webhook).waitFor();
      return webhook.innerText();
    };
    await expect.poll(sendTest, SOON).toContain('the test message was sent');
    expect(requested).toContain('/secret-0');
    appendFileSync(file, '  - { name: typo, type: slak }\n');
    await expect.poll(resultText, SOON).toMatch(/The file is not applied.*receivers\.yml:\d+: type must be/s);
    expect(await page.content()).not.toContain('secret-');
  });

  test('a viewer gets no snippet, and a client that may only configure gets no join command', async () => {
    const access = join(data, 'secrets', 'access.json');
    const rules = JSON.parse(readFileSync(access, 'utf8')) as { roles: object };
    writeFileSync(
      access,
      JSON.stringify({ ...rules, roles: { ...rules.roles, editor: ['read', 'configure'] } }),
    );
    for (const [role, refusal] of [
      ['viewer', 'You may not read the setup'],
      ['editor', 'You may not add machines'],
    ] as const) {
      const token = await shell(`ringwatch access token ${role} --role ${role}`);
      const status = `ringwatch --token-file ${role}.token hosts`;
      writeFileSync(join(folder, `${role}.token`), token);
      await expect.poll(() => shell(status), SOON).not.toContain('exit ');
      page = await openPage();
      await signInWithToken(page, `${pageUrl()}add`, token);
      await page.getByText(refusal).waitFor();
      expect(await page.locator('main :is(.snippet, form)').count()).toBe(0);
    }
  });
}
