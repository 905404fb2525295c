/** A server and a second machine, from the tarball, with the printed commands alone. */
// @module-tag chromium
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { quoteShell } from '@ringwatch/kernel/text';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { launchChromium } from '../browser.ts';
import { signInWithToken } from '../page/sign-in-form.ts';
import { ensureProgram, ROOT } from '../system.ts';
import { until } from '../until.ts';
import { userEnvironment, UserFolder } from './installed-package.ts';
import { CAN_BUILD_MACHINES, Machines, type Machine, type Terminal } from './namespace-machines.ts';

const SOON = { timeout: 120_000, interval: 500 };
const SECRET = /rw_[0-9a-f]{12}_[\w-]{20}|PRIVATE KEY/;
/** The built-in alerts about missing processes and hosts are pending or firing by then. */
const ALERT_DELAY_MS = 300_000;
const DAY_MS = 86_400_000;
const GATEWAY_PORT = 7301;
const SCENARIOS = [
  {
    name: 'three brokers on an existing folder, with a specific address',
    numbers: [1, 2],
    flags: '',
    listen: '10.0.0.1',
    isExisting: true,
    ports: [7101, 7102, 7111, 7112, 7121, 7122, GATEWAY_PORT],
  },
  {
    name: '--single on a new folder, with all addresses',
    numbers: [3, 4],
    flags: '--single',
    listen: '0.0.0.0',
    isExisting: false,
    ports: [7101, 7102, GATEWAY_PORT],
  },
] as const;

/** Prints the TCP ports of a host that accept a connection. */
const LIST_OPEN_PORTS = `
  const open = [];
  let next = 1;
  const probe = (port) => new Promise((resolve) => {
    const socket = net.connect(port, process.argv[1], () => { open.push(port); socket.destroy(); });
    socket.on('error', () => undefined).on('close', resolve);
  });
  const work = async () => { while (next <= 65535) await probe(next++); };
  Promise.all(Array.from({ length: 64 }, work)).then(() => console.log(open.sort((a, b) => a - b).join()));`;
/** Prints the end of the validity of the certificate at a host and a port. */
const READ_EXPIRY = `
  const options = { rejectUnauthorized: false, ALPNProtocols: ['h2', 'http/1.1'] };
  const socket = tls.connect(Number(process.argv[2]), process.argv[1], options, () => {
    console.log(socket.getPeerCertificate().valid_to);
    socket.destroy();
  });`;

