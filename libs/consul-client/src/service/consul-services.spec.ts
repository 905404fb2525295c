/** Registration and deregistration under failures, with embedded Consuls as agents. */
import { createServer, request as send, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { afterEach, expect, test } from 'vitest';
import { Consul, EmbeddedConsul, serveConsul, type CheckDefinition, type Health } from '../index.ts';

const closers: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).toReversed()) await close();
});

interface Agent {
  readonly url: string;
  /** Lists the IDs of the agent's services. */
  readonly services: () => Promise<readonly string[]>;
}

/**
 * @param onAnswer intercepts each response; returning false drops it.
 * @param onRequest delays each request until it resolves.
 */
async function agent(
  onAnswer: (path: string) => Promise<boolean> | boolean = () => true,
  onRequest: (path: string) => Promise<unknown> | undefined = () => undefined,
): Promise<Agent> {
  const embedded = await EmbeddedConsul.open();
  const served = await serveConsul(embedded);
  const way = createServer((request, response) => {
    const { method, headers, url = '' } = request;
    const pass = async (answer: IncomingMessage): Promise<void> => {
      if (!(await onAnswer(url))) return void response.destroy();
      response.writeHead(answer.statusCode ?? 500, answer.headers);
      answer.pipe(response);
    };
    const onward = send(`${served.url}${url}`, { method, headers }, (answer) => void pass(answer));
    void Promise.resolve(onRequest(url)).then(() => request.pipe(onward));
  });
  await new Promise<void>((resolve) => way.listen(0, '127.0.0.1', resolve));
  closers.push(async () => {
    way.closeAllConnections();
    way.close();
    await served.close();
    await embedded.close();
  });
  const services = async (): Promise<readonly string[]> =>
    Object.keys((await (await fetch(`${served.url}/v1/agent/services`)).json()) as object);
  return { url: `http://127.0.0.1:${(way.address() as AddressInfo).port}`, services };
}

function clientOf(...agents: readonly Agent[]): Consul {
  const consul = new Consul({ url: agents.map(({ url }) => url).join(','), timeoutMs: 500 });
  closers.push(() => consul.close());
  return consul;
}

const often = (health?: Extract<CheckDefinition, { kind: 'ttl' }>['health']): readonly CheckDefinition[] => [
  { kind: 'ttl', ttlMs: 300, ...(health && { health }) },
];

test('a deregistration that overtakes the registration leaves nothing behind', async () => {
  const only = await agent(async (path) => delay(path.includes('register') ? 200 : 0, true));
  const consul = clientOf(only);
  const registering = consul.services.register({ name: 'web', id: 'web' }).catch(() => undefined);
  await delay(50);
  await consul.close();
  await registering;
  expect(await only.services()).toEqual([]);
});

test('a service is also deregistered from an agent whose response was lost', async () => {
  const first = await agent((path) => !path.includes('/register'));
  const second = await agent();
  const consul = clientOf(first, second);
  const web = await consul.services.register({ name: 'web', id: 'web' });
  expect([web.agentUrl, await first.services()]).toEqual([second.url, ['web']]);
  await consul.close();
  expect([await first.services(), await second.services()]).toEqual([[], []]);
});

test('a health callback that hangs counts as critical and does not block deregistration', async () => {
  const only = await agent();
  const consul = clientOf(only);
  await consul.services.register({
    name: 'web',
    id: 'web',
    checks: often(() => new Promise(() => undefined)),
  });
  const { instances } = await consul.discovery.find('web', { health: 'any' });
  expect(instances).toMatchObject([{ status: 'critical' }]);
  await consul.close();
  expect(await only.services()).toEqual([]);
});

test('a listener that throws does not affect the registration', async () => {
  let isDown = false;
  const only = await agent(() => !isDown);
  const consul = clientOf(only);
  let told = 0;
  const onFault = (): never => {
    told++;
    throw new Error('the logger failed');
  };
  await consul.services.register({ name: 'web', id: 'web', checks: often() }, { onFault });
  const states = consul.watches.key('a', { onFault });
  await states.next();
  isDown = true;
  await expect.poll(() => told).toBeGreaterThan(2);
  isDown = false;
  await consul.kv.put('a', '1');
  expect((await states.next()).value.value.value.toString()).toBe('1');
  await consul.close();
  expect(await only.services()).toEqual([]);
});

test('a service group closes with the client, and rejects a query that is permanently invalid', async () => {
  const consul = clientOf(await agent());
  await expect(consul.discovery.follow('web', { filter: 'x' })).rejects.toMatchObject({
    code: 'unimplemented',
  });
  await expect(consul.discovery.follow('web', { dataCenters: [] })).rejects.toMatchObject({
    code: 'invalid_argument',
  });
  await consul.close();
  await expect(consul.discovery.follow('web')).rejects.toMatchObject({ reason: 'consul_closed' });
});

test('a reader may call next concurrently, and return while it waits', async () => {
  const consul = clientOf(await agent());
  const states = consul.watches.key('a');
  await states.next();
  const waiting = [states.next(), states.next()];
  await consul.kv.put('a', '1');
  expect((await waiting[0])?.done).toBe(false);
  await states.return?.();
  expect(await waiting[1]).toMatchObject({ done: true });
});

test('maintenance that ends during re-registration stays ended', async () => {
  const only = await agent(async (path) => delay(path.includes('enable=false') ? 300 : 0, true));
  const consul = clientOf(only);
  const web = await consul.services.register({ name: 'web', id: 'web', checks: often() });
  await web.setMaintenance('new disk');
  const ending = web.setMaintenance();
  await delay(50);
  await fetch(`${only.url}/v1/agent/service/deregister/web`, { method: 'PUT' });
  await ending;
  const healthy = async () => (await consul.discovery.find('web')).instances.map(({ id }) => id);
  await expect.poll(healthy, { timeout: 3_000 }).toEqual(['web']);
});

test('the last of two maintenance calls wins, however slow the first is', async () => {
  const only = await agent(undefined, (path) => (path.includes('enable=true') ? delay(200) : undefined));
  const consul = clientOf(only);
  const web = await consul.services.register({ name: 'web', id: 'web' });
  await Promise.all([web.setMaintenance('new disk'), web.setMaintenance()]);
  expect((await consul.discovery.find('web')).instances).toHaveLength(1);
});

test('a slow health callback does not let other checks expire', async () => {
  const consul = clientOf(await agent());
  const health = (): Promise<Health> => delay(600, { status: 'passing' });
  await consul.services.register({
    name: 'web',
    id: 'web',
    checks: [{ kind: 'ttl', ttlMs: 3_000, health }, ...often()],
  });
  const seen = new Set<string | undefined>();
  for (const untilMs = performance.now() + 1_500; performance.now() < untilMs; await delay(20))
    seen.add((await consul.discovery.find('web', { health: 'any' })).instances[0]?.status);
  expect([...seen]).toEqual(['passing']);
});

test('a service with a long report interval stays with its agent', async () => {
  const first = await agent();
  const asked: string[] = [];
  const second = await agent((path) => asked.push(path) > 0);
  const checks = [{ kind: 'ttl', ttlMs: 900 }] as const;
  await clientOf(first, second).services.register({ name: 'web', checks }, { moveAfterMs: 100 });
  await delay(700);
  expect(asked).toEqual([]);
});
