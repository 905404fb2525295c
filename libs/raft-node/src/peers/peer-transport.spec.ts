import type { NodeId } from '@ringwatch/raft';
import { seedCount } from '../../../../tools/services/seeds.mjs';
import { MemoryHub } from '../index.ts';
import { PeerRecorder } from './peer-recorder.suite.ts';
import { sendSnapshot, snapshotAt, sourceOf, type CountingSource } from './peer-samples.suite.ts';
import { afterAll, expect, test } from 'vitest';
import { closeMembers, memberOf, newAuthority } from '@ringwatch/tls/fake';
import { describePeerTransport, type PeerNetwork, type PeerNode } from './peer-transport.suite.ts';
import { TcpNetwork, type TcpNode } from './tcp-network.suite.ts';

describePeerTransport('memory', () => new MemoryNetwork());

describePeerTransport('TCP', () => new TcpNetwork({ appendBytesMax: 256 * 1024 }));

const ca = await newAuthority();
const members = new Map(
  await Promise.all([1, 2, 3].map(async (id) => [id, await memberOf(ca, 'broker', `n${id}`)] as const)),
);
describePeerTransport('TCP with certificates', () => new TcpNetwork({ appendBytesMax: 256 * 1024 }, members));
afterAll(closeMembers);

// The write fails before the connection reports its end in about one round of twenty.
test('a failed write ends a snapshot instead of reading the rest of its source', async () => {
  const chunk = Buffer.alloc(256 * 1024);
  const chunksMax = 2_000;
  const rounds = seedCount('SNAPSHOT_ROUNDS', { quick: 3, full: 40 });
  for (let round = 0; round < rounds; round++) {
    const network = new TcpNetwork({}, members);
    const [one, two] = [...(await network.open([1, 2])).values()] as [TcpNode, TcpNode];
    const source: CountingSource = sourceOf([], () => (source.read < chunksMax ? chunk : undefined));
    const accepted = sendSnapshot(one.transport, snapshotAt(5), source);
    await two.recorder.until(() => (two.recorder.snapshots[0]?.chunks.length ?? 0) > 2);
    await two.transport.close();
    expect(await accepted).toBe(false);
    await network.close();
    expect(source.read).toBeLessThan(chunksMax);
  }
}, 120_000);

class MemoryNetwork implements PeerNetwork {
  readonly #hub = new MemoryHub((callback, from, to) => {
    if (this.#held === undefined || from === to) setImmediate(callback);
    else this.#held.push(callback);
  });
  readonly #nodes = new Map<NodeId, PeerNode>();
  /** Deliveries that are being held back. */
  #held: (() => void)[] | undefined;

  async open(ids: readonly NodeId[]): Promise<ReadonlyMap<NodeId, PeerNode>> {
    for (const id of ids) this.#join(id, ids);
    return this.#nodes;
  }

  async reopen(id: NodeId): Promise<PeerNode> {
    return this.#join(id, [...this.#nodes.keys()]);
  }

  hold(): void {
    this.#held ??= [];
  }

  release(): void {
    for (const callback of this.#held ?? []) setImmediate(callback);
    this.#held = undefined;
  }

  async close(): Promise<void> {
    for (const { transport } of this.#nodes.values()) await transport.close();
  }

  #join(id: NodeId, ids: readonly NodeId[]): PeerNode {
    const transport = this.#hub.join(id);
    const recorder = new PeerRecorder();
    transport.setPeers(new Map(ids.map((id) => [id, 'anywhere'])));
    transport.start(recorder);
    const node = { transport, recorder };
    this.#nodes.set(id, node);
    return node;
  }
}
