/** Sends a test message from every broker and gateway, because any of them may have to send an alert. */
import type { MethodDefinition } from '@grpc/grpc-js';
import { untested, type ProcessTest, type ReceiverTester } from '@ringwatch/alerting';
import { faultOfGrpc } from '@ringwatch/broker-client';
import type { PeerChannels } from '@ringwatch/cluster-node';
import {
  PACKAGE,
  packageDefinition,
  type TestReceiversReply,
  type TestReceiversRequest,
} from '@ringwatch/contracts';
import { toFault } from '@ringwatch/kernel';
import { GATEWAY_TIMEOUT_MS, type GatewayTests } from './gateway-tests.ts';

const PEER_TIMEOUT_MS = GATEWAY_TIMEOUT_MS + 2_000;
const TEST_RECEIVERS = packageDefinition[`${PACKAGE}.AlertService`]?.['TestReceivers'] as MethodDefinition<
  TestReceiversRequest,
  TestReceiversReply
>;

interface Peer {
  readonly id: string;
  readonly name?: string | undefined;
  readonly addresses: { readonly grpc: string };
}

type CallPeer = (address: string, request: TestReceiversRequest) => Promise<TestReceiversReply>;

export interface ClusterTestsOptions {
  readonly tester: ReceiverTester;
  readonly gateways: GatewayTests;
  /** The other members, including those that are down. */
  readonly peers: () => readonly Peer[];
  readonly callPeer: CallPeer;
}

export class ClusterTests {
  constructor(private readonly options: ClusterTestsOptions) {}

  /** @throws {Fault} `not_found` if this broker lacks the receiver, except for the scope `broker`. */
  async run({ name, scope }: TestReceiversRequest, signal: AbortSignal): Promise<TestReceiversReply> {
    const { tester, gateways } = this.options;
    if (scope !== 'broker') tester.checkName(name);
    if (scope === undefined) return { results: (await tester.test(name, signal)).results };
    const peers = scope === 'cluster' ? this.options.peers() : [];
    const [own, ...others] = await Promise.all([
      tester.test(name, signal),
      gateways.testAll(name),
      ...peers.map((peer) => this.#testPeer(peer, name)),
    ]);
    const sorted = others.flat().sort((a, b) => a.process.localeCompare(b.process));
    return { results: own.results, tests: { processes: [own, ...sorted] } };
  }

  /** Returns the results of a peer and its gateways. A peer that fails is listed as untested. */
  async #testPeer(peer: Peer, name: string): Promise<readonly ProcessTest[]> {
    const process = `broker/${peer.name ?? peer.id}`;
    try {
      const { tests } = await this.options.callPeer(peer.addresses.grpc, {
        name,
        isLocal: true,
        scope: 'broker',
      });
      return tests?.processes ?? [];
    } catch (error) {
      return [untested(process, toFault(error).detail)];
    }
  }
}

export function connectPeerTests(channels: PeerChannels): CallPeer {
  const { path, requestSerialize, responseDeserialize } = TEST_RECEIVERS;
  return (address, request) =>
    new Promise((resolve, reject) => {
      const options = { deadline: Date.now() + PEER_TIMEOUT_MS };
      const client = channels.clientOf(address);
      client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        options,
        (error, reply) => {
          if (error === null) resolve(reply as TestReceiversReply);
          else reject(faultOfGrpc(error, address));
        },
      );
    });
}
