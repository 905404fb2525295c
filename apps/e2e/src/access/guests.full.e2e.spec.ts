/** Calls every gRPC method with every kind of token and certificate, and checks the other listeners. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { Client, credentials, Metadata, status, type ChannelCredentials } from '@grpc/grpc-js';
import { hashSecret, parseToken, RIGHTS, formatToken, TOKEN_BYTES, type TokenRule } from '@ringwatch/access';
import { BrokerQueries } from '@ringwatch/broker-client';
import { IngestServiceClient, type Batch, type BatchAck, type UploadReply } from '@ringwatch/contracts';
import { TargetServiceClient } from '@ringwatch/contracts/internal/targets';
import { systemClock } from '@ringwatch/kernel/system';
import { reportOf, toWire } from '@ringwatch/metrics';
import { ChildApp, newAuthority, stopAll } from '@ringwatch/testing';
import { ROLES, type CertificateTexts, type Role } from '@ringwatch/tls';
import { writeCertificates, type CertificateAuthority } from '@ringwatch/tls/authority';
import { tokenCredentials } from '@ringwatch/tls/grpc';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { routesOf, type Route } from '../declared-routes.ts';
import { getSecurely, scrapeAsPrometheus } from '../documented-clients.ts';
import { listenersOf } from '../listeners.ts';
import { strangersOf } from '../strangers.ts';
import { appMain } from '../system.ts';

const APPS = ['broker', 'config-sync'] as const;
const ALL: readonly Role[] = ['broker', 'gateway', 'config-sync', 'agent', 'operator'];
/** The roles whose certificates may call each method. A new method must be added here explicitly. */
const CALLERS: Readonly<Record<(typeof APPS)[number], Readonly<Record<string, readonly Role[]>>>> = {
  broker: {
    '/opentelemetry.proto.collector.metrics.v1.MetricsService/Export': ALL,
    'AlertService/ChangeSilence': ['broker', 'gateway'],
    'AlertService/ListAlertmanagers': ['broker', 'gateway'],
    'AlertService/ListDeliveries': ['broker', 'gateway'],
    'AlertService/ListSilences': ['broker', 'gateway'],
    'AlertService/ReportReceiverTest': ['broker', 'gateway'],
    'AlertService/TestReceivers': ['broker', 'gateway'],
    'AlertService/WatchReceiverTests': ['broker', 'gateway'],
    'DeletionService/CleanTombstones': ['gateway'],
    'DeletionService/DeleteSeries': ['gateway'],
    'ImportService/Push': ['gateway', 'operator'],
    'ImportService/PushSamples': ['gateway', 'operator'],
    'IngestService/Push': ALL,
    'IngestService/PushSamples': ALL,
    'IngestService/Upload': ALL,
    'LoadService/CountLoad': ['broker'],
    'LoadService/RankLoad': ['gateway'],
    'MonitorService/AggregateHosts': ALL,
    'MonitorService/BatchQuery': ALL,
    'MonitorService/DeleteHost': ['gateway', 'operator'],
    'MonitorService/GetClientUses': ['gateway', 'operator'],
    'MonitorService/GetCluster': ALL,
    'MonitorService/GetHost': ALL,
    'MonitorService/GetLatest': ALL,
    'MonitorService/GetMetrics': ALL,
    'MonitorService/GetRules': ALL,
    'MonitorService/ListHosts': ALL,
    'MonitorService/Query': ALL,
    'MonitorService/StreamMetrics': ALL,
    'MonitorService/Subscribe': ALL,
    'MonitorService/TopHosts': ALL,
    'PeerService/CleanTombstones': ['broker'],
    'PeerService/CopyReplicas': ['broker'],
    'PeerService/DeleteHost': ['broker'],
    'PeerService/DescribeHost': ['broker'],
    'PeerService/Forward': ['broker'],
    'PeerService/ForwardDeletion': ['broker'],
    'PeerService/ForwardRetention': ['broker'],
    'PeerService/ForwardRetirement': ['broker'],
    'PeerService/ForwardSamples': ['broker'],
    'PeerService/GetLeadership': ['broker'],
    'PeerService/GetLoad': ['broker'],
    'PeerService/GetRollups': ['broker'],
    'PeerService/InspectGroups': ['broker'],
    'PeerService/MergeRollups': ['broker'],
    'PeerService/Read': ['broker'],
    'PeerService/ReadHistory': ['broker'],
    'PeerService/RecoverGroup': ['broker'],
    'PeerService/Relay': ['broker'],
    'RetirementService/RetireHost': ['gateway', 'operator'],
    'RetirementService/RetireSelf': ALL,
    'RoutingService/GetLeaders': ALL,
    'RuleService/RunQuery': ['broker'],
    'SelfReportService/Store': ['gateway', 'config-sync'],
    'SignOutService/Exchange': ['broker', 'gateway'],
    'TargetService/ListTargets': ['broker', 'gateway'],
    'TargetService/ReportTargets': ALL,
  },
  'config-sync': {
    'ConfigService/DeleteDocument': ['operator'],
    'ConfigService/GetDocument': ['operator'],
    'ConfigService/ListDocuments': ['operator'],
    'ConfigService/PutDocument': ['operator'],
    'ConsumerService/ReportVersions': ['broker', 'gateway'],
    'DashboardService/GetDashboard': ['gateway'],
    'DashboardService/GetDashboardHistory': ['gateway'],
    'DashboardService/ListDashboards': ['gateway'],
    'DashboardService/WriteDashboard': ['gateway'],
  },
};
/** Statuses that a handler returns for an empty message. Server and connection failures are excluded. */
const LET_IN = new Set(['OK', 'INVALID_ARGUMENT', 'NOT_FOUND']);
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-guests-'));
const rulesFile = join(folder, 'access.json');
const authorityFile = join(folder, 'ca.pem');
const apps = new Map<string, ChildApp>();
const rules: Record<string, TokenRule> = {};
let authority: CertificateAuthority;
/** The agent's HTTP listener uses the same rules. */
let agent: ChildApp;
const appOf = (name: string): ChildApp => apps.get(name) as ChildApp;
const tokenFile = (name: string): string => join(folder, name);
const tokenOfName = (name: string): string => readFileSync(tokenFile(name), 'utf8');

