import { decodeSampleBatch, encodeSampleBatch, HostSamples, type SampleRequest } from '@ringwatch/samples';
import { expect, onTestFinished, test } from 'vitest';
import { HistogramBench, type BenchOptions } from './histogram-bench.suite.ts';
import { unrestrictedReporter } from './reporter-limits.ts';

const PART = 'm{instance="web","~part"="sum"}';
const ANYONE = unrestrictedReporter('anyone');

function open(options?: BenchOptions) {
  const bench = new HistogramBench(options);
  onTestFinished(() => bench.close());
  const requestOf = (...keys: string[]): SampleRequest => {
    const host = new HostSamples('web');
    for (const key of keys) host.add(key, bench.clock.nowMs(), 1);
    return decodeSampleBatch(encodeSampleBatch([host], []));
  };
  const report = async (...keys: string[]) => {
    const timestamp = bench.clock.nowMs() / 1_000;
    const body = keys.map((key, i) => ({ hostId: `h${i}`, timestamp, metrics: { [key]: 1 } }));
    const [result] = await Promise.all([bench.ingest.storeJson(body, ANYONE), bench.clock.advance(10)]);
    return result;
  };
  return { bench, requestOf, report };
}

test('a foreign series with the label is refused, and the other series are stored', async () => {
  const { bench, requestOf, report } = open();
  const result = await bench.store(requestOf(PART, 'm{instance="web",path="/~part"}'));
  expect(result).toMatchObject({ written: 1, refused: 1, firstFault: { reason: 'series_key_reserved' } });
  expect(result.firstFault?.detail).toContain('the label ~part is reserved');
  const { accepted, refusals } = await report('load1', 'm{"~part"="sum"}');
  expect(accepted).toBe(1);
  expect(refusals).toMatchObject([{ index: 1, fault: { reason: 'series_key_reserved' } }]);
});

test('the parts of an export are stored, within the limits on series', async () => {
  const { bench, requestOf } = open({ seriesPerHostMax: 4 });
  const keys = Array.from({ length: 9 }, (_, i) => PART.replace('sum', `3p${i}`));
  const result = await bench.store(requestOf(...keys), ANYONE, { isExported: true });
  expect(result).toMatchObject({ written: 5, refused: 4, firstFault: { reason: 'series_limit' } });
});
