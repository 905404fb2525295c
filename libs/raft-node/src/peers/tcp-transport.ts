/**
 * {@link PeerTransport} over TCP. A process listens on one address, and sends over three outbound connections
 * (lanes) per peer: control, append and snapshot. It receives over the connections that its peers dial.
 *
 * 1. When a control connection ends, `reset` is reported, once until the peer connects again. Each refused
 *    connection attempt also reports it, unless the peer's inbound control connection is up.
 * 2. An inbound connection proves that the peer is alive, so the peer is dialled at once despite any backoff.
 * 3. Only configured peers are accepted, with one connection per lane. A new connection replaces the old one.
 * 4. A process sends a keep-alive at least every 500 ms. If a connected peer is silent for 2 s, its
 *    connections are dropped and redialled, because TCP's own retransmission would back off for much longer.
 *    Silence is counted in checks, so a process that was paused first reads the data that arrived meanwhile.
 * 5. A peer must keep the log id that it first presented. A peer with another log id has lost its disk, and
 *    with it its votes and acknowledged entries, so it is rejected.
 * 6. With certificates, a peer is accepted and dialled only as the node that its certificate names.
 * 7. After a certificate renewal, new connections replace the old ones at once, without a reset. A connection
 *    is closed when the certificate that it was accepted with expires.
 * 8. The handler is never called from within a call to the transport.
 * 9. Each message lane proves its own progress (lane-progress.ts). While the append lane has none, heartbeats
 *    and votes are dropped too, in both directions. Raft then sees a cut link, so a leader that cannot
 *    replicate steps down, and is not elected again.
 *
 * Without certificates there is no encryption or authentication, so the default address is loopback.
 */
import { once } from 'node:events';
import type { AddressInfo, Server, Socket } from 'node:net';
import {
  alignedDelayMs,
  assert,
  checkIntegers,
  silentLogger,
  toFault,
  type Clock,
  type Logger,
  type Random,
} from '@ringwatch/kernel';
import type { Message, MessageType, NodeId } from '@ringwatch/raft';
import { isOtherUserSocket } from '@ringwatch/kernel/system';
import type { Certificates } from '@ringwatch/tls';
import { CHECK_MS, RECEIPT_TIMEOUT_MS } from './lane-progress.ts';
import { MessageLane } from './message-lane.ts';
import { PeerAcceptor, type AcceptorEvents } from './peer-acceptor.ts';
import type { DownReason, PeerContext, PeerCounters } from './peer-dialer.ts';
import { checkClusterId, type Lane } from './peer-frame.ts';
import { MemoryPeerLogs, type PeerLogs } from './peer-logs.ts';
import { formatAddress, parseAddress, peerServer } from './peer-socket.ts';
import type { GroupId, GroupMessage, PeerHandler, PeerTransport, SnapshotSource } from './peer-transport.ts';
import { RejectionLog } from './rejection-log.ts';
import { SnapshotLane } from './snapshot-lane.ts';

const CONTROL_BYTES_MAX = 1024 * 1024;
const APPEND_BYTES_MAX = 16 * 1024 * 1024;
/** Invariant 9. It leaves a stalled append lane the time to connect again. */
const APPEND_SILENT_MS = RECEIPT_TIMEOUT_MS + CHECK_MS;
/** A peer that is silent for this long is redialled. */
export const SILENT_MS = 2_000;
/** Maximum number of inbound connections, including those before the handshake. Others are closed. */
const CONNECTIONS_MAX = 1024;
const PORT_MAX = 65_535;

export interface TcpTransportOptions {
  readonly nodeId: NodeId;
  /** 1 to 255 bytes of UTF-8. Nodes with another cluster id are rejected. */
  readonly clusterId: string;
  /** Default 127.0.0.1. */
  readonly host?: string;
  /** Default 0: any free port, see {@link TcpTransport.address}. */
  readonly port?: number;
  readonly clock: Clock;
  readonly random: Random;
  /** Default: silent. */
  readonly logger?: Logger;
  /** For this long after the start, a peer that may still be starting causes no warning. Default 0. */
  readonly startGraceMs?: number;
  /** Maximum bytes of votes, heartbeats and reads queued for one peer. Default 1 MiB. */
  readonly controlBytesMax?: number;
  /** Maximum bytes of appends and their responses queued for one peer. Default 16 MiB. */
  readonly appendBytesMax?: number;
  /** Enables mutual TLS. Peers then need certificates, and names in their addresses. Default: no TLS. */
  readonly certificates?: Certificates | undefined;
  /** On Linux without TLS: accepts on loopback only root and the user of this process. Default: all. */
  readonly refusesOtherUsers?: boolean | undefined;
}

