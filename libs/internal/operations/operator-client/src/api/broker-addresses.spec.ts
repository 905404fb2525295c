/** Simulates a command with two servers, `a` and `b`, on a fake clock. */
import { setImmediate as nextTick } from 'node:timers/promises';
import { sleep } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test, vi } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import * as addresses from './broker-addresses.ts';
import type { HttpResponse } from './http-request.ts';

const PROBE_MS = 3_000;
const STEP_MS = 250;

function json(status: number, body: object): HttpResponse {
  const text = JSON.stringify(body);
  return { status, text, bytes: Buffer.from(text) };
}

/** A server responds at once and is ready, unless a field says otherwise. */
interface Server {
  readonly readiness?: HttpResponse | 'silent';
  readonly response?: HttpResponse | Error;
  readonly latencyMs?: number;
}

interface Scenario {
  /** The behaviour of `a` after the command's first request. */
  readonly a: Server;
  readonly b?: Server;
  readonly isWrite?: boolean;
  readonly pauseMs?: number;
  readonly withinMs?: number;
  /** The servers that get the second request, and its status. */
  readonly expected: string;
}

const OK = json(200, {});
const ISOLATED = json(503, { checks: { partitions: { state: 'failed' } } });
const SILENT: Server = { readiness: 'silent', latencyMs: 600_000 };
const WARNED = json(200, { warnings: ['partial response'] });
const unavailable = (reason: string): Server => ({ response: json(503, { reason }) });
const partial = (cause: string): Server => ({ response: json(200, { partial: true, gaps: [{ cause }] }) });
const failing = (syscall: string): Server => ({ response: new Error('failed', { cause: { syscall } }) });

const SCENARIOS = {
  'a read leaves a silent server': { a: SILENT, expected: 'a b 200' },
  'a waiting read leaves an isolated server': { a: { ...SILENT, readiness: ISOLATED }, expected: 'a b 200' },
  'a slow read stays': { a: { latencyMs: 30_000 }, withinMs: 31_000, expected: 'a 200' },
  'a read waits if all servers are silent': {
    a: { ...SILENT, latencyMs: 30_000 },
    b: SILENT,
    withinMs: 31_000,
    expected: 'a 200',
  },
  'a long command leaves a stale view': { a: { readiness: ISOLATED }, pauseMs: 2_000, expected: 'b 200' },
  'a read leaves an unavailable server': { a: unavailable('peer_silent'), expected: 'a b 200' },
  'a read leaves unreachable partitions': { a: partial('unreachable'), expected: 'a b 200' },
  'a read stays with expired data': { a: partial('expired'), expected: 'a 200' },
  'a warning of an isolated server moves a read': {
    a: { response: WARNED, readiness: ISOLATED },
    expected: 'a b 200',
  },
  'a warning of a ready server is the result': { a: { response: WARNED }, expected: 'a 200' },
  'a partial result counts if none is better': {
    a: partial('behind'),
    b: unavailable('no_leader'),
    expected: 'a b 200',
  },
  'backpressure moves nothing': {
    a: { ...unavailable('log_full'), readiness: json(503, { checks: { store: { state: 'failed' } } }) },
    expected: 'a 503',
  },
  'a quota moves nothing': { a: { response: json(429, {}) }, expected: 'a 429' },
  'a refused write moves': { a: unavailable('no_leader'), isWrite: true, expected: 'a b 200' },
  'an unsent write moves': { a: failing('connect'), isWrite: true, expected: 'a b 200' },
  'a forwarded write is not repeated': { a: unavailable('peer_silent'), isWrite: true, expected: 'a 503' },
  'an interrupted write is not repeated': { a: failing('read'), isWrite: true, expected: 'a error' },
  'an unknown outcome is not reported as a refusal': {
    a: unavailable('no_leader'),
    b: failing('read'),
    isWrite: true,
    expected: 'a b error',
  },
  'a write to a silent server fails': { a: SILENT, isWrite: true, withinMs: 17_000, expected: 'a error' },
} satisfies Record<string, Scenario>;

async function simulate({ BrokerAddresses }: typeof addresses, scenario: Scenario): Promise<string> {
  const { isWrite = false, pauseMs = 0, withinMs = 5_000 } = scenario;
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => stderr.mockRestore());
  const clock = new FakeClock();
  let servers: Record<string, Server | undefined> = {};
  const readReadiness = async (url: string): Promise<HttpResponse> => {
    const { readiness = OK } = servers[url] ?? {};
    if (readiness !== 'silent') return readiness;
    await sleep(clock, PROBE_MS);
    throw new Error('timed out');
  };
  const client = new BrokerAddresses(['a', 'b'], readReadiness, clock);
  await client.request(true, () => Promise.resolve(OK));
  servers = { a: scenario.a, b: scenario.b };
  await clock.advance(pauseMs);

  const events: (string | number)[] = [];
  const send = async (url: string): Promise<HttpResponse> => {
    const { response = OK, latencyMs = 0 } = servers[url] ?? {};
    events.push(url);
    await sleep(clock, latencyMs);
    if (response instanceof Error) throw response;
    return response;
  };
  client.request(!isWrite, send).then(
    ({ status }) => events.push(status),
    () => events.push('error'),
  );
  for (let elapsedMs = 0; elapsedMs < withinMs; elapsedMs += STEP_MS) {
    await nextTick();
    await clock.advance(STEP_MS);
  }
  return events.join(' ');
}

test.each(Object.entries<Scenario>(SCENARIOS))('%s', async (_, scenario) => {
  expect(await simulate(addresses, scenario)).toBe(scenario.expected);
});

test.each([
  ['a read leaves a silent server', 'broker-addresses', 'if (better !== undefined) break;', '', 'a'],
  ['a long command leaves a stale view', 'broker-addresses', '+ SELECTION_MS', '+ Infinity', 'a 200'],
  ['a read leaves unreachable partitions', 'server-condition', "'unreachable',", '', 'a 200'],
  ['backpressure moves nothing', 'server-condition', "'cluster',", "'store',", 'a b 200'],
  ['an interrupted write is not repeated', 'broker-addresses', "verdict === 'refused'", 'true', 'a b 200'],
  ['a write to a silent server fails', 'broker-addresses', 'missed + 1', 'missed', 'a'],
] as const)('"%s" finds a planted bug', async (name, file, from, to, violation) => {
  const planted = await importWithBug(
    new URL('..', import.meta.url),
    [`api/${file}.ts`, from, to],
    'api/broker-addresses.ts',
  );
  expect(await simulate(planted as typeof addresses, SCENARIOS[name])).toBe(violation);
});
