/** A forward proxy for specs, which opens tunnels to one host for clients with a password. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';

export const PROXY_PASSWORD = 'pr0xy/s3cret';
const USER = 'fleet';

export class ConnectProxy {
  /** The `host:port` of each tunnel that was opened. */
  readonly tunnels: string[] = [];
  /** Tunnels to these ports are refused with 403. */
  readonly forbiddenPorts = new Set<number>();
  readonly #server = createServer();
  readonly #sockets = new Set<Socket>();
  readonly #allowedHost: string;

  constructor(allowedHost: string) {
    this.#allowedHost = allowedHost;
    this.#server.on('connect', (request, client) => this.#tunnel(request, client as Socket));
  }

  get address(): string {
    const { address, port } = this.#server.address() as AddressInfo;
    return `${address}:${port}`;
  }

  /** The value for `HTTPS_PROXY`. */
  get url(): string {
    return `http://${USER}:${encodeURIComponent(PROXY_PASSWORD)}@${this.address}`;
  }

  async listen(host: string): Promise<void> {
    await once(this.#server.listen(0, host), 'listening');
  }

  closeTunnels(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.closeTunnels();
    await this.#server[Symbol.asyncDispose]();
  }

  #tunnel({ url = '', headers }: IncomingMessage, client: Socket): void {
    const [host, digits] = url.split(':');
    const port = Number(digits);
    const respond = (status: string): string => `HTTP/1.1 ${status}\r\n\r\n`;
    this.#sockets.add(client);
    client.on('error', () => undefined).on('close', () => this.#sockets.delete(client));
    if (headers['proxy-authorization'] !== `Basic ${btoa(`${USER}:${PROXY_PASSWORD}`)}`)
      return void client.end(respond('407 Proxy Authentication Required'));
    if (host !== this.#allowedHost || this.forbiddenPorts.has(port))
      return void client.end(respond('403 Forbidden'));
    const server = connect(port, host, () => {
      this.tunnels.push(url);
      client.write(respond('200 OK'));
      client.pipe(server).pipe(client);
    });
    server.on('error', () =>
      server.bytesRead > 0 ? client.destroy() : client.end(respond('502 Bad Gateway')),
    );
    client.on('close', () => server.destroy());
  }
}
