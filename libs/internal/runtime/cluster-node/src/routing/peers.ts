/**
 * Forwards writes to the leaders of partitions: reports on one stream per broker, other requests as unary
 * calls.
 *
 * 1. If a stream ends, the outcome of its pending parts is unknown. The client retries, which is idempotent
 *    because (host, timestamp) is the key.
 * 2. Pending parts fail after {@link RESPONSE_TIMEOUT_MS} without a response. The stream stays open, because
 *    a new connection would add work for an overloaded leader. It is closed after {@link STALL_MS} without a
 *    response or a connection, or by keepalive. The next part opens a new stream.
 * 3. At most {@link WAITING_BYTES_MAX} are pending per broker. New parts are refused until the failed parts
 *    have a response, so retries cannot pile up behind them.
 */
import { Metadata, type ChannelCredentials, type ClientDuplexStream } from '@grpc/grpc-js';
import { CHANNEL_OPTIONS, faultCodeOf, faultOfGrpc } from '@ringwatch/broker-client';
import {
  PeerServiceClient,
  type DeleteHostReply,
  type DescribeHostReply,
  type ForwardDeletionReply,
  type ForwardDeletionRequest,
  type ForwardSamplesReply,
  type ForwardSamplesRequest,
  type Part,
  type PartOutcome,
} from '@ringwatch/contracts';
import { Fault, StallDetector, toFault, type Clock } from '@ringwatch/kernel';
import { gatherBlock, selectedBytes, type Selection } from '@ringwatch/metrics';
import type { RetireHost } from '@ringwatch/partition';
import type { NodeId } from '@ringwatch/raft';
import { Submissions, type Outcome } from '@ringwatch/replica';
import { Redirect } from './leader-finder.ts';

/** The longest delay that a frozen leader causes for senders. A new leader is elected within this time. */
const RESPONSE_TIMEOUT_MS = 2_000;
const STALL_MS = 5_000;
/** An idle stream must be known dead by the time that the senders of this broker have reconnected. */
const KEEPALIVE = { 'grpc.keepalive_time_ms': 1_000 };
const WAITING_BYTES_MAX = 16 * 1024 * 1024;
/** A quarter of the receiver's schema table. */
const SENT_SCHEMAS_MAX = 50_000;

export interface PeersOptions {
  readonly clock: Clock;
  /** Returns a node's gRPC `host:port`, or undefined if it is not known. */
  readonly addressOf: (node: NodeId) => string | undefined;
  readonly credentials: ChannelCredentials;
}

export class Peers {
  readonly #streams = new Map<string, PeerStream>();
  readonly #disconnected = new Set<NodeId>();
  #endedStreams = 0;

  constructor(private readonly options: PeersOptions) {}

  /** The number of streams that failed or that the other broker ended. */
  get endedStreams(): number {
    return this.#endedStreams;
  }

  /** True from the end of a stream to the node until another stream has connected. */
  isDisconnected(node: NodeId): boolean {
    return this.#disconnected.has(node);
  }

  /** Opens a stream to the node. One may exist already, if the ended stream used a previous address. */
  connect(node: NodeId): void {
    if (this.#to(node).isConnected) this.#disconnected.delete(node);
  }

  /**
   * Forwards reports of one partition to its leader.
   * @param checks the `LeaderCheck` bits that the leader applies first.
   * @throws {Fault} if the leader does not confirm them.
   */
  async forward(leader: NodeId, partition: number, selection: Selection, checks = 0): Promise<Outcome> {
    return this.#to(leader).forward(partition, selection, checks);
  }

  async forwardSamples(leader: NodeId, request: ForwardSamplesRequest): Promise<ForwardSamplesReply> {
    return this.#to(leader).call((client, ...rest) => client.forwardSamples(request, ...rest));
  }

  async deleteHost(leader: NodeId, hostId: string, by: string): Promise<DeleteHostReply> {
    return this.#to(leader).call((client, ...rest) => client.deleteHost({ hostId, by }, ...rest));
  }

  async retireHost(leader: NodeId, request: RetireHost): Promise<void> {
    await this.#to(leader).call<unknown>((client, ...rest) => client.forwardRetirement(request, ...rest));
  }

  async forwardDeletion(leader: NodeId, request: ForwardDeletionRequest): Promise<ForwardDeletionReply> {
    return this.#to(leader).call((client, ...rest) => client.forwardDeletion(request, ...rest));
  }

  async describeHost(node: NodeId, hostId: string, topic: string): Promise<unknown> {
    const { json } = await this.#to(node).call<DescribeHostReply>((client, ...rest) =>
      client.describeHost({ hostId, topic }, ...rest),
    );
    return JSON.parse(json);
  }

