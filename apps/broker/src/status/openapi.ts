/** The HTTP API in OpenAPI 3.1, made from the schemas of requests and answers. */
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
  refusedAnswer,
  report,
  reportsAnswer,
  reportsBody,
  snapshotAnswer,
  statusAnswer,
} from '../rest-schemas.ts';

const onMember = { requestParams: { path: z.object({ id: z.string() }) } };
const onWeight = { requestParams: { path: z.object({ id: z.string(), weight: z.number().min(0) }) } };

const force = z.boolean().meta({ description: 'Also while another broker still copies history' });
const consistent = z.boolean().meta({
  description: 'With all that was changed before, or not at all: a majority of brokers has to be there',
});

let made: object | undefined;

/** The document; the same object each time. */
export function openApiDocument(): object {
  made ??= createDocument({
    openapi: '3.1.0',
    info: { title: 'ringwatch broker', version: '1', description: 'Takes reports; tells how it stands.' },
    paths: {
      '/api/v1/reports': {
        post: {
          ...operation('postReports', 'Stores one report or several', reportsAnswer),
          requestBody: {
            required: true,
            content: {
              'application/json': { schema: reportsBody },
              'application/x-ndjson': { schema: report },
            },
          },
        },
      },
      '/api/v1/hosts/{hostId}': {
        delete: {
          ...operation('deleteHost', 'Forgets a host, its reports and its history'),
          requestParams: { path: z.object({ hostId: z.string() }) },
        },
      },
      '/api/v1/hosts/{hostId}/storage': {
        get: {
          ...operation('getHostStorage', 'Which storage clusters have its reports', hostStorageAnswer),
          requestParams: { path: z.object({ hostId: z.string() }) },
        },
      },
      '/api/v1/hosts/{hostId}/refused': {
        get: {
          ...operation('getRefused', 'Reports that came late and differ from what is stored', refusedAnswer),
          requestParams: { path: z.object({ hostId: z.string() }) },
        },
      },
      ...clusterPaths(),
      ...recoveryPaths(),
      ...backupPaths(),
      '/api/v1/status': { get: operation('getStatus', 'How log, store and settings stand', statusAnswer) },
    },
  });
  return made;
}

/** What operators ask of a cluster. */
function clusterPaths(): ZodOpenApiPathsObject {
  return {
    '/api/v1/cluster': {
      get: {
        ...operation('getCluster', 'Its brokers and partitions', clusterAnswer),
        requestParams: { query: z.object({ consistent: consistent.optional() }) },
      },
    },
    '/api/v1/cluster/changes': {
      get: operation(
        'listChanges',
        'What clients with a name have asked for, the newest first',
        changesAnswer,
      ),
    },
    '/api/v1/cluster/members/{id}/leave': {
      get: { ...operation('planLeave', 'What would move if a broker left', planAnswer), ...onMember },
      post: {
        ...operation('leave', 'Has others take over from a broker, then forgets it'),
        requestParams: { ...onMember.requestParams, query: z.object({ force: force.optional() }) },
      },
    },
    '/api/v1/cluster/members/{id}/weight/{weight}': {
      get: { ...operation('planWeight', 'What another weight would move', planAnswer), ...onWeight },
      put: { ...operation('setWeight', "A broker's share beside the others'"), ...onWeight },
    },
    '/api/v1/cluster/members/{id}/maintenance': {
      put: { ...operation('beginMaintenance', 'Has others lead what a broker leads'), ...onMember },
      delete: { ...operation('endMaintenance', 'Lets a broker lead again'), ...onMember },
    },
    '/api/v1/cluster/partitions/{partition}/leader/{id}': {
      put: {
        ...operation('setLeader', 'Has one of the brokers that decide for a partition lead it'),
        requestParams: { path: z.object({ partition: z.number().int(), id: z.string() }) },
      },
    },
    '/api/v1/cluster/moves/paused': {
      put: operation('pauseMoves', 'Leaves partitions on the brokers that they are on'),
      delete: operation('resumeMoves', 'Lets partitions move again'),
    },
    '/api/v1/cluster/moves/rate/{bytesPerSecond}': {
      put: {
        ...operation('setCopyRate', 'How fast brokers copy history from each other; 0: as they see fit'),
        requestParams: { path: z.object({ bytesPerSecond: z.number().min(0) }) },
      },
    },
    '/api/v1/cluster/version/{version}': {
      put: {
        ...operation('setVersion', 'Lets brokers write what all of them know after an upgrade'),
        requestParams: { path: z.object({ version: z.number().int() }) },
      },
    },
  };
}

/** What they ask of what it has. */
function recoveryPaths(): ZodOpenApiPathsObject {
  return {
    '/api/v1/recovery': {
      get: operation('planRecovery', 'What too few brokers are left to decide for', recoveryAnswer),
      post: operation('recover', 'Goes on without the brokers that are gone, for good', recoveryAnswer),
    },
    '/api/v1/snapshots': {
      post: operation(
        'saveSnapshot',
        'Saves all that the cluster has, on the disk of this broker',
        snapshotAnswer,
      ),
    },
    '/api/v1/snapshots/{name}': {
      get: {
        ...operation(
          'verifySnapshot',
          'Reads a snapshot again, and whether it is what it was',
          snapshotAnswer,
        ),
        requestParams: { path: z.object({ name: z.string() }) },
      },
    },
  };
}

/** The routes of `ringwatch store backup` and `store restore`. */
function backupPaths(): ZodOpenApiPathsObject {
  return {
    '/api/v1/backup': {
      get: operation('describeBackup', 'Retention, the kind of store and where config-sync is', backupAnswer),
    },
    '/api/v1/backup/rollups': {
      get: {
        ...operation('getRollups', 'One page of the hourly rollups of a host, about 512 KiB', rollupsAnswer),
        requestParams: { query: rollupsQuery },
      },
      post: {
        ...operation('mergeRollups', "Adds hourly rollups to this broker's store; idempotent"),
        requestBody: { required: true, content: { 'application/json': { schema: rollupsBody } } },
      },
    },
    '/api/v1/backup/restore-mode': {
      put: operation('renewRestoreMode', "Lifts this broker's ingest limits for 60 s", restoreModeAnswer),
      delete: operation('endRestoreMode', 'Puts the ingest limits back in force'),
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
