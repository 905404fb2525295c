/** The agent sees how machines with a real systemd fail, under the hardened unit that a join installs. */
// @module-tag chromium
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { quoteShell } from '@ringwatch/kernel/text';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { launchChromium } from '../browser.ts';
import { signInWithToken } from '../page/sign-in-form.ts';
import { appMain, ensureProgram, ROOT } from '../system.ts';
import { until } from '../until.ts';
import { CAN_BUILD_MACHINES, Machines, type Machine } from './namespace-machines.ts';

/** A new series can take a minute to appear. */
const SOON = { timeout: 180_000, interval: 3_000 };
/** An alert keeps firing for three minutes, and `HostServiceRestarting` for five more. */
const AFTER_RESTART_WINDOW = { timeout: 480_000, interval: 10_000 };
const CONTAINER_ID = '5ca1ab1e'.repeat(8);
const RINGWATCH = `node ${quoteShell(appMain('cli'))}`;
/** As in a container, the agent finds the machine's `/run` only below the host root. */
const HOST_ROOT = [
  'BindReadOnlyPaths=/:/host',
  'TemporaryFileSystem=/run',
  'Environment=RINGWATCH_HOST_ROOT=/host',
];
const grant = (capabilities: string): string[] => [
  `CapabilityBoundingSet=${capabilities}`,
  `AmbientCapabilities=${capabilities}`,
];
const FAULTS = `
  systemd-run --unit looping -p Restart=always -p RestartSec=3 /bin/false
  systemd-run --unit exhausted -p Restart=always /bin/false
  systemd-run --unit healthy sleep infinity`;
/** The script holds 200 MB, computes, and writes to the machine's disk `/var/tmp`. */
const EXPORT_SCRIPT = `
  my $rows = 'x' x 2e8;
  while (sleep 1) {
    my $sum; $sum += $_ for 1 .. 2e6;
    open my $file, '>', '/var/tmp/export'; print $file 'x' x 1e6; close $file;
  }`;
const START_EXPORT = `
  chmod 1777 /var/tmp
  echo ${quoteShell(EXPORT_SCRIPT)} > /srv/invoice_export.pl
  systemd-run --unit export --uid user perl -w /srv/invoice_export.pl --token hunter2`;

