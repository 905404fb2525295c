/** The alerts about checks, from real servers through the agent and through a real blackbox exporter. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import {
  createTestAuthority,
  startBlackboxExporter,
  startWebServer,
  type TlsIdentity,
  type WebServer,
} from '../../../../tools/services/index.mjs';
import { launchChromium } from '../browser.ts';
import { launch, stopLaunchers } from '../launcher.ts';
import { accessibilityProblems } from '../page/accessibility.ts';
import { required } from '../required-server.ts';
import { listRules } from './alert-history.ts';
import { promql } from './instant-query.ts';

const WAIT = { timeout: 180_000, interval: 500 };
const FAST = { __scrape_interval__: '1s' };

afterAll(stopLaunchers);

async function serve(identity?: TlsIdentity): Promise<WebServer> {
  const server = await startWebServer((_, response) => response.end('ok'), identity);
  onTestFinished(() => server.stop());
  return server;
}

test(
  'failure and expiry fire, explain themselves, outlast the expiry, and resolve',
  { tags: ['blackbox-exporter', 'chromium'], timeout: 600_000 },
  async () => {
    const authority = createTestAuthority();
    const folder = mkdtempSync(join(tmpdir(), 'ringwatch-checks-'));
    onTestFinished(() => authority.remove());
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const shop = await serve();
    const secure = await serve(authority.issue(5));
    const http = { tls_config: { ca_file: authority.caFile } };
    const exporter = await required(
      startBlackboxExporter({ modules: { http_2xx: { prober: 'http', http } } }),
    );
    onTestFinished(() => exporter.stop());
    const messages: string[] = [];
    const chat = await startWebServer((request, response) => {
      void text(request).then((body) => response.end(String(messages.push(body))));
    });
    onTestFinished(() => chat.stop());

    vi.stubEnv('RINGWATCH_RULE_INTERVAL_MS', '2000');
    onTestFinished(() => void vi.unstubAllEnvs());
    const system = await launch('--single', '--demo', '0');
    writeFileSync(join(folder, 'chat.url'), chat.url);
    const receiver = { name: 'chat', type: 'slack', url_file: join(folder, 'chat.url'), group_wait: '1s' };
    writeFileSync(join(system.data, 'receivers.yml'), JSON.stringify({ receivers: [receiver] }));
    const urls = [shop.url, secure.url];
    const probes = urls.map((url) => ({
      targets: [new URL(exporter.url).host],
      labels: {
        ...FAST,
        job: 'blackbox',
        // The agent would replace a loopback address, as it does for every exporter.
        instance: url.replace('127.0.0.1', 'probed.example'),
        __metrics_path__: '/probe',
        __param_target: url,
      },
    }));
    const checks = {
      checks: urls.map((url) => url.replace('//', '//me:s3cret@')),
      ca_file: authority.caFile,
    };
    writeFileSync(join(system.data, 'targets.yml'), JSON.stringify([{ ...checks, labels: FAST }, ...probes]));

    const firing = async (rule: string) => {
      const { alerts = [] } =
        (await listRules(`${system.url}prometheus`)).find(({ name }) => name === rule) ?? {};
      return alerts.filter(({ state }) => state === 'firing');
    };
    const summaries = async (rule: string): Promise<string[]> =>
      (await firing(rule)).map(({ annotations }) => annotations['summary'] ?? '').sort();
    const startTimes = async (): Promise<string[]> =>
      (await firing('CheckCertificateExpiring')).map(({ activeAt }) => activeAt).sort();
    const probed = secure.url.replace('127.0.0.1', 'probed.example');

    await expect
      .poll(() => summaries('CheckCertificateExpiring'), WAIT)
      .toEqual([secure.url, probed].map((url) => `The certificate of ${url} expires in 5.0 days`));
    const started = await startTimes();
    expect(await promql(system.url, 'probe_success == 1')).toHaveLength(4);

    await shop.stop();
    secure.present(authority.issue(-1));
    await expect.poll(() => firing('CheckFailing'), WAIT).toHaveLength(4);
    expect(await summaries('CheckCertificateExpiring')).toEqual([
      `The certificate of ${secure.url} has expired`,
      `The certificate of ${probed} has expired or expires soon`,
    ]);
    expect(await startTimes()).toEqual(started);
    expect(await firing('RingwatchTargetDown')).toEqual([]);
    expect(await firing('HostOffline')).toEqual([]);
    const { hosts } = (await (await fetch(`${system.url}api/v1/hosts`)).json()) as {
      hosts: { hostId: string }[];
    };
    expect(hosts.map(({ hostId }) => hostId).filter((id) => !id.includes('probed.example'))).toEqual([
      hostname(),
    ]);

    await expect.poll(() => messages.join(), WAIT).toContain('Cause: ');
    const alert = (await firing('CheckFailing')).find(({ labels }) => labels['instance'] === shop.url);
    const description = alert?.annotations['description'] ?? '';
    expect(description).toContain('Cause: connection refused.');
    expect(description).toContain(`The host ${hostname()} only runs the check.`);
    const browser = await launchChromium();
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    await page.goto(alert?.annotations['chart_url'] ?? '');
    await page.getByText('connection refused: ').waitFor();
    await page.goto(`${system.url}targets`);
    await page.getByText(/^certificate expired on \d{4}-/).waitFor();
    await page.getByText(/^Certificate expired .* ago/).waitFor();
    await page.getByRole('heading', { name: 'blackbox 0 of 2 up' }).waitFor();
    expect(await accessibilityProblems(page)).toEqual([]);
    expect((await page.content()) + messages.join() + system.output()).not.toContain('s3cret');
    await page.getByRole('link', { name: 'Dashboard of checks' }).click();
    const states = page.getByRole('article', { name: 'Instances' }).getByRole('cell', { name: 'down' });
    await expect.poll(() => states.count(), WAIT).toBe(2);
    await page.goto(`${system.url}hosts/${hostname()}`);
    await page.getByText('0 of 2 up').first().waitFor();

    await shop.restart();
    secure.present(authority.issue(90));
    await expect.poll(() => firing('CheckFailing'), WAIT).toEqual([]);
    await expect.poll(() => firing('CheckCertificateExpiring'), WAIT).toEqual([]);
  },
);
