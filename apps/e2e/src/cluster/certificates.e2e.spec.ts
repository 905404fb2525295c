/** A cluster with mutual TLS: clients must see no failure, and unauthorized peers must be rejected. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { hashSecret, parseToken, formatToken, TOKEN_BYTES } from '@ringwatch/access';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { ROLES, type CertificateTexts, type Role } from '@ringwatch/tls';
import { writeCertificates, type CertificateAuthority } from '@ringwatch/tls/authority';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePort } from '../../../../tools/services/index.mjs';
import { certificateFlags, certifyAll, replaceAuthority } from '../certified.ts';
import { routesOf } from '../declared-routes.ts';
import { askAsGrafana, getSecurely } from '../documented-clients.ts';
import { listenersOf } from '../listeners.ts';
import { strangersOf } from '../strangers.ts';
import { appMain } from '../system.ts';
import { ready } from '../chaos/clusters.ts';
import { within } from '../chaos/scenario.ts';
import { BrokerCluster } from './broker-cluster.ts';
import { loadOf } from './client-load.ts';
import { clusterAt, memberAt } from './cluster-state.ts';
import { command, exchange, OTHER_NAME, usurpation } from './peer-by-hand.ts';

const PER_SECOND = 500;
const WAIT = { timeout: 10_000 };
/** Raft ids of the four partitions and of the control group. */
const GROUPS = [1, 2, 3, 4, 1_000_000];
/** A token with read access at the gateway. */
const TOKEN = formatToken(randomBytes(TOKEN_BYTES));

const newFolder = (): string => mkdtempSync(join(tmpdir(), 'ringwatch-certified-'));
let authority: CertificateAuthority;
let cluster: BrokerCluster;
let agent: ChildApp;
let gateway: ChildApp;
/** Client certificates, all named `b1`: one for each role, and the unauthorized ones. */
let shown: Readonly<Record<string, CertificateTexts | undefined>>;
/** A process that also serves HTTPS. */
let web: ChildApp;
/** Idle connections to `web`. */
let silent: readonly Socket[];

beforeAll(async () => {
  authority = await certifyAll();
  // Leaders stay where they were elected, so any change must come from an unauthorized peer.
  const flags = ['--partitions', '4', '--hold-down-ms', '600000', '--log-level', 'debug'];
  cluster = await BrokerCluster.start(3, newFolder(), flags);
  const own = ROLES.map(async (role) => [role, await authority.issue({ role, name: 'b1' })] as const);
  shown = {
    ...Object.fromEntries(await Promise.all(own)),
    ...(await strangersOf(authority, 'b1')),
    'no certificate': undefined,
  };
});

afterAll(stopAll);

const broker = (index: number): ChildApp => cluster.brokers[index] as ChildApp;

/** Starts an extra broker that knows the cluster's addresses, and returns the outcome. */
async function startStranger(flags: readonly string[], folder = newFolder()): Promise<unknown> {
  const { members } = await clusterAt(broker(0));
  const peers = members.flatMap(({ addresses }) => ['--peers', addresses['cluster'] as string]);
  const ports = await Promise.all(
    ['http', 'grpc', 'cluster', 'raft'].map(async (name) => [`--${name}-port`, String(await freePort())]),
  );
  const args = ['--data-dir', folder, ...ports.flat(), ...peers, ...flags];
  return ChildApp.start({ main: appMain('broker'), args, startTimeoutMs: 8_000 }).catch(
    (error: unknown) => error,
  );
}

/** A file of rules with {@link TOKEN}. */
function rulesFile(): string {
  const { id = '', secret = '' } = parseToken(TOKEN) ?? {};
  const tokens = { [id]: { name: 'grafana', role: 'viewer', hash: hashSecret(secret).toString('hex') } };
  const path = join(newFolder(), 'access.json');
  writeFileSync(path, JSON.stringify({ version: 1, roles: { viewer: ['read'] }, tokens }));
  return path;
}

async function addressesOf(index: number): Promise<Readonly<Record<string, string>>> {
  return memberAt(await clusterAt(broker(index)), broker(index)).addresses;
}

function nodeIdOf(index: number): number {
  const text = readFileSync(join(cluster.folderOf(index), 'cluster.json'), 'utf8');
  return (JSON.parse(text) as { readonly nodeId: number }).nodeId;
}