describe.skipIf(!CAN_BUILD_MACHINES)('on machines in namespaces', { timeout: 900_000 }, () => {
  let folder: string;
  let machines: Machines;
  let server: Machine;
  let joined: Machine;
  let contained: Machine;
  let busless: Machine;
  let browser: Browser;
  let page: Page;

  const ringwatch = (words: string): Promise<string> => server.asUser(`${RINGWATCH} ${words}`);
  const query = (expression: string): Promise<string> => ringwatch(`query ${quoteShell(expression)}`);

  const listFaults = (): Promise<string[]> =>
    page.getByRole('list', { name: 'Faults' }).getByRole('link').allTextContents();
  const listRows = async (): Promise<string> =>
    (await page.locator('.programs tbody tr').allInnerTexts()).join('\n');

  async function restartAgent(machine: Machine, settings: readonly string[]): Promise<void> {
    await machine.asRoot(`set -e
      mkdir -p /etc/systemd/system/ringwatch-agent.service.d
      printf '%s\\n' '[Service]' ${settings.map(quoteShell).join(' ')} \\
        > /etc/systemd/system/ringwatch-agent.service.d/test.conf
      systemctl daemon-reload
      systemctl restart ringwatch-agent`);
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ringwatch-host-failures-'));
    // The machines mount the checkout, so the server needs no installation.
    machines = await Machines.start(folder, ROOT);
    server = await machines.open(1);
    joined = await machines.open(2);
    contained = await machines.open(3);
    busless = await machines.open(4);
    const launcher = server.openTerminal(`${RINGWATCH} start --single --listen ${server.address}`);
    await until('the launcher', () => launcher.output().includes('The command admits machines'));
    const joinCommand = /^d=\$\(mktemp.*?ca\.crt"$/ms.exec(launcher.output())?.[0] ?? '';
    for (const machine of [joined, contained]) {
      await machine.startSystemBus();
      await machine.asRoot(FAULTS + START_EXPORT);
    }
    // Without this file, a machine does not count as a container.
    await joined.asRoot('rm /run/systemd/container');
    for (const machine of [joined, contained, busless]) await machine.asRoot(`${joinCommand} --systemd`);
    await restartAgent(contained, HOST_ROOT);
    browser = await launchChromium(machines.onWorkstation(await ensureProgram('chromium')));
    page = await browser.newPage({ ignoreHTTPSErrors: true });
    const printed = (pattern: RegExp): string => pattern.exec(launcher.output())?.[0] ?? '';
    const url = printed(/(?<=Open )https:\S+/);
    await signInWithToken(page, url, await server.asUser(printed(/cat \S+\.token/)));
    await page.goto(`${url}hosts/${joined.name}`);
  }, 300_000);

  afterAll(async () => {
    await browser?.close();
    await machines?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  test("failed and restarting services have series under node exporter's names", async () => {
    for (const { name } of [joined, contained]) {
      const failed = `node_systemd_unit_state{instance="${name}",state="failed"} == 1`;
      await expect.poll(() => query(failed), SOON).toContain('exhausted.service');
      expect(await query(failed)).not.toMatch(/looping|healthy/);
      const restarting = `increase(node_systemd_service_restart_total{instance="${name}"}[1m]) > 0`;
      await expect.poll(() => query(restarting), SOON).toContain('looping.service');
      expect(await query(`node_systemd_units{instance="${name}",state="failed"} == 1`)).toContain(name);
    }
    expect(await query('systemd_service_restart_total')).not.toContain('healthy');
  });

  test("the clock has the kernel's status, and none in a container", async () => {
    const status = await joined.asRoot('timedatectl show --property NTPSynchronized --value');
    const expression = `node_timex_sync_status == ${Number(status === 'yes\n')}`;
    await expect.poll(() => query(expression), SOON).toContain(joined.name);
    expect(await query('timex_sync_status')).not.toContain(contained.name);
  });

  test('an agent without D-Bus logs that, and stays ready', async () => {
    const countWarnings = (): Promise<string> =>
      busless.asRoot('journalctl -u ringwatch-agent | grep -c "cannot read an optional source" || true');
    await expect.poll(countWarnings, SOON).toBe('1\n');
    await expect.poll(() => query('program_cpu_ratio'), SOON).toContain(busless.name);
    expect(await query('max_over_time(agent_problem[10m]) > 0')).not.toContain('machine-');
    expect(await busless.asRoot('curl -sS http://127.0.0.1:7401/readyz')).not.toContain('degraded');
  });

  test("a script is named with its user, and another user's I/O needs two capabilities", async () => {
    const script = `{instance="${joined.name}",program="perl invoice_export.pl",user="user"}`;
    await expect.poll(() => query(`program_resident_bytes${script} > 2e8`), SOON).toContain(joined.name);
    await expect.poll(() => query('cgroup_info{name="export",user="user"}'), SOON).toContain(joined.name);
    expect(await query('{__name__=~"program_.+"}')).not.toContain('hunter2');
    expect(await query('program_written_bytes_per_second{user="ringwatch-agent"}')).toContain(joined.name);
    expect(await query(`program_written_bytes_per_second${script}`)).not.toContain(joined.name);

    await restartAgent(joined, grant('CAP_SYS_PTRACE CAP_DAC_READ_SEARCH'));
    const writes = `program_written_bytes_per_second${script} > 5e5 < 2e6`;
    await expect.poll(() => query(writes), SOON).toContain(joined.name);
  });

  test("the host's page shows the faults, and a service and a container while they run", async () => {
    await expect.poll(listFaults, SOON).toContain('Failed unit: exhausted.service');
    await expect.poll(async () => (await listFaults()).join(), SOON).toContain('Restarting service: looping');
    await joined.asRoot(
      `systemd-run --scope --unit docker-${CONTAINER_ID} perl -e '1 while 1' < /dev/null &> /dev/null &`,
    );
    const container = new RegExp(String.raw`^${CONTAINER_ID.slice(0, 12)}\s+container`, 'm');
    const service = /^export\s+service/m;
    await expect.poll(listRows, SOON).toMatch(container);
    await expect.poll(listRows, SOON).toMatch(service);

    await joined.asRoot(`systemctl stop export docker-${CONTAINER_ID}.scope`);
    await expect.poll(listRows, SOON).not.toMatch(container);
    await expect.poll(listRows, SOON).not.toMatch(service);
    expect(await listRows()).toContain('ringwatch-agent');
  });

  test('the alerts about services fire and resolve', async () => {
    const listFiring = async (alert: string): Promise<string> =>
      query(`ALERTS{alertname="${alert}",alertstate="firing",instance="${joined.name}"}`);
    await expect.poll(() => listFiring('HostServiceFailed'), SOON).toContain('exhausted.service');
    await expect.poll(() => listFiring('HostServiceRestarting'), SOON).toContain('looping.service');

    await joined.asRoot('systemctl stop looping; systemctl reset-failed');
    await expect.poll(() => listFiring('HostServiceFailed'), AFTER_RESTART_WINDOW).not.toContain('.service');
    await expect
      .poll(() => listFiring('HostServiceRestarting'), AFTER_RESTART_WINDOW)
      .not.toContain('.service');
  });

  test("the faults leave the host's page", async () => {
    await expect.poll(async () => (await listFaults()).join(), SOON).not.toContain('.service');
    expect(await listRows()).toContain('ringwatch-agent');
  });
});
