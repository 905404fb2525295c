/** Asserts that a cluster below version 11 handles OTLP as release 0.4.0 does. */
import { expect } from 'vitest';
import { request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import { NOW } from './fixture-reports.ts';

export async function expectOtlpOfVersion10({ broker }: Launched): Promise<void> {
  const attributes = [{ key: 'job', value: { stringValue: 'replaced' } }];
  const dataPoints = [{ timeUnixNano: `${NOW * 1_000}000000`, asInt: 1, attributes }];
  const metrics = [
    { name: 'level', gauge: { dataPoints } },
    { name: 'orders', sum: { aggregationTemporality: 1, dataPoints } },
    { name: 'latency', exponentialHistogram: { aggregationTemporality: 2, dataPoints } },
  ];
  const resource = { attributes: [{ key: 'service.name', value: { stringValue: 'unfinalised' } }] };
  const body = { resourceMetrics: [{ resource, scopeMetrics: [{ metrics }] }] };
  expect(await request(`${broker}/v1/metrics`, 'POST', body)).toEqual({
    partialSuccess: {
      rejectedDataPoints: '2',
      errorMessage: expect.stringMatching(/^unsupported .*finalise\): 1; unsupported .*finalise\): 1$/),
    },
  });
  const page = await (await fetch(`${broker}/metrics`)).text();
  expect(page).toMatch(/reason="delta".*metric="orders"/);
  expect(page).toMatch(/reason="native_histogram".*metric="latency"/);
}
