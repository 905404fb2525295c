/** Compares the merge of overlapping streams with a model, from seeds. */
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { createBatch, seriesInSeconds, type Batch } from '../sources/batch.ts';
import type { QueryContext } from '../sources/query-context.ts';
import { mergeStreams } from './merge.ts';

const context = { partitionOf: (hostId: string) => Number(hostId < 'c') } as QueryContext;
const OWNERS = ['c', 'd', 'a', 'b'].flatMap((hostId) =>
  (['imported', 'reported'] as const).map((origin) => ({ host: { hostId }, origin })),
);
const KEYS = ['', 'x', 'x{a="1"}', 'y', 'z'];

/** Every value is the number of its stream. */
function randomBatches(random: SeededRandom, stream: number): Batch[] {
  const some = <T>(all: readonly T[]) => all.filter(() => random.next() < 0.6);
  return some(OWNERS).flatMap((owner) => {
    const unit = random.next() < 0.5 ? 's' : 'ms';
    const series = some(KEYS).map((key) => {
      const timestamps = Float64Array.from(some([1, 2, 3, 4]), (time) =>
        unit === 's' ? time : time * 1_000,
      );
      return { key, labels: {}, timestamps, values: timestamps.map(() => stream) };
    });
    return cut(random, series).map((part) => createBatch({ ...owner, unit }, part));
  });
}

function cut<T>(random: SeededRandom, all: readonly T[]): T[][] {
  const rest = [...all];
  const parts: T[][] = [];
  while (rest.length > 0) parts.push(rest.splice(0, Math.floor(random.next() * 4)));
  return parts;
}

function toRows(batches: readonly Batch[]) {
  return batches.flatMap((batch) =>
    seriesInSeconds(batch).map(({ key, timestamps, values }) => ({
      id: `${context.partitionOf(batch.host.hostId)} ${batch.host.hostId} ${batch.origin} ${key}`,
      samples: Array.from(timestamps, (time, i) => [time, values[i]] as const),
    })),
  );
}

async function compareWithModel(merge: typeof mergeStreams) {
  for (let seed = 1; seed <= 200; seed++) {
    const random = new SeededRandom(seed);
    const inputs = [0, 1, 2].map((stream) => randomBatches(random, stream));
    const rows = toRows(inputs.flat());
    const expected = [...new Set(rows.map(({ id }) => id))].sort().map((id) => {
      const all = rows.filter((row) => row.id === id).flatMap(({ samples }) => samples);
      return { id, samples: [...new Map(all.toReversed())].sort(([a], [b]) => a - b) };
    });
    const streams = inputs.map(async function* (batches) {
      yield* cut(random, batches);
    });
    const merged: Batch[] = [];
    for await (const batches of merge(context, streams)) merged.push(...batches);
    expect(toRows(merged), `seed ${seed}`).toEqual(expected);
  }
}

test('each series arrives once and in order, and the earlier stream wins a timestamp', async () => {
  await expect(compareWithModel(mergeStreams)).resolves.toBeUndefined();
});

test.each<[string, typeof mergeStreams]>([
  ['the later stream wins', (_, streams) => mergeStreams(context, streams.toReversed())],
  ['partitions are ignored', (_, streams) => mergeStreams({ partitionOf: () => 0 } as never, streams)],
])('the model finds the planted bug: %s', async (_name, merge) => {
  await expect(compareWithModel(merge)).rejects.toThrow(/seed/);
});

test('a consumer that leaves closes every stream', async () => {
  const closed: number[] = [];
  const streams = [0, 1].map(async function* (stream) {
    try {
      yield randomBatches(new SeededRandom(1), stream);
    } finally {
      closed.push(stream);
    }
  });
  const merged = mergeStreams(context, streams);
  await merged.next();
  await merged.return(undefined);
  expect(closed).toEqual([0, 1]);
});
