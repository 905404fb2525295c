import { expect, test } from 'vitest';
import { parseStartOptions, type StartOptions } from './start-options.ts';
import { describeSystem } from './system-plan.ts';

test('the summary has an export line with every broker and the gateway', () => {
  const options = parseStartOptions([], {}, '/nonexistent') as StartOptions;
  const ports = { broker: 1, 'broker-2': 2, 'broker-3': 3, gateway: 4 };
  const brokers = 'http://127.0.0.1:1,http://127.0.0.1:2,http://127.0.0.1:3';
  expect(describeSystem(options, ports, () => 1, 'off')).toContain(
    `export RINGWATCH_BROKER=${brokers} RINGWATCH_GATEWAY=http://127.0.0.1:4\n`,
  );
});
