/** All processes find and verify each other by IPv6 addresses and by host names, over TLS. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { formatToken, hashSecret, parseToken, RIGHTS, TOKEN_BYTES } from '@ringwatch/access';
import { formatHostPort } from '@ringwatch/kernel';
import { ChildApp, newAuthority, stopAll } from '@ringwatch/testing';
import type { Role } from '@ringwatch/tls';
import { writeCertificates } from '@ringwatch/tls/authority';
import type { IssuedTicket } from '@ringwatch/webtransport';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { freePort } from '../../../../tools/services/index.mjs';
import { launchChromium } from '../browser.ts';
import { request } from '../json-request.ts';
import { appMain } from '../system.ts';

type Ticket = IssuedTicket & { readonly url: string };

const WAIT = { timeout: 90_000, interval: 500 };
const HAS_IPV6 = Object.values(networkInterfaces())
  .flat()
  .some((own) => own?.address === '::1');

afterEach(stopAll);

function createFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-addresses-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Writes `access.json`, `token`, and a certificate for `host` into a folder named after each process. */
async function writeCredentials(folder: string, host: string, roles: Record<string, Role>): Promise<void> {
  const token = formatToken(randomBytes(TOKEN_BYTES));
  const { id = '', secret = '' } = parseToken(token) ?? {};
  const tokens = { [id]: { name: 'test', role: 'all', hash: hashSecret(secret).toString('hex') } };
  writeFileSync(join(folder, 'access.json'), JSON.stringify({ version: 1, roles: { all: RIGHTS }, tokens }));
  writeFileSync(join(folder, 'token'), token);
  const authority = await newAuthority();
  for (const [name, role] of Object.entries(roles))
    await writeCertificates(join(folder, name), await authority.issue({ role, name, addresses: [host] }));
}

for (const { listen, host } of [
  { listen: '[::1]', host: '::1' },
  { listen: 'localhost', host: 'localhost' },
  { listen: '127.0.0.1', host: 'localhost' },
]) {
  test(`a cluster that listens on ${listen} serves at ${host}`, { tags: ['full'] }, async ({ skip }) => {
    skip(host === '::1' && !HAS_IPV6, 'the machine has no IPv6 loopback address');
    const cwd = createFolder();
    await writeCredentials(cwd, host, {
      sync: 'config-sync',
      b0: 'broker',
      b1: 'broker',
      gateway: 'gateway',
      cli: 'operator',
    });
    const start = async (app: string, name: string, ...flags: string[]): Promise<string> => {
      const port = await freePort();
      const network = [`--listen=${listen}`, `--advertise=${host}`, `--http-port=${port}`, '--https'];
      const files = [`--certificates=${name}`, '--access=access.json', `--data-dir=${name}-data`];
      await ChildApp.start({ main: appMain(app), cwd, args: [...network, ...files, ...flags] });
      return `https://${formatHostPort(host, port)}`;
    };
    const consul = `--consul-url=${await start('config-sync', 'sync', '--grpc-port=0')}`;
    const grpcPorts = [await freePort(), await freePort()];
    const startBroker = async (grpcPort: number, i: number): Promise<string> => {
      const ports = [
        `--grpc-port=${grpcPort}`,
        `--cluster-port=${await freePort()}`,
        `--raft-port=${await freePort()}`,
      ];
      return start('broker', `b${i}`, consul, '--bootstrap-expect=2', '--partitions=2', ...ports);
    };
    const brokers = await Promise.all(grpcPorts.map(startBroker));
    const gateway = await start('visualization-gateway', 'gateway', consul);
    // An agent with a token verifies the broker's certificate by its address.
    const agent = [
      ...grpcPorts.map((port) => `--brokers=${formatHostPort(host, port)}`),
      '--token-file=token',
      '--authority=cli/ca.pem',
      `--listen=${listen}`,
      '--http-port=0',
      '--host-id=web-1',
      '--data-dir=agent-data',
    ];
    await ChildApp.start({ main: appMain('agent'), cwd, args: agent });

    const run = async (...words: string[]): Promise<string> => {
      const flags = [`--broker=${brokers.join()}`, '--certificates=cli', '--token-file=token'];
      const { stdout } = await promisify(execFile)(process.execPath, [appMain('cli'), ...flags, ...words], {
        cwd,
      });
      return stdout;
    };
    await expect.poll(() => run('query', 'up', `--gateway=${gateway}`), WAIT).toContain('web-1');
    expect(await run('watch', '--host=web-1', '--count=1', `--gateway=${gateway}`)).toContain('web-1');
    const members = await run('members');
    for (const broker of brokers) expect(members).toContain(new URL(broker).host);
    // The CLI gets the address of config-sync from a broker, and the gateway gets it from Consul.
    await run('config', 'put', 'dashboards/racks', '--value={"title":"Racks","rows":[]}');
    await expect.poll(() => run('dashboards', 'list', `--gateway=${gateway}`), WAIT).toContain('Racks');
  });
}

test.for(['::1', 'localhost'])(
  'a gateway on %s serves QUIC',
  { tags: ['chromium'] },
  async (host, { skip }) => {
    skip(host === '::1' && !HAS_IPV6, 'the machine has no IPv6 loopback address');
    const brokers = `--brokers=${formatHostPort(host, await freePort())}`;
    const args = [
      `--listen=${host}`,
      '--http-port=0',
      '--quic-port=0',
      brokers,
      `--data-dir=${createFolder()}`,
    ];
    const { http } = await ChildApp.start({ main: appMain('visualization-gateway'), args });
    const issued = await vi.waitFor(() => request(`${http}/api/v1/live/tickets`, 'POST'), WAIT);
    const browser = await launchChromium();
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    await page.goto(`${http}/`);
    expect(await page.evaluate(openSession, issued as Ticket)).toBe('open');
  },
);

/** Runs in the page. */
function openSession({ url, ticket, certificateHashes }: Ticket): Promise<string> {
  const serverCertificateHashes = certificateHashes.map(({ algorithm, value }) => ({
    algorithm,
    value: Uint8Array.from(atob(value), (character) => character.charCodeAt(0)),
  }));
  const { ready } = new WebTransport(`${url}?ticket=${ticket}`, { serverCertificateHashes });
  return ready.then(() => 'open', String);
}