function addToken(name: string, role: string, more: Partial<TokenRule> = {}): void {
  const token = formatToken(randomBytes(TOKEN_BYTES));
  const { id = '', secret = '' } = parseToken(token) ?? {};
  rules[id] = { name, role, hash: hashSecret(secret).toString('hex'), ...more };
  const own = Object.fromEntries(RIGHTS.map((right) => [right, [right]]));
  const roles = { ...own, web: ['report:web-*', 'read:web-*'] };
  writeFileSync(rulesFile, JSON.stringify({ version: 1, roles, tokens: rules }));
  writeFileSync(tokenFile(name), token);
}

async function certified(role: 'broker' | 'config-sync'): Promise<readonly string[]> {
  const to = join(folder, `certificate-${role}`);
  await writeCertificates(
    to,
    await authority.issue({ role, name: 'one', addresses: ['127.0.0.1', 'localhost'] }),
  );
  return [
    '--https',
    '--certificates',
    to,
    '--access',
    rulesFile,
    '--data-dir',
    join(folder, role),
    '--log-level',
    'debug',
  ];
}

beforeAll(async () => {
  authority = await newAuthority();
  writeFileSync(authorityFile, authority.certificate);
  for (const right of [...RIGHTS, 'web']) addToken(right, right);
  addToken('expired', 'operate', { expires: '2020-01-01T00:00:00Z' });
  writeFileSync(tokenFile('garbage'), 'rw_garbage');
  const ports = ['--http-port', '0', '--grpc-port', '0'];
  for (const name of APPS) {
    const args = [...ports, ...(await certified(name))];
    apps.set(name, await ChildApp.start({ main: appMain(name), args }));
  }
});

afterAll(stopAll);

const guest = (name: string): ChannelCredentials =>
  tokenCredentials({ tokenFile: tokenFile(name), authority: authorityFile, clock: systemClock });

