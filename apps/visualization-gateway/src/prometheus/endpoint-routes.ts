/** Converts the endpoints of the Prometheus API to route declarations. */
import {
  cacheParameters,
  ENDPOINTS,
  explain,
  promqlKind,
  type Batchable,
  type Endpoint,
  type ParameterName,
} from '@ringwatch/query-frontend';
import { CHUNKED_TYPE, PROTOBUF_TYPE } from '@ringwatch/remote-read';
import type { RouteDeclaration } from '@ringwatch/service/nest';
import { z } from 'zod';
import { JSON_TYPE } from './error-envelope.ts';
import { FORM_TYPE } from './form-bodies.ts';

const TIME = 'RFC 3339 or Unix seconds';
const DURATION = 'seconds, or a duration such as 1m30s';

const PARAMETERS: Readonly<Record<ParameterName, z.ZodType>> = {
  query: z.string().describe('A PromQL expression'),
  time: z.string().describe(`The evaluation time: ${TIME}. Default: now`),
  start: z.string().describe(`The start of the range, inclusive: ${TIME}`),
  end: z.string().describe(`The end of the range, inclusive: ${TIME}`),
  step: z.string().describe(`The time between evaluations: ${DURATION}`),
  'match[]': z.array(z.string()).describe('Series selectors. A series must match at least one'),
  metric: z.string().describe('Restricts the result to this metric'),
  limit: z.int().min(0).describe('The maximum number of results. 0 means no limit'),
  limit_per_metric: z.int().describe('The maximum number of descriptions of each metric. 0 means no limit'),
  match_target: z.string().describe('A selector of target labels'),
  group_limit: z.int().min(1).describe('The maximum number of rule groups in a page'),
  group_next_token: z.string().describe('The groupNextToken of the previous page'),
  stats: z.string().describe('Any value adds the evaluation time and the number of samples to the result'),
  timeout: z.string().describe(`Cancels the query after this time: ${DURATION}`),
  lookback_delta: z.string().describe(`The maximum age of a selected sample: ${DURATION}. Default: 5m`),
  type: z.enum(['alert', 'record']).describe('Only rules of this type'),
  'rule_name[]': z.array(z.string()).describe('Only rules with one of these names'),
  'rule_group[]': z.array(z.string()).describe('Only rules in one of these groups'),
  'file[]': z.array(z.string()).describe('Only groups of these rule files, or of built-in or alert-rules'),
  exclude_alerts: z.boolean().describe('Omits the alerts of each rule'),
  state: z.enum(['active', 'dropped', 'any']).describe('Only targets in this state'),
  scrapePool: z.string().describe('Only the targets of this job'),
  reports: z.boolean().describe("Also counts the series of each host's latest report"),
  ...cacheParameters,
};

const labelPath = z.object({ name: z.string().describe('A label name, literal or with U__ escaping') });

const success = z
  .object({
    status: z.literal('success'),
    data: z
      .unknown()
      .describe(
        'The result, as in the Prometheus HTTP API. Native histograms are in histogram or histograms',
      ),
    warnings: z.array(z.string()).optional().describe('Missing data, truncation and evaluation warnings'),
    infos: z.array(z.string()).optional(),
    explain,
  })
  .meta({ id: 'PrometheusResponse' });

const failure = z
  .object({ status: z.literal('error'), errorType: z.string(), error: z.string() })
  .meta({ id: 'PrometheusError' });

const exportQuery = z.object({
  timeout: PARAMETERS.timeout.optional(),
  partial_response: z.boolean().describe('Returns an incomplete result instead of status 503').optional(),
});

const EXPORT = {
  right: 'read',
  status: 200,
  failure: { description: 'An error', content: { [JSON_TYPE]: { schema: failure } } },
  validate: 'in-handler',
} as const;

export const READ_ROUTE: RouteDeclaration = {
  ...EXPORT,
  post: 'api/v1/read',
  id: 'prometheusRemoteRead',
  summary: "Returns raw samples by Prometheus' remote read protocol",
  query: exportQuery,
  accepts: { [PROTOBUF_TYPE]: {} },
  success: { description: 'OK', content: { [PROTOBUF_TYPE]: {}, [CHUNKED_TYPE]: {} } },
};

export const FEDERATE_ROUTE: RouteDeclaration = {
  ...EXPORT,
  get: 'federate',
  id: 'prometheusFederate',
  summary: "Returns the current sample of each matching series in Prometheus' text format",
  query: exportQuery.extend({ 'match[]': PARAMETERS['match[]'].optional() }),
  success: { description: 'OK', content: { 'text/plain': {} } },
};

export function endpointRoutes(method: 'get' | 'post'): RouteDeclaration[] {
  return Object.entries(ENDPOINTS).map(([path, endpoint]) => routeOf(method, path, endpoint));
}

interface AdminOperation extends Pick<RouteDeclaration, 'id' | 'summary' | 'response'> {
  readonly name: string;
  /** True if the route takes selectors and a range. */
  readonly hasSelection?: boolean;
}

/** Declares `admin/tsdb/NAME`. Its parameters are in the URL or in a form. */
export function adminRoute(
  method: 'post' | 'put',
  { name, id, hasSelection = false, ...operation }: AdminOperation,
): RouteDeclaration {
  const schema = z.object({
    'match[]': PARAMETERS['match[]'].optional(),
    start: PARAMETERS.start.optional(),
    end: PARAMETERS.end.optional(),
  });
  const shared = {
    ...operation,
    right: 'operate',
    ...(hasSelection && { query: schema, accepts: { [FORM_TYPE]: { schema } } }),
    failure: { description: 'An error', content: { [JSON_TYPE]: { schema: failure } } },
    validate: 'in-handler',
  } as const;
  const path = `admin/tsdb/${name}`;
  if (method === 'post') return { ...shared, post: path, id: `prometheus${id}` };
  return { ...shared, put: path, id: `prometheus${id}Put` };
}

function routeOf(method: 'get' | 'post', path: string, endpoint: Endpoint): RouteDeclaration & Batchable {
  const { operationId, summary, required = [], optional = [] } = endpoint;
  const schema = z.object({
    ...Object.fromEntries(required.map((name) => [name, PARAMETERS[name]])),
    ...Object.fromEntries(optional.map((name) => [name, PARAMETERS[name].optional()])),
  });
  const id = `prometheus${operationId}`;
  const shared = {
    // A POST to the Prometheus API only reads.
    right: 'read',
    summary,
    ...(path.includes(':name') && { params: labelPath }),
    status: 200,
    success: { description: 'OK', content: { [JSON_TYPE]: { schema: success } } },
    failure: { description: 'An error', content: { [JSON_TYPE]: { schema: failure } } },
    validate: 'in-handler',
  } as const;
  if (method === 'post')
    return { ...shared, post: path, id: `${id}Post`, accepts: { [FORM_TYPE]: { schema } } };
  const route = { ...shared, get: path, id, query: schema };
  return endpoint.batch === true ? { ...route, prepareBatched: promqlKind(endpoint) } : route;
}
