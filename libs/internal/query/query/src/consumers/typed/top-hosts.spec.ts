import { TopHostsRequest } from '@ringwatch/contracts';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { describe, expect, test } from 'vitest';
import { caseCount, seedList } from '../../../../../../../tools/services/seeds.mjs';
import { reportOf } from '../../query-bench.suite.ts';
import { DAY, HOUR, minutely, TypedBench } from './typed-bench.suite.ts';

const HOSTS = ['web-1', 'web-4', 'db-1', 'db-4'];
const EMPTY = TopHostsRequest.decode(Buffer.alloc(0));

/** Stores an hour of reports. `top` returns the ranking of that hour as an array of `id=value`. */
async function benchWith(metricsOf: (host: number, minute: number) => Record<string, number> | undefined) {
  const bench = new TypedBench();
  const start = bench.hourAgo(3);
  await bench.store(HOSTS.flatMap((host, i) => minutely(host, start, 60, (minute) => metricsOf(i, minute))));
  const reply = (request: Partial<TopHostsRequest>) =>
    bench.monitor.topHosts({ ...EMPTY, range: { start, end: start + HOUR }, ...request });
  const top = async (request: Partial<TopHostsRequest>) =>
    (await reply(request)).hosts.map(({ hostId, value }) => `${hostId}=${Number(value.toFixed(6))}`);
  return { bench, start, reply, top };
}

// avg uses summaries, and p95 uses PromQL.
describe.each(['avg', 'p95'])('with the function %s', (name) => {
  test('ties are ordered by host id in both orders, and hosts without the metric are omitted', async () => {
    const { top, reply } = await benchWith((host) => ({ [host === 3 ? 'other' : 'load']: host % 2 }));
    const query = { metric: 'load', function: name };
    expect(await top(query)).toEqual(['web-4=1', 'db-1=0', 'web-1=0']);
    expect(await top({ ...query, order: 'bottom', k: 2 })).toEqual(['db-1=0', 'web-1=0']);
    expect(await reply({ ...query, k: 1 })).toMatchObject({ total: 3, completeness: { partial: false } });
  });

  test("a host's most extreme series ranks it, unless together is set", async () => {
    const { top } = await benchWith((host) => (host === 0 ? { 'd{m="a"}': 1, 'd{m="b"}': 5 } : undefined));
    const query = { metric: 'd', function: name };
    expect(await top(query)).toEqual(['web-1=5']);
    expect(await top({ ...query, order: 'bottom' })).toEqual(['web-1=1']);
    expect(await top({ ...query, together: 'sum' })).toEqual(['web-1=6']);
    expect(await top({ ...query, together: 'avg' })).toEqual(['web-1=3']);
  });

  test('matchers apply to series and host labels, and label applies only to host labels', async () => {
    const { top, bench } = await benchWith((host) => ({ 'a.b{role="db"}': host, 'a.b{m="x"}': 10 + host }));
    await bench.store([reportOf('db-1', bench.now, { other: 0 }, { role: 'db', zone: 'eu' })]);
    const of = (metric: string, labels = {}) => top({ metric, labels, function: name, k: 2 });
    expect(await of('a.b')).toEqual(['db-4=13', 'db-1=12']);
    expect(await of('a.b{m="x",zone="eu"}')).toEqual(['db-1=12']);
    expect(await of('{"a.b",m!="x",instance=~"web.*"}')).toEqual(['web-4=1', 'web-1=0']);
    expect(await of('{"a.b",exported_role="db"}')).toEqual(['db-1=2']);
    expect(await of('{"a.b",m=""}', { role: 'db' })).toEqual(['db-1=2']);
    expect(await of('{"a.b",instance="web-4"}')).toEqual(['web-4=11']);
  });

  test('a scope hides other hosts, also from the total', async () => {
    const { reply } = await benchWith((host) => ({ load: host }));
    const scoped = { function: name, onlyHosts: { patterns: ['web-*'] }, k: 1 };
    const expected = { hosts: [{ hostId: 'web-4', value: 1 }], total: 2 };
    expect(await reply({ ...scoped, metric: 'load' })).toMatchObject(expected);
    expect(await reply({ ...scoped, expr: 'load' })).toMatchObject(expected);
    const foreign = await reply({ ...scoped, metric: 'load{instance="db-1"}' });
    expect([foreign.total, foreign.warnings?.messages]).toEqual([0, [expect.stringContaining('no series')]]);
  });
});

test.each(['avg', 'min', 'max', 'last'])('summaries serve %s without a scan', async (name) => {
  const { top, bench } = await benchWith((host, minute) => ({ load: host * minute }));
  bench.pagesRead = 0;
  const value = { avg: 88.5, min: 0, max: 177, last: 177 }[name];
  expect(await top({ metric: 'load', function: name })).toContain(`db-4=${value}`);
  expect(bench.pagesRead).toBe(0);
});

