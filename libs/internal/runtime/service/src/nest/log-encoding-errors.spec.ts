import type { MethodDefinition } from '@grpc/grpc-js';
import { expect, test } from 'vitest';
import { logEncodingErrors } from './log-encoding-errors.ts';

test('a response that cannot be encoded is logged with its method and cause, and still fails', () => {
  const responseSerialize = (size: unknown): Buffer => Buffer.alloc(size as number);
  const method = { path: '/a/b', responseSerialize } as MethodDefinition<unknown, unknown>;
  const logged: Error[] = [];
  const wrapped = logEncodingErrors({ a: { b: method } }, (error) => logged.push(error))['a']?.['b'];
  expect(wrapped?.responseSerialize(2)).toHaveLength(2);
  expect(() => wrapped?.responseSerialize(-1)).toThrow(RangeError);
  expect(logged).toMatchObject([{ message: expect.stringContaining('/a/b'), cause: expect.any(RangeError) }]);
});
