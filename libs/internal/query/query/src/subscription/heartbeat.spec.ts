import { EventEmitter } from 'node:events';
import type { SubscribeRequest } from '@ringwatch/contracts';
import { describe, expect, test } from 'vitest';
import { QueryBench, reportOf } from '../query-bench.suite.ts';
import { submitSamples } from '../sample-bench.suite.ts';
import { soleSource } from './feed-source.suite.ts';
import { serveSubscription } from './subscription-stream.ts';

type Write = (bench: QueryBench, start: number) => Promise<void>;

describe.each<[string, Write]>([
  [
    'imported samples',
    (bench) => submitSamples(bench, [[{ __name__: 'm', instance: 'a' }, Math.round(bench.now * 1_000), 1]]),
  ],
  ['duplicate reports', (bench, start) => bench.submit(reportOf('a', start, { load: 1 }))],
])('while a partition receives only %s', (_, write) => {
  test.each<[string, SubscribeRequest]>([
    ['a subscriber', { cursors: [], blocks: true }],
    ['a subscriber that knows no partitions', { cursors: [], blocks: false }],
    [
      'a subscriber that is ahead',
      { cursors: [{ partition: 0, logId: 'memory', fromIndex: 999 }], blocks: true },
    ],
  ])('%s gets a message every second', async (_name, request) => {
    const bench = new QueryBench();
    const { replica, clock } = bench.benchOf('a');
    const start = bench.now;
    await write(bench, start);
    const timesMs = [clock.nowMs()];
    const call = Object.assign(new EventEmitter(), { write: () => timesMs.push(clock.nowMs()) > 0 });
    const source = { ...soleSource(() => [replica]), clock };
    const served = serveSubscription(request, call, source, new AbortController().signal);
    while (bench.now < start + 30) {
      await write(bench, start);
      await bench.advance(0.45);
    }
    timesMs.push(clock.nowMs());
    call.emit('cancelled');
    await served;
    const silencesMs = timesMs.slice(1).map((timeMs, i) => timeMs - (timesMs[i] as number));
    expect(Math.max(...silencesMs)).toBeLessThanOrEqual(1_000);
    expect(timesMs.length).toBeLessThan(36);
  });
});
