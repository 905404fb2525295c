/** The scheduling and the limits of a batch of queries, which brokers and gateways share. */
import { Fault, toFault } from '@ringwatch/kernel';

export const BATCH_QUERIES_MAX = 50;
export const BATCH_CONCURRENCY = 4;
/** The maximum total size of the results of one batch. */
export const BATCH_BYTES_MAX = 32 * 1024 * 1024;

export interface Sized {
  /** The size of the encoded result. */
  readonly bytes: number;
}

/** @throws {Fault} `invalid_argument` with the reason `invalid_query`. */
export function checkBatchSize(count: number): void {
  if (count >= 1 && count <= BATCH_QUERIES_MAX) return;
  const remedy = count === 0 ? 'add a query' : 'split it into several requests';
  const detail = `queries: the batch has ${count} queries (limit 1 to ${BATCH_QUERIES_MAX}); ${remedy}`;
  throw new Fault('invalid_argument', detail, { reason: 'invalid_query' });
}

/**
 * Yields the result or the fault of each query, in order. At most `concurrency` queries are running or hold
 * an unconsumed result, so a slow consumer delays the remaining queries. A result that would exceed
 * {@link BATCH_BYTES_MAX} is replaced by a fault. If the consumer leaves, the running queries are cancelled.
 */
export async function* runBatch<Q, R extends Sized>(
  queries: readonly Q[],
  run: (query: Q, signal: AbortSignal, index: number) => Promise<R>,
  {
    signal,
    concurrency = BATCH_CONCURRENCY,
  }: { readonly signal: AbortSignal; readonly concurrency?: number },
): AsyncGenerator<readonly [index: number, outcome: R | Fault]> {
  const left = new AbortController();
  const start = async (index: number): Promise<R> => {
    signal.throwIfAborted();
    return run(queries[index] as Q, AbortSignal.any([signal, left.signal]), index);
  };
  const started: Promise<R | Fault>[] = [];
  let bytesLeft = BATCH_BYTES_MAX;
  try {
    for (let index = 0; index < queries.length; index++) {
      while (started.length < Math.min(concurrency, queries.length - index))
        started.push(start(index + started.length).catch((error: unknown) => faultOf(error, signal)));
      let outcome = await (started.shift() as Promise<R | Fault>);
      if (!(outcome instanceof Fault)) {
        if (outcome.bytes > bytesLeft) outcome = tooLarge(outcome.bytes, bytesLeft);
        else bytesLeft -= outcome.bytes;
      }
      yield [index, outcome];
    }
  } finally {
    left.abort();
  }
}

/** After an abort, its reason explains the failure better than the query's own `cancelled`. */
function faultOf(error: unknown, signal: AbortSignal): Fault {
  if (!signal.aborted) return toFault(error);
  return toFault(signal.reason, 'cancelled');
}

function tooLarge(bytes: number, bytesLeft: number): Fault {
  const size = `the result has ${bytes} bytes, and the batch has ${bytesLeft} of ${BATCH_BYTES_MAX} left`;
  return new Fault('out_of_range', `${size}; send the query separately`, { reason: 'result_too_large' });
}
