/** The types of the part of Deno's API that the child uses. Its QUIC API is unstable, so Deno is pinned. */

export interface ByteStreams {
  readonly readable: ReadableStream<Uint8Array>;
  readonly writable: WritableStream<Uint8Array>;
}

export interface QuicConnection {
  readonly remoteAddr: { readonly hostname: string };
  readonly closed: Promise<unknown>;
  close(): void;
}

/** `remoteAddr` is left out on purpose: in Deno 2.9.6, reading it refuses the connection. */
export interface QuicIncoming {
  accept(): Promise<QuicConnection>;
  refuse(): void;
}

export interface QuicListener {
  incoming(): Promise<QuicIncoming>;
  stop(): void;
}

export interface QuicEndpoint {
  readonly addr: { readonly port: number };
  listen(options: object): QuicListener;
}

export interface Transport {
  readonly url: string;
  readonly incomingBidirectionalStreams: ReadableStream<ByteStreams>;
  readonly datagrams: ByteStreams;
}

interface DenoApi {
  readonly args: readonly string[];
  readonly stdin: Pick<ByteStreams, 'readable'>;
  readonly stdout: Pick<ByteStreams, 'writable'>;
  readonly QuicEndpoint: new (address: { hostname: string; port: number }) => QuicEndpoint;
  upgradeWebTransport(connection: QuicConnection): Promise<Transport>;
  memoryUsage(): { readonly rss: number };
  exit(code: number): never;
}

/** `gc` exists because the child runs with `--expose-gc`. */
export const runtime = globalThis as unknown as {
  readonly Deno: DenoApi;
  gc(): void;
  addEventListener(type: 'unhandledrejection', listener: (event: Event) => void): void;
};
