/** Two services that send OTLP without any classic cumulative histogram. */
import { expect } from 'vitest';
import { exchange } from '../json-request.ts';

const INTERVAL_SECONDS = 30;
const EXPORTS = 40;
const DELTA = 1;
const CUMULATIVE = 2;
const TIMER = { name: 'http.server.request.duration', unit: 's' };
/** Each service answers ten requests per second, of which one fails. */
const STATUSES = [
  [200, 9],
  [500, 1],
] as const;
/** The shares of the buckets of scale 0 from 1/32 s to 1 s. The highest tenth is above 0.5 s. */
const SHARES = [0.1, 0.2, 0.4, 0.2, 0.1];

const attribute = (key: string, value: string | number): object => ({
  key,
  value: { stringValue: String(value) },
});

/** Calls `make` with the number of each export, from 1. */
function listPoints(end: number, temporality: number, make: (at: number) => object[]): object[] {
  const nanoseconds = (at: number): string => `${end - (EXPORTS - at) * INTERVAL_SECONDS}000000000`;
  return Array.from({ length: EXPORTS }, (_, i) => i + 1).flatMap((at) =>
    make(at).map((point) => ({
      startTimeUnixNano: nanoseconds(temporality === DELTA ? at - 1 : 0),
      timeUnixNano: nanoseconds(at),
      ...point,
    })),
  );
}

function listRequests(seconds: number, buckets: (count: number) => object): object[] {
  return STATUSES.map(([status, perSecond]) => ({
    attributes: [attribute('http.response.status_code', status), attribute('http.route', '/cart')],
    count: perSecond * seconds,
    sum: 0.25 * perSecond * seconds,
    ...buckets(perSecond * seconds),
  }));
}

const spread = (count: number): number[] => SHARES.map((share) => Math.round(share * count));

/** The SDK lowers its scale from 1 to 0 halfway. */
function cumulativeTimer(end: number): object {
  const dataPoints = listPoints(end, CUMULATIVE, (at) =>
    listRequests(at * INTERVAL_SECONDS, (count) =>
      at > EXPORTS / 2
        ? { scale: 0, positive: { offset: -5, bucketCounts: spread(count) } }
        : {
            scale: 1,
            positive: {
              offset: -10,
              bucketCounts: spread(count).flatMap((each) => [each / 3, (2 * each) / 3]),
            },
          },
    ),
  );
  return { ...TIMER, exponentialHistogram: { aggregationTemporality: CUMULATIVE, dataPoints } };
}

function deltaTimer(end: number): object {
  const explicitBounds = [0.03125, 0.0625, 0.125, 0.25, 0.5, 1];
  const dataPoints = listPoints(end, DELTA, () =>
    listRequests(INTERVAL_SECONDS, (count) => ({ explicitBounds, bucketCounts: [0, ...spread(count), 0] })),
  );
  return { ...TIMER, histogram: { aggregationTemporality: DELTA, dataPoints } };
}

/** An exponential histogram of deltas, with negative observations and zeros. */
function clockSkew(end: number): object {
  const dataPoints = listPoints(end, DELTA, (at) => [
    {
      count: 90,
      sum: 1,
      scale: 1,
      zeroCount: 30,
      negative: { offset: -12, bucketCounts: [12, 9, 6, 3] },
      positive: { offset: -14 + Math.floor(at / 5), bucketCounts: [3, 6, 12, 6, 3] },
    },
  ]);
  return {
    name: 'clock.skew',
    unit: 's',
    exponentialHistogram: { aggregationTemporality: DELTA, dataPoints },
  };
}

/** Grows by two per second. A sum that is not monotonic has no suffix `_total`. */
function backlog(end: number): object {
  const dataPoints = listPoints(end, DELTA, () => [{ asInt: 2 * INTERVAL_SECONDS }]);
  return { name: 'backlog', sum: { aggregationTemporality: DELTA, isMonotonic: false, dataPoints } };
}

/** Sends the 20 minutes before `end` of the jobs `native-shop` and `delta-shop`. */
export async function sendHistogramServices(broker: string, end: number): Promise<void> {
  const services = {
    'native-shop': [cumulativeTimer(end)],
    'delta-shop': [deltaTimer(end), clockSkew(end), backlog(end)],
  };
  const resourceMetrics = Object.entries(services).map(([name, metrics]) => ({
    resource: {
      attributes: [attribute('service.name', name), attribute('service.instance.id', `${name}-1`)],
    },
    scopeMetrics: [{ metrics }],
  }));
  expect((await exchange(`${broker}/v1/metrics`, 'POST', { resourceMetrics })).body).toEqual({});
}
