import { expect, test } from 'vitest';
import { BLOCKING_MAX, BLOCKING_PER_ADDRESS_MAX, BlockingQueries } from './blocking-queries.ts';

const busy = expect.objectContaining({ code: 'resource_exhausted', reason: 'kv_busy', retryAfterMs: 1_000 });

test('a query beyond the limit is refused until another ends', () => {
  const queries = new BlockingQueries();
  const leave = Array.from({ length: BLOCKING_MAX }, () => queries.enter(undefined));
  expect(() => queries.enter(undefined)).toThrow(busy);
  leave[0]?.();
  queries.enter(undefined);
  expect(() => queries.enter('10.0.0.1')).toThrow(busy);
});

test('the per-address limit leaves capacity for other clients', () => {
  const queries = new BlockingQueries();
  const leave = Array.from({ length: BLOCKING_PER_ADDRESS_MAX }, () => queries.enter('10.0.0.1'));
  expect(() => queries.enter('10.0.0.1')).toThrow(busy);
  queries.enter('10.0.0.2');
  for (const end of leave) end();
  queries.enter('10.0.0.1');
});