test('only the edges of hosts that can reach the top are scanned', async () => {
  const { bench, reply, start } = await benchWith((host, minute) => ({ load: 10 * host + (minute % 2) }));
  const pagesFor = async (k: number): Promise<number> => {
    bench.pagesRead = 0;
    const found = await reply({ metric: 'load', k, range: { start: start + 300, end: start + 3_300 } });
    expect([found.hosts[0], found.total]).toEqual([{ hostId: 'db-4', value: 30.5 }, 4]);
    return bench.pagesRead;
  };
  expect([await pagesFor(1), await pagesFor(4)]).toEqual([10, 40]);
});

const SEEDS = seedList('PRUNING_SEEDS', { quick: 1, full: 6 });

test.each(SEEDS)('pruning never changes a ranking (seed %d)', async (seed) => {
  const random = new SeededRandom(seed);
  const below = (limit: number): number => Math.floor(random.next() * limit);
  const pick = (...names: string[]): string => names[below(names.length)] as string;
  const [summarised, raw] = [new TypedBench(), new TypedBench(false)];
  const start = summarised.hourAgo(3);
  // Rare spikes and short lives let the edges decide ranks, and whether a series has a value at all.
  const sample = (level: number): number => level + (below(12) === 0 ? below(200) - 100 : below(3));
  const reports = Array.from({ length: 16 }, (_, host) => {
    const [level, from, until] = [below(30), below(40) - 20, 20 + below(60)];
    return minutely(`h${host}`, start, 50, (minute) => {
      if (minute < from || minute > until) return undefined;
      return {
        'v{s="a"}': sample(level),
        ...(host % 2 === 0 && below(9) === 0 && { 'v{s="b"}': sample(9) }),
      };
    });
  }).flat();
  await Promise.all([summarised.store(reports), raw.store(reports)]);
  [summarised.pagesRead, raw.pagesRead] = [0, 0];
  for (let round = 0; round < caseCount(80); round++) {
    const from = start + below(1_500);
    const request = {
      ...EMPTY,
      metric: 'v',
      k: 1 + below(4),
      order: pick('top', 'bottom'),
      function: pick('avg', 'avg', 'min', 'max', 'last'),
      together: pick('avg', 'sum', 'min', 'max'),
      range: { start: from, end: from + 1_200 + below(600) },
    };
    const found = await summarised.monitor.topHosts(request);
    expect({ request, ...found }).toEqual({ request, ...(await raw.monitor.topHosts(request)) });
  }
  expect(summarised.pagesRead).toBeLessThan(raw.pagesRead / 3);
});

test('a range includes its start and excludes its end, whatever its length', async () => {
  const { top, start } = await benchWith((host, load) => (host === 0 ? { load } : undefined));
  for (const end of [3, 40]) {
    const range = { start: start + 60, end: start + end * 60 };
    expect(await top({ metric: 'load', function: 'min', range })).toEqual(['web-1=1']);
    expect(await top({ metric: 'load', function: 'max', range })).toEqual([`web-1=${end - 1}`]);
  }
});

test("a counter is ranked by the sum of its series' rates", async () => {
  const { reply } = await benchWith((host, n) => ({
    'n_total{a="1"}': host * n * 60,
    'n_total{a="2"}': n * 60,
  }));
  expect(await reply({ metric: 'n_total', k: 1 })).toMatchObject({
    hosts: [{ hostId: 'db-4', value: expect.closeTo(4, 0.5) }],
    function: 'rate',
    together: 'sum',
  });
});

test('an expression is evaluated at the end, or sampled over the range', async () => {
  const { top, reply } = await benchWith((host, minute) => ({ used: 60 - minute, size: host }));
  expect(await top({ expr: 'used * size # comment', k: 2 })).toEqual(['db-4=3', 'db-1=2']);
  expect(await top({ expr: 'used * size', function: 'max', k: 1 })).toEqual(['db-4=180']);
  expect(await reply({ expr: 'used / size' })).toMatchObject({
    total: 3,
    warnings: { messages: ['hosts with an infinite value are omitted: 1'] },
  });
  expect(await reply({ expr: 'size / size' })).toMatchObject({ total: 3, warnings: undefined });
  await expect(top({ expr: 'sum(used)' })).rejects.toThrow('without the label instance');
});

test('rollups serve whole hours after their reports have expired; other functions are partial', async () => {
  const { bench, reply, start } = await benchWith((host) => ({ load: host }));
  await bench.advance(HOUR);
  bench.retentionSeconds = HOUR;
  bench.expire(start + DAY);
  const complete = { hosts: [{ hostId: 'db-4', value: 3 }], completeness: { partial: false } };
  expect(await reply({ metric: 'load', k: 1 })).toMatchObject(complete);
  const partial = { hosts: [], completeness: { partial: true } };
  expect(await reply({ metric: 'load', function: 'p95' })).toMatchObject(partial);
});

