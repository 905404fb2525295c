/** The worker of a `PackThread`. It replies to each job with its chunks, in the order received. */
import { parentPort } from 'node:worker_threads';
import { encodeChunkTable } from '@ringwatch/metrics';
import type { PackAnswer, PackJob } from './embedded/pack-thread.ts';

parentPort?.on('message', ({ cells, tables, lifetimesSeconds }: PackJob) => {
  const chunks = tables.map((table, i) => encodeChunkTable(table, cells, lifetimesSeconds[i] as number));
  const bytes = new Uint8Array(chunks.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const chunk of chunks) {
    bytes.set(chunk, at);
    at += chunk.length;
  }
  parentPort?.postMessage({ cells, bytes } satisfies PackAnswer, [cells.buffer, bytes.buffer]);
});
