import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  Endpoints,
  parseStartOptions,
  planSystem,
  recordSingle,
  type StartOptions,
} from '@ringwatch/launcher';
import { expect, test } from 'vitest';
import { shareProcess } from './single-plan.ts';

function createFolder(...folders: string[]) {
  const data = mkdtempSync(join(tmpdir(), 'ringwatch-single-'));
  for (const folder of folders) mkdirSync(join(data, folder), { recursive: true });
  return data;
}

function parse(data: string, ...flags: string[]) {
  return parseStartOptions(['--data', data, ...flags], {}, '/') as StartOptions;
}

test('a folder stays single until it is given --brokers', () => {
  expect(parse(createFolder())).toMatchObject({ single: false, brokers: 3 });
  const data = createFolder('broker/raft');
  expect(parse(data)).toMatchObject({ single: false, brokers: 1 });
  recordSingle(data, true);
  expect(parse(data)).toMatchObject({ single: true, brokers: 1 });
  expect(parse(data, '--brokers', '1')).toMatchObject({ single: false, brokers: 1 });
  expect(parse(data, '--brokers', '3')).toMatchObject({ single: false, brokers: 3 });
  recordSingle(data, false);
  expect(parse(data)).toMatchObject({ single: false, brokers: 1 });
});

test('a folder of several brokers is never single, even after an interrupted growth', () => {
  const data = createFolder('broker/raft', 'broker-2');
  recordSingle(data, true);
  expect(parse(data)).toMatchObject({ single: false, brokers: 3 });
  expect(() => parse(data, '--single')).toThrow('has the data of 2 brokers');
  expect(() => parse(createFolder(), '--single', '--brokers', '3')).toThrow('--single runs one broker');
});

test.each([
  { flags: [], env: { RINGWATCH_SCRAPE: '', RINGWATCH_SCRAPE_INTERVAL_MS: '5000' }, apps: ['single'] },
  { flags: ['--scrape', 'http://localhost:9100'], env: {}, apps: ['single', 'agent'] },
  { flags: ['--prometheus-config', 'prometheus.yml'], env: {}, apps: ['single', 'agent'] },
  { flags: [], env: { RINGWATCH_SCRAPE_CONSUL_TAG: 'metrics' }, apps: ['single', 'agent'] },
])('only an agent with targets has its own process: $flags $env', ({ flags, env, apps }) => {
  const plan = planSystem(parse(createFolder(), '--single', ...flags), new Endpoints({}), {
    env,
    memoryBytes: 0,
  });
  expect(shareProcess(plan, env).map(({ app }) => app)).toEqual(apps);
});

test('a password reaches the shared process in a variable, not in an argument', () => {
  const options = parse(createFolder(), '--single', '--redis', 'redis://:hunter2@localhost:6379');
  const [shared] = shareProcess(planSystem(options, new Endpoints({}), { env: {}, memoryBytes: 0 }), {});
  expect(shared?.args).toEqual([]);
  expect(JSON.stringify(shared?.variables)).toContain('hunter2');
});
