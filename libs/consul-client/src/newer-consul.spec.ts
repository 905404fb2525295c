/**
 * Replays the responses of Consul versions after 1.8 in front of the embedded Consul. The responses were
 * written from the named files of github.com/hashicorp/consul, and not recorded from a running server.
 * link/consul-responses.spec.ts covers the response headers that `agent/http.go` sets.
 */
import 'reflect-metadata';
import { once } from 'node:events';
import { createServer, request as send } from 'node:http';
import type { AddressInfo } from 'node:net';
import { NestFactory } from '@nestjs/core';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Consul, EmbeddedConsul, serveConsul, type ConsulOptions } from './index.ts';
import { ConsulModule } from './nest/index.ts';

type Response = readonly [status: number, body: string];

/** `agent/consul/rate/handler.go`, ErrRetryElsewhere. */
const RETRY_ELSEWHERE: Response = [429, 'rate limit exceeded, try again later or against a different server'];
/** `agent/consul/rate/handler.go`, ErrRetryLater. */
const RETRY_LATER: Response = [
  503,
  'rate limit exceeded for operation that can only be performed by the leader, try again later',
];
/** The limit `http_max_conns_per_client`: pull request 8221, and pull request 6 of hashicorp/go-connlimit. */
const CONNECTIONS: Response = [
  429,
  'Your IP is issuing too many concurrent connections, please rate limit your calls\n',
];
/** `acl/errors.go`, ErrNotFound. `agent/http.go` sends both ACL errors with status 403. */
const UNKNOWN_TOKEN: Response = [403, 'ACL not found'];
/** `acl/errors.go`, PermissionDeniedError. */
const LACKS_PERMISSION: Response = [
  403,
  `Permission denied: token with AccessorID '00000000-0000-0000-0000-000000000002' lacks permission ` +
    `'service:write' on "web"`,
];
/** `agent/acl.go`, vetServiceUpdateWithAuthorizer. */
const UNKNOWN_SERVICE: Response = [
  404,
  'Unknown service ID "web". Ensure that the service ID is passed, not the service name.',
];
/** `agent/acl.go`, vetCheckUpdateWithAuthorizer. */
const UNKNOWN_CHECK: Response = [
  404,
  'Unknown check ID "service:web:1". Ensure that the check ID is passed, not the check name.',
];

const LIMITS = Object.entries({ RETRY_ELSEWHERE, RETRY_LATER, CONNECTIONS });
const SOON = { timeout: 20_000 };
const WEB = { name: 'web', id: 'web', checks: [{ kind: 'ttl', ttlMs: 300 }] } as const;
vi.setConfig({ testTimeout: 60_000 });

/** Starts an agent. A request for which `replay` returns nothing goes to the embedded Consul. */
async function startAgent(replay: (url: string) => Response | false = () => false) {
  const embedded = await EmbeddedConsul.open();
  const served = await serveConsul(embedded);
  const urls: string[] = [];
  const front = createServer((request, response) => {
    const { method, headers, url = '' } = request;
    urls.push(url);
    const replayed = replay(url);
    if (replayed)
      return void response.writeHead(replayed[0], { 'content-type': 'text/plain' }).end(replayed[1]);
    const onward = send(`${served.url}${url}`, { method, headers }, (answer) => {
      answer.on('error', () => response.destroy());
      answer.pipe(response.writeHead(answer.statusCode ?? 500, answer.headers));
    });
    request.pipe(onward.on('error', () => response.destroy()));
  }).listen(0, '127.0.0.1');
  await once(front, 'listening');
  onTestFinished(async () => {
    front.closeAllConnections();
    front.close();
    await served.close();
    await embedded.close();
  });
  return {
    url: `http://127.0.0.1:${(front.address() as AddressInfo).port}`,
    count: (part: string): number => urls.filter((url) => url.includes(part)).length,
    services: async (): Promise<string[]> =>
      Object.keys((await (await fetch(`${served.url}/v1/agent/services`)).json()) as object),
  };
}

function clientOf(url: string, options: Partial<ConsulOptions> = {}): Consul {
  const consul = new Consul({ url, timeoutMs: 15_000, ...options });
  onTestFinished(() => consul.close());
  return consul;
}