describe.skipIf(!CAN_BUILD_MACHINES)('on machines in namespaces, which need root and systemd', () => {
  let folder: string;
  let tarball: string;
  let machines: Machines;
  let browser: Browser;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ringwatch-two-machines-'));
    const [first, cache] = [join(folder, 'first'), join(folder, 'npm-cache')];
    mkdirSync(first);
    // The machines have no route to a registry, so this installation fills the cache for them.
    await new UserFolder(first, { env: { ...userEnvironment(), npm_config_cache: cache } }).install(ROOT);
    const name = readdirSync(first).find((file) => file.endsWith('.tgz')) as string;
    tarball = join(cache, name);
    copyFileSync(join(first, name), tarball);
    machines = await Machines.start(folder, cache);
    browser = await launchChromium(machines.onWorkstation(await ensureProgram('chromium')));
  });

  afterAll(async () => {
    await browser?.close();
    await machines?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  describe.each(SCENARIOS)('$name', ({ numbers, flags, listen, isExisting, ports }) => {
    const start = `npx ringwatch start ${flags} --listen ${listen}`;
    let server: Machine;
    let second: Machine;
    let launcher: Terminal;
    let startedAtMs: number;
    let page: Page;
    let agent: Terminal | undefined;
    /** Each start of the launcher rotates the logs. */
    let earlierLogs = '';

    const printed = (pattern: RegExp): string => pattern.exec(launcher.output())?.[0] ?? '';
    const pageUrl = (): string => printed(/(?<=Open )https:\S+/);
    const joinCommand = (): string => printed(/^d=\$\(mktemp.*?ca\.crt"$/ms);
    const ringwatch = (words: string): Promise<string> =>
      server.asUser(
        [...(launcher.output().match(/^ +export .*/gm) ?? []), `npx ringwatch ${words}`].join('\n'),
      );

    async function startInTerminal(command: string): Promise<void> {
      launcher = server.openTerminal(command);
      await until('the launcher', () => launcher.output().includes('Open http'));
    }

    /** The query uses the browser's session. Returns the labels of the result. */
    async function query(expression: string): Promise<object[]> {
      const url = `${pageUrl()}prometheus/api/v1/query?query=${encodeURIComponent(expression)}`;
      const body = await page.evaluate<{ data: { result: { metric: object }[] } }>(
        `fetch(${JSON.stringify(url)}).then((response) => response.json())`,
      );
      return body.data.result.map(({ metric }) => metric);
    }

    async function expectNewReports(): Promise<void> {
      const fresh = `timestamp(load1{instance="${second.name}"}) > ${Math.ceil(Date.now() / 1_000)}`;
      await expect.poll(() => query(fresh), SOON).toHaveLength(1);
      await page.goto(`${pageUrl()}?view=table`);
      await page.getByRole('row', { name: new RegExp(`${second.name}.*online`) }).waitFor();
    }

    /** Returns the days that remain of the certificate on each open port. */
    async function readDaysLeft(): Promise<number[]> {
      const read = (port: number): Promise<string> =>
        second.asUser(`node -e ${quoteShell(READ_EXPIRY)} ${server.address} ${port}`);
      const expiries = await Promise.all(ports.map(read));
      return expiries.map((expiry) => Math.round((Date.parse(expiry) - Date.now()) / DAY_MS));
    }

    beforeAll(async () => {
      [server, second] = await Promise.all([machines.open(numbers[0]), machines.open(numbers[1])]);
      await server.asRoot(
        `cd ~user && echo {} > package.json && npm install --no-audit ${tarball} && chown -R user: .`,
      );
      page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage();
      page.setDefaultTimeout(SOON.timeout);
      if (!isExisting) return;
      await startInTerminal(`npx ringwatch start ${flags}`);
      const processes = `query 'count(process_start_time_seconds{job="ringwatch-system"})'`;
      await until('five processes', async () => (await ringwatch(processes)).endsWith(' 5\n'));
      await launcher.interrupt();
    });

    afterAll(async () => {
      await page?.context().close();
      for (const machine of [server, second]) await machine?.asRoot('systemctl stop "ringwatch*"');
    });

    test('the second machine appears on the page after the printed commands', async () => {
      await startInTerminal(start);
      startedAtMs = Date.now();
      // A new user tries the command first, and an experienced one installs the service at once.
      if (isExisting) agent = second.openTerminal(joinCommand());
      else expect(await second.asRoot(`${joinCommand()} --systemd`)).toContain(`${second.name} has joined`);
      await signInWithToken(page, pageUrl(), await server.asUser(printed(/cat \S+\.token/)));
      await expectNewReports();
    });

    test.runIf(isExisting)('the agent of the terminal becomes a service with the same id', async () => {
      await agent?.interrupt();
      const output = await second.asRoot(`export SUDO_USER=user\n${joinCommand()} --systemd`);
      expect(output).toContain(`${second.name} had already joined`);
      await expectNewReports();
    });

    test('the service runs without privileges, and other users cannot read its token', async () => {
      const pid = '$(systemctl show --property MainPID --value ringwatch-agent)';
      expect(await second.asRoot(`ps -o user:20= ${pid}`)).toBe('ringwatch-agent\n');
      await expect(second.asUser('cat /etc/ringwatch/agent/agent.token')).rejects.toThrow(
        'Permission denied',
      );
    });

    test('only the ports for clients are open', async () => {
      const scan = `node -e ${quoteShell(LIST_OPEN_PORTS)}`;
      expect(await second.asUser(`${scan} ${server.address}`)).toBe(`${ports.join()}\n`);
      expect(await server.asUser(`${scan} ${second.address}`)).toBe('\n');
      const udp = await server.asRoot(`ss -Hlun | awk '{ print $4 }'`);
      expect(udp.replaceAll(`${listen}:${GATEWAY_PORT}\n`, '')).toBe('');
    });

    test('the signed-in page saves a rule and a dashboard', async () => {
      const click = (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click();
      await page.goto(`${pageUrl()}explore?query=load1`);
      await click('Create alert');
      await page.getByLabel('Name').fill('Overloaded');
      await page.getByLabel('Threshold').fill('1000000');
      await click('Save rule');
      await page.getByText('The rule Overloaded is saved').waitFor();
      expect(await ringwatch('config get alert-rules/Overloaded')).toContain('load1 > 1000000');
      await page.goto(`${pageUrl()}dashboards`);
      await click('New dashboard');
      await page.getByLabel('Title').fill('Shop floor');
      await click('Create');
      await page.waitForURL('**/dashboards/shop-floor');
      expect(await ringwatch('dashboards list')).toContain('Shop floor');
    });

    test('the running launcher renews its certificates, and every listener loads them', async () => {
      const renew = 'certs renew -a .ringwatch/secrets/authority .ringwatch/secrets/certificates/*';
      // These are not due, so the launcher leaves them until the listeners have loaded them.
      await ringwatch(`${renew} --days 40`);
      await expect.poll(readDaysLeft, SOON).toEqual(ports.map(() => 40));
      await ringwatch(`${renew} --days 29`);
      await expect.poll(readDaysLeft, SOON).toEqual(ports.map(() => 90));
      await expectNewReports();
      await second.asRoot('systemctl restart ringwatch-agent');
      await expectNewReports();
    });

    test.runIf(isExisting)(
      'no built-in alert fires falsely after the folder has gained --listen',
      async () => {
        await sleep(startedAtMs + ALERT_DELAY_MS - Date.now());
        // The other alerts describe the machine that runs this spec.
        const names = 'alertname=~"Ringwatch.*|HostOffline"';
        expect(
          await query(`ALERTS{${names}} or last_over_time(ALERTS{${names},alertstate="firing"}[1h])`),
        ).toEqual([]);
        expect(await query('up{job="ringwatch-system"} == 1')).toHaveLength(5);
        expect(await query('up == 0')).toEqual([]);
      },
    );

    test('the machine and the session survive a restart of both sides', async () => {
      await second.asRoot('systemctl stop ringwatch-agent');
      await launcher.interrupt();
      earlierLogs = await server.asUser('cat .ringwatch/*.log*');
      // The agent starts first, and as it would at a boot.
      await second.asRoot('systemctl start multi-user.target');
      const service = '--unit ringwatch --uid user --working-directory /srv/user --property KillSignal=INT';
      await server.asRoot(`systemd-run ${service} ${start}`);
      await expectNewReports();
      await server.asRoot('systemctl stop ringwatch');
      const redirected = server.openTerminal(`${start} > launcher.out 2>&1`);
      await expectNewReports();
      expect(await ringwatch('join list')).toContain(second.name);
      await redirected.interrupt();
    });

    test('no log has a secret', async () => {
      const logs = [
        [await server.asRoot('journalctl --all'), 'secrets/join-command.sh'],
        [await server.asUser('cat launcher.out'), 'secrets/join-command.sh'],
        [earlierLogs + (await server.asUser('cat .ringwatch/*.log*')), 'enrolled a host'],
        [await second.asRoot('journalctl --all'), '"level":"info"'],
      ] as const;
      for (const [text, expected] of logs) {
        expect(text).toContain(expected);
        expect(text).not.toMatch(SECRET);
      }
      expect(agent?.output() ?? '').not.toMatch(SECRET);
    });
  });
});