/** Members, leaders and terms, as each broker knows them. */
function views(): Promise<readonly string[]> {
  const viewOf = async (app: ChildApp): Promise<string> => {
    const { leader, members, partitions } = await clusterAt(app);
    const status = await (await fetch(`${app.http}/api/v1/status`)).json();
    const { partitions: hosted } = status as { readonly partitions: readonly { readonly term: number }[] };
    return JSON.stringify({
      members: members.map(({ id, state }) => [id, state]),
      leaders: [leader, ...partitions.map((partition) => partition.leader)],
      terms: hosted.map(({ term }) => term),
    });
  };
  return Promise.all(cluster.brokers.map(viewOf));
}

async function refusalsAt({ http }: ChildApp): Promise<number> {
  const metrics = await (await fetch(`${http}/metrics`)).text();
  return Number(/^\w*certificate_refusals_total\S* (\d+)$/m.exec(metrics)?.[1]);
}

test('an agent sends reports, and a gateway serves queries', async () => {
  const brokers = cluster.brokers.flatMap(({ grpc }) => ['--brokers', grpc]);
  const args = ['--http-port', '0', '--https', ...brokers, '--data-dir'];
  const start = async (app: string, role: Role, ...more: string[]): Promise<ChildApp> => {
    const certified = await certificateFlags(role, 'one', ['127.0.0.1']);
    return ChildApp.start({ main: appMain(app), args: [...args, newFolder(), ...certified, ...more] });
  };
  agent = await start('agent', 'agent', '--host-id', 'certified', '--interval-ms', '500');
  gateway = await start('visualization-gateway', 'gateway', '--access', rulesFile());
  const url = `${gateway.http}/api/v1/latest?host=certified`;
  const latest = () => getSecurely(url, authority.certificate, `Bearer ${TOKEN}`);
  await expect.poll(latest, WAIT).toMatchObject({ status: 200 });
});

test('Grafana reads from a gateway with the snippet of docs/security/tokens-and-roles.md', async () => {
  const ask = (token: string) =>
    askAsGrafana(
      '/hosts',
      { 7301: gateway.http },
      { '/etc/grafana/ringwatch-ca.pem': authority.certificate, '/etc/grafana/ringwatch-token': token },
    );
  const listed = { status: 200, body: expect.stringContaining('"certified"') as unknown };
  await expect.poll(() => ask(TOKEN), WAIT).toEqual(listed);
  expect(await ask('rw_garbage')).toMatchObject({ status: 401 });
});

