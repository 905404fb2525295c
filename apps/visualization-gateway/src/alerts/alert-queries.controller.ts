import { Body, Controller, Query, Res } from '@nestjs/common';
import { HostScope } from '@ringwatch/access';
import { assert } from '@ringwatch/kernel';
import {
  ENDPOINTS,
  historyQuery,
  historyResponse,
  Parameters,
  pastAlertQuery,
  pastAlertResponse,
  PastAlerts,
  previewAlert,
  previewBody,
  previewResponse,
  PrometheusApi,
  QueryAdmission,
  readAlertHistory,
  type HistoryQuery,
  type PastAlertQuery,
  type PreviewBody,
  type PreviewResponse,
  type QueryRange,
} from '@ringwatch/query-frontend';
import { Clients } from '@ringwatch/service';
import type { FastifyReply } from 'fastify';
import { disconnectSignal } from '../client-signal.ts';
import { ConfigSyncApi } from '../configuration/config-sync-api.ts';
import { ruleDocumentsOf } from '../configuration/rule-documents.ts';
import { Route } from '../route.ts';

/** The routes about alerts that run range queries: the preview of a rule, and the history of alerts. */
@Controller('api/v1')
export class AlertQueriesController {
  constructor(
    private readonly api: PrometheusApi,
    private readonly clients: Clients,
    private readonly admission: QueryAdmission,
    private readonly pastAlerts: PastAlerts,
    private readonly configSync: ConfigSyncApi,
  ) {}

  @Route({
    post: 'alerts/preview',
    right: 'read',
    id: 'previewAlert',
    summary: 'Returns when an alerting rule would have fired in a time range',
    body: previewBody,
    response: previewResponse,
  })
  async preview(
    @Body() body: PreviewBody,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<PreviewResponse> {
    const { raw, headers } = reply.request;
    const queryRange = this.#queryRangeFor(reply, 'alerts/preview');
    const preview = await this.admission.admit(raw, () => previewAlert(body, queryRange));
    return { ...preview, mayCreate: this.clients.mayConfigure(headers, 'alert-rules') };
  }

  @Route({
    get: 'alerts/history',
    right: 'read',
    id: 'getAlertHistory',
    summary: 'Returns the periods in which alerts fired',
    query: historyQuery,
    response: historyResponse,
  })
  history(@Query() query: HistoryQuery, @Res({ passthrough: true }) reply: FastifyReply): Promise<object> {
    const queryRange = this.#queryRangeFor(reply, 'alerts/history');
    return this.admission.admit(reply.request.raw, () =>
      readAlertHistory(query, queryRange, Date.now() / 1_000),
    );
  }

  @Route({
    get: 'alerts/history/details',
    right: 'read',
    id: 'getPastAlert',
    summary: 'Returns the rule and the annotations that an alert had at a time',
    query: pastAlertQuery,
    response: pastAlertResponse,
  })
  details(@Query() query: PastAlertQuery, @Res({ passthrough: true }) reply: FastifyReply): Promise<object> {
    const { raw, headers } = reply.request;
    const signal = disconnectSignal(reply.raw);
    const mayRead = this.clients.mayConfigure(headers, 'alert-rules:read');
    const request = {
      scope: this.clients.identify(headers)?.reads ?? HostScope.ALL,
      signal,
      queryRange: this.#queryRangeFor(reply, 'alerts/history/details'),
      documents: mayRead ? ruleDocumentsOf(this.configSync, { headers, signal }) : undefined,
    };
    return this.admission.admit(raw, () => this.pastAlerts.read(query, request));
  }

  /** The queries have the caller's scope, and are cancelled when the caller disconnects. */
  #queryRangeFor(reply: FastifyReply, path: string): QueryRange {
    const endpoint = ENDPOINTS['query_range'];
    assert(endpoint !== undefined, 'the Prometheus API has range queries');
    const request = {
      path,
      name: '',
      client: this.clients.describe(reply.request.raw),
      cacheControl: undefined,
      scope: this.clients.identify(reply.request.headers)?.reads ?? HostScope.ALL,
      signal: disconnectSignal(reply.raw),
    };
    return async (form) => {
      const parameters = new Parameters('', form.toString());
      const pieces = await this.api.respond(endpoint, { ...request, parameters });
      return JSON.parse(Buffer.concat(pieces).toString()) as Awaited<ReturnType<QueryRange>>;
    };
  }
}
