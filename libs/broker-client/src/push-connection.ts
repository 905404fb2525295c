/**
 * One `Push` stream to one broker. It writes batches with flow control and passes acknowledgements to
 * its listener.
 *
 * The keys of a schema are sent once per connection. Later reports refer to the schema by its hash.
 *
 * The connection ends when the broker responds neither to a batch nor to a probe.
 */
import {
  Metadata,
  type ChannelCredentials,
  type ClientDuplexStream,
  type ClientOptions,
  type ClientUnaryCall,
} from '@grpc/grpc-js';
import {
  ImportServiceClient,
  IngestServiceClient,
  RoutingServiceService,
  type Batch,
  type BatchAck,
  type GetLeadersReply,
} from '@ringwatch/contracts';
import { Fault, toFault, type Clock } from '@ringwatch/kernel';
import { encodeBlock, type Report } from '@ringwatch/metrics';
import { CHANNEL_OPTIONS } from './channel.ts';
import { faultOfGrpc, isTransportError } from './grpc-fault.ts';
import { PROBE_TIMEOUT_MS, SilenceProbe } from './silence-probe.ts';

export interface PushSettings {
  readonly credentials: ChannelCredentials;
  /** Default: a gRPC channel. */
  readonly createChannel?: ClientOptions['channelFactoryOverride'] | undefined;
  readonly clock: Clock;
  /** Default: {@link PROBE_TIMEOUT_MS}. */
  readonly probeTimeoutMs?: number;
  /** Whether brokers may delay a batch for a shared commit. Default: false. */
  readonly sharesCommits?: boolean | undefined;
  /** Whether the stream is one of `ImportService`. Default: false. */
  readonly imports?: boolean | undefined;
}

export interface PushListener {
  onAck(ack: BatchAck): void;
  /** The transport accepts writes again. */
  onWritable(): void;
  /** Called once, as the last event. */
  onEnd(fault: Fault): void;
}

/** Includes the time to connect, if the connection is new. */
const GET_LEADERS_TIMEOUT_MS = 5_000;
/**
 * On a slow link, a larger batch would delay both its acknowledgement and the probe beyond the probe's
 * timeout. Only the oldest batch counts, because its acknowledgement does not wait for later batches.
 */
const PROBED_BYTES_MAX = 32 * 1024;

export class PushConnection {
  readonly broker: string;
  readonly #client: ImportServiceClient;
  readonly #call: ClientDuplexStream<Batch, BatchAck>;
  readonly #listener: PushListener;
  readonly #sharesCommit: boolean | undefined;
  readonly #sentSchemas = new Set<string>();
  #leadersCall: ClientUnaryCall | undefined;
  readonly #probe: SilenceProbe;
  /** The sizes of the unacknowledged batches by sequence, oldest first. */
  readonly #pendingBytes = new Map<number, number>();
  #isProbing = false;
  #writable = true;
  #ended = false;

  constructor(broker: string, settings: PushSettings, listener: PushListener) {
    const { credentials, createChannel, clock, probeTimeoutMs = PROBE_TIMEOUT_MS } = settings;
    this.#probe = new SilenceProbe(
      clock,
      () => void this.#sendProbe(),
      () => this.end(silentFault(broker, probeTimeoutMs)),
      probeTimeoutMs,
    );
    this.broker = broker;
    this.#listener = listener;
    this.#sharesCommit = settings.sharesCommits;
    const Client = settings.imports === true ? ImportServiceClient : IngestServiceClient;
    const channel = createChannel && { channelFactoryOverride: createChannel };
    this.#client = new Client(broker, credentials, { ...CHANNEL_OPTIONS, ...channel });
    this.#call = this.#client.push();
    this.#call.on('data', (ack: BatchAck) => {
      if (this.#ended) return;
      this.#pendingBytes.delete(ack.sequence);
      this.#probe.recordResponse();
      if (this.#pendingBytes.size > 0) this.#probe.recordRequest();
      listener.onAck(ack);
    });
    this.#call.on('drain', () => {
      this.#writable = true;
      if (!this.#ended) listener.onWritable();
    });
    this.#call.on('error', (error) => this.end(faultOfGrpc(error, broker)));
    this.#call.on('end', () => this.end(new Fault('unavailable', 'the broker ended the stream')));
  }

  /** False while the transport is full. */
  get writable(): boolean {
    return this.#writable && !this.#ended;
  }

  write(sequence: number, reports: readonly Report[]): void {
    const block = encodeBlock(reports, (hash) => this.#sentSchemas.has(hash));
    for (const { schema } of reports) this.#sentSchemas.add(schema.hash);
    this.#writable = this.#call.write({
      sequence,
      schemas: [],
      reports: [],
      block,
      sharesCommit: this.#sharesCommit,
    });
    this.#pendingBytes.set(sequence, block.length);
    this.#probe.recordRequest();
  }

  /** Makes the next report that uses the schema `hash` carry its keys again. */
  forgetSchema(hash: string): void {
    this.#sentSchemas.delete(hash);
  }

  /** Requests the map of leaders on this stream's channel. */
  getLeaders(): Promise<GetLeadersReply> {
    const { path, requestSerialize, responseDeserialize } = RoutingServiceService.getLeaders;
    const options = { deadline: Date.now() + GET_LEADERS_TIMEOUT_MS };
    return new Promise((resolve, reject) => {
      this.#leadersCall = this.#client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        {},
        new Metadata(),
        options,
        (error, reply) => (reply === undefined ? reject(faultOfGrpc(error, this.broker)) : resolve(reply)),
      );
    });
  }

  /** Cancels the stream and notifies the listener. */
  end(fault: Fault): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#probe.reset();
    this.#call.cancel();
    this.#leadersCall?.cancel();
    this.#client.close();
    this.#listener.onEnd(fault);
  }

  /** Any response will do, also the `unimplemented` of a proxy that does not route the rpc. */
  async #sendProbe(): Promise<void> {
    if (this.#isProbing) return;
    const [oldestBytes = 0] = this.#pendingBytes.values();
    if (oldestBytes > PROBED_BYTES_MAX) return this.#probe.reset();
    this.#isProbing = true;
    const hasResponse = await this.getLeaders().then(
      () => true,
      (error: unknown) => !isTransportError(toFault(error).cause),
    );
    this.#isProbing = false;
    if (hasResponse) this.#probe.reset();
  }
}

function silentFault(broker: string, timeoutMs: number): Fault {
  const detail = `broker ${broker} has not responded to a probe for ${timeoutMs} ms`;
  return new Fault('unavailable', detail, { reason: 'broker_silent' });
}
