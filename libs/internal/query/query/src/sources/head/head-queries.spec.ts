import { AggregateHostsRequest, type QueryRequest } from '@ringwatch/contracts';
import { systemClock } from '@ringwatch/kernel/system';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { IS_FULL } from '../../../../../../../tools/services/seeds.mjs';
import type { ScanRequest } from '../../port/scan-batch.ts';
import { ask, PARTITIONS, QueryBench, reportOf, type StoreKind } from '../../query-bench.suite.ts';
import { Pacer } from '../../runtime/pacer.ts';
import { submitSamples, type Sample } from '../../sample-bench.suite.ts';
import { HeadCursor } from './head-cursor.ts';
import { HeadFeed } from './head-feed.ts';
import { ReplicaFeed } from './replica-feed.ts';

function open(kind: StoreKind = 'local', hasHead = true) {
  const bench = new QueryBench(kind);
  const thread = hasHead ? bench.headThread() : bench.thread();
  const reads = vi.spyOn(bench.local, 'read');
  const request = (fields: Partial<QueryRequest>) => ask(thread, { endMs: bench.now * 1_000, ...fields });
  const values = async (expression: string) => {
    const { data } = await request({ expression });
    return data.result.map(({ value }: { value: string[] }) => Number(value[1]));
  };
  /** Loads the head and the whole index. */
  const warmUp = async () => {
    await request({ kind: 'labels' });
    await thread.servers[0]?.head?.loader.idle();
    reads.mockClear();
  };
  const scans = () => reads.mock.calls.map(([read]) => read.request as ScanRequest);
  const write = (labelSets: Sample[0][], ageSeconds = 0) =>
    submitSamples(
      bench,
      labelSets.map((labels, i) => [labels, Math.round((bench.now - ageSeconds) * 1_000), i + 1]),
    );
  return { bench, thread, request, values, warmUp, scans, write };
}

const pods = (count: number, more = {}) =>
  Array.from({ length: count }, (_, i) => ({ __name__: 'm', instance: 'x', pod: `${i}`, ...more }));

test('a selector of one instance passes the read barrier once', async () => {
  const { values, warmUp, write } = open();
  await write([{ __name__: 'one', instance: 'x:9100' }]);
  await warmUp();
  const barriers = vi.spyOn(HeadFeed.prototype, 'barrier');
  onTestFinished(() => barriers.mockRestore());
  expect(await values('one{instance="x:9100"}')).toEqual([1]);
  expect(barriers).toHaveBeenCalledOnce();
});

describe.each(['local', 'shared'] as const)('with a %s store', (kind) => {
  test('recent queries and listings read neither the log nor the store', async () => {
    const { bench, request, values, warmUp, scans, write } = open(kind);
    await write([{ __name__: 'one', instance: 'x', namespace: 'a' }, ...pods(500)]);
    await write(Array.from({ length: 100 }, (_, i) => ({ __name__: 'fleet', instance: `i${i}` })));
    await bench.submit({ ...reportOf('web', bench.now, { load: 3 }), intervalMs: 60_000 });
    await bench.advance(90);
    await warmUp();
    await write([{ __name__: 'one', instance: 'x', namespace: 'b' }]);
    expect(await values('count(one) + count(fleet) + sum(load) + count(up)')).toEqual([106]);
    expect(await values('rate(nothing[1d])')).toEqual([]);
    expect((await request({ kind: 'label_values', name: 'namespace' })).data).toEqual(['a', 'b']);
    expect(scans()).toEqual([]);
  });

  test('the panels of one host share a load of its pages, which a late sample invalidates', async () => {
    const { bench, values, warmUp, scans, write } = open(kind);
    const series = pods(20, { 'odd.name': 'a"\\\n', Zone: 'é' });
    for (const hours of [9, 6, 0]) await write(series, hours * 3_600);
    await bench.advance(700);
    await warmUp();
    const panels = async () =>
      (
        await Promise.all(
          series.map(({ pod }) => values(`sum_over_time(m{pod="${pod}"}[12h]) / (${pod} + 1)`)),
        )
      ).flat();
    expect(await panels()).toEqual(series.map(() => 3));
    await write(series);
    expect(await panels()).toEqual(series.map(() => 4));
    expect(scans()).toHaveLength(3);
    await write(series, 7 * 3_600);
    expect(await panels()).toEqual(series.map(() => 5));
  });

  test('panels with different offsets share the cached pages', async () => {
    const { bench, values, warmUp, scans, write } = open(kind);
    for (const hours of [20, 4]) await write(pods(1), hours * 3_600);
    await bench.advance(700);
    await warmUp();
    const refresh = async () => {
      for (let panel = 0; panel < 6; panel++)
        expect(await values('sum_over_time(m[30m] offset 4h) + sum_over_time(m[30m] offset 20h)')).toEqual([
          2,
        ]);
      return scans().length;
    };
    const scanned = await refresh();
    expect(await refresh()).toBe(scanned);
  });

  test('an older range scans only the hosts that had a matching series', async () => {
    const { request, values, warmUp, scans, write } = open(kind);
    await write(
      [
        { __name__: 'old', instance: 'a' },
        { __name__: 'other', instance: 'b' },
      ],
      5 * 3_600,
    );
    await warmUp();
    expect(await values('last_over_time(old[6h])')).toEqual([1]);
    expect(scans().map(({ hostIds }) => hostIds)).toEqual([['a']]);
    expect((await request({ kind: 'series', selectors: ['old'], endMs: 1e12 })).data).toEqual([]);
  });
});

