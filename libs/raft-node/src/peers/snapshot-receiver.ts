/** The receiving side of a snapshot connection, which writes each incoming snapshot to a sink. */
import { Fault, type Logger } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import { malformed } from '../byte-reader.ts';
import { decodeMessages } from './message-codec.ts';
import type { FrameKind } from './peer-frame.ts';
import type { PeerHandler, SnapshotSink } from './peer-transport.ts';

/** The receiver's state: idle, writing chunks, waiting for the disk, or discarding a declined snapshot. */
type Receiving =
  | { readonly kind: 'nothing' }
  | { readonly kind: 'chunks'; readonly sink: SnapshotSink }
  | { readonly kind: 'finishing' }
  | { readonly kind: 'refused' };

export class SnapshotReceiver {
  readonly #handler: PeerHandler;
  readonly #from: NodeId;
  readonly #to: NodeId;
  readonly #logger: Logger;
  readonly #respond: (accepted: boolean) => void;
  #receiving: Receiving = { kind: 'nothing' };

  /** @param respond sends the outcome of a snapshot to its sender. */
  constructor(
    handler: PeerHandler,
    from: NodeId,
    to: NodeId,
    logger: Logger,
    respond: (accepted: boolean) => void,
  ) {
    this.#handler = handler;
    this.#from = from;
    this.#to = to;
    this.#logger = logger;
    this.#respond = respond;
  }

  /** Handles a frame. @throws {Fault} `data_loss`, reason `peer_frame_malformed`, if it is unexpected. */
  take(kind: FrameKind, body: Buffer): void {
    const receiving = this.#receiving;
    if (kind === 'snapshot' && (receiving.kind === 'nothing' || receiving.kind === 'refused')) {
      this.#begin(body);
    } else if (kind === 'chunk' && receiving.kind === 'chunks') {
      this.#write(receiving.sink, body);
    } else if (kind === 'end' && receiving.kind === 'chunks') {
      this.#receiving = { kind: 'finishing' };
      receiving.sink.finish((accepted) => this.#finished(accepted));
    } else if (kind === 'abort' && receiving.kind === 'chunks') {
      receiving.sink.abort();
      this.#refuse();
    } else if (receiving.kind !== 'refused') {
      throw malformed(`unexpected ${kind} frame`);
    }
  }

  /** Aborts the snapshot in progress, because the connection has closed. */
  close(): void {
    if (this.#receiving.kind === 'chunks') this.#receiving.sink.abort();
    this.#receiving = { kind: 'refused' };
  }

  #begin(body: Buffer): void {
    const [snapshot, ...others] = decodeMessages(body, this.#from, this.#to);
    if (snapshot?.message.type !== 'MsgSnap' || others.length > 0)
      throw malformed('a snapshot frame must contain exactly one MsgSnap');
    const sink = this.#handler.onSnapshot(this.#from, snapshot);
    if (sink === undefined) this.#refuse();
    else this.#receiving = { kind: 'chunks', sink };
  }

  #write(sink: SnapshotSink, chunk: Buffer): void {
    try {
      sink.write(chunk);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#logger.error(
        { peer: this.#from, fault: error.message },
        'failed to write a snapshot from a peer',
      );
      sink.abort();
      this.#refuse();
    }
  }

  #refuse(): void {
    this.#receiving = { kind: 'refused' };
    this.#respond(false);
  }

  #finished(accepted: boolean): void {
    if (this.#receiving.kind !== 'finishing') return;
    this.#receiving = { kind: 'nothing' };
    this.#respond(accepted);
  }
}