interface Peer {
  readonly id: NodeId;
  readonly address: string;
  readonly control: MessageLane;
  readonly append: MessageLane;
  readonly snapshots: SnapshotLane;
  readonly incoming: Map<Lane, PeerAcceptor>;
  /** Whether a control connection has been up since the last reset. */
  alive: boolean;
  /** Whether a message was dropped since the last flush. */
  dropped: boolean;
  /** Number of consecutive checks without any data from the peer. */
  silentChecks: number;
}

export class TcpTransport implements PeerTransport {
  readonly #options: TcpTransportOptions;
  readonly #context: PeerContext;
  readonly #server: Server;
  readonly #peers = new Map<NodeId, Peer>();
  /** All inbound connections, including those that have not completed the handshake. */
  readonly #accepted = new Set<PeerAcceptor>();
  readonly #acceptorEvents: AcceptorEvents = {
    knows: (from) => this.#peers.has(from),
    hasExpectedName: (from, name) => this.#hasExpectedName(from, name),
    hasExpectedLog: (from, logId) => this.#hasExpectedLog(from, logId),
    isCutFrom: (from) => isCut(this.#peers.get(from)),
    onWelcomed: (connection) => this.#welcomed(connection),
    onClosed: (connection, reset) => this.#incomingClosed(connection, reset),
  };
  #peerLogs: PeerLogs = new MemoryPeerLogs();
  #handler: PeerHandler | undefined;
  #stopChecks: () => void = () => undefined;
  #stopRenewing: () => void = () => undefined;
  #isChecking = false;
  #closed = false;

  /**
   * Binds the address. Nothing is delivered before {@link TcpTransport.start}.
   * @throws {Fault} `unavailable` if the address cannot be bound, `invalid_argument` for a bad id or port.
   */
  static async listen(options: TcpTransportOptions): Promise<TcpTransport> {
    checkClusterId(options.clusterId);
    checkIntegers(options, { nodeId: { min: 1 }, port: { max: PORT_MAX } });
    const transport = new TcpTransport(options);
    const server = transport.#server;
    const { logger } = transport.#context;
    server.listen(options.port ?? 0, options.host ?? '127.0.0.1');
    try {
      await once(server, 'listening');
    } catch (error) {
      throw toFault(error, 'unavailable');
    }
    server.on('error', (error) => logger.error({ error: error.message }, 'cannot accept connections'));
    return transport;
  }