test('a listing omits a series that paused for its whole range', async () => {
  const { bench, request, warmUp, write } = open();
  await write(pods(1), 6_000);
  await write(pods(1));
  await warmUp();
  const list = async (ageMs: number) => {
    const endMs = bench.now * 1_000 - ageMs;
    return (await request({ kind: 'label_values', name: 'pod', startMs: endMs - 600_000, endMs })).data;
  };
  expect([await list(5_900_000), await list(3_000_000), await list(0)]).toEqual([['0'], [], ['0']]);
});

test('a load that meets a failed store is not taken for complete, and is repeated', async () => {
  const { bench, request, values, warmUp, scans, write } = open('shared');
  await write(pods(1));
  await bench.advance(150);
  for (const store of bench.stores) store.isFailing = true;
  await warmUp();
  expect((await request({ expression: 'm' })).warnings).toEqual([
    expect.stringContaining('partial response'),
  ]);
  for (const store of bench.stores) store.isFailing = false;
  await bench.advance(3);
  await warmUp();
  expect(await values('m')).toEqual([1]);
  expect(scans()).toEqual([]);
});

test('a late report that was loaded while the store was down loses to the stored report', async () => {
  const { bench, values, warmUp, scans } = open('shared');
  const time = bench.now;
  await bench.submit({ ...reportOf('a', time, { first: 1 }), intervalMs: 60_000 });
  await bench.advance(150);
  for (const store of bench.stores) store.isFailing = true;
  await bench.submit(reportOf('a', time, { first: 2, second: 3 }));
  await warmUp();
  for (const store of bench.stores) store.isFailing = false;
  await bench.advance(3);
  await warmUp();
  expect(await values('{__name__=~"first|second"}')).toEqual([1]);
  expect(scans()).toEqual([]);
});

test('a failure of the feed replaces the query thread, and the write succeeds', async () => {
  const { thread, values, warmUp, write } = open();
  await warmUp();
  const add = vi.spyOn(ReplicaFeed.prototype, 'add').mockImplementationOnce(() => {
    throw new RangeError('Array buffer allocation failed');
  });
  onTestFinished(() => add.mockRestore());
  await write(pods(2));
  expect(await values('m')).toEqual([1, 2]);
  expect(thread.servers).toHaveLength(2);
});

test('a short head serves recent queries, and loads older samples after their first scan', async () => {
  const { thread, values, scans, write } = open();
  await write(pods(1), 3_600);
  await write(pods(1));
  await thread.loadHead(0);
  const head = thread.servers[0]!.head!;
  expect(head.usage.seconds).toBeLessThanOrEqual(1_800);
  const loads = scans().length;
  expect(await values('m')).toEqual([1]);
  expect(scans()).toHaveLength(loads);
  expect(await values('count_over_time(m[90m])')).toEqual([2]);
  await head.loader.idle();
  const afterLoad = scans().length;
  expect(afterLoad).toBeGreaterThan(loads);
  expect(await values('count_over_time(m[100m])')).toEqual([2]);
  expect(scans()).toHaveLength(afterLoad);
});