/** Returns credentials with this certificate or none, and without a token. */
function showing(own?: CertificateTexts): ChannelCredentials {
  const [key, certificate] = own === undefined ? [] : [Buffer.from(own.key), Buffer.from(own.certificate)];
  return credentials.createSsl(Buffer.from(authority.certificate), key, certificate);
}

/** `CALLERS` has the full path of a method outside our package. */
const pathOf = (method: string): string => (method.startsWith('/') ? method : `/ringwatch.v1.${method}`);

const bytes = (value: Buffer): Buffer => value;

function clientOf(app: string, shown: ChannelCredentials): Client {
  const options = { 'grpc.use_local_subchannel_pool': 1, 'grpc.ssl_target_name_override': 'localhost' };
  return new Client(appOf(app).grpc, shown, options);
}

/** Calls a method with an empty message. Returns its status, or `let in` if the handler responded. */
async function call(client: Client, path: string): Promise<string> {
  const stream = client.makeBidiStreamRequest(path, bytes, bytes, new Metadata(), {
    deadline: Date.now() + 10_000,
  });
  const code = await new Promise<number>((resolve) => {
    stream.on('data', () => resolve(status.OK)).on('error', () => undefined);
    stream.on('status', (said) => resolve(said.code));
    stream.write(Buffer.alloc(0));
    stream.end();
  });
  stream.cancel();
  const name = status[code] as string;
  return LET_IN.has(name) ? 'let in' : name;
}

test.each(APPS)('%s enforces the token of a client without a certificate', async (name) => {
  const calls = routesOf(appOf(name), 'call');
  expect(calls.length).toBeGreaterThan(3);
  const wrong: string[] = [];
  const expected = async ({ url, right }: Route, who: string, wanted: string): Promise<void> => {
    const client = clientOf(name, who === 'nothing' ? showing() : guest(who));
    const code = await call(client, url);
    client.close();
    if (code !== wanted) wrong.push(`${url} (${right}) with ${who}: ${code}`);
  };
  for (const route of calls) {
    const refusal = route.right === 'member' ? 'PERMISSION_DENIED' : 'UNAUTHENTICATED';
    const checks = ['nothing', 'garbage', 'expired'].map((who) => expected(route, who, refusal));
    for (const who of RIGHTS) {
      const may = who === route.right.replace(':*', '');
      checks.push(expected(route, who, may ? 'let in' : 'PERMISSION_DENIED'));
    }
    checks.push(expected(route, 'web', route.right === 'report' ? 'let in' : 'PERMISSION_DENIED'));
    await Promise.all(checks);
  }
  expect(wrong).toEqual([]);
});

test.each(APPS)('%s enforces the role of a certificate', async (name) => {
  const methods = routesOf(appOf(name), 'call').map(({ url }) => url.replace('/ringwatch.v1.', ''));
  expect(methods.toSorted()).toEqual(Object.keys(CALLERS[name]));
  const answersTo = async (own: CertificateTexts): Promise<readonly string[]> => {
    const client = clientOf(name, showing(own));
    const calls = methods.map(async (method) => `${method}: ${await call(client, pathOf(method))}`);
    return Promise.all(calls).finally(() => client.close());
  };
  for (const role of ROLES) {
    const wanted = (method: string) =>
      CALLERS[name][method]?.includes(role) ? 'let in' : 'PERMISSION_DENIED';
    const answers = await answersTo(await authority.issue({ role, name: 'caller' }));
    expect([role, answers]).toEqual([role, methods.map((method) => `${method}: ${wanted(method)}`)]);
  }
  const strangers = await strangersOf(authority, 'caller');
  // A certificate that TLS rejects closes the connection.
  for (const [who, code] of [
    ['another cluster', 'UNAUTHENTICATED'],
    ['another authority', 'UNAVAILABLE'],
    ['expired', 'UNAVAILABLE'],
  ] as const)
    expect([who, await answersTo(strangers[who])]).toEqual([who, methods.map((one) => `${one}: ${code}`)]);
});

