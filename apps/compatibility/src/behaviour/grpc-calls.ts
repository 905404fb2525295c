/** The public rpcs of the broker and of config-sync. */
import { createHash } from 'node:crypto';
import { BASE_SECONDS, END_SECONDS } from './base-time.ts';
import { grpcCall, TYPES, type Call, type CallOptions } from './call.ts';
import { INTERVAL_MS } from './ingest-calls.ts';

const range = { start: BASE_SECONDS, end: END_SECONDS };
const schemas = [{ hash: createHash('sha256').update('fans').digest().subarray(0, 16), keys: ['fans'] }];
const report = {
  hostId: 'rack-1',
  timestamp: BASE_SECONDS,
  intervalMs: INTERVAL_MS,
  values: Buffer.alloc(8),
};
const flag = { family: 'feature-flags', key: 'grpc' };
const valueJson = '{"enabled":true}';
const ABSENT = { note: 'absent' };
const INVALID = { note: 'invalid' };
/** A broker is ready before the control group has a leader and stores its name. Version 7 has no names. */
const FORMED = /^(?!.*"isForming").*("name":"broker"|"version":7)/;

function monitor(name: string, request: object, options?: CallOptions): Call {
  return grpcCall('broker', `MonitorService/${name}`, request, options);
}

function config(name: string, request: object, options?: CallOptions): Call {
  return grpcCall('config-sync', `ConfigService/${name}`, request, options);
}

export const GRPC_CALLS: readonly Call[] = [
  grpcCall('broker', 'IngestService/Push', { sequence: 1, schemas, reports: [report] }),
  grpcCall('broker', 'IngestService/Upload', {
    sequence: 1,
    schemas,
    reports: [report, { ...report, hostId: '' }],
  }),
  grpcCall('broker', 'IngestService/Push', { sequence: 1, reports: [report] }, { note: 'no schema' }),
  grpcCall('broker', 'IngestService/PushSamples', { batch: Buffer.from([1]) }, INVALID),
  grpcCall('broker', 'RoutingService/GetLeaders', {}, TYPES),
  monitor('GetHost', { hostId: 'rack-1' }),
  monitor('DeleteHost', { hostId: 'rack-1' }, TYPES),
  monitor('GetHost', { hostId: 'rack-1' }, ABSENT),
  monitor('DeleteHost', { hostId: 'absent' }, ABSENT),
  monitor('ListHosts', { limit: 1 }),
  monitor('GetLatest', { hostIds: ['web-1'], metrics: ['load1'] }),
  monitor('GetMetrics', { hostId: 'web-1', range }),
  monitor('GetMetrics', { hostId: 'absent', range }, ABSENT),
  monitor('GetMetrics', { hostId: 'web-1' }, INVALID),
  monitor('StreamMetrics', { hostIds: ['db-1'], metrics: ['load1'], range }),
  monitor('AggregateHosts', { metric: 'load1', range, stepSeconds: 60, function: 'avg', together: 'sum' }),
  monitor('AggregateHosts', { metric: 'load1' }, INVALID),
  monitor('TopHosts', { metric: 'load1', range }),
  monitor('TopHosts', {}, INVALID),
  monitor('Query', { kind: 'query', expression: '1', endMs: 1_000 }),
  monitor('Query', { kind: 'query', expression: 'sum(', endMs: 1_000 }, INVALID),
  monitor('BatchQuery', { queries: [{ metrics: { hostId: 'absent', range } }] }),
  monitor('GetCluster', {}, { ...TYPES, until: FORMED }),
  config('GetDocument', flag, ABSENT),
  config('PutDocument', { ...flag, valueJson }),
  config('PutDocument', { ...flag, valueJson: '{}' }, INVALID),
  config(
    'PutDocument',
    { ...flag, valueJson, ifVersion: { epoch: 1, index: 999 } },
    { note: 'other version' },
  ),
  config('GetDocument', flag),
  config('ListDocuments', { family: flag.family }),
  config('ListDocuments', { family: 'unknown' }, INVALID),
  config('DeleteDocument', flag),
];
