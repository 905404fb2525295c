/** The addresses of a launched system's listeners, on loopback or with `--listen`. */
import { formatHostPort, isWildcard } from '@ringwatch/kernel';
import type { ListenOption } from './listen/listen-option.ts';
import { brokerNames, BROKERS_MAX, isExposed, type Ports } from './ports.ts';

const LOOPBACK = '127.0.0.1';

export class Endpoints {
  readonly #publicPorts = new Map<string, number | undefined>();

  /** @throws if `--advertise` has more ports than the system has listeners for other machines. */
  constructor(
    readonly ports: Ports,
    readonly listen?: ListenOption | undefined,
  ) {
    const brokers = brokerNames(BROKERS_MAX).filter((name) => name in ports);
    const listeners = ['gateway', ...brokers.map((name) => `${name}Grpc`), ...brokers];
    const forwarded = listen?.publicPorts ?? [];
    if (forwarded.length > listeners.length) {
      const remedy = "give the gateway's port, each broker's gRPC port, and each broker's HTTP port";
      throw new Error(`--advertise has ${forwarded.length} ports (limit ${listeners.length}); ${remedy}`);
    }
    for (const [i, listener] of listeners.entries()) this.#publicPorts.set(listener, forwarded[i]);
  }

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
    return formatHostPort(host ?? LOOPBACK, this.#publicPorts.get(listener) ?? this.port(listener));
  }

  publicUrl(listener: string): string {
    return `${this.#schemeOf(listener)}://${this.publicAddress(listener)}`;
  }

  /** The agent serves only its health and its own metrics, on loopback. */
  #schemeOf(listener: string): string {
    return this.listen === undefined || listener === 'agent' ? 'http' : 'https';
  }
}
