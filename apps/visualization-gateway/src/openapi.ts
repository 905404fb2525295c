/** The REST interface in OpenAPI 3.1, made from the schemas that validate it. */
import type { z } from 'zod';
import { createDocument, type ZodOpenApiOperationObject, type ZodOpenApiPathsObject } from 'zod-openapi';
import { PROMETHEUS_PATHS } from './prometheus/openapi-paths.ts';
import {
  aggregateAnswer,
  aggregateQuery,
  clusterAnswer,
  host,
  hostPath,
  hostsAnswer,
  hostsQuery,
  labelsAnswer,
  labelsQuery,
  latestAnswer,
  latestQuery,
  limitsAnswer,
  metricNamesAnswer,
  metricNamesQuery,
  metricsAnswer,
  metricsQuery,
  problem,
  signInBody,
  statusAnswer,
} from './rest-schemas.ts';

interface Operation {
  readonly operationId: string;
  readonly summary: string;
  /** Absent: the answer is 204, without a body. */
  readonly answer?: z.ZodType;
  readonly query?: z.ZodObject;
  readonly path?: z.ZodObject;
  readonly body?: z.ZodObject;
}

const PATHS: ZodOpenApiPathsObject = {
  '/api/v1/hosts': {
    get: operation({
      operationId: 'listHosts',
      summary: 'Hosts in order of their ids, in pages',
      query: hostsQuery,
      answer: hostsAnswer,
    }),
  },
  '/api/v1/hosts/{hostId}': {
    get: operation({ operationId: 'getHost', summary: 'One host', path: hostPath, answer: host }),
    delete: operation({
      operationId: 'deleteHost',
      summary: 'Forgets a host, its reports and its history; its next report makes it anew',
      path: hostPath,
    }),
  },
  '/api/v1/metrics': {
    get: operation({
      operationId: 'getMetrics',
      summary: 'Reports of one host: that of a time, or those of a range, oldest first',
      query: metricsQuery,
      answer: metricsAnswer,
    }),
  },
  '/api/v1/aggregate': {
    get: operation({
      operationId: 'aggregateHosts',
      summary: 'One metric over all hosts, or those with some labels, step by step',
      query: aggregateQuery,
      answer: aggregateAnswer,
    }),
  },
  '/api/v1/latest': {
    get: operation({
      operationId: 'getLatest',
      summary: 'The newest report of each host, now or at a moment of the past',
      query: latestQuery,
      answer: latestAnswer,
    }),
  },
  '/api/v1/metric-names': {
    get: operation({
      operationId: 'listMetricNames',
      summary: 'Metrics of the newest reports in order of their names, in pages',
      query: metricNamesQuery,
      answer: metricNamesAnswer,
    }),
  },
  '/api/v1/labels': {
    get: operation({
      operationId: 'listLabels',
      summary: 'Labels of the hosts in order of their names, in pages',
      query: labelsQuery,
      answer: labelsAnswer,
    }),
  },
  '/api/v1/cluster': {
    get: operation({ operationId: 'getCluster', summary: 'The brokers', answer: clusterAnswer }),
  },
  '/api/v1/limits': {
    get: operation({
      operationId: 'getLimits',
      summary: 'What clients use of their limits: your own, or all for those who may operate',
      answer: limitsAnswer,
    }),
  },
  '/api/v1/session': {
    post: operation({
      operationId: 'signIn',
      summary: 'Begins a session: the answer sets a cookie that takes the place of the token',
      body: signInBody,
    }),
    delete: operation({ operationId: 'signOut', summary: 'Ends the session, and what is open with it' }),
  },
  '/api/v1/status': {
    get: operation({ operationId: 'getStatus', summary: 'How the gateway stands', answer: statusAnswer }),
  },
};

let made: object | undefined;

/** The document; the same object each time. */
export function openApiDocument(): object {
  made ??= createDocument({
    openapi: '3.1.0',
    info: {
      title: 'ringwatch visualization gateway',
      version: '1',
      description:
        'Who reports, what was reported, and what is newest. Live updates come by WebSocket at /live.',
    },
    paths: { ...PATHS, ...PROMETHEUS_PATHS },
  });
  return made;
}

function operation({
  operationId,
  summary,
  answer,
  query,
  path,
  body,
}: Operation): ZodOpenApiOperationObject {
  return {
    operationId,
    summary,
    requestParams: { ...(query && { query }), ...(path && { path }) },
    ...(body && { requestBody: { content: { 'application/json': { schema: body } } } }),
    responses: {
      ...(answer === undefined
        ? { '204': { description: 'Done' } }
        : { '200': { description: 'OK', content: { 'application/json': { schema: answer } } } }),
      default: { description: 'A coded fault', content: { 'application/problem+json': { schema: problem } } },
    },
  };
}
