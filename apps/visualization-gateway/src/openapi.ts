/** The OpenAPI 3.1 document, generated from the schemas that validate requests. */
import { z } from 'zod';
import { createDocument, type ZodOpenApiOperationObject, type ZodOpenApiPathsObject } from 'zod-openapi';
import { BATCH_PATHS } from './batch/openapi-paths.ts';
import { CONFIGURATION_PATHS } from './configuration/openapi-paths.ts';
import { PROMETHEUS_PATHS } from './prometheus/openapi-paths.ts';
import { capabilitiesResponse, ticketResponse } from './quic/quic-schemas.ts';
import {
  aggregateResponse,
  clusterResponse,
  host,
  hostsResponse,
  labelsResponse,
  latestResponse,
  limitsResponse,
  metricNamesResponse,
  metricsResponse,
  problem,
  statusResponse,
  topResponse,
} from './response-schemas.ts';
import {
  aggregateQuery,
  hostPath,
  hostQuery,
  hostsQuery,
  labelsQuery,
  latestQuery,
  metricNamesQuery,
  metricsQuery,
  signInBody,
  topQuery,
} from './rest-schemas.ts';
import { OIDC_PATHS } from './sign-in/openapi-paths.ts';
import { STREAM_PATHS } from './stream/openapi-paths.ts';

interface Operation {
  readonly operationId: string;
  readonly summary: string;
  /** If absent, the response is 204 without a body. */
  readonly response?: z.ZodType;
  readonly query?: z.ZodObject;
  readonly path?: z.ZodObject;
  readonly body?: z.ZodObject;
}

const PATHS: ZodOpenApiPathsObject = {
  '/api/v1/hosts': {
    get: operation({
      operationId: 'listHosts',
      summary: 'Lists hosts in id order, with pagination',
      query: hostsQuery,
      response: hostsResponse,
    }),
  },
  '/api/v1/hosts/{hostId}': {
    get: operation({ operationId: 'getHost', summary: 'Returns one host', path: hostPath, response: host }),
    delete: operation({
      operationId: 'deleteHost',
      summary: 'Deletes a host with its reports and history; its next report recreates it',
      path: hostPath,
    }),
  },
  '/api/v1/host': {
    get: operation({
      operationId: 'getHostByQuery',
      summary: 'Returns one host; also works for ids that are not valid path segments, such as ".."',
      query: hostQuery,
      response: host,
    }),
    delete: operation({
      operationId: 'deleteHostByQuery',
      summary: 'Deletes a host; also works for ids that are not valid path segments, such as ".."',
      query: hostQuery,
    }),
  },
  '/api/v1/metrics': {
    get: operation({
      operationId: 'getMetrics',
      summary: "Returns one host's report at a time, or its reports in a range, oldest first",
      query: metricsQuery,
      response: metricsResponse,
    }),
  },
  '/api/v1/aggregate': {
    get: operation({
      operationId: 'aggregateHosts',
      summary: 'Aggregates one metric across hosts, with one value per step',
      query: aggregateQuery,
      response: aggregateResponse,
    }),
  },
  '/api/v1/top': {
    get: operation({
      operationId: 'topHosts',
      summary: 'Ranks hosts by a metric or a PromQL expression',
      query: topQuery,
      response: topResponse,
    }),
  },
  '/api/v1/latest': {
    get: operation({
      operationId: 'getLatest',
      summary: 'Returns the latest report of each host, now or at a past time',
      query: latestQuery,
      response: latestResponse,
    }),
  },
  '/api/v1/metric-names': {
    get: operation({
      operationId: 'listMetricNames',
      summary: 'Lists the metric names in the latest reports, in order and with pagination',
      query: metricNamesQuery,
      response: metricNamesResponse,
    }),
  },
  '/api/v1/labels': {
    get: operation({
      operationId: 'listLabels',
      summary: 'Lists the names of host labels, in order and with pagination',
      query: labelsQuery,
      response: labelsResponse,
    }),
  },
  '/api/v1/cluster': {
    get: operation({
      operationId: 'getCluster',
      summary: 'Returns the brokers and their partitions',
      query: z.object({ load: z.boolean().optional().describe('Also returns the load and the moves') }),
      response: clusterResponse,
    }),
  },
  '/api/v1/limits': {
    get: operation({
      operationId: 'getLimits',
      summary: "Returns the caller's usage of its limits; an operator gets the usage of all clients",
      response: limitsResponse,
    }),
  },
  '/api/v1/live/capabilities': {
    get: operation({
      operationId: 'getLiveCapabilities',
      summary: 'Lists the transports for live updates, with the reason if one is unavailable',
      response: capabilitiesResponse,
    }),
  },
  '/api/v1/live/tickets': {
    post: operation({
      operationId: 'createLiveTicket',
      summary: 'Issues a one-use ticket that opens a WebTransport session',
      response: ticketResponse,
    }),
  },
  '/api/v1/session': {
    post: operation({
      operationId: 'signIn',
      summary: 'Starts a session, and sets a cookie that replaces the token',
      body: signInBody,
    }),
    delete: operation({
      operationId: 'signOut',
      summary: 'Ends the session and its live connections at every gateway',
    }),
  },
  '/api/v1/status': {
    get: operation({
      operationId: 'getStatus',
      summary: "Returns the gateway's state and the caller's rights",
      response: statusResponse,
    }),
  },
};

let document: object | undefined;

/** The document; the same object each time. */
export function openApiDocument(): object {
  document ??= createDocument({
    openapi: '3.1.0',
    info: {
      title: 'ringwatch visualization gateway',
      version: '1',
      description: 'Queries over hosts and their reports. The WebSocket at /live provides live updates.',
    },
    paths: {
      ...PATHS,
      ...OIDC_PATHS,
      ...BATCH_PATHS,
      ...CONFIGURATION_PATHS,
      ...STREAM_PATHS,
      ...PROMETHEUS_PATHS,
    },
  });
  return document;
}

function operation({
  operationId,
  summary,
  response,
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
      ...(response === undefined
        ? { '204': { description: 'Done' } }
        : { '200': { description: 'OK', content: { 'application/json': { schema: response } } } }),
      default: { description: 'A coded fault', content: { 'application/problem+json': { schema: problem } } },
    },
  };
}
