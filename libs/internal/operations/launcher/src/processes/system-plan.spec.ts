import { expect, test } from 'vitest';
import { Endpoints } from '../endpoints.ts';
import { parseStartOptions, type StartOptions } from '../start-options.ts';
import { hasReceivers, planSystem } from './system-plan.ts';
import { describeSystem } from '../summary/system-summary.ts';

test('the summary has an export line with every broker and the gateway', () => {
  const options = parseStartOptions([], {}, '/nonexistent') as StartOptions;
  const ports = { broker: 1, 'broker-2': 2, 'broker-3': 3, gateway: 4 };
  const brokers = 'http://127.0.0.1:1,http://127.0.0.1:2,http://127.0.0.1:3';
  expect(
    describeSystem(options, new Endpoints(ports), () => 1, { quic: 'off', hasReceivers: false }),
  ).toContain(`export RINGWATCH_BROKER=${brokers} RINGWATCH_GATEWAY=http://127.0.0.1:4\n`);
});

test.each([
  { flags: [], env: { RINGWATCH_WEBHOOK_URL: '' }, line: 'sent to nobody' },
  { flags: ['--receivers', 'receivers.yml'], env: {}, line: 'sent to the given receivers' },
  { flags: [], env: { RINGWATCH_WEBHOOK_URL: 'http://localhost:1' }, line: 'sent to the given receivers' },
])('the summary says whether alerts notify anybody: $flags $env', async ({ flags, env, line }) => {
  const options = parseStartOptions(flags, env, '/nonexistent') as StartOptions;
  const state = {
    quic: 'off',
    hasReceivers: await hasReceivers(planSystem(options, new Endpoints({}), { env, memoryBytes: 0 }), env),
  };
  expect(describeSystem(options, new Endpoints({}), () => 1, state)).toContain(line);
});
