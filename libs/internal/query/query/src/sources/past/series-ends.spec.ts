import type { QueryRequest } from '@ringwatch/contracts';
import { describe, expect, test } from 'vitest';
import { ask, QueryBench, reportOf, type StoreKind } from '../../query-bench.suite.ts';

const PROCESS = 'process_group_resident_bytes{name="job"}';
const MOUNT = {
  'filesystem_size_bytes{fstype="ext4",mountpoint="/data"}': 9,
  'filesystem_readonly{device="/dev/sdb",fstype="ext4",mountpoint="/data"}': 0,
};
const complete = (source: string, value = 1) => ({ [`agent_source_complete{source="${source}"}`]: value });

/** Submits a report every 10 s. The result's functions use a head that was loaded afterwards. */
async function open(kind: StoreKind, reports: readonly Record<string, number>[]) {
  const bench = new QueryBench(kind);
  await bench.advance(10 - (bench.now % 10));
  const first = Math.round(bench.now);
  for (const [i, metrics] of reports.entries()) {
    await bench.submit(reportOf('web', first + 10 * i, { load1: 1, ...metrics }));
    await bench.advance(10);
  }
  await bench.advance(90);
  const thread = bench.headThread(undefined, undefined, undefined, { hasAliases: () => true });
  const request = (fields: Partial<QueryRequest>) => ask(thread, { endMs: bench.now * 1_000, ...fields });
  await request({ kind: 'labels' });
  await request({ expression: 'load1' });
  await thread.servers[0]?.head?.loader.idle();
  /** Returns a character per report: `x` if the expression has a value at its time. */
  const presence = async (expression: string): Promise<string> => {
    const times = reports.map((_, i) => first + 10 * i);
    const range = { startMs: first * 1_000, endMs: (times.at(-1) as number) * 1_000, stepMs: 10_000 };
    const { data } = await request({ kind: 'query_range', expression, ...range });
    const present = new Set(data.result[0]?.values.map(([time]: number[]) => time));
    for (const time of times) {
      const instant = await request({ expression, endMs: time * 1_000 });
      expect(instant.data.result, `the instant query at ${time}`).toHaveLength(Number(present.has(time)));
    }
    return times.map((time) => (present.has(time) ? 'x' : '-')).join('');
  };
  return { presence, request, bench, first };
}

describe.each(['local', 'shared'] as const)('with a %s store', (kind) => {
  test('a series ends at the first complete report without it, and may return', async () => {
    const running = { [PROCESS]: 5, ...complete('processes') };
    const failed = complete('processes', 0);
    const exited = complete('processes');
    const { presence } = await open(kind, [running, {}, failed, exited, failed, running, exited, {}]);
    expect(await presence(PROCESS)).toBe('xxx--x--');
    expect(await presence(`sum(${PROCESS})`)).toBe('xxx--x--');
    expect(await presence(`timestamp(${PROCESS})`)).toBe('xxx--x--');
    expect(await presence(`count_over_time(${PROCESS}[5m]) == 2`)).toBe('-----xxx');
  });

  test('only the source of a metric ends its series', async () => {
    const others = { ...complete('filesystems'), ...complete('network') };
    const { presence } = await open(kind, [{ [PROCESS]: 5, process_group_own: 1, ...others }, others]);
    expect(await presence(PROCESS)).toBe('xx');
    expect(await presence('process_group_own')).toBe('xx');
  });

  test('an alias ends with its series', async () => {
    const empty = complete('filesystems');
    const { presence } = await open(kind, [{ ...MOUNT, ...empty }, { ...MOUNT, ...empty }, empty]);
    expect(await presence('node_filesystem_size_bytes{device="/dev/sdb"}')).toBe('xx-');
    expect(await presence('count(node_filesystem_size_bytes) == 1')).toBe('xx-');
  });
});

test('up is not 0 after the present', async () => {
  const { bench, request } = await open('local', []);
  await bench.submit(reportOf('web', Math.floor(bench.now), { load1: 1 }));
  const range = { startMs: Math.ceil(bench.now) * 1_000, endMs: (bench.now + 3_600) * 1_000, stepMs: 60_000 };
  const { data } = await request({ kind: 'query_range', expression: 'up', ...range });
  expect(new Set(data.result[0].values.map(([, value]: string[]) => value))).toEqual(new Set(['1']));
});
