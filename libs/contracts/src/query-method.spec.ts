import { expect, test } from 'vitest';
import { MonitorServiceService, QueryEnd, QueryRequest } from './gen/ringwatch/v1/monitor.ts';
import { QUERY_METHOD } from './query-method.ts';

const GENERATED = MonitorServiceService.query;
const END = { ...QueryEnd.decode(Buffer.alloc(0)), warnings: ['é'.repeat(200)], infos: ['info'] };
const EVENTS = [0, 1, 127, 128, 16_383, 16_384, 300_000].flatMap((size) =>
  [undefined, END].map((end) => ({ data: Buffer.alloc(size, 'abc'), end })),
);

test('events have the bytes of the generated codec', () => {
  for (const event of EVENTS) {
    const bytes = QUERY_METHOD.responseSerialize(event);
    expect(bytes.equals(GENERATED.responseSerialize(event))).toBe(true);
    const { data, end } = QUERY_METHOD.responseDeserialize(bytes);
    expect(data.equals(event.data)).toBe(true);
    expect(end).toEqual(event.end);
  }
});

test('a request that cannot be encoded does not affect the next request', () => {
  const request = { ...QueryRequest.decode(Buffer.alloc(0)), kind: 'query', expression: 'up' };
  expect(() => QUERY_METHOD.requestSerialize({ ...request, limit: 0.5 })).toThrow(/invalid/);
  expect(QUERY_METHOD.requestSerialize(request)).toEqual(GENERATED.requestSerialize(request));
});

test('truncated data is an error', () => {
  const bytes = GENERATED.responseSerialize({ data: Buffer.alloc(20_000), end: undefined });
  expect(() => QUERY_METHOD.responseDeserialize(bytes.subarray(0, -1))).toThrow(RangeError);
});
