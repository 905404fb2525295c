import { Readable } from 'node:stream';
import { ChannelCredentials } from '@grpc/grpc-js';
import type { MonitorServiceClient } from '@ringwatch/contracts';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../tools/services/planted-bug.mjs';
import { streamMetrics, type StreamLink } from './stream-metrics.ts';

/** Each broker is named after its behaviour: `complete`, `silent`, or the cause of its gap. */
async function readFrom(brokers: readonly string[], library = { streamMetrics }): Promise<object> {
  const clock = new FakeClock();
  let calls = 0;
  const createClient = (cause: string): MonitorServiceClient => {
    calls++;
    const call = Object.assign(new Readable({ objectMode: true, read: () => undefined }), {
      cancel: () => undefined,
    });
    const missing = cause === 'complete' ? [] : [{ what: 'recent', why: '', cause }];
    if (cause !== 'silent') call.push({ reports: [], end: true, completeness: { missing } });
    return { streamMetrics: () => call, close: () => undefined } as unknown as MonitorServiceClient;
  };
  const credentials = ChannelCredentials.createInsecure();
  const link: StreamLink = {
    brokers,
    credentials,
    createClient,
    states: () => ({}),
    clock,
    random: { next: () => 0 },
  };
  const events = library.streamMetrics({}, link, new AbortController().signal);
  const [next] = await Promise.all([events.next(), clock.advance(60_000)]);
  return { calls, partial: next.done === true ? undefined : next.value.completeness.partial };
}

test.for([
  { brokers: ['behind', 'unreachable', 'complete'], calls: 3, partial: false },
  { brokers: ['silent', 'complete'], calls: 2, partial: false },
  { brokers: ['behind', 'behind', 'behind', 'behind'], calls: 3, partial: true },
  { brokers: ['behind', 'silent', 'silent'], calls: 4, partial: true },
  { brokers: ['expired', 'complete'], calls: 1, partial: true },
  { brokers: ['behind'], calls: 1, partial: true },
])('a stream from $brokers takes $calls calls', async ({ brokers, ...expected }) => {
  expect(await readFrom(brokers)).toEqual(expected);
});

test('a planted bug that stays with a lagging broker returns a partial result', async () => {
  const bug = ['stream-metrics.ts', "causes.includes('behind')", 'false'] as const;
  const planted = await importWithBug<{ streamMetrics: typeof streamMetrics }>(
    new URL('.', import.meta.url),
    bug,
    bug[0],
  );
  expect(await readFrom(['behind', 'complete'], planted)).toMatchObject({ partial: true });
});
