/** The OpenAPI 3.1 document of the HTTP API, generated from the request and response schemas. */
import { z } from 'zod';
import { createDocument, type ZodOpenApiOperationObject, type ZodOpenApiPathsObject } from 'zod-openapi';
import {
  backupAnswer,
  restoreModeAnswer,
  rollupsAnswer,
  rollupsBody,
  rollupsQuery,
} from '../backup/backup-schemas.ts';
import {
  changesAnswer,
  clusterAnswer,
  hostStorageAnswer,
  planAnswer,
  problem,
  recoveryAnswer,
  recoveryQuery,
  refusedAnswer,
  report,
  reportsAnswer,
  reportsBody,
  snapshotAnswer,
  statusAnswer,
} from '../rest-schemas.ts';

const onMember = { requestParams: { path: z.object({ id: z.string() }) } };
const onWeight = { requestParams: { path: z.object({ id: z.string(), weight: z.number().min(0) }) } };

const force = z.boolean().meta({ description: 'Proceed even if another broker is still copying history' });
const load = z.boolean().meta({ description: 'Also collect the load of each broker and the moves' });
const consistent = z.boolean().meta({
  description: 'Make the read linearizable; it fails without a quorum of brokers',
});

let made: object | undefined;

/** Returns the document, which is built on the first call and cached. */
export function openApiDocument(): object {
  made ??= createDocument({
    openapi: '3.1.0',
    info: { title: 'ringwatch broker', version: '1', description: 'Ingest and administration.' },
    paths: {
      '/api/v1/reports': {
        post: {
          ...operation('postReports', 'Stores one or more reports', reportsAnswer),
          requestBody: {
            required: true,
            content: {
              'application/json': { schema: reportsBody },
              'application/x-ndjson': { schema: report },
            },
          },
        },
      },
      '/api/v1/write': {
        post: {
          ...operation('remoteWrite', 'Stores samples: Prometheus remote_write 1.0 or 2.0, with snappy'),
          requestBody: { required: true, content: { 'application/x-protobuf': {} } },
        },
      },
      '/otlp/v1/metrics': {
        post: {
          ...operation('exportOtlp', 'Stores samples: OTLP metrics, optionally with gzip', z.looseObject({})),
          requestBody: { required: true, content: { 'application/x-protobuf': {}, 'application/json': {} } },
        },
      },
      '/api/v1/hosts/{hostId}': {
        delete: {
          ...operation('deleteHost', 'Deletes a host with its reports and history'),
          requestParams: { path: z.object({ hostId: z.string() }) },
        },
      },
      '/api/v1/hosts/{hostId}/storage': {
        get: {
          ...operation('getHostStorage', 'Lists the storage clusters that hold a host', hostStorageAnswer),
          requestParams: { path: z.object({ hostId: z.string() }) },
        },
      },
      '/api/v1/hosts/{hostId}/refused': {
        get: {
          ...operation('getRefused', 'Lists late reports that conflict with stored ones', refusedAnswer),
          requestParams: { path: z.object({ hostId: z.string() }) },
        },
      },
      ...clusterPaths(),
      ...recoveryPaths(),
      ...backupPaths(),
      '/api/v1/status': {
        get: operation('getStatus', 'Returns log, store and settings status', statusAnswer),
      },
    },
  });
  return made;
}

