/** The request and the results of the rpc `MonitorService.BatchQuery`. */
import type { BatchedQuery, BatchQueryEvent, QueryRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import type { Rpc } from './broker-link.ts';
import { faultCodeOf } from './grpc-fault.ts';
import { queryRpc, type QueryResult } from './query-result.ts';

type Typed<T> = Exclude<NonNullable<T>, { readonly $case: 'promql' | 'fault' }>;

/** `value` is the request of the corresponding rpc. A PromQL request has the defaults of `query`. */
export type BatchedRequest =
  | Typed<BatchedQuery['query']>
  | { readonly $case: 'promql'; readonly value: Partial<QueryRequest> };

/** A result has the `$case` of its request, or `fault`. */
export type BatchedResult =
  | Typed<BatchQueryEvent['result']>
  | { readonly $case: 'promql'; readonly value: QueryResult }
  | { readonly $case: 'fault'; readonly value: Fault };

export function batchRpc(requests: readonly BatchedRequest[]): Rpc<BatchedResult[]> {
  const queries = requests.map((query) => ({
    query: query.$case === 'promql' ? { ...query, value: queryRpc(query.value).request } : query,
  }));
  return {
    method: 'batchQuery',
    request: { queries },
    result: (messages) => {
      const events = messages as readonly BatchQueryEvent[];
      return requests.map((_, position) => resultOf(events.filter(({ index }) => index === position)));
    },
  };
}

function resultOf(events: readonly BatchQueryEvent[]): BatchedResult {
  const last = events.at(-1)?.result;
  if (last === undefined)
    return { $case: 'fault', value: new Fault('unavailable', 'the broker sent no result for this query') };
  if (last.$case === 'fault') {
    const { code, reason, detail, retryAfterMs } = last.value;
    const options = { reason, ...(retryAfterMs > 0 && { retryAfterMs }) };
    return { $case: 'fault', value: new Fault(faultCodeOf(code), detail, options) };
  }
  if (last.$case !== 'promql') return last;
  const value = queryRpc({}).result(events.map(({ result }) => result?.value));
  return value instanceof Fault ? { $case: 'fault', value } : { $case: 'promql', value };
}