  private constructor(options: TcpTransportOptions) {
    const { nodeId, clusterId, clock, random, logger = silentLogger, certificates } = options;
    const counters: PeerCounters = { sentBytes: 0, receivedBytes: 0, droppedMessages: 0 };
    this.#options = options;
    const graceEndMs = clock.monotonicMs() + (options.startGraceMs ?? 0);
    this.#context = {
      nodeId,
      clusterId,
      logId: undefined,
      clock,
      random,
      logger,
      counters,
      rejections: new RejectionLog(logger),
      graceEndMs,
      certificates,
    };
    this.#server = peerServer(CONNECTIONS_MAX, certificates, (socket) => this.#accept(socket));
    this.#server.on('drop', () => logger.warn({ connectionsMax: CONNECTIONS_MAX }, 'too many connections'));
  }

  /** The listening address as `host:port`. */
  get address(): string {
    const { address: host, port } = this.#server.address() as AddressInfo;
    return formatAddress({ host, port });
  }

  get counters(): Readonly<PeerCounters> {
    return this.#context.counters;
  }

  /** By peer: the milliseconds since it last confirmed that messages reach it, in steps of 500 ms. */
  get peerSilences(): readonly (readonly [NodeId, number])[] {
    return Array.from(this.#peers, ([id, { control, append }]) => [
      id,
      Math.max(control.silentMs, append.silentMs),
    ]);
  }

  /**
   * Sets this process's durable log id (32 hex digits) and the store of its peers' log ids. Call it before
   * {@link TcpTransport.start}. Without it, peers do not check this node's log id.
   */
  identify(logId: string, peerLogs: PeerLogs): void {
    assert(this.#handler === undefined, 'identify() must be called before start()');
    this.#context.logId = logId;
    this.#peerLogs = peerLogs;
  }

  start(handler: PeerHandler): void {
    assert(this.#handler === undefined, 'the transport is already started');
    this.#handler = handler;
    for (const peer of this.#peers.values()) dial(peer);
    this.#armCheck();
    const renew = (): void => {
      for (const { control, append } of this.#peers.values())
        for (const lane of [control, append]) lane.renew();
    };
    this.#stopRenewing = this.#context.certificates?.onRenewed(renew) ?? this.#stopRenewing;
  }

  /** @throws {Fault} `invalid_argument` for a malformed address, in which case nothing is changed. */
  setPeers(addresses: ReadonlyMap<NodeId, string>): void {
    for (const address of addresses.values()) parseAddress(address);
    for (const [id, peer] of this.#peers) {
      if (addresses.get(id) === peer.address) continue;
      this.#peers.delete(id);
      closePeer(peer);
    }
    for (const [id, address] of addresses) {
      if (id === this.#context.nodeId || this.#peers.has(id)) continue;
      const peer = this.#newPeer(id, address);
      this.#peers.set(id, peer);
      if (this.#handler !== undefined) dial(peer);
    }
  }

  send(to: NodeId, group: GroupId, message: Message): void {
    const peer = this.#peers.get(to);
    if (peer === undefined) return;
    const lane = LANES_OF[message.type];
    assert(lane !== undefined, 'send() does not accept local messages or MsgSnap');
    if (lane === 'control' && isCut(peer)) {
      this.#context.counters.droppedMessages++;
      return;
    }
    if (!peer[lane].send(group, message)) peer.dropped = true;
  }

  flush(): void {
    for (const peer of this.#peers.values()) peer.control.flush();
    for (const peer of this.#peers.values()) {
      peer.append.flush();
      if (!peer.dropped) continue;
      peer.dropped = false;
      queueMicrotask(() => this.#report(peer, false));
    }
  }

  sendSnapshot(
    to: NodeId,
    snapshot: GroupMessage,
    chunks: SnapshotSource,
    done: (accepted: boolean) => void,
  ): void {
    assert(snapshot.message.type === 'MsgSnap', 'sendSnapshot() requires a MsgSnap');
    const peer = this.#peers.get(to);
    if (peer !== undefined) {
      peer.snapshots.send(snapshot, chunks, done);
      return;
    }
    queueMicrotask(() => {
      chunks.close();
      done(false);
    });
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#stopChecks();
    this.#stopRenewing();
    for (const peer of this.#peers.values()) closePeer(peer);
    this.#peers.clear();
    for (const connection of this.#accepted) connection.close();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #newPeer(id: NodeId, address: string): Peer {
    const parsed = parseAddress(address);
    const { controlBytesMax = CONTROL_BYTES_MAX, appendBytesMax = APPEND_BYTES_MAX } = this.#options;
    const control = new MessageLane(this.#context, id, parsed, 'control', controlBytesMax, {
      onUp: () => {
        peer.alive = true;
        this.#handler?.onReachable?.(id);
      },
      onDown: (reason) => this.#controlDown(peer, reason),
    });
    const append = new MessageLane(this.#context, id, parsed, 'append', appendBytesMax, {
      onUp: () => undefined,
      onDown: () => this.#report(peer, false),
    });
    const snapshots = new SnapshotLane(this.#context, id, parsed);
    const incoming = new Map<Lane, PeerAcceptor>();
    const lanes = { control, append, snapshots, incoming };
    const peer: Peer = { id, address, ...lanes, alive: false, dropped: false, silentChecks: 0 };
    return peer;
  }

  #armCheck(): void {
    const { clock } = this.#context;
    this.#stopChecks = clock.after(alignedDelayMs(clock, CHECK_MS), () => {
      this.#armCheck();
      if (this.#isChecking || this.#peers.size === 0) return;
      this.#isChecking = true;
      // Check after the network poll, which reads the data that arrived while this process was paused.
      setImmediate(() => {
        this.#isChecking = false;
        for (const peer of this.#peers.values()) this.#check(peer);
      });
    });
  }

  /** Sends a keep-alive and checks liveness. Only a peer with an inbound connection can count as silent. */
  #check(peer: Peer): void {
    peer.control.check();
    peer.append.check();
    if (peer.append.silentMs === RECEIPT_TIMEOUT_MS) peer.snapshots.drop('silent');
    const incoming = [...peer.incoming.values()];
    for (const connection of incoming) connection.sendReceipt();
    for (const connection of incoming)
      if (this.#context.clock.nowMs() >= connection.endsAtMs) connection.close();
    const isLive = !peer.incoming.has('control') || incoming.some(({ hasReceived }) => hasReceived);
    peer.silentChecks = isLive ? 0 : peer.silentChecks + 1;
    for (const connection of incoming) connection.hasReceived = false;
    if (peer.silentChecks * CHECK_MS < SILENT_MS) return;
    peer.silentChecks = 0;
    for (const connection of incoming) connection.close();
    peer.snapshots.drop('silent');
    peer.append.redial('silent');
    peer.control.redial('silent');
  }

  #hasExpectedName(from: NodeId, name: string | undefined): boolean {
    if (this.#context.certificates === undefined) return true;
    return name !== undefined && parseAddress(this.#peers.get(from)?.address ?? '').name === name;
  }

  #hasExpectedLog(from: NodeId, logId: string | undefined): boolean {
    if (logId === undefined) return true;
    const known = this.#peerLogs.of(from);
    if (known === undefined) this.#peerLogs.learn(from, logId);
    return known === undefined || known === logId;
  }

  #controlDown(peer: Peer, reason: DownReason): void {
    switch (reason) {
      case 'gone':
        this.#gone(peer);
        return;
      case 'refused':
        this.#report(peer, !peer.incoming.has('control'));
        return;
      case 'failed':
        this.#report(peer, false);
    }
  }

  #gone(peer: Peer): void {
    if (peer.alive) this.#report(peer, true);
    peer.alive = false;
  }

  #report(peer: Peer, reset: boolean): void {
    if (this.#peers.get(peer.id) === peer) this.#handler?.onUnreachable(peer.id, reset);
  }

  #accept(socket: Socket): void {
    // There is no handler to deliver to. The peer will reconnect.
    if (this.#handler === undefined || this.#closed) {
      socket.destroy();
      return;
    }
    if (this.#options.refusesOtherUsers && isOtherUserSocket(socket)) {
      socket.destroy();
      return;
    }
    this.#accepted.add(new PeerAcceptor(this.#context, this.#handler, socket, this.#acceptorEvents));
  }

  #welcomed(connection: PeerAcceptor): void {
    const { from, lane } = connection;
    const peer = this.#peers.get(from ?? Number.NaN);
    if (peer === undefined || lane === undefined) return;
    const old = peer.incoming.get(lane);
    peer.incoming.set(lane, connection);
    old?.close();
    if (lane === 'control') peer.alive = true;
    dial(peer);
  }

  #incomingClosed(connection: PeerAcceptor, reset: boolean): void {
    this.#accepted.delete(connection);
    const { from, lane } = connection;
    const peer = this.#peers.get(from ?? Number.NaN);
    if (peer === undefined || lane === undefined || peer.incoming.get(lane) !== connection) return;
    peer.incoming.delete(lane);
    if (lane === 'control' && reset) this.#gone(peer);
  }
}

/** The lane of each message type. Local messages have none, and MsgSnap uses `sendSnapshot`. */
const LANES_OF: Readonly<Record<MessageType, 'control' | 'append' | undefined>> = {
  MsgProp: 'append',
  MsgApp: 'append',
  MsgAppResp: 'append',
  MsgVote: 'control',
  MsgVoteResp: 'control',
  MsgPreVote: 'control',
  MsgPreVoteResp: 'control',
  MsgHeartbeat: 'control',
  MsgHeartbeatResp: 'control',
  MsgTransferLeader: 'control',
  MsgTimeoutNow: 'control',
  MsgReadIndex: 'control',
  MsgReadIndexResp: 'control',
  MsgSnap: undefined,
  MsgHup: undefined,
  MsgBeat: undefined,
  MsgUnreachable: undefined,
  MsgSnapStatus: undefined,
  MsgCheckQuorum: undefined,
  MsgForgetLeader: undefined,
  MsgStorageAppend: undefined,
  MsgStorageAppendResp: undefined,
  MsgStorageApply: undefined,
  MsgStorageApplyResp: undefined,
};

/** Invariant 9. */
function isCut(peer: Peer | undefined): boolean {
  return peer !== undefined && peer.append.silentMs >= APPEND_SILENT_MS;
}

/** Dials the message lanes. The snapshot lane is dialled on demand. */
function dial({ control, append }: Peer): void {
  control.dial();
  append.dial();
}

function closePeer({ control, append, snapshots, incoming }: Peer): void {
  control.close();
  append.close();
  snapshots.close();
  for (const connection of incoming.values()) connection.close();
}
