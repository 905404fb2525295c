import { Fault } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { writeFaultOf, writeVersionOf } from './write-protocol.ts';

test.each([
  [undefined, 1],
  ['application/x-protobuf', 1],
  ['application/x-protobuf;proto=prometheus.WriteRequest', 1],
  ['application/x-protobuf;proto=io.prometheus.write.v2.Request', 2],
  ['Application/X-Protobuf; charset=utf-8; Proto="io.prometheus.write.v2.Request"', 2],
])('the content type %s is version %i', (type, version) => {
  expect(writeVersionOf({ 'content-type': type, 'content-encoding': 'snappy' })).toBe(version);
});

test.each([
  { 'content-encoding': 'zstd' },
  { 'content-type': 'application/json' },
  { 'content-type': 'application/x-protobuf;proto=io.prometheus.write.v3.Request' },
])('%o is an unsupported media type', (headers) => {
  expect(() => writeVersionOf(headers)).toThrow(
    expect.objectContaining({ reason: 'unsupported_media_type' }),
  );
});

test.each([
  ['host_not_permitted', 0],
  ['host_not_permitted', 1],
  ['host_reserved', 0],
])('%s is 400 with %i stored samples, so that the sender does not retry', (reason, written) => {
  const firstFault = new Fault('permission_denied', 'no', { reason });
  expect(writeFaultOf(1, {}, { written, refused: 2, firstFault })).toMatchObject({
    code: 'invalid_argument',
    reason,
    detail: `no (samples stored: ${written}, refused: 2)`,
  });
});

test('unsupported data is an error in version 2.0 only', () => {
  const [request, result] = [{ exemplars: 3 }, { written: 1, refused: 0 }];
  expect(writeFaultOf(1, request, result)).toBeUndefined();
  expect(writeFaultOf(2, request, result)?.reason).toBe('unsupported_data');
  expect(writeFaultOf(2, {}, result)).toBeUndefined();
});
