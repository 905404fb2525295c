/** `start --listen` on an existing folder, a second agent that joins by its command, and the Add page. */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, createServer as createTcpServer, type AddressInfo } from 'node:net';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { promisify } from 'node:util';
import { ChildApp } from '@ringwatch/testing';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { freePortBase, launch, stopLaunchers, type Launched } from '../launcher.ts';
import { appMain } from '../system.ts';
import { testAddPage } from './add-page.suite.ts';
import { ConnectProxy, PROXY_PASSWORD } from './connect-proxy.ts';

const SOON = { timeout: 60_000, interval: 300 };
/** An address of this machine that differs from that of the private listeners. */
const ADDRESS = '127.0.0.2';
const SECRET = /rw_[0-9a-f]{12}_[\w-]{20}|PRIVATE KEY/;
const root = mkdtempSync(join(tmpdir(), 'ringwatch join-'));
const data = join(root, 'data');
let portBase: number;
let system: Launched;
let agent: ChildProcess | undefined;
let agentOutput = '';

async function start(...flags: string[]): Promise<void> {
  await system?.stop();
  system = await launch('--single', '--data', data, '--port-base', String(portBase), ...flags);
}

/** Runs a script after the launcher's export lines, and resolves with all its output. */
async function shell(script: string): Promise<string> {
  const exports = system.output().match(/^ +export .*/gm) ?? [];
  const lines = [
    ...exports,
    `ringwatch() { node '${appMain('cli')}' "$@"; }`,
    `npx() { "$@"; }`,
    `{ ${script}\n} 2>&1 || echo "exit $?"`,
  ];
  const env = { ...process.env, TMPDIR: root };
  return (await promisify(execFile)('sh', ['-c', lines.join('\n')], { cwd: root, env })).stdout;
}

/** The launcher's output is a pipe, so it only names this file. */
const savedCommand = (): string =>
  readFileSync(join(data, 'secrets', 'join-command.sh'), 'utf8').replace(' "$@"\n', '');
const joinAs = (hostId: string, command = savedCommand()): Promise<string> =>
  shell(`${command} --no-start --dir "$(mktemp -d)" --host-id '${hostId}'`);
const statusOf = async (hostId: string): Promise<unknown> => {
  const { hosts } = JSON.parse(await shell('ringwatch --json hosts')) as {
    hosts: { hostId: string; status: string }[];
  };
  return hosts.find((host) => host.hostId === hostId)?.status;
};

/** Starts the agent that a join has installed in `folder`. @returns a function that reads its `/readyz`. */
async function startInstalled(folder: string, node = process.execPath) {
  const [main, config] = [join(root, folder, 'package/main.js'), join(root, folder, 'agent.yaml')];
  const child = await ChildApp.start({ node, main, args: ['--config', config, '--http-port', '0'] });
  onTestFinished(async () => {
    await child.stop();
  });
  return { child, readReadiness: async () => (await fetch(`${child.http}/readyz`)).text() };
}

beforeAll(async () => {
  portBase = await freePortBase();
  await start();
}, 120_000);

afterAll(async () => {
  if (agent?.pid !== undefined && agent.exitCode === null) process.kill(-agent.pid, 'SIGKILL');
  await stopLaunchers();
  rmSync(root, { recursive: true, force: true });
});