test.each([true, false])('a change of labels also ends the imported twin (head: %s)', async (hasHead) => {
  const { bench, values, warmUp, write } = open('local', hasHead);
  const report = (role: string) =>
    bench.submit({ ...reportOf('a', bench.now, { load: 5 }, { role }), intervalMs: 60_000 });
  await report('old');
  await write([{ __name__: 'load', instance: 'a', job: 'ringwatch', role: 'old' }]);
  for (let i = 0; i < 2; i++) {
    await bench.advance(5);
    await report('new');
  }
  await warmUp();
  await warmUp();
  expect(await values('load')).toEqual([5]);
});

test('an idle thread stops, and the next query has the samples that arrived meanwhile', async () => {
  const { bench, thread, values, warmUp, write } = open();
  await write(pods(1));
  await warmUp();
  expect(thread.stopIfIdle(10_000)).toBe(false);
  await bench.advance(10);
  expect(thread.stopIfIdle(10_000)).toBe(true);
  await write(pods(2));
  expect(await values('m')).toEqual([1, 2]);
  expect(thread.servers).toHaveLength(2);
});

test('a query whose samples are evicted while it runs starts again with scans', async () => {
  const { thread, values, warmUp, scans, write } = open();
  await write(pods(3));
  await warmUp();
  const read = vi.spyOn(HeadCursor.prototype, 'read').mockImplementationOnce(function (this: HeadCursor, id) {
    for (let partition = 0; partition < PARTITIONS; partition++)
      thread.servers[0]?.head?.of(partition)?.dropSamples();
    return this.read(id);
  });
  onTestFinished(() => read.mockRestore());
  expect(await values('sum(m)')).toEqual([6]);
  expect(scans().filter(({ content }) => content === 'samples')).toHaveLength(1);
});

test('the series of deleted hosts leave the index', async () => {
  const { bench, thread, values, warmUp, write } = open();
  await write(pods(1_000));
  await warmUp();
  expect(thread.servers[0]?.head?.usage.series).toBe(1_000);
  await bench.benchOf('x').replica.writer.deleteHost('x');
  await bench.advance(70);
  expect(await values('m')).toEqual([]);
  expect(thread.servers[0]?.head?.usage.series).toBe(0);
});

test('a head stays within its memory limit', async () => {
  const { bench, write } = open();
  const thread = bench.headThread(500_000);
  for (let round = 1; round <= 8; round++) {
    await write(pods(400, { round: `${round}` }));
    const { data } = await ask(thread, { expression: 'count(m)', endMs: bench.now * 1_000 });
    expect(data.result[0].value[1]).toBe(`${400 * round}`);
    expect(thread.servers[0]?.head?.usage.bytes).toBeLessThanOrEqual(500_000);
  }
  expect(thread.servers[0]?.head?.usage.evictedPartitions).toBeGreaterThan(0);
});

