/**
 * Determines a request's client address behind reverse proxies. Only configured proxies are trusted, because
 * any client can send an X-Forwarded-For header.
 */
import type { IncomingMessage } from 'node:http';
import { BlockList, isIP } from 'node:net';
import { forwarded } from '@fastify/forwarded';
import { isLoopback } from '@ringwatch/kernel';

const FORWARDED_CHARS_MAX = 4_096;

/** Reverse proxies by address or network: `10.0.0.5`, `10.1.0.0/16`, `fd00::/8`. */
export class TrustedProxies {
  readonly #networks = new BlockList();
  readonly #isEmpty: boolean;

  /** @throws the error of `BlockList` for an entry that fails {@link isNetwork}. */
  constructor(networks: readonly string[] = []) {
    this.#isEmpty = networks.length === 0;
    for (const network of networks) {
      const [address = '', prefix] = network.split('/', 2);
      const family = familyOf(address);
      if (prefix === undefined) this.#networks.addAddress(address, family);
      else this.#networks.addSubnet(address, Number(prefix), family);
    }
  }

  /** Whether `address` is a trusted proxy. */
  has(address: string): boolean {
    return !this.#isEmpty && isIP(address) !== 0 && this.#networks.check(address, familyOf(address));
  }

  /**
   * Returns the peer's address or, if the peer is a trusted proxy, the last X-Forwarded-For entry that is not
   * a trusted proxy. The search stops at the proxy that supplied an invalid entry.
   */
  clientOf({ socket, headers }: Pick<IncomingMessage, 'headers'> & { readonly socket: PeerSocket }): string {
    let client = peerOf(socket);
    if (!this.has(client)) return client;
    const header = [headers['x-forwarded-for'] ?? []].flat().join(',').slice(-FORWARDED_CHARS_MAX);
    // `forwarded` reads only these fields. It lists the peer first, then the entries from right to left.
    const request = { socket, headers: { 'x-forwarded-for': header } } as unknown as IncomingMessage;
    for (const entry of forwarded(request).slice(1)) {
      const address = unmapIpv4(withoutPort(entry));
      if (isIP(address) === 0) break;
      client = address;
      if (!this.has(client)) break;
    }
    return client;
  }
}

/** The part of a socket that identifies its peer. */
export interface PeerSocket {
  readonly remoteAddress?: string | undefined;
}

/** Returns the peer's address, or an empty string if the socket has closed. */
export function peerOf({ remoteAddress = '' }: PeerSocket): string {
  return unmapIpv4(remoteAddress);
}

/** Whether the address is a loopback address. */
export function isLocalPeer(address: string): boolean {
  return address !== '' && isLoopback(address);
}

/** Whether the text is an IP address or a network in CIDR notation. */
export function isNetwork(text: string): boolean {
  const [address = '', prefix, ...rest] = text.split('/');
  const family = isIP(address);
  if (family === 0 || rest.length > 0) return false;
  return prefix === undefined || (/^\d{1,3}$/.test(prefix) && Number(prefix) <= (family === 4 ? 32 : 128));
}

/** Converts an IPv4-mapped IPv6 address, such as `::ffff:10.0.0.1`, to IPv4. */
function unmapIpv4(address: string): string {
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(address);
  return mapped?.[1] ?? address;
}

/** Some proxies append the client's port: `1.1.1.1:50123`, `[2001:db8::1]:50123`. */
function withoutPort(text: string): string {
  const [, ipv4, ipv6] = /^(?:([\d.]+):\d+|\[([^\]]+)\](?::\d+)?)$/.exec(text) ?? [];
  return ipv4 ?? ipv6 ?? text;
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 4 ? 'ipv4' : 'ipv6';
}