test.each([
  { who: 'no certificate', as: 1, logged: 'the peer presented no certificate' },
  {
    who: 'another authority',
    as: 1,
    logged: 'the peer certificate was rejected: UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  },
  { who: 'another cluster', as: 1, logged: 'the peer is broker b1 of other, not of test' },
  { who: 'expired', as: 1, logged: 'the peer certificate was rejected: CERT_HAS_EXPIRED' },
  { who: 'agent', as: 1, logged: 'the peer is agent b1 of test, not broker' },
  { who: 'broker', as: 2, logged: 'the certificate of broker b1 does not belong to node' },
])(
  'a Raft peer ($who, as b$as) is refused, logged and counted, and changes nothing',
  { tags: ['full'] },
  async (stranger) => {
    const { who, as, logged } = stranger;
    const { id } = await clusterAt(broker(0));
    // Wait until all brokers agree and every group has a leader.
    await expect
      .poll(async () => [...new Set(await views())], WAIT)
      .toEqual([expect.not.stringContaining('null')]);
    const [before, refusals] = [await views(), await refusalsAt(broker(0))];
    const { raft = '' } = await addressesOf(0);
    const answer = await exchange(raft, shown[who], usurpation(id, nodeIdOf(as), nodeIdOf(0), GROUPS));
    // This response also proves that the hello is valid except for the name.
    expect(answer).toEqual(who === 'broker' ? OTHER_NAME : Buffer.alloc(0));
    await expect.poll(() => refusalsAt(broker(0)), WAIT).toBe(refusals + 1);
    await expect.poll(() => broker(0).lines.join('\n'), WAIT).toContain(`"why":"${logged}`);
    expect(await views()).toEqual(before);
  },
);

test('only a broker gets a response, for every message pattern', async () => {
  const known = await clusterAt(broker(1));
  const { cluster: address = '' } = await addressesOf(0);
  // The greeting of b1, and a proposal that changes nothing.
  const said: Readonly<Record<string, object>> = {
    '/greet': { member: memberAt(known, broker(1)) },
    '/propose': { clusterId: 'none', entry: { kind: 'moves', arePaused: false }, isHandedOn: false },
  };
  const patterns = routesOf(broker(0), 'pattern');
  expect(patterns.map(({ url, right }) => [url, right])).toEqual(
    Object.keys(said).map((url) => [url, 'member']),
  );
  for (const { url } of patterns) {
    const request = command(url.slice(1), said[url]);
    const answers = await Promise.all(
      Object.entries(shown).map(async ([who, own]) => [who, String(await exchange(address, own, request))]),
    );
    const answered = answers.filter(([, answer]) => answer !== '');
    expect([url, answered]).toEqual([url, [['broker', expect.stringMatching(/^\d+#\{"response":/)]]]);
  }
});

test('each process listens only on the listed ports, and rejects TLS 1.2', { tags: ['full'] }, async () => {
  expect(await listenersOf(broker(1).pid, await addressesOf(1))).toEqual([
    'cluster: TLS 1.3 only',
    'grpc: TLS 1.3 only',
    // Started without --https; guests.full.e2e.spec.ts has a broker with it, and config-sync.
    'http: plain',
    'raft: TLS 1.3 only',
  ]);
  for (const { pid, http } of [agent, gateway])
    expect(await listenersOf(pid, { http })).toEqual(['http: TLS 1.3 only']);
});

test("a broker's data cannot be used under another name", { tags: ['full'] }, async () => {
  const copy = newFolder();
  await broker(2).stop();
  cpSync(cluster.folderOf(2), copy, { recursive: true });
  await cluster.restart(2);
  const thief = await certificateFlags('broker', 'thief');
  expect(String(await startStranger(thief, copy))).toContain('other_name');
});

test(
  'HTTPS works by address for clients that trust the CA, and for the CLI',
  { tags: ['full'] },
  async () => {
    const folder = newFolder();
    const named = { role: 'broker', name: 'web', addresses: ['127.0.0.1'] } as const;
    await writeCertificates(folder, await authority.issue(named));
    const args = [
      '--http-port',
      '0',
      '--grpc-port',
      '0',
      '--data-dir',
      newFolder(),
      '--https',
      '--certificates',
      folder,
    ];
    web = await ChildApp.start({ main: appMain('broker'), args });
    const url = web.http;
    silent = Array.from({ length: 100 }, () => connect(Number(new URL(url).port), '127.0.0.1'));
    for (const socket of silent) socket.on('error', () => undefined);
    const ask = (ca?: string) =>
      new Promise((resolve) => {
        const answered = ({ statusCode }: { readonly statusCode?: number }): void => resolve(statusCode);
        get(`${url}/readyz`, { ca, agent: false }, answered).on('error', ({ message }) => resolve(message));
      });
    expect(await ask(authority.certificate)).toBe(200);
    expect(await ask()).toContain('certificate');
    const operator = await certificateFlags('operator', 'me');
    const members = [appMain('cli'), '--broker', url, ...operator, 'members'];
    const { stdout } = await promisify(execFile)(process.execPath, members);
    expect(stdout).toContain('active');
  },
);

test(
  'the CA and all certificates are rotated in steps without client errors',
  { tags: ['full'] },
  async () => {
    const clients = await loadOf(cluster.brokers, PER_SECOND);
    await replaceAuthority();
    const { sent, asked } = await clients.undisturbed();
    // Restart a broker, because existing connections would hide a failure of new ones.
    await broker(0).stop();
    await within(120_000, 'a broker to rejoin', cluster.restart(0).then(ready));
    expect(sent).toBeGreaterThan(5 * PER_SECOND);
    expect(asked).toBeGreaterThan(100);
  },
);

test('connections without a handshake are closed and do not delay shutdown', { tags: ['full'] }, async () => {
  await expect.poll(() => silent.filter(({ closed }) => !closed).length, { timeout: 10_000 }).toBe(0);
  const late = connect(Number(new URL(web.http).port), '127.0.0.1').on('error', () => undefined);
  await once(late, 'connect');
  expect(await web.stop()).toBe(0);
});