describe.each([true, false])('with a head: %s', (hasHead) => {
  test('a query waits for each partition once, and reports a replica that is behind', async () => {
    const { bench, request, warmUp, write } = open('local', hasHead);
    await write(pods(1));
    await warmUp();
    const catchUp = vi.spyOn(bench.hosted, 'catchUp');
    await request({ expression: '1 + 1' });
    expect(catchUp).not.toHaveBeenCalled();
    bench.behind = [{ what: 'recent', why: 'no leader', cause: 'behind' }];
    const { warnings } = await request({ expression: 'm + m offset 1s or up' });
    expect(catchUp).toHaveBeenCalledTimes(PARTITIONS);
    expect(warnings).toEqual([expect.stringContaining('no leader')]);
  });

  test('an aggregate includes imported series, within the scope of its caller', async () => {
    const { bench, thread, warmUp, write } = open('local', hasHead);
    await bench.submit(reportOf('a', bench.now, { load1: 0.5, load5: 0.5 }));
    await write(['load1', 'node_load1'].map((name) => ({ __name__: name, instance: 'b' })));
    await warmUp();
    const maximumOf = async (metric: string, patterns = ['*']) => {
      const range = { start: bench.now - 60, end: bench.now };
      const request = {
        ...AggregateHostsRequest.decode(Buffer.alloc(0)),
        metric,
        range,
        stepSeconds: 60,
        function: 'max',
        together: 'max',
        onlyHosts: { patterns },
      };
      return (await thread.run('aggregate', request, new AbortController().signal)).steps.at(-1)?.value;
    };
    expect(await maximumOf('load1')).toBe(1);
    expect(await maximumOf('node_load1')).toBe(2);
    expect(await maximumOf('load5')).toBe(0.5);
    expect(await maximumOf('load1', ['a'])).toBe(0.5);
  });

  test('a regular expression never reaches the thread that acknowledges', async () => {
    const { bench, request, values, scans, write } = open('local', hasHead);
    await write(pods(12));
    await bench.submit(reportOf('web', bench.now, { 'm{pod="1"}': 1, 'm{pod="2"}': 1 }));
    const selector = 'm{pod=~"1(.?){500}"}';
    expect(await values(`count(${selector})`)).toEqual([4]);
    expect((await request({ kind: 'series', selectors: [selector] })).data).toHaveLength(4);
    expect(await values('up{instance=~"x(.?){500}"}')).toEqual([]);
    expect(scans().length).toBeGreaterThan(0);
    expect(JSON.stringify(scans())).not.toContain('{500}');
  });

  test('a scan skips the pages that a regular expression rejects', async () => {
    const { bench, values, warmUp, write } = open('local', hasHead);
    const series = ['wanted', 'other'].map((name) => ({ __name__: name, instance: 'x' }));
    await write(series.slice(0, 1), 5 * 3_600);
    await write(series.slice(1), 4 * 3_600);
    await bench.advance(150);
    await write(series);
    await warmUp();
    bench.samplePagesRead = 0;
    expect(await values('count_over_time({__name__=~"w[a-z]+"}[6h] offset 1h)')).toEqual([1]);
    expect(bench.samplePagesRead).toBe(1);
  });

  test('a reported and an imported series with equal labels and different hosts are one series', async () => {
    const { bench, values, warmUp } = open('local', hasHead);
    const time = bench.now;
    await bench.submit(reportOf('a', time, { vm: 5 }, { host_name: 'web-1' }));
    const labels = { __name__: 'vm', instance: 'a', job: 'ringwatch', host_name: 'web-1' };
    await submitSamples(bench, [
      [labels, time * 1_000 - 1, 1],
      [labels, time * 1_000, 9],
    ]);
    await warmUp();
    expect(await values('vm')).toEqual([5]);
    expect(await values('sum_over_time(vm[1m])')).toEqual([6]);
  });

  test("a host's first sample does not make a short range depend on a failed store", async () => {
    const { bench, request, warmUp, write } = open('shared', hasHead);
    await bench.submit(reportOf('a', bench.now, { load: 1 }));
    await bench.advance(30);
    await bench.submit(reportOf('a', bench.now, { load: 2 }));
    await warmUp();
    for (const store of bench.stores) store.isFailing = true;
    await write([{ __name__: 'ALERTS', instance: 'a' }]);
    expect(await request({ expression: 'load[10s]' })).toMatchObject({
      warnings: [],
      data: { result: [{}] },
    });
  });
});

test.each([
  ['count_values', `count(count_values("${'n'.repeat(60_000)}", m))`],
  [
    'group_left',
    `count(m * on () group_left (n) label_replace(vector(1), "n", "${'v'.repeat(53_000)}", "", ""))`,
  ],
])('huge labels of %s count towards the memory limit', async (_, expression) => {
  const { bench, write } = open();
  await write(pods(200));
  const thread = bench.thread({ memoryBytesMax: 2 ** 23 });
  await expect(ask(thread, { expression, endMs: bench.now * 1_000 })).rejects.toThrow('bytes of memory');
});

test('the limit of a subquery is stated in its own steps', async () => {
  await expect(open().values('max_over_time(m[1y:1ms])')).rejects.toThrow(
    'needs 31536000000 steps, and the limit is 1100000',
  );
});

test('sorting warns in a range query only', async () => {
  const { request } = open();
  expect((await request({ expression: 'sort(m)' })).warnings).toEqual([]);
  const { warnings } = await request({ expression: 'sort(m)', kind: 'query_range', stepMs: 1_000 });
  expect(warnings).toEqual([expect.stringContaining('sorting has no effect')]);
});

test('a large task progresses while small tasks keep the thread busy', async () => {
  const pacer = new Pacer({ clock: systemClock, defer: setImmediate, sliceMs: 0 });
  const slices = { small: 0, large: 0 };
  const run = async (size: keyof typeof slices, work: number) => {
    while (slices.small < 1_000) {
      await pacer.pause(work);
      slices[size]++;
    }
  };
  await Promise.all([run('large', 1e9), ...Array.from({ length: 6 }, () => run('small', 1))]);
  expect(slices.large).toBeGreaterThan(50);
});

