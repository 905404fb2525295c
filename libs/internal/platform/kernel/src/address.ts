/** Network addresses as text. A host is a DNS name or an IP address; `host:port` puts IPv6 in brackets. */

const PORT_MAX = 65_535;
const HOST_PORT = /^(?:\[([\da-f:.]+(?:%[\w.-]+)?)\]|([^\s:[\]/@]+)):(\d{1,5})$/i;
const IPV4_LOOPBACK = /^127(?:\.(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)){3}$/;

export interface HostPort {
  /** An IPv6 address has no brackets, as sockets and certificates expect it. */
  readonly host: string;
  readonly port: number;
}

/** Parses `host:port` or `[IPv6]:port`. Returns undefined for any other text. */
export function parseHostPort(address: string): HostPort | undefined {
  const [, ipv6, name, digits] = HOST_PORT.exec(address) ?? [];
  const host = ipv6 ?? name;
  const port = Number(digits);
  return host === undefined || port > PORT_MAX ? undefined : { host, port };
}

/** Formats `host:port`, with brackets around an IPv6 address. */
export function formatHostPort(host: string, port: number | string): string {
  const needsBrackets = host.includes(':') && !host.startsWith('[');
  return needsBrackets ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Removes the brackets of an IPv6 address, which `URL.hostname` includes. */
export function stripBrackets(host: string): string {
  return host.startsWith('[') && host.endsWith(']') ? host.slice(1, -1) : host;
}

/** Returns the one spelling of a host: lower case, and an IPv6 address compressed and without brackets. */
export function toCanonicalHost(host: string): string {
  const bare = stripBrackets(host).toLowerCase();
  if (!bare.includes(':') || !/^[\da-f:.]+$/.test(bare)) return bare;
  const url = `http://[${bare}]`;
  return URL.canParse(url) ? stripBrackets(new URL(url).hostname) : bare;
}

/** True for `localhost`, 127.0.0.0/8 and ::1: only this machine can connect. */
export function isLoopback(host: string): boolean {
  const canonical = toCanonicalHost(host);
  return canonical === 'localhost' || canonical === '::1' || IPV4_LOOPBACK.test(canonical);
}

/** True for 0.0.0.0 and `::`, on which a server accepts connections to every address of its machine. */
export function isWildcard(host: string): boolean {
  const canonical = toCanonicalHost(host);
  return canonical === '0.0.0.0' || canonical === '::';
}
