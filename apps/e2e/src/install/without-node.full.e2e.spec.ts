/** Machines without a suitable Node.js join, one through a proxy, and outlive the server's folder. */
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { quoteShell } from '@ringwatch/kernel/text';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { appMain, ROOT } from '../system.ts';
import { until } from '../until.ts';
import { PROXY_PASSWORD } from './connect-proxy.ts';
import { CAN_BUILD_MACHINES, Machines, type Machine, type Terminal } from './namespace-machines.ts';

const SOON = { timeout: 120_000, interval: 1_000 };
const WORKSTATION = '10.0.0.100';
const RINGWATCH = `node ${quoteShell(appMain('cli'))}`;
const REMOVE_NODE = 'rm -f /usr/local/bin/node /usr/bin/node /usr/bin/nodejs';
const AGENT_PID = 'systemctl show --property MainPID --value ringwatch-agent';
/** The alert needs a current report of the proxied machine, and a series that the spec sends later. */
const RULES = `groups:
  - name: drill
    rules:
      - alert: Drill
        expr: time() - timestamp(load1{instance="machine-3"}) < 30 and on () drill`;

describe.skipIf(!CAN_BUILD_MACHINES)('on machines in namespaces, which need root and systemd', () => {
  let folder: string;
  let machines: Machines;
  let server: Machine;
  let outdated: Machine;
  let proxied: Machine;
  let nvmUser: Machine;
  let launcher: Terminal;
  let joinCommand: string;
  let proxy: ChildProcess | undefined;
  /** The URLs of the proxy and the webhook, and then the notifications. */
  let proxyOutput = '';

  async function startServer(flags: string): Promise<void> {
    launcher = server.openTerminal(`${RINGWATCH} start ${flags}`);
    await until('the launcher', () => launcher.output().includes('The command admits machines'));
  }

  function ringwatch(words: string): Promise<string> {
    return server.asUser(`${RINGWATCH} ${words}`);
  }

  async function expectNewReports({ name }: Machine): Promise<void> {
    const query = `query 'timestamp(load1{instance="${name}"}) > ${Math.ceil(Date.now() / 1_000)}'`;
    await expect.poll(() => ringwatch(query), SOON).toContain(name);
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ringwatch-without-node-'));
    // The machines mount the checkout, so the server needs no installation.
    machines = await Machines.start(folder, ROOT);
    server = await machines.open(1);
    outdated = await machines.open(2);
    proxied = await machines.open(3);
    nvmUser = await machines.open(4);
    const args = [join(import.meta.dirname, 'proxy-main.ts'), WORKSTATION, server.address];
    proxy = spawn(machines.onWorkstation(process.execPath), args, { stdio: ['ignore', 'pipe', 'inherit'] });
    proxy.stdout?.on('data', (chunk) => (proxyOutput += chunk));
    await until('the proxy', () => proxyOutput.includes('\n'));
    await startServer(`--listen ${server.address}`);
    joinCommand = /^d=\$\(mktemp.*?ca\.crt"$/ms.exec(launcher.output())?.[0] ?? '';
  });

  afterAll(async () => {
    proxy?.kill();
    await machines?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  test("a machine whose Node.js is too old runs the service on the server's", async () => {
    const oldNode = quoteShell('#!/bin/sh\n[ "$1" = --version ] && echo v18.19.1');
    await outdated.asRoot(`${REMOVE_NODE}; echo ${oldNode} > /usr/bin/node; chmod 755 /usr/bin/node`);
    expect(await outdated.asRoot(`${joinCommand} --systemd`)).toContain('v18.19.1, which is too old');
    await expectNewReports(outdated);
    expect(await outdated.asRoot(`readlink /proc/$(${AGENT_PID})/exe`)).toBe('/opt/ringwatch-agent/node\n');
  });

  test('a Node.js in a private home folder is copied for the service', async () => {
    await nvmUser.asRoot(`install -D /usr/local/bin/node ~/nvm/node; chmod 700 ~; ${REMOVE_NODE}`);
    const output = await nvmUser.asRoot(`PATH=~/nvm:$PATH\n${joinCommand} --systemd`);
    expect(output).not.toContain('downloading');
    await expectNewReports(nvmUser);
  });

  test('a machine without Node.js and without a route to the server joins through the proxy', async () => {
    const [proxyUrl] = proxyOutput.split(/\s/);
    await proxied.asRoot(`${REMOVE_NODE}; ip route add prohibit ${server.address}`);
    await expect(proxied.asRoot('command -v node')).rejects.toThrow('exited with 1');
    await expect(proxied.asRoot(joinCommand)).rejects.toThrow('the download failed');
    const command = `export HTTPS_PROXY=${proxyUrl}\n${joinCommand} --systemd`;
    await proxied.asRoot('mount -o remount,noexec /tmp');
    await expect(proxied.asRoot(command)).rejects.toThrow('export TMPDIR');
    const output = await proxied.asRoot(`export TMPDIR=~\n${command}`);
    expect(output).toContain(`the agent connects through the proxy ${WORKSTATION}:`);
    await expectNewReports(proxied);
    const texts = await proxied.asRoot('journalctl --all; cat /etc/ringwatch/agent.yaml');
    expect(output + texts).not.toContain(PROXY_PASSWORD.slice(-6));
    await expect(proxied.asUser('cat /etc/ringwatch/agent/proxy.url')).rejects.toThrow('Permission denied');
  });

  test('reports and a notification arrive after a restore, with no step on the machines', async () => {
    const [, webhookUrl] = proxyOutput.split(/\s/);
    const receivers = 'receivers: [{ name: hook, type: webhook, url_file: hook.url, group_wait: 1s }]';
    await server.asUser(`
      echo ${webhookUrl} > .ringwatch/hook.url
      echo ${quoteShell(receivers)} > .ringwatch/receivers.yml
      echo ${quoteShell(RULES)} > drill.yml`);
    await ringwatch('rules import drill.yml');
    await ringwatch('store export-key key');
    await ringwatch('store backup --incremental backup');
    const backedUpSeconds = Math.floor(Date.now() / 1_000);
    const agentPid = await proxied.asRoot(AGENT_PID);
    await launcher.interrupt();

    const restore = 'store restore backup --server-files --recovery-key key';
    await server.asUser(`rm -r .ringwatch drill.yml && ${RINGWATCH} ${restore}`);
    await startServer('');
    for (const machine of [outdated, proxied, nvmUser]) await expectNewReports(machine);
    const history = `query 'last_over_time(load1[1h] @ ${backedUpSeconds})'`;
    expect(await ringwatch(history)).toContain(proxied.name);

    expect(proxyOutput).not.toContain('Drill');
    const report = { hostId: 'drill', timestamp: Math.floor(Date.now() / 1_000), metrics: { drill: 1 } };
    await server.asUser(`cd .ringwatch/secrets && curl -fsS --cacert authority/ca.pem \\
      -H "authorization: Bearer $(cat tokens/operator.token)" -H 'content-type: application/json' \\
      -d ${quoteShell(JSON.stringify(report))} https://${server.address}:7101/api/v1/reports`);
    await expect.poll(() => proxyOutput, SOON).toMatch(/Drill.*machine-3/);
    expect(await proxied.asRoot(AGENT_PID)).toBe(agentPid);
  });
});
