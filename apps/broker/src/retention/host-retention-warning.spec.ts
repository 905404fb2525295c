import { expect, test } from 'vitest';
import { describeShortHostRetention, logShortHostRetention } from './host-retention-warning.ts';

const DAY_MS = 86_400_000;

test('a host retention in seconds is described in human units, and the default is not', () => {
  const settings = { retention: [{ hosts: '*', keptMs: 15 * DAY_MS }] };
  expect(describeShortHostRetention(settings, 86_400)).toMatch(/1\.44 minutes.*15 days.*unset/);
  expect(describeShortHostRetention(settings)).toBeUndefined();
});

test('the warning is logged once when a route outgrows the host retention', () => {
  const lines: string[] = [];
  const listeners: (() => void)[] = [];
  const retention = [{ hosts: '*', keptMs: DAY_MS }];
  const settings = { retention, onChange: (listener: () => void) => void listeners.push(listener) };
  logShortHostRetention(settings, DAY_MS, { warn: (_, line) => void lines.push(line) });
  expect(lines).toEqual([]);
  retention.unshift({ hosts: 'db-*', keptMs: 90 * DAY_MS });
  for (const listener of [...listeners, ...listeners]) listener();
  expect(lines).toEqual([expect.stringContaining('90 days')]);
});
