import { Fault } from '@ringwatch/kernel';
import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { Block, schemaOf, toPlain, type Report } from '@ringwatch/metrics';
import { describe, expect, test, vi } from 'vitest';
import { Metrics } from '../metrics.ts';
import { RegistrySampler } from './registry-sampler.ts';
import { BUFFERED_REPORTS_MAX, startSelfReports, type SendSelfReports } from './self-reporter.ts';

const INTERVAL_MS = 15_000;

function emptyMetrics(): Metrics {
  const metrics = new Metrics('broker', { sampleLoop: false });
  metrics.registry.clear();
  return metrics;
}

describe('the sampler', () => {
  const read = async (sampler: RegistrySampler, nowMs = 0) => {
    const sample = await sampler.sample(nowMs);
    const report = { hostId: 'h', timestamp: 0, intervalMs: 0, labels: undefined, late: false, ...sample };
    return { hash: sample.schema.hash, metrics: toPlain(report).metrics };
  };

  test('keeps its schema, sums unbounded labels and maps a status to its class', async () => {
    const metrics = emptyMetrics();
    const requests = metrics.counter('ringwatch_http_requests_total', 'help', ['route', 'code']);
    const latency = metrics.histogram('latency_seconds', 'help', ['route'], [1]);
    const undeclared = metrics.counter('undeclared_total', 'help', ['kind']);
    const sampler = new RegistrySampler(metrics.registry);
    const before = await read(sampler);
    expect(before.metrics).toMatchObject({
      'ringwatch_http_requests_total{code="5xx"}': 0,
      'latency_seconds_bucket{le="+Inf"}': 0,
    });
    requests.inc({ route: '/a', code: 500 }, 2);
    requests.inc({ route: '/b', code: 503 });
    latency.observe({ route: '/a' }, 0.5);
    latency.observe({ route: '/b' }, 2);
    undeclared.inc({ kind: 'new' });
    await metrics.text();
    const after = await read(sampler);
    expect(after.hash).toBe(before.hash);
    expect(after.metrics).toEqual({
      ...before.metrics,
      'ringwatch_http_requests_total{code="5xx"}': 3,
      'latency_seconds_bucket{le="1"}': 1,
      'latency_seconds_bucket{le="+Inf"}': 2,
      latency_seconds_sum: 2.5,
      latency_seconds_count: 2,
    });
  });

  test('adds the series of new subjects at most once a minute, and then drops the ended ones', async () => {
    const metrics = emptyMetrics();
    let rules: string[] = [];
    metrics.counter('ringwatch_samples_refused_total', 'help', ['reason']).inc({ reason: 'other' });
    metrics.gauges('ringwatch_rule_failing', 'help', ['rule'], () => rules.map((rule) => [{ rule }, 1]));
    const sampler = new RegistrySampler(metrics.registry);
    const refused = { 'ringwatch_samples_refused_total{reason="other"}': 1 };
    expect((await read(sampler)).metrics).toEqual(refused);
    rules = ['a'];
    const first = await read(sampler, 1_000);
    expect(first.metrics).toEqual({ ...refused, 'ringwatch_rule_failing{rule="a"}': 1 });
    rules = ['b'];
    expect(await read(sampler, 60_999)).toEqual({ hash: first.hash, metrics: refused });
    const { schema } = await sampler.sample(61_000);
    expect(schema.keys).toEqual(['ringwatch_rule_failing{rule="b"}', ...Object.keys(refused)]);
  });

  test('reports the maximum of a gauge, and omits infinite values and failing collectors', async () => {
    const metrics = emptyMetrics();
    let isBroken = true;
    metrics.gauges('used', 'help', ['client'], () => [
      [{ client: 'a' }, 0.5],
      [{ client: 'b' }, 0.25],
    ]);
    metrics.gauge('infinite', 'help', [], () => Infinity);
    metrics.counter('broken_total', 'help', [], () => {
      if (isBroken) throw new Error('collector failed');
      return 7;
    });
    const sampler = new RegistrySampler(metrics.registry);
    expect((await read(sampler)).metrics).toEqual({ used: 0.5 });
    isBroken = false;
    expect((await read(sampler)).metrics).toEqual({ used: 0.5, broken_total: 7 });
  });
});

describe('the reporter', () => {
  function start(send: SendSelfReports, selfReportIntervalMs = INTERVAL_MS, certificateName?: string) {
    const [clock, stopping, logger] = [new FakeClock(), new AbortController(), new MemoryLogger()];
    const config = { selfReportIntervalMs, processName: 'one', httpPort: 7101 };
    const process = { name: 'broker', config, metrics: emptyMetrics(), logger, lifecycle: stopping };
    startSelfReports(process, { role: 'broker', certificateName, clock, send });
    return { clock, stopping };
  }

  function reportsIn(bytes: Buffer): Report[] {
    const [block, reports] = [new Block(bytes), [] as Report[]];
    const schemas = [schemaOf(['ringwatch_self_reports_dropped_total'])];
    for (let at = block.start; at < block.end; at = block.next(at)) reports.push(block.reportAt(at, schemas));
    return reports;
  }

  test.each([
    [5, 0],
    [BUFFERED_REPORTS_MAX + 9, 10],
  ])('delivers the buffer after an outage of %i intervals, and drops %i reports', async (outage, dropped) => {
    const stored: Report[] = [];
    let isDown = true;
    const { clock } = start(async ({ block }) => {
      if (isDown) throw new Fault('unavailable', 'no broker');
      stored.push(...reportsIn(block));
      return { faults: [] };
    });
    const startSeconds = clock.nowMs() / 1_000;
    await clock.advance((outage - 1) * INTERVAL_MS);
    isDown = false;
    await clock.advance(2 * INTERVAL_MS);
    const expected = Array.from({ length: outage + 2 }, (_, i) => startSeconds + (i * INTERVAL_MS) / 1_000);
    expect(stored.map(({ timestamp }) => timestamp)).toEqual(expected.slice(dropped));
    expect(toPlain(stored.at(-1) as Report)).toMatchObject({
      hostId: 'ringwatch-system/broker/one',
      labels: { app: 'broker' },
      metrics: { ringwatch_self_reports_dropped_total: dropped },
    });
  });

  test.each([
    ['unavailable', [1, 2, 2]],
    ['permission_denied', [1, 1, 1]],
  ])('resends a report that was rejected as %s only if a retry can succeed', async (code, expected) => {
    const sizes: number[] = [];
    const { clock } = start(async ({ block }) => {
      sizes.push(reportsIn(block).length);
      return { faults: [{ index: 0, code, detail: code }] };
    });
    await clock.advance(2 * INTERVAL_MS);
    expect(sizes).toEqual(expected);
  });

  test('has one request in flight, and leaves no timer at shutdown', async () => {
    const send = vi.fn<SendSelfReports>(() => new Promise(() => undefined));
    const { clock, stopping } = start(send, INTERVAL_MS, 'certified');
    await clock.advance(3 * INTERVAL_MS);
    stopping.abort();
    await clock.advance(0);
    expect([send.mock.calls.length, clock.pending]).toEqual([1, 0]);
    const [{ block }, signal] = send.mock.calls[0] as Parameters<SendSelfReports>;
    expect(signal.aborted).toBe(true);
    expect(reportsIn(block)[0]?.hostId).toBe('ringwatch-system/broker/certified');
  });

  test('is off with the interval 0', async () => {
    const send = vi.fn<SendSelfReports>();
    await start(send, 0).clock.advance(INTERVAL_MS);
    expect(send).not.toHaveBeenCalled();
  });
});
