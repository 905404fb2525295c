/**
 * Routes the gRPC connections of a process through a proxy. The proxy support of grpc-js is not used, because
 * it reads only the environment, lacks HTTPS proxies, and drops the cause of a refusal.
 */
import type { Socket } from 'node:net';
import { ChannelCredentials, experimental } from '@grpc/grpc-js';
import type { HostPort } from '@ringwatch/kernel';

type ConnectorArguments = Parameters<ChannelCredentials['_createSecureConnector']>;
type Connector = ReturnType<ChannelCredentials['_createSecureConnector']>;

/** Turns a connection to the proxy into a tunnel to `address`, which is `host:port`. */
export type OpenTunnel = (connection: Socket, address: string) => Promise<Socket>;

/**
 * Makes every gRPC channel of this process connect to `proxy`, which also resolves the servers' names.
 * @returns the credentials that all channels must then use. They apply `credentials` inside the tunnel.
 */
export function tunnelAllChannels(
  credentials: ChannelCredentials,
  proxy: HostPort,
  openTunnel: OpenTunnel,
): ChannelCredentials {
  class ProxyResolver implements experimental.Resolver {
    #isResolved = false;

    constructor(
      _target: experimental.GrpcUri,
      private readonly listener: experimental.ResolverListener,
    ) {}

    static getDefaultAuthority({ path }: experimental.GrpcUri): string {
      return path;
    }

    updateResolution(): void {
      if (this.#isResolved) return;
      this.#isResolved = true;
      process.nextTick(() => {
        const endpoints = experimental.statusOrFromValue([{ addresses: [proxy] }]);
        if (this.#isResolved) this.listener(endpoints, {}, null, '');
      });
    }

    destroy(): void {
      this.#isResolved = false;
    }
  }
  // "dns" is the scheme of a plain `host:port`, also with an IP address.
  experimental.registerResolver('dns', ProxyResolver);
  return new TunnelledCredentials(credentials, openTunnel);
}

class TunnelledCredentials extends ChannelCredentials {
  constructor(
    private readonly inner: ChannelCredentials,
    private readonly openTunnel: OpenTunnel,
  ) {
    super();
  }

  override _isSecure(): boolean {
    return this.inner._isSecure();
  }

  override _equals(other: ChannelCredentials): boolean {
    return this === other;
  }

  override _createSecureConnector(...args: ConnectorArguments): Connector {
    const [{ path }] = args;
    const connector = this.inner._createSecureConnector(...args);
    return {
      connect: async (socket) => connector.connect(await this.openTunnel(socket, path)),
      waitForReady: () => connector.waitForReady(),
      getCallCredentials: () => connector.getCallCredentials(),
      destroy: () => connector.destroy(),
    };
  }
}
