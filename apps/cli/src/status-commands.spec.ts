import { expect, onTestFinished, test, vi } from 'vitest';
import { clusterAt, ringwatch, serve } from './command-line.suite.ts';

/** Returns a function that runs a command against three brokers, of which two are silent for `silentMs`. */
async function setUp(fields: object, silentMs: number) {
  const broker = await serve(({ pathname }, { headers: { host = '' } }) => {
    if (pathname === '/api/v1/load') return { status: 404 };
    if (pathname !== '/api/v1/cluster') return { settings: { historyRetentionMs: 86_400_000 } };
    const cluster = clusterAt([host, host, host]);
    for (const member of cluster.members.slice(1)) member.silentMs = silentMs;
    return { ...cluster, ...fields };
  });
  return async (...words: string[]) => (await ringwatch('--broker', broker.address, ...words)).stdout;
}

test.each(['health', 'status', 'members'])('%s says that a new cluster is forming', async (command) => {
  const run = await setUp({ isForming: true }, 5_000);
  const output = await run(command);
  expect(output).toMatch(/the cluster is forming: it waits for bbbbbbbb \(.*\), cccccccc /);
  expect(output).not.toMatch(/quorum|recover/);
});

test.each([
  [{ isForming: true }, 5_000, false, 'the cluster is forming'],
  [{ isForming: true, voters: [] }, 0, false, 'the cluster is forming: its brokers are starting'],
  [{ isForming: true }, 0, true, 'all is well'],
  [{}, 5_000, false, 'run ringwatch recover'],
])('with %j and a silence of %i ms, health is %s', async (fields, silentMs, healthy, text) => {
  const run = await setUp(fields, silentMs);
  expect(await run('health')).toContain(text);
  expect(JSON.parse(await run('health', '--json'))).toMatchObject({ healthy });
});

/** Runs `health` against the first of three brokers. `viewOf` adds fields to a broker's view of a member. */
async function checkHealth(viewOf: (pair: string) => object | undefined) {
  const addresses: string[] = [];
  for (const self of [0, 1, 2]) {
    const broker = await serve(({ pathname }) => {
      if (pathname !== '/api/v1/cluster') return { settings: { historyRetentionMs: 86_400_000 } };
      const cluster = clusterAt(addresses);
      const members = cluster.members.map((member, at) => ({ ...member, ...viewOf(`${self}${at}`) }));
      return { ...cluster, members };
    });
    addresses.push(broker.address);
  }
  const { stdout } = await ringwatch('--broker', addresses[0]!, 'health');
  return stdout
    .replaceAll(/ \(.*?\)|;.*/g, '')
    .trim()
    .split('\n');
}

test('health names a broken link between two other brokers', async () => {
  const lines = await checkHealth((pair) => (pair === '21' ? { isLinkBroken: true } : undefined));
  expect(lines).toEqual(['the link between bbbbbbbb and cccccccc is broken']);
});

test.each([
  ['disk', 0, 'its disk stalls'],
  ['main-thread', 9_000, 'its main thread stalls'],
])('health names a broker with a slow %s once, and no broken link', async (slowResource, silentMs, cause) => {
  const lines = await checkHealth((pair) => (/^[01]2$/.test(pair) ? { slowResource, silentMs } : undefined));
  expect(lines).toEqual([`cccccccc is far slower than its peers: ${cause}`]);
});

test('health on an isolated broker blames that broker, and suggests no recovery', async () => {
  const lines = await checkHealth((pair) => (/^(0[12]|[12]0)$/.test(pair) ? { silentMs: 9_000 } : undefined));
  expect(lines).toEqual([
    'the link between aaaaaaaa and bbbbbbbb is broken',
    'the link between aaaaaaaa and cccccccc is broken',
    'aaaaaaaa has been silent for 9 s',
  ]);
});

test('status names the most used limit of any broker, and skips a broker that lists none', async () => {
  const addresses: string[] = [];
  const capacities = [undefined, [{ limit: 'cpu', used: 0.2 }], [{ limit: 'log', used: 1.25 }]];
  for (const capacity of capacities) {
    const broker = await serve(({ pathname }) => {
      if (pathname === '/api/v1/load') return { status: 404 };
      if (pathname === '/api/v1/cluster') return clusterAt(addresses);
      return { settings: { historyRetentionMs: 86_400_000 }, capacity };
    });
    addresses.push(broker.address);
  }
  const status = async (...flags: string[]) =>
    (await ringwatch('--broker', addresses[0]!, 'status', ...flags)).stdout;
  expect(await status()).toContain(
    'first limit: the size of the log (the disk and the memory, or --log-bytes-max) of cccccccc; ' +
      'this load needs 125% of it\n',
  );
  expect(JSON.parse(await status('--json')).firstLimit).toEqual({
    limit: 'log',
    used: 1.25,
    broker: 'cccccccc',
  });
});

/** Runs a command against one broker, whose responses `routes` extend. */
async function runOnBroker(routes: Readonly<Record<string, object>>, ...words: string[]): Promise<string> {
  const broker = await serve(({ pathname }, { headers: { host = '' } }) => {
    if (pathname === '/api/v1/load') return { status: 404 };
    if (pathname === '/api/v1/cluster') return clusterAt([host]);
    return { settings: { historyRetentionMs: 86_400_000 }, ...routes[pathname] };
  });
  return (await ringwatch('--broker', broker.address, ...words)).stdout;
}

test('a clock hold is a warning of status and health', async () => {
  const routes = { '/api/v1/cluster/clock': { timeMs: 9, guardedMs: 0, hold: { remainingMs: 3_600_000 } } };
  const status = await runOnBroker(routes, 'status');
  expect(status).toMatch(/^aaaaaaaa: deletion is held for 1h0m[^]*^warning: deletion is held on aaaaaaaa/m);
  expect(status).not.toContain('all is well');
  expect(JSON.parse(await runOnBroker(routes, 'health', '--json'))).toMatchObject({ healthy: true });
  expect(JSON.parse(await runOnBroker(routes, 'health', '--json', '--strict'))).toMatchObject({
    healthy: false,
  });
});

test('a failed probe of config-sync is a warning only if the user gave its address', async () => {
  const closed = await serve(() => ({}));
  await closed.close();
  const backend = {
    use: 'config-sync',
    kind: 'config-sync',
    address: `http://${closed.address}`,
    isUp: true,
  };
  const routes = { '/api/v1/status': { backends: [backend] } };
  expect(await runOnBroker(routes, 'health')).toBe('all is well\n');
  expect(await runOnBroker(routes, 'health', '--config-sync', closed.address)).toContain(
    `warning: config-sync (${closed.address}) does not respond`,
  );
});

test('health checks the gateway of --gateway, but not that of RINGWATCH_GATEWAY', async () => {
  const closed = await serve(() => ({}));
  await closed.close();
  vi.stubEnv('RINGWATCH_GATEWAY', closed.address);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(await runOnBroker({}, 'health', '--strict')).toBe('all is well\n');
  expect(await runOnBroker({}, 'health', '--gateway', closed.address)).toContain(
    `warning: gateway (${closed.address}) does not respond`,
  );
});

test("a server's text cannot forge a line of health", async () => {
  const routes = { '/readyz': { checks: { log: { state: 'degraded', detail: 'full\nall is well' } } } };
  expect(await runOnBroker(routes, 'health')).toMatch(/^aaaaaaaa \(.*\): full\\nall is well\n$/);
});
