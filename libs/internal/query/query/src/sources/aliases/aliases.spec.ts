import { describe, expect, test } from 'vitest';
import { ask, QueryBench, reportOf } from '../../query-bench.suite.ts';
import { submitSamples, type Sample } from '../../sample-bench.suite.ts';

const ROOT = 'fstype="ext4",mountpoint="/"';
const SIZE = `filesystem_size_bytes{${ROOT}}`;
const SCRAPED = { __name__: 'node_load1', instance: 'a:9100', job: 'node' };

describe.each(['head', 'scan', 'routed'])('through the %s', (path) => {
  function start() {
    const bench = new QueryBench();
    const setting = { isOn: true };
    const headSources = { partitions: bench.hosted, retention: bench.retention, servesAll: () => true };
    const thread = bench.thread({}, path === 'routed' ? bench.routed : bench.local, {
      hasAliases: () => setting.isOn,
      resultCacheBytes: 2 ** 20,
      ...(path === 'head' && { clock: bench.benches[0]!.clock, headBytes: 2 ** 30, headSources }),
    });
    thread.prepare();
    const nowMs = () => Math.floor(bench.now) * 1_000;
    const run = async (request: Parameters<typeof ask>[1]) =>
      (await ask(thread, { endMs: nowMs(), ...request })).data;
    const instant = async (expression: string, endMs = nowMs()) => {
      const { result } = await run({ expression, endMs });
      return result.map(({ metric, value }: { metric: object; value: string[] }) => [
        metric,
        Number(value[1]),
      ]);
    };
    /** One report per minute, and the samples of that minute. */
    const minute = async (metrics: Record<string, number>, ...samples: [Sample[0], Sample[2]][]) => {
      await bench.advance(60);
      await bench.submit(reportOf('a', nowMs() / 1_000, metrics));
      await submitSamples(
        bench,
        samples.map(([labels, value]) => [labels, nowMs(), value]),
      );
    };
    /** The values of the last minutes, which a range query and instant queries must agree on. */
    const history = async (expression: string, minutes: number) => {
      const startMs = nowMs() - (minutes - 1) * 60_000;
      const { result } = await run({
        kind: 'query_range',
        expression: `sum(${expression}) or vector(0)`,
        startMs,
        stepMs: 60_000,
      });
      const values: number[] = result[0].values.map(([, value]: string[]) => Number(value));
      for (const [step, value] of values.entries())
        expect(await instant(`sum(${expression}) or vector(0)`, startMs + step * 60_000)).toEqual([
          [{}, value],
        ]);
      return values;
    };
    return { setting, run, instant, minute, history, nowMs };
  }

  test("an alias has node exporter's name, labels and unit", async () => {
    const { minute, instant, nowMs } = start();
    await minute({
      'meminfo_bytes{field="Dirty"}': 4,
      'meminfo_bytes{field="Slab"}': 5,
      uptime_seconds: 9,
      'uname_info{release="6"}': 1,
    });
    const target = { instance: 'a', job: 'ringwatch' };
    expect(await instant('node_memory_Dirty_bytes{field=""}')).toEqual([
      [{ __name__: 'node_memory_Dirty_bytes', ...target }, 4],
    ]);
    expect(await instant('node_time_seconds + 0')).toEqual([[target, nowMs() / 1_000]]);
    expect(await instant('node_uname_info{nodename="a"} + 0')).toEqual([
      [{ ...target, nodename: 'a', release: '6' }, 1],
    ]);
    expect(
      await instant('node_memory_Dirty_bytes{job="node"} or node_memory_Dirty_bytes{field="Dirty"}'),
    ).toEqual([]);
    expect(await instant('sum({__name__=~"node_memory.*"})')).toEqual([[{}, 9]]);
    expect(await instant('{__name__=~"[n-o].*"}')).toEqual([]);
    expect(await instant('sum({__name__=~"(node|meminfo).*_bytes"})')).toEqual([[{}, 9]]);
  });

  test('stored series take precedence for five minutes, even after a failed scrape', async () => {
    const { minute, history } = start();
    await minute({ load1: 1 });
    await minute({ load1: 1 }, [SCRAPED, 10]);
    await minute({ load1: 1 }, [SCRAPED, 'stale']);
    await minute({ load1: 1 }, [SCRAPED, 10]);
    for (let i = 0; i < 5; i++) await minute({ load1: 1 });
    expect(await history('node_load1', 9)).toEqual([1, 10, 0, 10, 10, 10, 10, 10, 1]);
    expect(await history('node_load1{job="ringwatch"}', 9)).toEqual([1, 0, 0, 0, 0, 0, 0, 0, 1]);
  });

  test('a report with the marker has no aliases', async () => {
    const { minute, history, run } = start();
    await minute({ load1: 1 });
    for (let i = 0; i < 2; i++) await minute({ load1: 2, agent_aliases_off: 1 });
    expect(await run({ kind: 'series', selectors: ['node_load1'] })).toEqual([]);
    await minute({ load1: 3 });
    expect(await history('node_load1', 4)).toEqual([1, 0, 0, 3]);
    expect(await history('load1', 4)).toEqual([1, 2, 2, 3]);
  });

  test.each(['b:9100', 'localhost:9100'])(
    'host_name hides an alias only as a label of the target %s',
    async (instance) => {
      const { minute, history, run } = start();
      const moved = { ...SCRAPED, instance, host_name: 'a' };
      const up = { __name__: 'up', instance, job: 'node' };
      const listing = { kind: 'series', selectors: ['node_load1{instance="a"}'] };
      await minute({ load1: 1 }, [moved, 99], [up, 1], [{ ...up, job: 'other', host_name: 'a' }, 1]);
      expect(await run(listing)).toHaveLength(1);
      await minute({ load1: 1 }, [moved, 99], [{ ...up, host_name: 'a' }, 1]);
      expect(await run(listing)).toEqual([]);
      expect(await history('node_load1{instance="a"}', 2)).toEqual([1, 0]);
      expect(await history('node_load1{host_name="a"}', 2)).toEqual([99, 99]);
    },
  );

  test('a stored series with the labels of an alias continues it', async () => {
    const { minute, history, instant } = start();
    await minute({ load1: 1, load5: 1 });
    await minute({ load1: 1, load5: 1, node_load5: 7 }, [{ ...SCRAPED, instance: 'a', job: 'ringwatch' }, 3]);
    expect(await history('node_load1 + node_load5', 2)).toEqual([2, 10]);
    expect(await instant('sum_over_time(node_load1[5m]) + sum_over_time(node_load5[5m])')).toMatchObject([
      [{}, 12],
    ]);
  });

  test('a file system has the device of each report', async () => {
    const { minute, history, run } = start();
    await minute({ [SIZE]: 1 });
    for (const device of ['sda', 'sdb', 'sda'])
      await minute({ [SIZE]: 2, [`filesystem_readonly{device="${device}",${ROOT}}`]: 0 });
    expect(await history('node_filesystem_size_bytes', 4)).toEqual([1, 2, 2, 2]);
    expect(await history('node_filesystem_size_bytes{device="sda"} and node_filesystem_readonly', 4)).toEqual(
      [0, 2, 0, 2],
    );
    expect(
      await run({ kind: 'label_values', name: 'device', selectors: ['node_filesystem_size_bytes'] }),
    ).toEqual(['sda', 'sdb']);
  });

  test('the setting and the scope apply to queries, cached steps and listings', async () => {
    const { minute, history, run, setting } = start();
    await minute({ load1: 1 });
    const listing = { kind: 'series', selectors: ['node_load1'] };
    expect(await history('node_load1', 2)).toEqual([0, 1]);
    expect(await run(listing)).toEqual([{ __name__: 'node_load1', instance: 'a', job: 'ringwatch' }]);
    expect(await run({ kind: 'label_values', name: '__name__' })).toEqual(['load1', 'up']);
    await minute({ load1: 1, agent_resident_bytes: 1 });
    expect(await run({ kind: 'label_values', name: '__name__' })).toContain('node_load1');
    const onlyHosts = { patterns: ['b'] };
    expect(await run({ ...listing, onlyHosts })).toEqual([]);
    expect(await run({ expression: 'node_load1', onlyHosts })).toMatchObject({ result: [] });
    setting.isOn = false;
    expect(await history('node_load1', 2)).toEqual([0, 0]);
    expect(await run(listing)).toEqual([]);
  });
});
