import { LabelFilter, listTestWarnings, ReceiverTester, type Receiver } from '@ringwatch/alerting';
import { Fault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { ClusterTests } from './cluster-tests.ts';
import { GATEWAY_TIMEOUT_MS, GatewayTests } from './gateway-tests.ts';

const CHAT: Receiver = { kind: 'webhook', name: 'chat', post: async () => undefined };
const PAGER: Receiver = { ...CHAT, name: 'pager' };
const BEAT: Receiver = { ...CHAT, kind: 'heartbeat', name: 'beat' };
const { signal } = new AbortController();

function testerOf(
  role: 'broker' | 'gateway',
  receivers: readonly Receiver[],
  problems = new Map(),
): ReceiverTester {
  const notifier = {
    receivers: [...receivers],
    test: async () => receivers.map(({ name }) => ({ name, problem: undefined })),
  };
  return new ReceiverTester({ role, name: () => 'a', evaluateRules: true, notifier, problems });
}

test.each([
  ['broker', 'another order', [BEAT, PAGER, CHAT], 0],
  ['broker', 'another secret', [{ ...CHAT, url: 'http://localhost/rotated' }, PAGER, BEAT], 0],
  ['gateway', 'no heartbeat', [CHAT, PAGER], 0],
  ['broker', 'no heartbeat', [CHAT, PAGER], 1],
  ['gateway', 'other matchers', [CHAT, { ...PAGER, filter: new LabelFilter('a=b') }], 1],
  ['gateway', 'other recipients', [CHAT, { ...PAGER, destination: 'other' }], 1],
] as const)('a %s with %s is compared with the leader', async (role, _difference, receivers, warnings) => {
  const leader = await testerOf('broker', [CHAT, PAGER, BEAT]).test('', signal);
  const other = await testerOf(role, receivers).test('', signal);
  expect(listTestWarnings([leader, other])).toHaveLength(warnings);
});

test('a test of the previous receivers fails with the error of the edited file', async () => {
  const problems = new Map([
    ['receivers file', 'r.yml:3: name needs a value'],
    ['alerting configuration', undefined],
  ]);
  expect((await testerOf('broker', [CHAT], problems).test('', signal)).results).toEqual([
    { name: 'chat', problem: undefined },
    { name: 'receivers file', problem: 'r.yml:3: name needs a value' },
  ]);
});

test('a hanging gateway, a stopped broker and a failure of a peer are warnings', async () => {
  const clock = new FakeClock();
  const gateways = new GatewayTests(clock);
  gateways.watch({ process: 'gateway/hanging', send: () => undefined });
  const cluster = new ClusterTests({
    tester: testerOf('broker', [CHAT]),
    gateways,
    peers: () => ['failing', 'stopped'].map((id) => ({ id, addresses: { grpc: id } })),
    async callPeer(address) {
      if (address === 'stopped') throw new Fault('unavailable', 'connection refused');
      const results = [{ name: 'chat', problem: 'status 403' }];
      return { results, tests: { processes: [{ process: 'broker/failing', results, digests: {} }] } };
    },
  });
  const running = cluster.run({ name: '', scope: 'cluster' }, signal);
  await clock.advance(GATEWAY_TIMEOUT_MS);
  const { results, tests } = await running;
  expect(results).toEqual([{ name: 'chat' }]);
  expect(listTestWarnings(tests?.processes ?? [])).toEqual([
    'broker/failing cannot send to chat: status 403',
    'broker/stopped sent no test message: connection refused',
    'gateway/hanging sent no test message: no response within 21000 ms',
  ]);
});
