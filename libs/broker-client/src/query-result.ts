/** The request and the result of the rpc `MonitorService.Query`. */
import type { QueryEnd, QueryEvent, QueryRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import type { Rpc } from './broker-link.ts';

export interface QueryResult extends QueryEnd {
  /** The `data` of a Prometheus API response as UTF-8 JSON, in pieces. A piece may end inside a character. */
  readonly pieces: readonly Buffer[];
  /** Parses `pieces`. */
  json(): unknown;
}

const DEFAULTS: QueryRequest = {
  kind: 'query',
  expression: '',
  stepMs: 0,
  selectors: [],
  name: '',
  limit: 0,
  lookbackMs: 0,
};
const SCOUT = { ...DEFAULTS, expression: '1' };

export function queryRpc(request: Partial<QueryRequest>): Rpc<QueryResult> {
  return {
    method: 'query',
    request: { ...DEFAULTS, ...request },
    scout: SCOUT,
    result: (messages) => {
      const events = messages as readonly QueryEvent[];
      const end = events.at(-1)?.end;
      if (end === undefined) return new Fault('unavailable', 'the broker ended the query without a result');
      const pieces = events.map(({ data }) => data).filter(({ length }) => length > 0);
      return { ...end, pieces, json: () => JSON.parse(Buffer.concat(pieces).toString()) as unknown };
    },
  };
}
