/** The state that the gateway's streamed responses share: report streams and batches. */
import type { OutgoingHttpHeaders } from 'node:http';
import type { BrokerQueries } from '@ringwatch/broker-client';
import { toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { brokerFault, ResponseWriter, StreamSlots } from '@ringwatch/query-frontend';
import { faultToProblem, isInternal, type Metrics, type Problem } from '@ringwatch/service';
import type { FastifyReply } from 'fastify';

export interface StreamingOptions {
  readonly brokers: Pick<BrokerQueries, 'streamMetrics'>;
  readonly queryDeadlineMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** Aborts when the gateway starts to shut down. */
  readonly stopping: AbortSignal;
}

const STALL_MS = 60_000;

export class Streaming {
  readonly slots = new StreamSlots();
  #stalls = 0;

  constructor(readonly options: StreamingOptions) {
    const { metrics } = options;
    metrics.gauges('ringwatch_streamed_responses', 'Open streams and batches', ['kind'], () =>
      (['streams', 'batches'] as const).map((kind) => [{ kind }, this.slots.total(kind)] as const),
    );
    const help = 'Streams and batches that were closed because the client stopped reading';
    metrics.counter('ringwatch_stalled_responses_total', help, [], () => this.#stalls);
  }

  /** Takes the response over from Fastify, and starts it with status 200. */
  begin(reply: FastifyReply, contentType: string): ResponseWriter {
    const headers = { ...reply.getHeaders(), 'content-type': contentType, 'cache-control': 'no-store' };
    reply.hijack().raw.writeHead(200, headers as OutgoingHttpHeaders);
    const onStall = (): void => {
      this.#stalls++;
    };
    return new ResponseWriter(reply.raw, { clock: this.options.clock, stallMs: STALL_MS, onStall });
  }

  /** Converts an error to a problem document for a response body. An internal error is logged. */
  problemOf(error: unknown): Problem {
    const fault = brokerFault(toFault(error));
    if (isInternal(fault.code)) this.options.logger.error({ error }, 'query failed with an internal error');
    return faultToProblem(fault).body;
  }
}
