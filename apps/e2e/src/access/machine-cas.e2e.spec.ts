/**
 * Every program trusts a company's CA in the machine's store, which `SSL_CERT_FILE` replaces here. A client
 * sends data only after it has verified the server, so one TLS server stands in for every protocol.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createServer } from 'node:tls';
import { newAuthority } from '@ringwatch/tls/fake';
import { expect, onTestFinished, test } from 'vitest';
import { freePortBase } from '../launcher.ts';
import { appMain } from '../system.ts';

const SOON = { timeout: 60_000 };
const REDIS_COMMAND = /^\*\d+\r\n/;
const NO_BROKER = ['--brokers', '127.0.0.1:1'];
const company = await newAuthority('company');
const identity = await company.issue({ role: 'broker', name: 'server', addresses: ['127.0.0.1'] });

/** Sends one job to the thread that writes history blocks. */
const BLOCK_JOB = `
  const [, file, endpoint] = process.argv;
  const variables = { AWS_ACCESS_KEY_ID: 'key', AWS_SECRET_ACCESS_KEY: 'secret' };
  const addresses = { folders: { shared: { kind: 's3', endpoint, bucket: 'history', variables } } };
  const job = { kind: 'verify', inputs: [{ name: 'shared/0/block', bytes: 4096 }] };
  new (require('node:worker_threads').Worker)(file, { execArgv: [] }).postMessage({ job, addresses });`;

interface Client {
  readonly name: string;
  /** Returns Node's arguments. The program runs in `folder`, and the server listens on `address`. */
  readonly args: (address: string, folder: string) => string[] | Promise<string[]>;
  readonly env?: (address: string) => NodeJS.ProcessEnv;
  /** The starts of the data that the server must receive. */
  readonly sends: readonly RegExp[];
}

const bundled = (app: string, file: string): string => join(dirname(appMain(app)), file);
const server = (app: string, ...flags: string[]): string[] => [appMain(app), '--http-port', '0', ...flags];

const CLIENTS: readonly Client[] = [
  {
    name: "an agent's scrape, check and broker connection",
    args: (address, folder) => {
      writeFileSync(join(folder, 'targets.yml'), `- checks: ['https://${address}/checked']\n`);
      writeFileSync(join(folder, 'token'), 'token');
      const scraping = ['--scrape', `https://${address}/scraped`, '--scrape-file', 'targets.yml'];
      const sending = ['--brokers', address, '--token-file', 'token'];
      return server('agent', ...scraping, '--scrape-interval-ms', '1000', ...sending);
    },
    sends: [/^GET \/scraped/, /^GET \/checked/, /^PRI \* HTTP\/2/],
  },
  {
    name: "a broker's Redis",
    args: (address) => server('broker', '--grpc-port', '0', '--redis-url', `rediss://${address}`),
    sends: [REDIS_COMMAND],
  },
  {
    name: "config-sync's Consul",
    args: (address) => server('config-sync', '--grpc-port', '0', '--consul-url', `https://${address}`),
    sends: [/^(GET|PUT) \/v1\//],
  },
  {
    name: "a gateway's Consul",
    args: (address) => server('visualization-gateway', ...NO_BROKER, '--consul-url', `https://${address}`),
    sends: [/^(GET|PUT) \/v1\//],
  },
  {
    name: "the CLI's request",
    args: (address) => [appMain('cli'), '--broker', `https://${address}`, 'hosts'],
    sends: [/^GET \/api\//],
  },
  {
    name: "the launcher's probe of Redis",
    args: async (address, folder) => {
      const flags = ['--data', folder, '--port-base', String(await freePortBase())];
      return [appMain('cli'), 'start', ...flags, '--redis', `rediss://${address}`];
    },
    sends: [/PING|HELLO|AUTH/i],
  },
  {
    name: "a join's proxy",
    args: () => [
      bundled('agent', 'join.js'),
      'https://127.0.0.1:1',
      '--authority',
      'ca.pem',
      '--dir',
      'agent',
      '--host-id',
      'web-1',
    ],
    env: (address) => ({
      HTTPS_PROXY: `https://${address}`,
      RINGWATCH_JOIN_TOKEN: `rw_0123456789ab_${'A'.repeat(43)}`,
    }),
    sends: [/^CONNECT 127\.0\.0\.1:1 /],
  },
  {
    name: "the block thread's S3",
    args: (address) => ['-e', BLOCK_JOB, bundled('broker', 'block-worker.js'), `https://${address}`],
    sends: [/^(GET|HEAD) \/history\//],
  },
];

test.each(CLIENTS)("the machine's CAs apply to $name", async ({ args, env, sends }) => {
  const received: string[] = [];
  const options = { cert: identity.certificate, key: identity.key, ALPNProtocols: ['http/1.1', 'h2'] };
  const listener = createServer(options, (socket) => {
    socket.once('data', (data: Buffer) => received.push(data.toString('latin1')));
    socket.on('error', () => undefined);
  });
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(listener.address() as AddressInfo).port}`;
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-machine-cas-'));
  const store = { SSL_CERT_FILE: join(folder, 'ca.pem'), SSL_CERT_DIR: join(folder, 'absent') };
  writeFileSync(store.SSL_CERT_FILE, company.certificate);

  const child = spawn(process.execPath, await args(address, folder), {
    cwd: folder,
    env: { PATH: process.env['PATH'], ...store, ...env?.(address) },
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
  const closed = once(child, 'close');
  onTestFinished(async ({ task }) => {
    child.kill('SIGKILL');
    await closed;
    listener.close();
    if (task.result?.state === 'fail') console.log(output);
  });
  for (const start of sends)
    await expect.poll(() => received, SOON).toContainEqual(expect.stringMatching(start));
});
