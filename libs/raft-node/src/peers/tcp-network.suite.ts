import { FakeClock, MemoryLogger, SeededRandom } from '@ringwatch/kernel/fake';
import { newMessage, type Message, type NodeId } from '@ringwatch/raft';
import { TcpTransport, type TcpTransportOptions } from '../index.ts';
import type { Certificates } from '@ringwatch/tls';
import { PeerRecorder } from './peer-recorder.suite.ts';
import { appendAt, polls } from './peer-samples.suite.ts';
import type { PeerNetwork, PeerNode } from './peer-transport.suite.ts';
import { PeerWire, WIRE_LANES } from './peer-wire.suite.ts';

/** A node of a {@link TcpNetwork}. */
export interface TcpNode extends PeerNode {
  readonly transport: TcpTransport;
  /** The messages that the node logged at these levels. */
  readonly warnings: readonly string[];
  readonly errors: readonly string[];
}

/**
 * In-process nodes that communicate over real sockets, with a {@link PeerWire} proxy for each direction. The
 * clock is fake, so nothing is retried unless a test advances it.
 */
export class TcpNetwork implements PeerNetwork {
  readonly clock = new FakeClock();
  readonly #options: Partial<TcpTransportOptions>;
  readonly #members: ReadonlyMap<NodeId, Certificates> | undefined;
  readonly #nodes = new Map<NodeId, TcpNode>();
  readonly #wires = new Map<string, PeerWire>();

  /** @param members the certificate of each node. If omitted, the nodes connect without TLS. */
  constructor(options: Partial<TcpTransportOptions> = {}, members?: ReadonlyMap<NodeId, Certificates>) {
    this.#options = options;
    this.#members = members;
  }

  async open(ids: readonly NodeId[]): Promise<ReadonlyMap<NodeId, TcpNode>> {
    for (const from of ids) {
      for (const to of ids) {
        if (from !== to) this.#wires.set(`${from}-${to}`, await PeerWire.start(() => this.#addressOf(to)));
      }
    }
    for (const id of ids) this.#nodes.set(id, await this.#listen(id));
    for (const id of ids) this.#introduce(id);
    return this.#nodes;
  }

  /** Starts two nodes, and verifies their message connections with an append and a heartbeat. */
  async connect(): Promise<{ readonly one: TcpNode; readonly two: TcpNode }> {
    const nodes = await this.open([1, 2]);
    const [one, two] = [nodes.get(1) as TcpNode, nodes.get(2) as TcpNode];
    sendAlone(one, appendAt(1));
    sendAlone(one, newMessage('MsgHeartbeat', 1, 2, 1));
    await two.recorder.until(() => two.recorder.messages.length === 2);
    // The reverse direction connects automatically, so only wait for its handshakes.
    while (this.wire(2, 1).lanes.length < 2) await polls();
    await polls();
    return { one, two };
  }

  async reopen(id: NodeId): Promise<TcpNode> {
    const node = await this.#listen(id);
    this.#nodes.set(id, node);
    this.#introduce(id);
    return node;
  }

  wire(from: NodeId, to: NodeId): PeerWire {
    return this.#wires.get(`${from}-${to}`) as PeerWire;
  }

  hold(): void {
    for (const wire of this.#wires.values()) wire.hold(...WIRE_LANES);
  }

  release(): void {
    for (const wire of this.#wires.values()) wire.release();
  }

  async close(): Promise<void> {
    for (const { transport } of this.#nodes.values()) await transport.close();
    for (const wire of this.#wires.values()) await wire.close();
  }

  async #listen(nodeId: NodeId): Promise<TcpNode> {
    const logger = new MemoryLogger();
    const { clock } = this;
    const random = new SeededRandom(nodeId);
    const certificates = this.#members?.get(nodeId);
    const options = { nodeId, clusterId: 'test', clock, random, logger, certificates, ...this.#options };
    const transport = await TcpTransport.listen(options);
    const recorder = new PeerRecorder();
    transport.start(recorder);
    const logged = (level: string): string[] =>
      logger.lines.filter((line) => line.level === level).map(({ message }) => message);
    return {
      transport,
      recorder,
      get warnings() {
        return logged('warn');
      },
      get errors() {
        return logged('error');
      },
    };
  }

  #introduce(id: NodeId): void {
    const others = [...this.#nodes.keys()].filter((other) => other !== id);
    const nameOf = (other: NodeId): string => this.#members?.get(other)?.current.member.name ?? '';
    const addressOf = (other: NodeId): string => {
      const { address } = this.wire(id, other);
      return this.#members === undefined ? address : `${nameOf(other)}@${address}`;
    };
    const addresses = new Map(others.map((other) => [other, addressOf(other)]));
    this.#nodes.get(id)?.transport.setPeers(addresses);
  }

  #addressOf(id: NodeId): string {
    return (this.#nodes.get(id) as TcpNode).transport.address;
  }
}

/** Sends one message and flushes. */
export function sendAlone({ transport }: TcpNode, message: Message, to: NodeId = 2): void {
  transport.send(to, 1, message);
  transport.flush();
}
