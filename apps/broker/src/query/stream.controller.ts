import type { Metadata, ServerWritableStream } from '@grpc/grpc-js';
import { Controller, Inject, Logger, UseGuards } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { ControlGroup } from '@ringwatch/cluster-node';
import type * as wire from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { batchEvents, metricsEvents, relayEvents, relaySamples, withHeartbeats } from '@ringwatch/query';
import { faultToProblem, isInternal, Lifecycle } from '@ringwatch/service';
import type { Observable } from 'rxjs';
import { MemberGuard } from '../cluster/member-guard.ts';
import { Reporters } from '../ingest/reporters.ts';
import { BoundedStreams } from './bounded-streams.ts';
import { ReadPath } from './read-path.ts';

const STREAMS_MAX = 128;
const BATCHES_MAX = 128;
/** One relay per subscription and partition: 32 subscriptions of 256 partitions. */
const RELAYS_MAX = 8_192;
const STALL_MS = 60_000;
const HEARTBEAT: wire.StreamMetricsEvent = { schemas: [], reports: [], completeness: undefined, end: false };

/** The gRPC methods for batches of queries, for streams of reports, and for the relays of subscriptions. */
@Controller()
@UseGuards(MemberGuard)
export class StreamController {
  readonly #logger = new Logger(StreamController.name);
  readonly #streams: BoundedStreams;
  readonly #batches: BoundedStreams;
  readonly #relays: BoundedStreams;
  readonly #sampleRelays: BoundedStreams;

  constructor(
    @Inject(ReadPath) private readonly path: ReadPath,
    @Inject(Lifecycle) lifecycle: Lifecycle,
    @Inject(ControlGroup) control: ControlGroup,
    @Inject(Reporters) private readonly reporters: Reporters,
  ) {
    const stopping = AbortSignal.any([lifecycle.signal, control.leaving]);
    const common = { stallMs: STALL_MS, clock: path.clock, stopping };
    this.#streams = new BoundedStreams({ ...common, name: 'streams', streamsMax: STREAMS_MAX });
    this.#batches = new BoundedStreams({ ...common, name: 'batches', streamsMax: BATCHES_MAX });
    this.#relays = new BoundedStreams({ ...common, name: 'relays', streamsMax: RELAYS_MAX });
    this.#sampleRelays = new BoundedStreams({ ...common, name: 'sample relays', streamsMax: RELAYS_MAX });
  }

  @GrpcMethod('MonitorService', 'StreamMetrics')
  streamMetrics(
    request: wire.StreamMetricsRequest,
    _metadata: Metadata,
    call: ServerWritableStream<wire.StreamMetricsRequest, wire.StreamMetricsEvent>,
  ): Observable<never> {
    const { monitor, clock } = this.path;
    const client = this.reporters.clientOf(call, request.client);
    return this.#streams.serve(call, client.id, (signal) =>
      withHeartbeats(metricsEvents(monitor, { ...request, client: client.name }, signal), HEARTBEAT, clock),
    );
  }

  @GrpcMethod('MonitorService', 'BatchQuery')
  batchQuery(
    request: wire.BatchQueryRequest,
    _metadata: Metadata,
    call: ServerWritableStream<wire.BatchQueryRequest, wire.BatchQueryEvent>,
  ): Observable<never> {
    const { monitor, thread, clock } = this.path;
    const source = { monitor, thread, clock, toPublicFault: (fault: Fault) => this.#toPublicFault(fault) };
    const client = this.reporters.clientOf(call);
    const queries = request.queries.map((query) => attributeQuery(query, client.name));
    return this.#batches.serve(call, client.id, (signal) => batchEvents(source, { queries }, signal));
  }

  @GrpcMethod('PeerService', 'Relay')
  relay(
    { cursor, samples, onlySnapshots }: wire.RelayRequest,
    _metadata: Metadata,
    call: ServerWritableStream<wire.RelayRequest, wire.SubscribeEvent>,
  ): Observable<never> {
    const relays = samples === undefined ? this.#relays : this.#sampleRelays;
    const client = this.reporters.clientOf(call, samples?.client);
    return relays.serve(call, client.id, (signal) => {
      if (cursor === undefined) throw new Fault('invalid_argument', 'the relay has no cursor; set `cursor`');
      if (samples !== undefined) return relaySamples(this.path.feeds, cursor, samples, signal);
      return relayEvents({ ...this.path.feeds, onlySnapshots }, cursor, signal);
    });
  }

  #toPublicFault(fault: Fault): Omit<wire.ItemFault, 'index'> {
    if (isInternal(fault.code)) this.#logger.error(new Error('a query of a batch failed', { cause: fault }));
    const { code, reason, detail } = faultToProblem(fault).body;
    return { code, reason, detail, retryAfterMs: Math.ceil(fault.retryAfterMs ?? 0) };
  }
}

function attributeQuery({ query }: wire.BatchedQuery, client: string): wire.BatchedQuery {
  return { query: query && { ...query, value: { ...query.value, client } } } as wire.BatchedQuery;
}
