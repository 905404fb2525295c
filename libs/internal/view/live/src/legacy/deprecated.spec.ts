import { expect, test } from 'vitest';
import { compileFilter, compileGlob, LiveChannel } from '../index.ts';

test('compileGlob matches host ids', () => {
  expect(['web-1', 'db-1'].filter(compileGlob('web-*'))).toEqual(['web-1']);
});

test('judge matches the queued reports of a channel', () => {
  const channel = new LiveChannel(compileFilter({ hosts: { globs: ['web-*'] } }));
  const schema = { hash: 'a', keys: ['load1'] };
  const latest = [{ hostId: 'web-1', timestamp: 1, intervalMs: 1_000, labels: {}, schema, values: [1] }];
  expect(channel.prepare(latest)).toBe(false);
  Array.from(channel.judge());
  expect(channel.snapshot(latest).reports).toHaveLength(1);
});
