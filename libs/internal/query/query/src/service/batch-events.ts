/** The stream of the rpc `MonitorService.BatchQuery`. Each query runs as its own rpc would. */
import { MESSAGE_BYTES_MAX } from '@ringwatch/broker-client';
import { checkBatchSize, runBatch } from '@ringwatch/broker-client/internal';
import {
  BatchQueryEvent,
  type BatchedQuery,
  type BatchQueryRequest,
  type ItemFault,
} from '@ringwatch/contracts';
import { Fault, type Clock } from '@ringwatch/kernel';
import { invalid } from '../consumers/typed/query-checks.ts';
import type { QueryThread } from '../thread/query-thread.ts';
import type { Monitor } from './monitor.ts';
import { queryEvents } from './query-events.ts';

export interface BatchSource {
  readonly monitor: Monitor;
  readonly thread: Pick<QueryThread, 'run'>;
  readonly clock: Clock;
  /** Converts the fault of a query to the form that a client may see. */
  readonly toPublicFault: (fault: Fault) => Omit<ItemFault, 'index'>;
}

type Result = BatchQueryEvent['result'];

/** @throws {Fault} `invalid_argument` for an empty or oversized batch, and the reason of an abort. */
export async function* batchEvents(
  source: BatchSource,
  { queries }: BatchQueryRequest,
  signal: AbortSignal,
): AsyncGenerator<BatchQueryEvent> {
  checkBatchSize(queries.length);
  const run = async ({ query }: BatchedQuery, cancel: AbortSignal, index: number) => {
    const events = (await runQuery(source, query, cancel)).map((result) => ({ index, result }));
    return { events, bytes: events.reduce((sum, event) => sum + checkedSize(event), 0) };
  };
  for await (const [index, outcome] of runBatch(queries, run, { signal })) {
    // If the broker is stopping, the whole call fails, so that the client retries it on another broker.
    signal.throwIfAborted();
    if (outcome instanceof Fault)
      yield { index, result: { $case: 'fault', value: { index, ...source.toPublicFault(outcome) } } };
    else yield* outcome.events;
  }
}

async function runQuery(
  { monitor, thread, clock }: BatchSource,
  query: BatchedQuery['query'],
  signal: AbortSignal,
): Promise<Result[]> {
  if (query === undefined)
    throw invalid('invalid_query', 'the query is empty, or has a kind that this broker does not support');
  switch (query.$case) {
    case 'metrics':
      return [{ $case: 'metrics', value: await monitor.getMetrics(query.value, signal) }];
    case 'latest':
      return [{ $case: 'latest', value: await monitor.getLatest(query.value, signal) }];
    case 'aggregate':
      return [{ $case: 'aggregate', value: await monitor.aggregateHosts(query.value, signal) }];
    case 'top':
      return [{ $case: 'top', value: await monitor.topHosts(query.value, signal) }];
    case 'hosts':
      return [{ $case: 'hosts', value: await monitor.listHosts(query.value, signal) }];
    case 'promql': {
      const results: Result[] = [];
      for await (const value of queryEvents(thread, query.value, clock, signal))
        if (value.data.length > 0 || value.end !== undefined) results.push({ $case: 'promql', value });
      return results;
    }
  }
}

/** An oversized message would fail the whole call, so it fails its own query instead. */
function checkedSize(event: BatchQueryEvent): number {
  const bytes = BatchQueryEvent.encode(event).finish().length;
  if (bytes <= MESSAGE_BYTES_MAX) return bytes;
  const detail = `the result has ${bytes} bytes (limit ${MESSAGE_BYTES_MAX}); select fewer series or steps`;
  throw new Fault('out_of_range', detail, { reason: 'result_too_large' });
}
