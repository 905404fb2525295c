import type { IncomingMessage } from 'node:http';
import { Controller, HttpCode, Post, Req, Res } from '@nestjs/common';
import { HostScope } from '@ringwatch/access';
import { BATCH_CONCURRENCY, runBatch, type Sized } from '@ringwatch/broker-client/internal';
import { Fault, toFault } from '@ringwatch/kernel';
import { Clients } from '@ringwatch/service';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { checkQuery } from '../check-query.ts';
import { ClientSignal } from '../client-signal.ts';
import { QueryAdmission } from '../query-admission.ts';
import { FleetViews } from '../fleet-views.ts';
import { PrometheusApi } from '../prometheus/prometheus-api.ts';
import type { ResponseWriter } from '../stream/response-writer.ts';
import { Streaming } from '../stream/streaming.ts';
import { prepareQuery, type RunQuery } from './batch-kinds.ts';
import { BATCH_PATH, batchedQuery, idOf, queriesOf } from './batch-schemas.ts';

interface Result extends Sized {
  readonly pieces: readonly Buffer[];
}

/** Runs a batch of queries. Each query is authorized and admitted as if it were a request of its own. */
@Controller()
export class BatchController {
  constructor(
    private readonly streaming: Streaming,
    private readonly views: FleetViews,
    private readonly prometheus: PrometheusApi,
    private readonly admission: QueryAdmission,
    private readonly clients: Clients,
  ) {}

  @Post(BATCH_PATH)
  @HttpCode(200)
  async batch(
    @Req() { raw, body }: FastifyRequest,
    @Res() reply: FastifyReply,
    @ClientSignal() disconnected: AbortSignal,
  ): Promise<void> {
    const { clock, queryDeadlineMs } = this.streaming.options;
    const queries = queriesOf(body);
    // `now` is the same time in all queries of a batch.
    const nowMs = clock.nowMs();
    const prepared = queries.map((query) => prepare(query, nowMs));
    // A batch must not exceed the role's limit through its own concurrency.
    const roleLimit = this.clients.identify(raw.headers)?.limits.queries ?? Infinity;
    const concurrency = Math.max(1, Math.min(BATCH_CONCURRENCY, roleLimit));
    await this.streaming.hold('batches', this.clients.keyOf(raw), async () => {
      const deadline = new AbortController();
      const stopTimer = clock.after(queryDeadlineMs, () => deadline.abort(timedOut(queryDeadlineMs)));
      const options = { signal: AbortSignal.any([disconnected, deadline.signal]), concurrency };
      const outcomes = runBatch(prepared, (query, signal) => this.#run(raw, query, signal), options);
      const writer = this.streaming.begin(reply, 'application/json; charset=utf-8');
      await this.#write(writer, queries.map(idOf), outcomes).finally(stopTimer);
    });
  }

  async #run(request: IncomingMessage, query: RunQuery | Fault, signal: AbortSignal): Promise<Result> {
    if (query instanceof Fault) throw query;
    const { headers } = request;
    const pieces = await this.admission.admit(request, () => {
      this.clients.check(headers, 'read');
      const scope = this.clients.identify(headers)?.reads ?? HostScope.ALL;
      const queries = async () => (await this.views.begun(headers)).queries;
      return query({ queries, prometheus: this.prometheus, scope, signal });
    });
    return { pieces, bytes: pieces.reduce((sum, { length }) => sum + length, 0) };
  }

  async #write(
    writer: ResponseWriter,
    ids: readonly (string | undefined)[],
    outcomes: AsyncIterable<readonly [index: number, outcome: Result | Fault]>,
  ): Promise<void> {
    await writer.write('{"results":[');
    for await (const [index, outcome] of outcomes) {
      const id = ids[index];
      if (index > 0) await writer.write(',');
      if (outcome instanceof Fault) {
        const error = this.streaming.problemOf(outcome);
        await writer.write(JSON.stringify({ id, status: error.status, error }));
      } else {
        await writer.write(`${JSON.stringify({ id, status: 200 }).slice(0, -1)},"result":`);
        for (const piece of [...outcome.pieces, '}']) await writer.write(piece);
      }
    }
    await writer.write(']}');
    await writer.end();
  }
}

function prepare(query: unknown, nowMs: number): RunQuery | Fault {
  try {
    const { kind, params } = checkQuery(batchedQuery, query);
    return prepareQuery(kind, params, nowMs);
  } catch (error) {
    return toFault(error);
  }
}

function timedOut(deadlineMs: number): Fault {
  const remedy = "send fewer queries, or raise the gateway's --query-deadline-ms";
  return new Fault('deadline_exceeded', `the batch timed out after ${deadlineMs} ms; ${remedy}`);
}