test.each([
  [0, 1],
  [20, 5],
  [200, 8],
])('after %i ms of other work, a slice lasts %i ms', async (otherWorkMs, expectedMs) => {
  let nowMs = 0;
  const clock = { ...systemClock, monotonicMs: () => nowMs };
  const pacer = new Pacer({ clock, defer: setImmediate, sliceMs: 1, sliceMsMax: 8 });
  await pacer.pause(0);
  nowMs += 1 + otherWorkMs;
  await pacer.pause(0);
  const startMs = nowMs;
  while (pacer.pause(0) === undefined) nowMs++;
  expect(nowMs - startMs).toBe(expectedMs);
});

test('a memory limit of 0 turns the head and its feed off', async () => {
  const { bench, write } = open();
  const thread = bench.headThread(0);
  const add = vi.spyOn(ReplicaFeed.prototype, 'add');
  onTestFinished(() => add.mockRestore());
  thread.prepare();
  await write(pods(2));
  expect((await ask(thread, { expression: 'm', endMs: bench.now * 1_000 })).data.result).toHaveLength(2);
  expect(add).not.toHaveBeenCalled();
});

test('a head survives the first identity of its store, and is replaced with the store', async () => {
  const { bench, thread, warmUp } = open('shared');
  const unknown = bench.benches.map(({ replica }) =>
    vi.spyOn(replica.targets, 'markOf').mockReturnValue(undefined),
  );
  thread.prepare();
  for (const spy of unknown) spy.mockRestore();
  await bench.advance(10);
  await warmUp();
  expect(thread.servers[0]?.head?.serial).toBe(PARTITIONS);
  for (const store of bench.stores) store.data = 'replaced';
  for (let second = 0; second < 20; second++) await bench.advance(1);
  await warmUp();
  expect(thread.servers[0]?.head?.serial).toBe(2 * PARTITIONS);
});

describe.each<StoreKind>(IS_FULL ? ['local', 'shared'] : ['shared'])(
  'after a clock correction, with a %s store',
  (kind) => {
    async function correctClock(hasHead: boolean) {
      const opened = open(kind, hasHead);
      const { bench, write, warmUp } = opened;
      const futureMs = Math.ceil(bench.now) * 1_000 + 1_000;
      await bench.submit(reportOf('web', bench.now, { load: 9 }), reportOf('dead', bench.now, { load: 9 }));
      await write(pods(2));
      await warmUp();
      for (const { clock } of bench.benches) clock.jumpWall(-365 * 86_400_000);
      await write(pods(1));
      await warmUp();
      await warmUp();
      await bench.advance(400);
      return { ...opened, futureMs };
    }

    test.for([true, false])(
      'a host that reported only from the future is down (head: %s)',
      async (hasHead) => {
        const { bench, values } = await correctClock(hasHead);
        await bench.submit(reportOf('web', bench.now, { load: 1 }));
        expect(await values('up{instance="dead"}')).toEqual([0]);
        expect(await values('up{instance="web"}')).toEqual([1]);
      },
    );

    test('the head serves the present, and the data from the future stays readable', async () => {
      const { bench, values, write, warmUp, scans, request, futureMs } = await correctClock(true);
      await warmUp();
      await bench.submit(reportOf('web', bench.now, { load: 1 }));
      await write(pods(1));
      expect(await values('sum(load) + sum(m)')).toEqual([2]);
      expect(scans()).toEqual([]);
      const { data } = await request({ expression: 'sum(load) + sum(m)', endMs: futureMs });
      expect(data.result[0].value[1]).toBe('21');
    });
  },
);

test('future data that another broker accepted hides no dead host, and causes no scans', async () => {
  const { bench, values, write, warmUp, scans } = open();
  const yearSeconds = 365 * 86_400;
  const sendCurrent = async (): Promise<void> => {
    await bench.submit(reportOf('web', bench.now, { load: 1 }));
    await write(pods(1));
  };
  await warmUp();
  await bench.submit(...['web', 'dead'].map((id) => reportOf(id, bench.now + yearSeconds, { load: 9 })));
  for (let i = 0; i < 300; i++) await write(pods(1), -yearSeconds - i);
  await warmUp();
  await sendCurrent();
  await bench.advance(400);
  expect(await values('up{instance="dead"}')).toEqual([0]);
  await warmUp();
  await sendCurrent();
  expect(await values('sum(load) + sum(m)')).toEqual([2]);
  expect(scans()).toEqual([]);
});