test.each(['max', 'p95'])('a corrupt chunk makes %s partial', async (name) => {
  const { bench, reply, start } = await benchWith((host) => ({ load: host }));
  bench.tamper = (chunk) => Buffer.from(chunk.map((byte, at) => (at === chunk.length - 1 ? ~byte : byte)));
  const found = await reply({
    metric: 'load',
    function: name,
    range: { start: start + 1, end: start + 1_300 },
  });
  expect(found.completeness?.partial).toBe(true);
  expect(found.hosts.map(({ value }) => value)).toEqual(name === 'max' ? [3, 2, 1, 0] : []);
});

test.each<[string, string, Partial<TopHostsRequest>]>([
  ['metric_missing', 'set metric or expr', { metric: '' }],
  ['metric_invalid', 'metric: ', { metric: 'load{a=' }],
  ['metric_invalid', 'pass it as expr', { metric: 'rate(cpu_seconds_total[5m])' }],
  ['expr_invalid', 'both metric and expr', { expr: 'load' }],
  ['expr_invalid', 'expr: ', { metric: '', expr: 'load +' }],
  ['expr_invalid', 'instant vector', { metric: '', expr: 'load[5m]' }],
  ['k_invalid', 'k is 0', { k: 0 }],
  ['k_invalid', 'from 1 to 1000', { k: 1_001 }],
  ['order_unknown', 'order must be', { order: 'up' }],
  ['aggregation_unknown', 'function must be', { function: 'median' }],
  ['aggregation_unknown', 'together must be', { together: 'p95' }],
  ['time_missing', 'set start and end', { range: undefined }],
  ['range_empty', 'not before', { range: { start: 5, end: 5 } }],
  ['too_many_patterns', 'limit', { onlyHosts: { patterns: Array.from({ length: 65 }, String) } }],
])('a request fails with %s: %s', async (reason, text, request) => {
  const valid = { ...EMPTY, metric: 'load', range: { start: 0, end: HOUR } };
  await expect(new TypedBench(false).monitor.topHosts({ ...valid, ...request })).rejects.toMatchObject({
    code: 'invalid_argument',
    reason,
    detail: expect.stringContaining(text),
  });
});

describe('a host that falls silent', () => {
  const RATE = 'rate(jobs_total[10m])';
  const open = () =>
    benchWith((host, minute) => (host === 0 && minute > 30 ? undefined : { jobs_total: 60 * minute }));

  test.each(['avg', 'max', 'last'])('has no %s of an expression after its last report', async (name) => {
    const { reply, start } = await open();
    const range = { start: start + 31 * 60, end: start + 35 * 60 };
    const { hosts, total } = await reply({ expr: RATE, function: name, range });
    expect(hosts.map(({ hostId }) => hostId)).toEqual(['db-1', 'db-4', 'web-4']);
    expect(total).toBe(3);
  });

  test('is ranked for a range with a report, and by an expression of up', async () => {
    const { top, start } = await open();
    const range = { start: start + 29 * 60, end: start + 35 * 60 };
    expect(await top({ expr: RATE, function: 'max', range })).toContain('web-1=1');
    expect(await top({ expr: 'up', order: 'bottom', k: 1, range })).toEqual(['web-1=0']);
  });
});

test.each<[Partial<TopHostsRequest>, number]>([
  [{ metric: 'load', function: 'avg' }, 3],
  [{ metric: 'load', function: 'min' }, 1],
  [{ metric: 'load', function: 'max', together: 'sum' }, 9],
  [{ metric: 'load', function: 'last' }, 1],
  [{ metric: 'jobs_total', function: 'rate', together: 'avg' }, 1],
  [{ expr: 'load', function: 'max', together: 'sum' }, 9],
])('a change of labels does not divide the series of %j', async (request, value) => {
  const bench = new TypedBench();
  const start = bench.hourAgo(3);
  const reports = Array.from({ length: 8 }, (_, minute) => {
    const metrics = { load: minute < 2 ? 9 : 1, jobs_total: 1_000 + 60 * minute };
    return reportOf('web-1', start + 60 * minute + 30, metrics, {
      env: minute < 2 ? 'staging' : 'production',
    });
  });
  await bench.store(reports);
  const { hosts } = await bench.monitor.topHosts({
    ...EMPTY,
    range: { start, end: start + 480 },
    ...request,
  });
  expect(hosts).toEqual([{ hostId: 'web-1', value: expect.closeTo(value, 2) }]);
});
