/** The addresses of a launched system's listeners, on loopback or with `--listen`. */
import { formatHostPort, isWildcard } from '@ringwatch/kernel';
import type { ListenOption } from './listen/listen-option.ts';
import { isExposed, type Ports } from './ports.ts';

const LOOPBACK = '127.0.0.1';

export class Endpoints {
  constructor(
    readonly ports: Ports,
    readonly listen?: ListenOption | undefined,
  ) {}

  port(listener: string): string {
    return String(this.ports[listener]);
  }

  /** The `host:port` for processes on this machine. */
  address(listener: string): string {
    const bound = isExposed(listener) ? this.listen?.address : undefined;
    const host = bound === undefined || isWildcard(bound) ? LOOPBACK : bound;
    return formatHostPort(host, this.port(listener));
  }

  url(listener: string): string {
    return `${this.#schemeOf(listener)}://${this.address(listener)}`;
  }

  /** The `host:port` for other machines and for messages. */
  publicAddress(listener: string): string {
    const host = isExposed(listener) ? this.listen?.publicHost : undefined;
    return formatHostPort(host ?? LOOPBACK, this.port(listener));
  }

  publicUrl(listener: string): string {
    return `${this.#schemeOf(listener)}://${this.publicAddress(listener)}`;
  }

  /** The agent serves only its health and its own metrics, on loopback. */
  #schemeOf(listener: string): string {
    return this.listen === undefined || listener === 'agent' ? 'http' : 'https';
  }
}
