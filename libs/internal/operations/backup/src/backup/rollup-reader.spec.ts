import { EXIT, Failure } from '@ringwatch/operator-client';
import { expect, test } from 'vitest';
import { RollupReader } from './rollup-reader.ts';

class Broker {
  requests = 0;

  constructor(private readonly outcome: readonly number[] | Failure) {}

  async readRollups() {
    this.requests++;
    if (this.outcome instanceof Failure) throw this.outcome;
    return { records: [], corruptDays: [...this.outcome] };
  }
}

const DOWN = new Failure('connection refused', EXIT.unavailable);

test('a corrupt page is read from the first broker that has it intact', async () => {
  const brokers = [[0], new Failure('a block is truncated'), [], []].map((outcome) => new Broker(outcome));
  expect(await new RollupReader(brokers).read('a', 0, false)).toMatchObject({ corruptDays: [] });
  expect(brokers.map(({ requests }) => requests)).toEqual([1, 1, 1, 0]);
});

test('a page that is corrupt everywhere costs one request per available broker', async () => {
  const brokers = [[0, 86_400], DOWN, [0]].map((outcome) => new Broker(outcome));
  const reader = new RollupReader(brokers);
  for (const hostId of ['a', 'b'])
    expect(await reader.read(hostId, 0, false)).toMatchObject({ corruptDays: [0] });
  expect(brokers.map(({ requests }) => requests)).toEqual([2, 1, 2]);
});

test('a read fails if no broker returns a page', async () => {
  await expect(new RollupReader([new Broker(DOWN)]).read('a', 0, false)).rejects.toBe(DOWN);
});
