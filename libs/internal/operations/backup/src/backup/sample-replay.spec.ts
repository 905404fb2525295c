import type { SampleLine } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { SampleReplay } from './sample-replay.ts';

const HOUR_MS = 3_600_000;
const lineOf = (host: string, hours: readonly number[]): SampleLine => ({
  version: 1,
  series: `up{host="${host}"}`,
  timestampsMs: hours.map((hour) => hour * HOUR_MS),
  values: hours,
});

test('expired samples are dropped, and counted if the original system would keep them', async () => {
  const replay = new SampleReplay({
    nowMs: () => 100 * HOUR_MS,
    keptMs: (hostId) => (hostId === 'long' ? Infinity : 10 * HOUR_MS),
    originalKeptMs: () => 50 * HOUR_MS,
  });
  async function* stored(): AsyncGenerator<SampleLine[]> {
    yield [lineOf('short', [1, 2]), lineOf('short', [3, 60, 95]), lineOf('long', [1])];
  }
  const sent: SampleLine[] = [];
  for await (const page of replay.pages(stored())) sent.push(...page);
  expect(sent).toEqual([lineOf('short', [95]), lineOf('long', [1])]);
  expect(replay).toMatchObject({ expired: 4, cutShort: 1 });
});