test('each process listens only on the listed ports, and rejects TLS 1.2', async () => {
  const of = ({ pid, http, grpc }: ChildApp) => listenersOf(pid, { http, grpc });
  const both = ['grpc: TLS 1.3 only', 'http: TLS 1.3 only'];
  expect(await of(appOf('config-sync'))).toEqual(both);
  // A broker without peers has its Raft listener on an arbitrary port, and no cluster port.
  expect(await of(appOf('broker'))).toEqual([...both, 'unnamed: TLS 1.3 only']);
});

test('Prometheus scrapes brokers with the snippet of docs/security/tokens-and-roles.md', async () => {
  const scrape = (who: string) =>
    scrapeAsPrometheus(
      { 7101: appOf('broker').http },
      {
        '/etc/prometheus/ringwatch-ca.pem': authority.certificate,
        '/etc/prometheus/ringwatch-token': tokenOfName(who),
      },
    );
  const scraped = { status: 200, body: expect.stringContaining('# TYPE ringwatch_') as unknown };
  expect(await scrape('metrics')).toEqual([scraped, scraped, scraped]);
  expect(await scrape('read')).toMatchObject([{ status: 403 }, { status: 403 }, { status: 403 }]);
});

test("an agent's token allows reports only for its own hosts, until it is revoked", async () => {
  addToken('agent', 'web');
  const args = ['--token-file', tokenFile('agent'), '--authority', authorityFile, '--http-port', '0'];
  args.push('--access', rulesFile);
  const { grpc } = appOf('broker');
  const start = (hostId: string): Promise<ChildApp> =>
    ChildApp.start({
      main: appMain('agent'),
      args: [...args, '--brokers', grpc, '--host-id', hostId, '--data-dir', join(folder, hostId)],
    });
  const [own, other] = await Promise.all([start('web-1'), start('db-1')]);
  agent = other;
  const url = `${appOf('broker').http}/api/v1/status`;
  const cluster = async (): Promise<string> =>
    (await getSecurely(url, authority.certificate, `Bearer ${tokenOfName('read')}`)).body;
  await expect.poll(cluster, { timeout: 10_000 }).toContain('"hosts":1');
  await expect.poll(() => other.lines.join('\n'), { timeout: 10_000 }).toContain('host_not_permitted');
  const [id = ''] = Object.entries(rules).findLast(([, { name }]) => name === 'agent') ?? [];
  rules[id] = { ...(rules[id] as TokenRule), revoked: new Date().toISOString() };
  addToken('later', 'read');
  await expect.poll(() => own.lines.join('\n'), { timeout: 10_000 }).toContain('the token was revoked');
});

test("an agent's token or certificate retires only its own host", async () => {
  const brokers = [appOf('broker').grpc.replace('127.0.0.1', 'localhost')];
  const open = (shown: ChannelCredentials): BrokerQueries => {
    const queries = new BrokerQueries({ brokers, credentials: shown });
    onTestFinished(() => queries.close());
    return queries;
  };
  const web = open(guest('web'));
  const edge = open(showing(await authority.issue({ role: 'agent', name: 'edge', hosts: ['edge-1'] })));
  const request = { hostId: 'web-1', stoppedMs: Date.now() };
  const refusal = { reason: 'host_not_permitted' };
  await expect(edge.retireSelf(request)).rejects.toMatchObject(refusal);
  await expect(web.retireSelf({ ...request, hostId: 'db-1' })).rejects.toMatchObject(refusal);
  await web.retireSelf(request);
  expect(await open(guest('read')).getHost({ hostId: 'web-1' })).toMatchObject({ retiredBy: 'web' });
});

