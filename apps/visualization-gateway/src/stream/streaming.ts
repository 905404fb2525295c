/** The state that the gateway's streamed responses share: report streams and batches. */
import type { OutgoingHttpHeaders } from 'node:http';
import type { BrokerQueries } from '@ringwatch/broker-client';
import { Fault, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { faultToProblem, isInternal, type Metrics, type Problem } from '@ringwatch/service';
import type { FastifyReply } from 'fastify';
import { brokerFault } from '../broker-fault.ts';
import { countIn } from '../count-in.ts';
import { ResponseWriter } from './response-writer.ts';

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
const LIMITS = {
  streams: { total: 64, perClient: 16 },
  batches: { total: 256, perClient: 64 },
} as const;

export class Streaming {
  /** The open responses of each kind, by client. */
  readonly #open = { streams: new Map<string, number>(), batches: new Map<string, number>() };
  #stalls = 0;

  constructor(readonly options: StreamingOptions) {
    const { metrics } = options;
    metrics.gauges('ringwatch_streamed_responses', 'Open streams and batches', ['kind'], () =>
      (['streams', 'batches'] as const).map((kind) => [{ kind }, this.#total(kind)] as const),
    );
    const help = 'Streams and batches that were closed because the client stopped reading';
    metrics.counter('ringwatch_stalled_responses_total', help, [], () => this.#stalls);
  }

  /** Runs `respond` in a slot. @throws {Fault} `resource_exhausted` with the reason `too_many_streams`. */
  async hold(kind: keyof typeof LIMITS, client: string, respond: () => Promise<void>): Promise<void> {
    const { total, perClient } = LIMITS[kind];
    if ((this.#open[kind].get(client) ?? 0) >= perClient)
      throw tooMany('client', `${perClient} concurrent ${kind}`);
    if (this.#total(kind) >= total) throw tooMany('gateway', `${total} concurrent ${kind}`);
    await respond().finally(countIn(this.#open[kind], client));
  }

  /** Takes the response over from Fastify, and starts it with status 200. */
  begin(reply: FastifyReply, contentType: string): ResponseWriter {
    const headers = { ...reply.getHeaders(), 'content-type': contentType, 'cache-control': 'no-store' };
    reply.hijack().raw.writeHead(200, headers as OutgoingHttpHeaders);
    const onStall = (): void => void this.#stalls++;
    return new ResponseWriter(reply.raw, { clock: this.options.clock, stallMs: STALL_MS, onStall });
  }

  /** Converts an error to a problem document for a response body. An internal error is logged. */
  problemOf(error: unknown): Problem {
    const fault = brokerFault(toFault(error));
    if (isInternal(fault.code)) this.options.logger.error({ error }, 'query failed with an internal error');
    return faultToProblem(fault).body;
  }

  #total(kind: keyof typeof LIMITS): number {
    return [...this.#open[kind].values()].reduce((sum, count) => sum + count, 0);
  }
}

function tooMany(subject: string, limit: string): Fault {
  const detail = `the ${subject} has reached its limit of ${limit}; retry when one of them has finished`;
  return new Fault('resource_exhausted', detail, { reason: 'too_many_streams' });
}
