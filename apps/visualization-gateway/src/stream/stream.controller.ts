import { Controller, Query, Req, Res, UseInterceptors } from '@nestjs/common';
import { HostScope } from '@ringwatch/access';
import { Fault, toFault } from '@ringwatch/kernel';
import {
  brokerFault,
  NDJSON_TYPE,
  streamedReport,
  streamEnd,
  streamQuery,
  streamRequestOf,
  writeLines,
} from '@ringwatch/query-frontend';
import { Clients } from '@ringwatch/service';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { z } from 'zod';
import { ClientSignal } from '../client-signal.ts';
import { FairTurns } from '../fair-turns.ts';
import { Route } from '../route.ts';
import { Streaming } from './streaming.ts';

/** Streams the reports of many hosts as NDJSON. A stream counts as one query until it ends. */
@UseInterceptors(FairTurns)
@Controller('api/v1')
export class StreamController {
  constructor(
    private readonly streaming: Streaming,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: 'metrics/stream',
    right: 'read',
    id: 'streamMetrics',
    summary: 'Streams the reports of many hosts in a range, by host id and then by time',
    query: streamQuery,
    status: 200,
    success: {
      description: 'One JSON object per line',
      content: { [NDJSON_TYPE]: { schema: z.union([streamedReport, streamEnd]) } },
    },
  })
  async stream(
    @Req() { raw, headers, method }: FastifyRequest,
    @Query() query: z.output<typeof streamQuery>,
    @Res() reply: FastifyReply,
    @ClientSignal() disconnected: AbortSignal,
  ): Promise<void> {
    const { brokers, stopping } = this.streaming.options;
    const scope = this.clients.identify(headers)?.reads ?? HostScope.ALL;
    const request = { ...streamRequestOf(query, scope), client: this.clients.describe(raw) };
    // A HEAD response has no body, and therefore no backpressure.
    if (method === 'HEAD') return this.streaming.begin(reply, NDJSON_TYPE).end();
    const revoked = new AbortController();
    const stopWatching = this.clients.access?.watch(headers, 'read', (fault) => revoked.abort(fault));
    const signal = AbortSignal.any([disconnected, revoked.signal, stopping]);
    const explain = (error: unknown): Fault => {
      if (revoked.signal.aborted) return toFault(revoked.signal.reason);
      return stopping.aborted ? stoppingFault() : brokerFault(toFault(error));
    };
    const events = brokers.streamMetrics(request, { signal });
    const respond = async (): Promise<void> => {
      // The status waits for the first event, so that an early error is an ordinary error response.
      const first = await events.next().catch((error: unknown) => Promise.reject(explain(error)));
      const writer = this.streaming.begin(reply, NDJSON_TYPE);
      await writeLines(writer, first, events, (error) => this.streaming.problemOf(explain(error)));
    };
    try {
      await this.streaming.slots.hold('streams', this.clients.keyOf(raw), respond);
    } finally {
      stopWatching?.();
      await events.return(undefined);
    }
  }
}

function stoppingFault(): Fault {
  const detail = 'this gateway is stopping; resume the stream on another gateway';
  return new Fault('unavailable', detail, { reason: 'draining' });
}