test.each(LIMITS)('a write that %s refused is sent again', async (_title, limit) => {
  let requests = 0;
  const { kv } = clientOf((await startAgent(() => ++requests <= 2 && limit)).url);
  expect(await kv.put('a', '1', { cas: 0 })).toBe(true);
});

test.each(LIMITS)(
  'a lock is acquired although %s outlasts the timeout of each step',
  async (_title, limit) => {
    const steps = ['/session/create', '/kv/', '/txn'];
    const agent = await startAgent((url) => steps[0] !== undefined && url.includes(steps[0]) && limit);
    // A step is limited until one of its requests has failed for good.
    const onResult = (isReachable: boolean): void => {
      if (!isReachable) steps.shift();
    };
    const lock = await clientOf(agent.url, { timeoutMs: 500, onResult }).locks.acquire('job');
    expect([steps, lock.lost.aborted]).toEqual([[], false]);
  },
);

test('the session of a released lock is destroyed after a rate limit ends', async () => {
  let isLimited = true;
  const agent = await startAgent((url) => isLimited && url.includes('/destroy/') && RETRY_ELSEWHERE);
  await (await clientOf(agent.url, { timeoutMs: 500 }).locks.acquire('job')).release();
  isLimited = false;
  const sessions = async (): Promise<unknown> => (await fetch(`${agent.url}/v1/session/list`)).json();
  await expect.poll(sessions, SOON).toEqual([]);
});

test('discovery skips a data center that limits the rate', async () => {
  const agent = await startAgent((url) => url.includes('dc=busy') && RETRY_ELSEWHERE);
  const { services, agent: own } = clientOf(agent.url);
  await services.register({ name: 'web', id: 'web' });
  const dataCenters = ['busy', (await own.info()).dataCenter];
  const impatient = clientOf(agent.url, { timeoutMs: 500 });
  const found = () => impatient.discovery.find('web', { dataCenters }).catch(() => undefined);
  await expect.poll(found, SOON).toMatchObject({ instances: [{ id: 'web' }] });
});

test.each([UNKNOWN_TOKEN, LACKS_PERMISSION])(
  'a Nest application registers after %i %s',
  async (...denial) => {
    let isDenying = true;
    const agent = await startAgent(() => isDenying && denial);
    const checks = new Map<string, string>();
    const readiness = {
      set: (name: string, _state: string, detail: string) => void checks.set(name, detail),
      clear: (name: string) => void checks.delete(name),
    };
    const module = ConsulModule.register({ url: agent.url, service: WEB, readiness });
    const app = await NestFactory.createApplicationContext(module, { logger: false });
    onTestFinished(() => app.close());
    await expect.poll(() => checks.get('registration') ?? '', SOON).toContain(denial[1]);
    isDenying = false;
    await expect.poll(() => checks.size, SOON).toBe(0);
    expect(await agent.services()).toEqual(['web']);
  },
);

test('a deregistration that gets 404 is not repeated', async () => {
  // The failure leaves it open whether the first agent has the service.
  const first = await startAgent((url) => (url.includes('/deregister/') ? UNKNOWN_SERVICE : [500, 'EOF']));
  const second = await startAgent();
  await clientOf(`${first.url},${second.url}`).services.register(WEB);
  await expect.poll(() => first.count('/deregister/'), SOON).toBeGreaterThan(0);
  const reports = second.count('/check/update/');
  await expect.poll(() => second.count('/check/update/'), SOON).toBeGreaterThan(reports + 20);
  // A health update may start another deregistration while the first is in flight.
  expect(first.count('/deregister/')).toBeLessThan(10);
});

test('a service is registered again when its health update gets 404', async () => {
  let updates = 0;
  const agent = await startAgent((url) => url.includes('/check/update/') && ++updates === 2 && UNKNOWN_CHECK);
  await clientOf(agent.url).services.register(WEB);
  await expect.poll(() => agent.count('/service/register'), SOON).toBeGreaterThan(1);
});

test('a service stays registered at an agent whose first response was a failure', async () => {
  let requests = 0;
  const agent = await startAgent(() => ++requests === 1 && [500, 'EOF']);
  await clientOf(agent.url).services.register(WEB);
  await expect.poll(() => agent.count('/check/update/'), SOON).toBeGreaterThan(3);
  expect(agent.count('/deregister/')).toBe(0);
});
