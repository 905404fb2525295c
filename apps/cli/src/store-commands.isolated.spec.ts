import { EXIT } from '@ringwatch/operator-client';
import { afterEach, expect, test, vi } from 'vitest';
import { ringwatch, typeAnswer } from './command-line.suite.ts';

afterEach(() => void vi.unstubAllEnvs());

test('store plan includes the rollups, whose size does not depend on the interval', async () => {
  const plan = async (seconds: string) =>
    JSON.parse((await ringwatch('store', 'plan', '2000', '50', seconds, '--json')).stdout);
  const [often, seldom] = [await plan('10'), await plan('60')];
  expect(often.rawBytes).toBe(6 * seldom.rawBytes);
  expect(often.packedBytes).toBeGreaterThan(seldom.packedBytes);
  expect([often.rollupBytes, seldom.rollupBytes]).toEqual([5.24e9, 5.24e9]);
  expect(often.totalBytes).toBe(often.rawBytes + often.packedBytes + often.rollupBytes);
  const { stdout } = await ringwatch('store', 'plan', '2000', '50', '10');
  expect(stdout).toContain('Redis: about 30.4 GiB in all');
});

test('store plan sizes the machine, and advises no flag', async () => {
  const { stdout } = await ringwatch('store', 'plan', '1000', '200', '1');
  expect(stdout).toContain('about 0.7 cores, 5.0 GiB of memory');
  expect(stdout).not.toMatch(/--\w/);
});

test('store plan tells a terminal how many brokers a load above two cores needs', async () => {
  const warningFor = async (hosts: string, isTTY: boolean) => {
    typeAnswer(() => '', isTTY);
    return (await ringwatch('store', 'plan', hosts, '500', '15', '--imported')).stderr;
  };
  expect(await warningFor('10000', false)).toBe('');
  expect(await warningFor('5000', true)).toBe('');
  expect(await warningFor('10000', true)).toMatch(/cannot use 3.4 cores.*at least 6 brokers/);
});

test('store plan --days changes only the sizes of the history', async () => {
  const plan = (...flags: string[]) => ringwatch('store', 'plan', '500', '200', '1', ...flags);
  const usual = JSON.parse((await plan('--json')).stdout);
  const longer = JSON.parse((await plan('--json', '--days', '30')).stdout);
  expect(longer).toMatchObject({ packedBytes: 2 * usual.packedBytes, rollupBytes: usual.rollupBytes });
  expect(longer.broker.memoryBytes).toBe(usual.broker.memoryBytes);
  expect(longer.broker.diskBytes - usual.broker.diskBytes).toBe(70 * 2 ** 30);
  expect((await plan('--days', '30')).stdout).toContain('133.7 GiB of history');
  for (const days of ['30d', '0', '366'])
    expect((await plan('--days', days)).error?.message).toContain(`--days ${days} is invalid`);
});

test.each(['stats', 'verify', 'repair'])('store %s without a Redis names the remedies', async (name) => {
  vi.stubEnv('RINGWATCH_REDIS_URL', undefined);
  const { error } = await ringwatch('store', name);
  expect(error).toMatchObject({
    exitCode: EXIT.usage,
    message: expect.stringMatching(/--redis URL.*ringwatch_store_bytes/),
  });
});

test.each([
  ['--from embedded --hosts web-*', '--hosts does not apply to --from embedded'],
  ['--from embedded --ignore-checks room', '"room" is not one of capacity'],
  ['--from a --to b --cluster c --dry-run', '--dry-run applies only to --from embedded'],
])('store move refuses %s', async (flags, message) => {
  const { error } = await ringwatch('store', 'move', ...flags.split(' '));
  expect(error).toMatchObject({ exitCode: EXIT.usage, message: expect.stringContaining(message) });
});
