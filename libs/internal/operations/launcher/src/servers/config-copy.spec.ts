import { expect, test } from 'vitest';
import { Endpoints } from '../endpoints.ts';
import { parseStartOptions, type StartOptions } from '../start-options.ts';
import { planSystem } from '../processes/system-plan.ts';
import { describeSystem } from '../summary/system-summary.ts';

const CLUSTER = 'redis-cluster://a:1,b:2';
const SERVER = 'redis://user:secret@c:3';

test.each([
  { flags: [], copy: undefined, line: '.ringwatch\n    alerts' },
  { flags: ['--redis', SERVER], copy: SERVER, line: ', fast copy in Redis\n' },
  { flags: ['--redis', CLUSTER], copy: undefined, line: ', no copy in Redis; add --config-redis-url' },
  {
    flags: ['--redis', CLUSTER, '--config-redis-url', CLUSTER],
    copy: CLUSTER,
    line: ', fast copy in Redis\n',
  },
  { flags: ['--redis', CLUSTER], variable: SERVER, copy: SERVER, line: ' in Redis at redis://c:3\n' },
  { flags: ['--config-redis-url', CLUSTER], variable: SERVER, copy: CLUSTER, line: ' at cluster a:1, b:2\n' },
])('the processes and the summary agree on the copy: $flags $variable', ({ flags, variable, copy, line }) => {
  const env = { RINGWATCH_CONFIG_REDIS_URL: variable };
  const options = parseStartOptions(['--brokers=1', ...flags], env, '/nonexistent') as StartOptions;
  const [sync, broker, gateway] = planSystem(options, new Endpoints({}), { env, memoryBytes: 0 });
  expect(sync?.variables['RINGWATCH_REDIS_URL']).toBe(copy);
  expect(broker?.variables['RINGWATCH_CONFIG_REDIS_URL']).toBe(copy);
  expect(gateway?.variables['RINGWATCH_CONFIG_REDIS_URL']).toBe(copy);
  expect(describeSystem(options, new Endpoints({}), () => 1, { quic: 'off', hasReceivers: false })).toContain(
    line,
  );
});

test('an invalid URL is refused by the name of its flag or variable', () => {
  expect(() => parseStartOptions(['--config-redis-url=a:1'], {}, '/nonexistent')).toThrow(
    '--config-redis-url: expected redis://',
  );
  expect(() => parseStartOptions([], { RINGWATCH_CONFIG_REDIS_URL: 'a:1' }, '/nonexistent')).toThrow(
    'RINGWATCH_CONFIG_REDIS_URL: expected redis://',
  );
});
