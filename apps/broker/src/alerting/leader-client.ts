/** Forwards requests to the broker that evaluates rules. A request is forwarded at most once. */
import type { ChannelCredentials } from '@grpc/grpc-js';
import { faultOfGrpc, type MonitorConnection, type MonitorMethod } from '@ringwatch/broker-client';
import { connectGrpc } from '@ringwatch/broker-client/internal';
import type { ControlGroup } from '@ringwatch/cluster-node';

export class LeaderClient {
  #leader: { readonly address: string; readonly connection: MonitorConnection } | undefined;

  constructor(
    private readonly control: ControlGroup,
    private readonly credentials: ChannelCredentials,
  ) {}

  /** Resolves with undefined if this broker must serve the request itself. @throws {Fault} */
  async forward<Reply>(
    method: MonitorMethod,
    request: { readonly isLocal?: boolean | undefined },
    { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal: AbortSignal },
  ): Promise<Reply | undefined> {
    const address = this.control.remoteLeader?.addresses.grpc;
    if (address === undefined || request.isLocal === true) return undefined;
    if (this.#leader?.address !== address) {
      this.close();
      this.#leader = { address, connection: connectGrpc(address, this.credentials) };
    }
    const { connection } = this.#leader;
    const options = { deadline: Date.now() + timeoutMs };
    return new Promise((resolve, reject) => {
      const cancel = connection.call(method, { ...request, isLocal: true }, options, {
        next: (reply) => resolve(reply as Reply),
        error: (error) => reject(faultOfGrpc(error, address)),
        complete: () => undefined,
      });
      signal.addEventListener('abort', cancel, { once: true });
    });
  }

  close(): void {
    this.#leader?.connection.close();
  }
}