/** The cluster administration routes. */
function clusterPaths(): ZodOpenApiPathsObject {
  return {
    '/api/v1/cluster': {
      get: {
        ...operation('getCluster', 'Lists the brokers and partitions', clusterAnswer),
        requestParams: { query: z.object({ consistent: consistent.optional(), load: load.optional() }) },
      },
    },
    '/api/v1/cluster/join': {
      get: {
        ...operation('planJoin', 'Previews the moves if a broker joins; its id is "new"', planAnswer),
        requestParams: { query: z.object({ zone: z.string(), weight: z.number().min(0) }).partial() },
      },
    },
    '/api/v1/cluster/changes': {
      get: operation(
        'listChanges',
        'Lists the changes that authenticated clients requested, newest first',
        changesAnswer,
      ),
    },
    '/api/v1/cluster/members/{id}/leave': {
      get: { ...operation('planLeave', 'Previews the moves if a broker leaves', planAnswer), ...onMember },
      post: {
        ...operation('leave', "Reassigns a broker's partitions, then removes it"),
        requestParams: { ...onMember.requestParams, query: z.object({ force: force.optional() }) },
      },
    },
    '/api/v1/cluster/members/{id}/weight/{weight}': {
      get: { ...operation('planWeight', 'Previews the moves for a new weight', planAnswer), ...onWeight },
      put: { ...operation('setWeight', "Sets a broker's relative share of partitions"), ...onWeight },
    },
    '/api/v1/cluster/members/{id}/maintenance': {
      put: { ...operation('beginMaintenance', 'Moves all leadership off a broker'), ...onMember },
      delete: { ...operation('endMaintenance', 'Lets a broker lead again'), ...onMember },
    },
    '/api/v1/cluster/partitions/{partition}/leader/{id}': {
      put: {
        ...operation('setLeader', "Transfers a partition's leadership to one of its voters"),
        requestParams: { path: z.object({ partition: z.number().int(), id: z.string() }) },
      },
    },
    '/api/v1/cluster/moves/paused': {
      put: operation('pauseMoves', 'Pauses partition moves'),
      delete: operation('resumeMoves', 'Resumes partition moves'),
    },
    '/api/v1/cluster/moves/rate/{bytesPerSecond}': {
      put: {
        ...operation(
          'setCopyRate',
          'Sets the rate limit for copying history between brokers; 0 means no limit',
        ),
        requestParams: { path: z.object({ bytesPerSecond: z.number().min(0) }) },
      },
    },
    '/api/v1/cluster/version/{version}': {
      put: {
        ...operation('setVersion', 'Raises the cluster version after all brokers are upgraded'),
        requestParams: { path: z.object({ version: z.number().int() }) },
      },
    },
  };
}

/** The recovery and snapshot routes. */
function recoveryPaths(): ZodOpenApiPathsObject {
  return {
    '/api/v1/recovery': {
      get: operation('planRecovery', 'Lists the Raft groups that have lost their quorum', recoveryAnswer),
      post: {
        ...operation('recover', 'Permanently removes lost brokers to restore the quorum', recoveryAnswer),
        requestParams: { query: recoveryQuery },
      },
    },
    '/api/v1/snapshots': {
      post: operation('saveSnapshot', "Saves a cluster snapshot on this broker's disk", snapshotAnswer),
    },
    '/api/v1/snapshots/{name}': {
      get: {
        ...operation('verifySnapshot', 'Verifies the checksums of a snapshot', snapshotAnswer),
        requestParams: { path: z.object({ name: z.string() }) },
      },
    },
  };
}

/** The routes of `ringwatch store backup` and `store restore`. */
function backupPaths(): ZodOpenApiPathsObject {
  return {
    '/api/v1/backup': {
      get: operation('describeBackup', 'Returns retention, store kind and config-sync address', backupAnswer),
    },
    '/api/v1/backup/rollups': {
      get: {
        ...operation('getRollups', 'One page of the hourly rollups of a host, about 512 KiB', rollupsAnswer),
        requestParams: { query: rollupsQuery },
      },
      post: {
        ...operation('mergeRollups', "Adds hourly rollups to the stores of the host's partition; idempotent"),
        requestBody: { required: true, content: { 'application/json': { schema: rollupsBody } } },
      },
    },
    '/api/v1/backup/restore-mode': {
      put: operation('renewRestoreMode', "Lifts this broker's ingest limits for 60 s", restoreModeAnswer),
      delete: operation('endRestoreMode', 'Restores the ingest limits'),
    },
  };
}

function operation(operationId: string, summary: string, answer?: z.ZodType): ZodOpenApiOperationObject {
  return {
    operationId,
    summary,
    responses: {
      ...(answer === undefined
        ? { '204': { description: 'Done' } }
        : { '200': { description: 'OK', content: { 'application/json': { schema: answer } } } }),
      default: { description: 'A coded fault', content: { 'application/problem+json': { schema: problem } } },
    },
  };
}
