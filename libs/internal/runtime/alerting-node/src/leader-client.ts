/** Forwards requests to the broker that evaluates rules. A request is forwarded at most once. */
import type { MethodDefinition } from '@grpc/grpc-js';
import { faultOfGrpc } from '@ringwatch/broker-client';
import type { ControlGroup, PeerChannels } from '@ringwatch/cluster-node';
import { PACKAGE, packageDefinition } from '@ringwatch/contracts';

const METHODS = {
  ...packageDefinition[`${PACKAGE}.MonitorService`],
  ...packageDefinition[`${PACKAGE}.AlertService`],
};

export class LeaderClient {
  constructor(
    private readonly control: ControlGroup,
    private readonly channels: Pick<PeerChannels, 'clientOf'>,
  ) {}

  /** Resolves with undefined if this broker must serve the request itself. @throws {Fault} */
  async forward<Reply>(
    method: 'GetRules' | 'ListDeliveries' | 'ListSilences' | 'ChangeSilence' | 'TestReceivers',
    request: { readonly isLocal?: boolean | undefined },
    { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal: AbortSignal },
  ): Promise<Reply | undefined> {
    const address = this.control.remoteLeader?.addresses.grpc;
    if (address === undefined || request.isLocal === true) return undefined;
    const connection = this.channels.clientOf(address);
    const options = { deadline: Date.now() + timeoutMs };
    const { path, requestSerialize, responseDeserialize } = METHODS[method] as MethodDefinition<
      unknown,
      unknown
    >;
    return new Promise((resolve, reject) => {
      const call = connection.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        { ...request, isLocal: true },
        options,
        (error, reply) => (error === null ? resolve(reply as Reply) : reject(faultOfGrpc(error, address))),
      );
      signal.addEventListener('abort', () => call.cancel(), { once: true });
    });
  }
}
