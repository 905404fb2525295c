import type { IncomingMessage } from 'node:http';
import { Controller, Req, Res } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { HostScope } from '@ringwatch/access';
import { BATCH_CONCURRENCY, runBatch, type Sized } from '@ringwatch/broker-client/internal';
import { assert, Fault, toFault } from '@ringwatch/kernel';
import {
  batchKindsOf,
  checkQuery,
  FleetViews,
  prepareQuery,
  PrometheusApi,
  QueryAdmission,
  type Prepare,
  type ResponseWriter,
  type RunQuery,
} from '@ringwatch/query-frontend';
import { Clients } from '@ringwatch/service';
import { routesOfApp } from '@ringwatch/service/nest';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { ClientSignal } from '../client-signal.ts';
import { Route } from '../route.ts';
import { Streaming } from '../stream/streaming.ts';
import { BATCH_PATH, batchBodyOf, batchedQueryOf, batchResponse, idOf, queriesOf } from './batch-schemas.ts';

interface Result extends Sized {
  readonly pieces: readonly Buffer[];
}

/** Runs a batch of queries. Each query is authorized and admitted as if it were a request of its own. */
@Controller()
export class BatchController {
  readonly #kinds: ReadonlyMap<string, Prepare>;
  readonly #querySchema: ReturnType<typeof batchedQueryOf>;

  constructor(
    private readonly streaming: Streaming,
    private readonly views: FleetViews,
    private readonly prometheus: PrometheusApi,
    private readonly admission: QueryAdmission,
    private readonly clients: Clients,
    modules: ModulesContainer,
  ) {
    this.#kinds = batchKindsOf(routesOfApp(modules));
    this.#querySchema = batchedQueryOf([...this.#kinds.keys()]);
  }

  @Route({
    post: BATCH_PATH,
    right: 'read',
    id: 'batchQuery',
    summary: 'Runs up to 50 queries, and returns the result or the error of each',
    response: batchResponse,
    variants: (routes) => [{ body: batchBodyOf([...batchKindsOf(routes).keys()]) }],
  })
  async batch(
    @Req() { raw, body }: FastifyRequest,
    @Res() reply: FastifyReply,
    @ClientSignal() disconnected: AbortSignal,
  ): Promise<void> {
    const { clock, queryDeadlineMs } = this.streaming.options;
    const queries = queriesOf(body);
    // `now` is the same time in all queries of a batch.
    const nowMs = clock.nowMs();
    const prepared = queries.map((query) => this.#prepare(query, nowMs));
    // A batch must not exceed the role's limit through its own concurrency.
    const roleLimit = this.clients.identify(raw.headers)?.limits.queries ?? Infinity;
    const concurrency = Math.max(1, Math.min(BATCH_CONCURRENCY, roleLimit));
    await this.streaming.slots.hold('batches', this.clients.keyOf(raw), async () => {
      const deadline = new AbortController();
      const stopTimer = clock.after(queryDeadlineMs, () => deadline.abort(timedOut(queryDeadlineMs)));
      const options = { signal: AbortSignal.any([disconnected, deadline.signal]), concurrency };
      const outcomes = runBatch(prepared, (query, signal) => this.#run(raw, query, signal), options);
      const writer = this.streaming.begin(reply, 'application/json; charset=utf-8');
      await this.#write(writer, queries.map(idOf), outcomes).finally(stopTimer);
    });
  }

  #prepare(query: unknown, nowMs: number): RunQuery | Fault {
    try {
      const { kind, params } = checkQuery(this.#querySchema, query);
      const prepare = this.#kinds.get(kind);
      assert(prepare !== undefined, 'the schema accepts only known kinds');
      return prepareQuery(prepare, params, nowMs);
    } catch (error) {
      return toFault(error);
    }
  }

  async #run(request: IncomingMessage, query: RunQuery | Fault, signal: AbortSignal): Promise<Result> {
    if (query instanceof Fault) throw query;
    const { headers } = request;
    const pieces = await this.admission.admit(request, () => {
      this.clients.check(headers, 'read');
      const scope = this.clients.identify(headers)?.reads ?? HostScope.ALL;
      const client = this.clients.describe(request);
      const queries = async () => (await this.views.begun(headers)).queries.forClient(client);
      return query({ queries, prometheus: this.prometheus, client, scope, signal });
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

function timedOut(deadlineMs: number): Fault {
  const remedy =
    "send fewer queries, or raise the gateway's --query-deadline-ms (RINGWATCH_QUERY_DEADLINE_MS)";
  return new Fault('deadline_exceeded', `the batch timed out after ${deadlineMs} ms; ${remedy}`);
}