  /** Resolves unless the node times out. A refused connection delays no request, so it resolves too. */
  async probe(node: NodeId): Promise<void> {
    try {
      await this.#to(node).call<unknown>((client, ...rest) => client.getLeadership({}, ...rest));
    } catch (error) {
      if (toFault(error).code === 'deadline_exceeded') throw error;
    }
  }

  close(): void {
    for (const stream of this.#streams.values())
      stream.end(new Fault('unavailable', 'this broker is stopping'));
  }

  #to(node: NodeId): PeerStream {
    const address = this.options.addressOf(node);
    if (address === undefined) {
      const detail = `the address of node ${node} is not known yet`;
      throw new Fault('unavailable', detail, { reason: 'peer_unknown', retryAfterMs: 100 });
    }
    let stream = this.#streams.get(address);
    if (stream === undefined) {
      stream = new PeerStream(address, this.options, {
        onConnect: () => this.#disconnected.delete(node),
        onEnd: () => {
          this.#streams.delete(address);
          this.#disconnected.add(node);
          this.#endedStreams++;
        },
      });
      this.#streams.set(address, stream);
    }
    return stream;
  }
}

type UnaryCall<R> = (
  client: PeerServiceClient,
  metadata: Metadata,
  options: { deadline: number },
  callback: (error: Error | null, reply: R) => void,
) => unknown;

interface Waiting {
  readonly resolve: (outcome: Outcome) => void;
  readonly reject: (fault: Fault) => void;
}

interface StreamListener {
  readonly onConnect: () => void;
  readonly onEnd: () => void;
}

class PeerStream {
  isConnected = false;
  readonly #client: PeerServiceClient;
  readonly #call: ClientDuplexStream<Part, PartOutcome>;
  /** One queue per partition and set of checks, which merges concurrent batches into one part. */
  readonly #submissions = new Map<string, Submissions>();
  readonly #waiting = new Map<number, Waiting>();
  /** The sequences of the parts that failed, but are still in the stream. */
  readonly #overdue = new Set<number>();
  /** Hashes of the schemas whose keys were sent on this stream. */
  readonly #sent = new Set<string>();
  #sequence = 0;
  #waitingBytes = 0;
  readonly #timeout: StallDetector;
  readonly #stall: StallDetector;
  #isOver = false;