test('a certificate with a host limit reports and reads only its own hosts', async () => {
  const limited = showing(await authority.issue({ role: 'agent', name: 'edge', hosts: ['edge-*'] }));
  const address = appOf('broker').grpc.replace('127.0.0.1', 'localhost');
  const client = new IngestServiceClient(address, limited);
  const queries = new BrokerQueries({ brokers: [address], credentials: limited });
  onTestFinished(() => client.close());
  onTestFinished(() => queries.close());
  for (const method of Object.keys(CALLERS.broker)) {
    const isForSenders = /\b(Ingest|Routing|Metrics)Service\/|\/(ReportTargets|RetireSelf)$/.test(method);
    const wanted = isForSenders ? 'let in' : 'PERMISSION_DENIED';
    expect([method, await call(client, pathOf(method))]).toEqual([method, wanted]);
  }
  const targets = new TargetServiceClient(address, limited);
  onTestFinished(() => targets.close());
  const reportTargets = (hostId: string): Promise<status> =>
    new Promise((resolve) => {
      const request = { hostId, instance: 0, data: Buffer.from('targets') };
      targets.reportTargets(request, (error) => resolve(error?.code ?? status.OK));
    });
  expect(await reportTargets('edge-1')).toBe(status.OK);
  expect(await reportTargets('web-1')).toBe(status.PERMISSION_DENIED);
  const timestamp = Date.now() / 1_000;
  const reports = ['edge-1', 'db-9'].map((hostId) => reportOf({ hostId, timestamp, metrics: { load1: 1 } }));
  const batch = { sequence: 1, ...toWire(reports) } as Batch;
  const pushed = client.push().on('error', () => undefined);
  const [ack] = (await once(pushed.end(batch), 'data')) as [BatchAck];
  const uploaded = await new Promise<UploadReply>((resolve, reject) => {
    client.upload((error, reply) => (error === null ? resolve(reply) : reject(error))).end(batch);
  });
  const refused = [{ index: 1, reason: 'host_not_permitted' }];
  expect([ack, ...uploaded.acks]).toMatchObject([
    { accepted: 1, faults: refused },
    { duplicates: 1, faults: refused },
  ]);
  const page = { metrics: [], after: '', limit: 10 };
  const when = { $case: 'at', value: timestamp } as const;
  for (const read of [
    (hostId: string) => queries.getLatest({ ...page, hostIds: ['edge-1', hostId] }),
    (hostId: string) => queries.getMetrics({ ...page, hostId, when }),
  ]) {
    expect((await read('edge-1')).reports[0]).toMatchObject({ hostId: 'edge-1' });
    await expect(read('web-1')).rejects.toMatchObject({ reason: 'host_not_permitted' });
  }
});

test("an agent's metrics require a token with that right, and only its probes are open", async () => {
  const ask = async (path: string, who: string): Promise<number> => {
    const headers = new Headers();
    if (who !== 'nothing') headers.set('authorization', `Bearer ${tokenOfName(who)}`);
    const answer = await fetch(`${agent.http}${path}`, { headers });
    await answer.arrayBuffer();
    return answer.status;
  };
  const wanted = {
    nothing: 401,
    garbage: 401,
    expired: 401,
    metrics: 200,
    report: 403,
    read: 403,
    configure: 403,
    operate: 403,
    web: 403,
  };
  for (const [who, metrics] of Object.entries(wanted)) {
    const paths = ['/metrics', '/livez', '/readyz', '/api/v1/status'];
    const answers = await Promise.all(paths.map((path) => ask(path, who)));
    const others = [200, expect.toBeOneOf([200, 503]), expect.toBeOneOf([401, 403, 404])] as unknown[];
    expect([who, ...answers]).toEqual([who, metrics, ...others]);
  }
});

test('connections without credentials do not use up the connection limit', async () => {
  const [host, port] = appOf('broker').grpc.split(':');
  const ca = readFileSync(authorityFile, 'utf8');
  const sockets = Array.from({ length: 300 }, () =>
    connect({ host, port: Number(port), ca, ALPNProtocols: ['h2'] })
      .on('error', () => undefined)
      .resume(),
  );
  // A connection counts as pending only after its handshake, which is slow on a loaded machine.
  await Promise.all(
    sockets.map(
      (socket) => new Promise((resolve) => socket.once('secureConnect', resolve).once('close', resolve)),
    ),
  );
  const open = (): number => sockets.filter(({ destroyed }) => !destroyed).length;
  await expect.poll(open, { timeout: 10_000 }).toBeLessThanOrEqual(256);
  await expect.poll(open, { timeout: 30_000 }).toBe(0);
});
