import { silentLogger, sleep } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { HostPast } from '@ringwatch/partition';
import { expect, test } from 'vitest';
import { PastReader, type PastReaderOptions } from './past-reader.ts';

const HOSTS = 1_000;
const READ_MS = 100;

/** The store has no earlier reports of any host, and is slow to say so. */
function startReading() {
  const clock = new FakeClock();
  const hosts = Array.from({ length: HOSTS }, (_, i) => {
    const past = new HostPast();
    past.addReport({ timeMs: 1_000, intervalMs: 1_000, labels: undefined, hasUp: false });
    return { hostId: `web-${i}`, firstSeenMs: 1_000, latestSchema: {}, past };
  });
  const asked: string[] = [];
  const range = async (hostId: string) => {
    asked.push(hostId);
    await sleep(clock, READ_MS);
    return { reports: [], missing: [] };
  };
  const get = (hostId: string) => hosts.find((host) => host.hostId === hostId);
  const replica = {
    state: { hosts: { activeSince: () => hosts, get }, seriesDeletions: { lastIndex: 0 } },
    reader: { query: { range }, revisions: { adoptions: 0 } },
  };
  const local = new Map([[0, { replica }]]);
  const partitions = { local } as unknown as PastReaderOptions['partitions'];
  const reader = new PastReader({ partitions, isReady: () => true, clock, logger: silentLogger });
  return { clock, reader, local, asked, pass: reader.readAll() };
}

test('a stop waits for the current read, and not for the remaining hosts', async () => {
  const { clock, reader, asked } = startReading();
  await clock.advance(2.5 * READ_MS);
  const stopped = reader.stop();
  await clock.advance(HOSTS * READ_MS);
  await stopped;
  expect(asked).toEqual(['web-0', 'web-1', 'web-2']);
});

test('a dropped replica is not read further', async () => {
  const { clock, local, asked, pass } = startReading();
  await clock.advance(1.5 * READ_MS);
  local.clear();
  await clock.advance(HOSTS * READ_MS);
  await pass;
  expect(asked).toEqual(['web-0', 'web-1']);
});