  constructor(
    private readonly address: string,
    options: PeersOptions,
    private readonly listener: StreamListener,
  ) {
    this.#client = new PeerServiceClient(address, options.credentials, { ...CHANNEL_OPTIONS, ...KEEPALIVE });
    this.#timeout = new StallDetector(options.clock, RESPONSE_TIMEOUT_MS, () =>
      this.#failPending(silentFault(address, RESPONSE_TIMEOUT_MS)),
    );
    this.#stall = new StallDetector(options.clock, STALL_MS, () => this.end(silentFault(address, STALL_MS)));
    // grpc-js has no connect timeout, and a stream that carries only unary calls has no other.
    this.#stall.expect();
    this.#client.waitForReady(Infinity, (error) => {
      if (error !== undefined || this.#isOver) return;
      this.isConnected = true;
      listener.onConnect();
      if (this.#sequence === 0) this.#stall.idle();
    });
    this.#call = this.#client.forward();
    this.#call.on('data', (outcome: PartOutcome) => this.#handleOutcome(outcome));
    this.#call.on('error', (error) => this.end(peerFault(error, address)));
    this.#call.on('end', () => this.end(new Fault('unavailable', `${address} ended the stream`)));
  }

  async forward(partition: number, selection: Selection, checks: number): Promise<Outcome> {
    if (this.#overdue.size > 0) throw silentFault(this.address, RESPONSE_TIMEOUT_MS);
    const bytes = selectedBytes(selection);
    if (this.#waitingBytes > 0 && this.#waitingBytes + bytes > WAITING_BYTES_MAX) {
      const detail = `forwarding queue to ${this.address} is full (limit ${WAITING_BYTES_MAX} bytes)`;
      throw new Fault('unavailable', detail, { reason: 'peer_busy', retryAfterMs: 1_000 });
    }
    this.#waitingBytes += bytes;
    try {
      return await this.#submissionsOf(partition, checks).submit(selection);
    } finally {
      this.#waitingBytes -= bytes;
    }
  }

  #submissionsOf(partition: number, checks: number): Submissions {
    const key = `${partition}/${checks}`;
    let submissions = this.#submissions.get(key);
    if (submissions === undefined) {
      const store = (selections: readonly Selection[]): Promise<Outcome> =>
        this.#send(partition, selections, checks);
      submissions = new Submissions({ store, defer: (run) => void setImmediate(run) });
      this.#submissions.set(key, submissions);
    }
    return submissions;
  }

  #send(partition: number, selections: readonly Selection[], checks: number): Promise<Outcome> {
    if (this.#sent.size > SENT_SCHEMAS_MAX) this.#sent.clear();
    const block = gatherBlock(selections, { knows: (hash) => this.#sent.has(hash) });
    for (const { block: from, schemas, records } of selections)
      for (const at of records) this.#sent.add((schemas[from.schemaAt(at)] as { hash: string }).hash);
    return new Promise((resolve, reject) => {
      this.#sequence = (this.#sequence + 1) >>> 0;
      this.#waiting.set(this.#sequence, { resolve, reject });
      this.#timeout.expect();
      this.#stall.expect();
      this.#call.write({ sequence: this.#sequence, partition, block, ...(checks !== 0 && { checks }) });
    });
  }

  call<R>(start: UnaryCall<R>): Promise<R> {
    return new Promise((resolve, reject) => {
      start(this.#client, new Metadata(), { deadline: Date.now() + RESPONSE_TIMEOUT_MS }, (error, reply) => {
        if (error === null) resolve(reply);
        else reject(peerFault(error, this.address));
      });
    });
  }

  end(fault: Fault): void {
    // Cancelling the call raises an error event later, when a new stream may already exist.
    if (this.#isOver) return;
    this.#isOver = true;
    this.#timeout.stop();
    this.#stall.stop();
    this.listener.onEnd();
    this.#call.cancel();
    this.#client.close();
    this.#failPending(fault);
  }

  #failPending(fault: Fault): void {
    for (const submissions of this.#submissions.values()) submissions.stop(fault);
    this.#submissions.clear();
    for (const [sequence, { reject }] of this.#waiting) {
      this.#overdue.add(sequence);
      reject(fault);
    }
    this.#waiting.clear();
  }

  #handleOutcome({ sequence, index, statuses, fault, leader }: PartOutcome): void {
    const waiting = this.#waiting.get(sequence);
    this.#waiting.delete(sequence);
    this.#overdue.delete(sequence);
    this.#recordResponse();
    if (waiting === undefined) return;
    if (fault === undefined) {
      waiting.resolve({ index, statuses });
      return;
    }
    const { code, reason, detail, retryAfterMs } = fault;
    // The receiver has evicted schemas, so send all keys again.
    if (reason === 'unknown_schema') this.#sent.clear();
    const known = reason === 'unknown_schema' ? 'unavailable' : faultCodeOf(code);
    waiting.reject(
      leader === undefined
        ? new Fault(known, detail, { reason, retryAfterMs })
        : new Redirect(detail, leader),
    );
  }

  /** The late response to a failed part is progress too. */
  #recordResponse(): void {
    for (const detector of [this.#timeout, this.#stall]) {
      if (this.#waiting.size + this.#overdue.size === 0) detector.idle();
      else detector.progress();
    }
  }
}

function silentFault(address: string, silentMs: number): Fault {
  const detail = `broker ${address} has not responded for ${silentMs} ms`;
  return new Fault('deadline_exceeded', detail, { reason: 'peer_silent' });
}

/** grpc-js reports a connection that breaks during a call as `cancelled` or `internal`, without a reason. */
function peerFault(error: unknown, address: string): Fault {
  const fault = faultOfGrpc(error, address);
  const isBroken = (fault.code === 'cancelled' || fault.code === 'internal') && fault.reason === fault.code;
  if (!isBroken) return fault;
  return new Fault('unavailable', `the call to ${address} failed: ${fault.detail}`, { cause: error });
}