test('a target and a receiver in the data folder need neither a flag nor a restart', async () => {
  const received: string[] = [];
  const server = createServer((request, response) => {
    received.push(request.url ?? '');
    response.setHeader('content-type', 'text/plain; version=0.0.4').end('shop_orders 7\n');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server[Symbol.asyncDispose]());
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const labels = '{ job: shop, __scrape_interval__: 1s, __scrape_timeout__: 1s }';
  appendFileSync(join(data, 'targets.yml'), `- targets: ['${address}']\n  labels: ${labels}\n`);
  writeFileSync(join(data, 'hook.url'), `http://${address}/hook`);
  appendFileSync(
    join(data, 'receivers.yml'),
    'receivers: [{ name: hook, type: webhook, url_file: hook.url }]\n',
  );
  await expect.poll(() => shell('ringwatch query shop_orders'), SOON).toMatch(/shop.* 7/);
  await expect.poll(() => shell('ringwatch alerts test'), SOON).not.toContain('exit ');
  expect(received).toContain('/hook');
  for (const file of ['targets.yml', 'receivers.yml']) rmSync(join(data, file));
});

test('--listen secures an existing folder, and opens only the listeners for clients', async () => {
  await start('--listen', ADDRESS);
  await expect.poll(system.output, SOON).toContain('need new settings');
  expect(await shell('ringwatch query shop_orders[1h]')).toContain('shop');
  expect(await shell('ringwatch config put brokers/settings --value {} --wait')).toContain('2 of 2');
  expect(await shell('ringwatch status')).toMatch(/^broker /m);
  for (const url of [`${system.url}api/v1/hosts`, `${system.broker}/api/v1/status`])
    expect(await shell(`curl -s --cacert data/secrets/authority/ca.pem ${url}`)).toContain('token_missing');
  const pids = (await system.children()).join('|');
  const exposed = await shell(
    `ss -Hltnp | grep -E 'pid=(${pids}),' | awk '$4 !~ /^127.0.0.1:/ { print $4 }' | sort`,
  );
  expect(exposed.trim().split('\n')).toEqual([0, 1, 4].map((offset) => `${ADDRESS}:${portBase + offset}`));
});

test('the join command enrols and starts an agent', async () => {
  const command = `${savedCommand()} --dir agent --host-id web-1 --label role=web`;
  agent = spawn('sh', ['-c', command], { cwd: root, detached: true, env: { ...process.env, TMPDIR: root } });
  for (const stream of [agent.stdout, agent.stderr]) stream?.on('data', (chunk) => (agentOutput += chunk));
  await expect.poll(() => statusOf('web-1'), SOON).toBe('online');
  expect(agentOutput).toContain('web-1 has joined');
  expect(await shell('ringwatch join list')).toMatch(/^web-1 +active$/m);
});

test('a wrong token, CA, package or host id is refused with its cause', async () => {
  const command = savedCommand();
  const [fingerprint = '', checksum = ''] = command.match(/[0-9a-f]{64}/g) ?? [];
  const create = async (flags: string) =>
    JSON.parse(await shell(`ringwatch --json join create ${flags} 2>/dev/null`));
  const [expired, revoked] = [await create('--lifetime 1s'), await create('')];
  await shell(`ringwatch join revoke ${revoked.id} && ringwatch certs init other`);
  const withToken = (token: string): string => command.replace(/rw_\S+/, token);
  const admin = readFileSync(join(data, 'secrets/tokens/operator.token'), 'utf8').trim();
  for (const [hostId, given, refusal] of [
    ['a', revoked.command, 'the join token was revoked'],
    ['a', withToken(`rw_0123456789ab_${'x'.repeat(43)}`), 'does not know the join token'],
    ['a', withToken(expired.token.slice(0, -1)), 'the join token is mistyped'],
    ['a', withToken(admin), 'is not a join token'],
    ['a', command.replace(fingerprint, checksum), 'this server has another CA'],
    ['a', command.replace(checksum, fingerprint), 'agent.tgz: FAILED'],
    ['a', `${command} --authority authority/ca.pem`, 'so no token was sent'],
    ['a', expired.command, 'the join token has expired'],
    ['web-1', command, 'another machine has joined with it'],
    [hostname().replace(/^localhost.*/, 'web-1'), command, 'is taken'],
    ['web-*', command, 'is a pattern'],
    ['a', `${command} --label role=${'x'.repeat(5_000)}`, 'is longer than 256 bytes'],
    ['a', `${command} --label role=a --label role=b`, 'duplicate label name'],
  ])
    expect(await joinAs(hostId, given)).toMatch(new RegExp(`${refusal}.*exit \\d+\\n$`, 's'));
  expect(await shell('ringwatch join list')).not.toMatch(/^a /m);
});

test("a host's token writes no other host, and reads nothing", async () => {
  const curl = 'curl -s --cacert agent/ca.pem -H "authorization: Bearer $(cat agent/agent.token)"';
  const report = JSON.stringify({
    hostId: 'db-1',
    timestamp: Math.floor(Date.now() / 1_000),
    metrics: { a: 1 },
  });
  const written = await shell(
    `${curl} -H 'content-type: application/json' -d '${report}' ${system.broker}/api/v1/reports`,
  );
  expect(written).toContain('your token is for the hosts web-1 only');
  expect(await shell(`${curl} ${system.url}api/v1/hosts`)).toContain('right_missing');
});

test("a machine without Node.js joins with the server's", async () => {
  const tools = 'chmod curl dirname gzip head mktemp rm sh sha256sum tar uname';
  await shell(`mkdir bin && for tool in ${tools}; do ln -s "$(command -v $tool)" bin; done`);
  const output = await shell(`PATH=$PWD/bin; ${savedCommand()} --no-start --dir bare --host-id bare-1`);
  const node = join(root, 'bare/package/node');
  expect(output).toContain(`to start it later: '${node}' `);
  expect(await shell('find . -name node -type f')).toBe('./bare/package/node\n');
  await startInstalled('bare', node);
  await expect.poll(() => statusOf('bare-1'), SOON).toBe('online');
});

test('a saved command keeps a newer agent with its Node.js and flags, unless it may downgrade', async () => {
  const manifest = join(root, 'bare/package/package.json');
  const config = join(root, 'bare/agent.yaml');
  const offered = readFileSync(manifest, 'utf8');
  const flags = readFileSync(config, 'utf8');
  const newer = JSON.stringify({ ...JSON.parse(offered), version: '99.0.0' });
  writeFileSync(manifest, newer);
  appendFileSync(config, 'flag-of-99: true\n');
  const command = `${savedCommand()} --no-start --dir bare`;

  const output = await shell(command);
  expect(output).toContain('kept the agent 99.0.0');
  expect(output).toContain(`to start it later: '${join(root, 'bare/package/node')}' `);
  expect(readFileSync(manifest, 'utf8')).toBe(newer);
  expect(readFileSync(config, 'utf8')).toContain('flag-of-99: true');

  expect(await shell(`${command} --allow-downgrade`)).toContain('unknown key "flag-of-99"');
  writeFileSync(config, flags);
  expect(await shell(`${command} --allow-downgrade`)).toContain('had already joined');
  expect(readFileSync(manifest, 'utf8')).toBe(offered);
});

test('a clone with another host id is degraded, and a second join repairs it', async () => {
  const config = join(root, 'clone/agent.yaml');
  await shell(`mkdir clone && cp -r agent/package agent/agent.* agent/ca.pem clone`);
  const edited = readFileSync(config, 'utf8')
    .replace(/^host-id:.*/m, 'host-id: web-2')
    .replace(/^data-dir:.*/m, `data-dir: ${join(root, 'disk')}`);
  writeFileSync(config, `${edited}interval-ms: 500\n`);
  const refused = await startInstalled('clone');
  await expect.poll(refused.readReadiness, SOON).toMatch(/degraded.*run a current join command/s);
  await refused.child.stop();
  expect(await shell(`${savedCommand()} --no-start --dir clone`)).toContain('web-2 has joined');
  for (const kept of ['interval-ms: 500', join(root, 'disk'), '["role=web"]'])
    expect(readFileSync(config, 'utf8')).toContain(kept);
  await shell(`${savedCommand()} --no-start --dir clone --label rack=r7`);
  expect(readFileSync(config, 'utf8')).toContain('label: ["rack=r7"]');
  const repaired = await startInstalled('clone');
  await expect.poll(() => statusOf('web-2'), SOON).toBe('online');
  await expect.poll(repaired.readReadiness, SOON).not.toContain('refuse');
  expect(await shell('ringwatch join list')).toMatch(/^web-1 +active$/m);
});

test('the join and the agent use the proxy of the join, and errors name it', async () => {
  const proxy = new ConnectProxy(ADDRESS);
  await proxy.listen('127.0.0.1');
  onTestFinished(() => proxy[Symbol.asyncDispose]());
  const [gatewayPort, brokerPort] = [Number(new URL(system.url).port), portBase + 1];
  const command = `${savedCommand()} --no-start --dir proxied --host-id far-1`;
  const joinWith = (noProxy: string): Promise<string> =>
    shell(`export https_proxy=${proxy.url} no_proxy=${noProxy} NO_PROXY=\n${command}`);
  const readConfig = (): string => readFileSync(join(root, 'proxied/agent.yaml'), 'utf8');

  proxy.forbiddenPorts.add(gatewayPort);
  expect(await joinWith('')).toContain(`in the proxy ${proxy.address}, or add ${ADDRESS} to NO_PROXY`);
  proxy.forbiddenPorts.clear();
  const output = await joinWith('');
  expect(output).toContain(`the agent connects through the proxy ${proxy.address}`);
  // The tunnels of curl, the enrolment and the probe.
  expect(proxy.tunnels.slice(-3)).toEqual(
    [gatewayPort, gatewayPort, brokerPort].map((port) => `${ADDRESS}:${port}`),
  );
  expect(await shell(`unset no_proxy NO_PROXY; ${command}`)).toContain('through the proxy');

  const { child, readReadiness } = await startInstalled('proxied');
  await expect.poll(() => statusOf('far-1'), SOON).toBe('online');
  proxy.forbiddenPorts.add(brokerPort);
  proxy.closeTunnels();
  await expect
    .poll(readReadiness, SOON)
    .toContain(`the proxy ${proxy.address} refused a tunnel with HTTP status 403`);
  await child.stop();
  expect(output + readConfig() + JSON.stringify(child.lines)).not.toContain(PROXY_PASSWORD.slice(-6));

  expect(await joinWith('')).toContain('the agent connects directly, because the proxy');
  proxy.forbiddenPorts.clear();
  await joinWith('');
  proxy.tunnels.length = 0;
  await joinWith(ADDRESS);
  expect(proxy.tunnels).toEqual([]);
  expect(readConfig()).not.toContain('proxy');
});

test(
  'a start with --unset listen warns, and the agent returns with the flag and new certificates',
  { tags: ['full'] },
  async () => {
    const command = savedCommand();
    await start('--unset', 'listen');
    await expect.poll(system.output, SOON).toContain('enrolled agents cannot connect');
    expect((await fetch(`${system.url}api/v1/hosts`)).status).toBe(200);
    rmSync(join(data, 'secrets', 'certificates'), { recursive: true });
    await start('--listen', ADDRESS);
    const sinceSeconds = Math.ceil(Date.now() / 1_000);
    await expect
      .poll(
        () => shell(`ringwatch query 'count(timestamp(load1{instance="web-1"}) > ${sinceSeconds})'`),
        SOON,
      )
      .toMatch(/\b1\n$/);
    expect(savedCommand()).toBe(command);
    const withoutToken = savedCommand().replace(/rw_\S+/, '');
    expect(await shell(`${withoutToken} --dir agent --no-start`)).toContain('web-1 had already joined');
  },
);

test('--advertise takes forwarded ports, and a further join keeps the address that works', async () => {
  // The router is a second address. It forwards the gateway's port, and the broker's under another number.
  const router = '127.0.0.3';
  const forward = async (port: number, target: number): Promise<number> => {
    const server = createTcpServer((socket) => pipeline(socket, connect(target, ADDRESS), socket, () => {}));
    await once(server.listen(port, router), 'listening');
    onTestFinished(() => void server.close());
    return (server.address() as AddressInfo).port;
  };
  const gatewayPort = await forward(0, portBase + 4);
  const brokerPort = await forward(0, portBase + 1);
  const rejoin = (): Promise<string> => shell(`${savedCommand()} --no-start --dir routed --host-id routed-1`);
  const readBrokers = (): string | undefined =>
    /^brokers: \["(.*)"\]$/m.exec(readFileSync(join(root, 'routed/agent.yaml'), 'utf8'))?.[1];

  await start('--listen', ADDRESS, '--advertise', `${router}:${gatewayPort},${brokerPort}`);
  expect(await rejoin()).toContain(`routed-1 has joined https://${router}:${gatewayPort}`);
  expect(readBrokers()).toBe(`${router}:${brokerPort}`);
  const { child } = await startInstalled('routed');
  await expect.poll(() => statusOf('routed-1'), SOON).toBe('online');
  await child.stop();

  // Another service has the broker's own port number on the router.
  const stranger = createServer().listen(portBase + 1, router);
  onTestFinished(() => void stranger.close());
  await start('--listen', ADDRESS, '--advertise', `${router}:${gatewayPort}`);
  expect(await rejoin()).toContain('kept your brokers');
  expect(readBrokers()).toBe(`${router}:${brokerPort}`);

  await start('--listen', ADDRESS, '--unset', 'advertise');
  await rejoin();
  expect(readBrokers()).toBe(`${ADDRESS}:${portBase + 1}`);
}, 240_000);

test('a released id admits another machine, and the former token stops working', async () => {
  await shell('ringwatch join release web-1');
  expect(await joinAs('web-1')).toContain('web-1 has joined');
  await expect.poll(() => agentOutput, SOON).toContain('the token was revoked');
});

describe('the Add page', { tags: ['chromium'] }, () => {
  testAddPage({ pageUrl: () => system.url, folder: root, data, shell });
});

test('a start without the flags stays secured, and names its settings', async () => {
  // The Add page's test leaves an invalid file.
  rmSync(join(data, 'receivers.yml'));
  await start('--webhook-url', 'http://127.0.0.1:9/hush');
  const { url } = system;
  await start();
  expect(system.url).toBe(url);
  expect(system.output()).toContain(`settings from ${join(data, 'start.yml')}: listen, webhook-url`);
  expect(await statusOf(hostname())).toBeDefined();
  expect(readFileSync(join(data, 'start.yml'), 'utf8') + system.output()).not.toContain('hush');
});

test('no log has a secret', () => {
  const logs = readdirSync(data).filter((name) => name.endsWith('.log'));
  expect(logs).toHaveLength(4);
  for (const name of logs) expect(readFileSync(join(data, name), 'utf8')).not.toMatch(SECRET);
  expect(agentOutput).not.toMatch(SECRET);
  expect(system.output()).not.toMatch(SECRET);
});
