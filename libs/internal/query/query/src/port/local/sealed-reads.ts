/** The read `sealed`, which passes its request to the query thread. */
import { Fault } from '@ringwatch/kernel';
import type { ReplicaView } from '@ringwatch/replica';
import { hourStartMs } from '@ringwatch/samples';
import type { SealedBatch, SealedRequest } from '../sealed-batch.ts';
import { usableViewOf } from './block-reads.ts';
import type { LocalRead } from './local-read.ts';

/** A failed selection does not fail the call, because the broker can still serve scans. */
export async function* readSealed(
  request: SealedRequest,
  { partitions, replicas, gaps, runSealed, signal }: LocalRead,
): AsyncGenerator<SealedBatch> {
  if (runSealed === undefined) throw new Fault('unimplemented', 'this broker sends no batches of its blocks');
  const declined = { gaps, stalenessMs: 0 };
  if (!replicas.some((replica) => hasBlocksFrom(replica, request.startMs))) return yield declined;
  try {
    const page = await runSealed({ ...request, partitions }, signal);
    yield { gaps, stalenessMs: 0, page };
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof Fault)) throw error;
    yield declined;
  }
}

function hasBlocksFrom(replica: ReplicaView, startMs: number): boolean {
  const { blocks = [] } = usableViewOf(replica, { start: startMs / 1_000 }) ?? {};
  return blocks.some(({ endMs }) => endMs > hourStartMs(startMs));
}
