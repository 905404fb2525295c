/** The read `fragment`, which passes its request to the query thread. */
import { Fault } from '@ringwatch/kernel';
import type { FragmentBatch, FragmentRequest } from '../fragment-batch.ts';
import type { LocalRead } from './local-read.ts';

/** A failed evaluation does not fail the call, because the broker can still serve scans. */
export async function* readFragment(
  request: FragmentRequest,
  { partitions, gaps, runFragment, signal }: LocalRead,
): AsyncGenerator<FragmentBatch> {
  if (runFragment === undefined) throw new Fault('unimplemented', 'this broker evaluates no fragments');
  try {
    const result = await runFragment({ ...request, partitions }, signal);
    yield { gaps, stalenessMs: 0, result };
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof Fault)) throw error;
    yield { gaps, stalenessMs: 0, declined: error.reason };
  }
}
