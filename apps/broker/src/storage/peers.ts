/**
 * What this broker asks of those that lead partitions: a stream of parts to each, and what is rare.
 *
 * 1. A part whose stream ends has an unknown outcome, as one that a client loses: it sends again, and
 *    (host, timestamp) is the key.
 * 2. A broker that answers nothing for {@link ANSWER_TIMEOUT_MS} is given up; the next part tries it anew.
 * 3. At most {@link WAITING_BYTES_MAX} wait for each broker.
 */
import { Metadata, type ChannelCredentials, type ClientDuplexStream } from '@grpc/grpc-js';
import { CHANNEL_OPTIONS, faultCodeOf, faultOfGrpc } from '@ringwatch/broker-client';
import { PeerServiceClient, type DeleteHostReply, type Part, type PartOutcome } from '@ringwatch/contracts';
import { Fault, type Clock } from '@ringwatch/kernel';
import { gatherBlock, selectedBytes, type Selection } from '@ringwatch/metrics';
import type { NodeId } from '@ringwatch/raft';
import { Submissions, type Outcome } from '@ringwatch/replica';

/** What a frozen leader costs senders; another one is elected by then. */
const ANSWER_TIMEOUT_MS = 2_000;
const WAITING_BYTES_MAX = 16 * 1024 * 1024;
/** Half of what the other broker remembers of a stream. */
const SENT_SCHEMAS_MAX = 50_000;

export interface PeersOptions {
  readonly clock: Clock;
  /** Where a node's gRPC is reached, `host:port`; undefined when that is not known. */
  readonly addressOf: (node: NodeId) => string | undefined;
  readonly credentials: ChannelCredentials;
}

export class Peers {
  readonly #streams = new Map<string, PeerStream>();

  constructor(private readonly options: PeersOptions) {}

  /** Has reports of one partition stored by the node that leads it. @throws {Fault} why it did not. */
  async forward(leader: NodeId, partition: number, selection: Selection): Promise<Outcome> {
    return this.#to(leader).forward(partition, selection);
  }

  async deleteHost(leader: NodeId, hostId: string, by: string): Promise<DeleteHostReply> {
    return this.#to(leader).deleteHost(hostId, by);
  }

  close(): void {
    for (const stream of this.#streams.values())
      stream.end(new Fault('unavailable', 'this broker is stopping'));
  }

  #to(node: NodeId): PeerStream {
    const address = this.options.addressOf(node);
    if (address === undefined) {
      const detail = `where node ${node} is reached is not known yet`;
      throw new Fault('unavailable', detail, { reason: 'peer_unknown', retryAfterMs: 100 });
    }
    let stream = this.#streams.get(address);
    if (stream === undefined) {
      stream = new PeerStream(address, this.options, () => this.#streams.delete(address));
      this.#streams.set(address, stream);
    }
    return stream;
  }
}

interface Waiting {
  readonly resolve: (outcome: Outcome) => void;
  readonly reject: (fault: Fault) => void;
}

class PeerStream {
  readonly #client: PeerServiceClient;
  readonly #call: ClientDuplexStream<Part, PartOutcome>;
  /** By partition: what several batches have for it goes over together. */
  readonly #submissions = new Map<number, Submissions>();
  readonly #waiting = new Map<number, Waiting>();
  /** Schemas whose keys have gone over. */
  readonly #sent = new Set<string>();
  #sequence = 0;
  #waitingBytes = 0;
  #cancelTimer = (): void => undefined;
  #isOver = false;

  constructor(
    private readonly address: string,
    private readonly options: PeersOptions,
    private readonly onEnd: () => void,
  ) {
    this.#client = new PeerServiceClient(address, options.credentials, CHANNEL_OPTIONS);
    this.#call = this.#client.forward();
    this.#call.on('data', (outcome: PartOutcome) => this.#answered(outcome));
    this.#call.on('error', (error) => this.end(faultOfGrpc(error, address)));
    this.#call.on('end', () => this.end(new Fault('unavailable', `${address} ended the stream`)));
  }

  async forward(partition: number, selection: Selection): Promise<Outcome> {
    const bytes = selectedBytes(selection);
    if (this.#waitingBytes > 0 && this.#waitingBytes + bytes > WAITING_BYTES_MAX) {
      const detail = `too much waits for ${this.address}`;
      throw new Fault('unavailable', detail, { reason: 'peer_busy', retryAfterMs: 1_000 });
    }
    this.#waitingBytes += bytes;
    try {
      return await this.#submissionsOf(partition).submit(selection);
    } finally {
      this.#waitingBytes -= bytes;
    }
  }

  #submissionsOf(partition: number): Submissions {
    let submissions = this.#submissions.get(partition);
    if (submissions === undefined) {
      const store = (selections: readonly Selection[]): Promise<Outcome> => this.#send(partition, selections);
      submissions = new Submissions({ store, defer: (run) => void setImmediate(run) });
      this.#submissions.set(partition, submissions);
    }
    return submissions;
  }

  #send(partition: number, selections: readonly Selection[]): Promise<Outcome> {
    if (this.#sent.size > SENT_SCHEMAS_MAX) this.#sent.clear();
    const block = gatherBlock(selections, { knows: (hash) => this.#sent.has(hash) });
    for (const { block: from, schemas, records } of selections)
      for (const at of records) this.#sent.add((schemas[from.schemaAt(at)] as { hash: string }).hash);
    return new Promise((resolve, reject) => {
      this.#sequence = (this.#sequence + 1) >>> 0;
      this.#waiting.set(this.#sequence, { resolve, reject });
      if (this.#waiting.size === 1) this.#armTimer();
      this.#call.write({ sequence: this.#sequence, partition, block });
    });
  }

  deleteHost(hostId: string, by: string): Promise<DeleteHostReply> {
    const deadline = Date.now() + ANSWER_TIMEOUT_MS;
    return new Promise((resolve, reject) => {
      this.#client.deleteHost({ hostId, by }, new Metadata(), { deadline }, (error, reply) => {
        if (error === null) resolve(reply);
        else reject(faultOfGrpc(error, this.address));
      });
    });
  }

  end(fault: Fault): void {
    // Its own cancellation comes back as an error, when there may be another stream already.
    if (this.#isOver) return;
    this.#isOver = true;
    this.#cancelTimer();
    this.onEnd();
    this.#call.cancel();
    this.#client.close();
    for (const submissions of this.#submissions.values()) submissions.stop(fault);
    for (const { reject } of this.#waiting.values()) reject(fault);
    this.#waiting.clear();
  }

  #answered({ sequence, index, statuses, fault }: PartOutcome): void {
    const waiting = this.#waiting.get(sequence);
    if (waiting === undefined) return;
    this.#waiting.delete(sequence);
    this.#cancelTimer();
    if (this.#waiting.size > 0) this.#armTimer();
    if (fault === undefined) {
      waiting.resolve({ index, statuses });
      return;
    }
    const { code, reason, detail, retryAfterMs } = fault;
    // It has forgotten some: all keys go along again.
    if (reason === 'unknown_schema') this.#sent.clear();
    const known = reason === 'unknown_schema' ? 'unavailable' : faultCodeOf(code);
    waiting.reject(new Fault(known, detail, { reason, retryAfterMs }));
  }

  /** From the last sign of life on. */
  #armTimer(): void {
    this.#cancelTimer = this.options.clock.after(ANSWER_TIMEOUT_MS, () => {
      const detail = `${this.address} has not answered for ${ANSWER_TIMEOUT_MS} ms`;
      this.end(new Fault('deadline_exceeded', detail, { reason: 'peer_silent' }));
    });
  }
}
