import { Fault } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { Reads, type Reader } from './reads.ts';

function reader(outcomes: (number | string)[]): Reader {
  return { resolve: (index) => outcomes.push(index), reject: ({ code }) => outcomes.push(code) };
}

test('reads in one turn share a request, and resolve once its index is applied', () => {
  const outcomes: (number | string)[] = [];
  const reads = new Reads(new SeededRandom(1));
  reads.add(reader(outcomes));
  reads.add(reader(outcomes));
  const context = reads.begin(10);
  reads.release(100);
  expect(outcomes).toEqual([]);
  reads.confirmed({ index: 7, context });
  reads.release(6);
  expect(outcomes).toEqual([]);
  reads.release(7);
  expect(outcomes).toEqual([7, 7]);
});

test('a response to a read from before a restart confirms nothing', () => {
  const outcomes: (number | string)[] = [];
  const before = new Reads(new SeededRandom(1));
  const late = before.begin(10);
  const reads = new Reads(new SeededRandom(2));
  reads.add(reader(outcomes));
  reads.begin(10);
  reads.confirmed({ index: 3, context: late });
  reads.release(100);
  expect(outcomes).toEqual([]);
});

test('a read is rejected if no quorum confirms it in time', () => {
  const outcomes: (number | string)[] = [];
  const reads = new Reads(new SeededRandom(1));
  const fault = new Fault('unavailable', 'no leader');
  reads.add(reader(outcomes));
  reads.begin(10);
  reads.expire(9, () => fault);
  expect(outcomes).toEqual([]);
  reads.expire(10, () => fault);
  expect(outcomes).toEqual(['unavailable']);
  expect(reads.count).toBe(0);
});

test('a read can be retried until it is confirmed, and the first response wins', () => {
  const outcomes: (number | string)[] = [];
  const reads = new Reads(new SeededRandom(1));
  reads.add(reader(outcomes));
  const context = reads.begin(10);
  expect([...reads.unconfirmed()]).toEqual([context]);
  reads.confirmed({ index: 7, context });
  reads.confirmed({ index: 9, context });
  expect([...reads.unconfirmed()]).toEqual([]);
  reads.release(7);
  expect(outcomes).toEqual([7]);
});
