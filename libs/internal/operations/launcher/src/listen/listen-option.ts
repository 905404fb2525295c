/** The flags `--listen` and `--advertise` of the launcher. */
import { isIP } from 'node:net';
import { formatHostPort, isWildcard, stripBrackets, toCanonicalHost } from '@ringwatch/kernel';
import { reachableAddress } from '@ringwatch/kernel/system';

export interface ListenOption {
  /** The address to bind: an IP address, a wildcard or a host name. */
  readonly address: string;
  /** The name or address at which other machines reach this machine. */
  readonly publicHost: string;
  /** The ports that a router forwards: to the gateway, to each broker's gRPC port, and to each HTTP port. */
  readonly publicPorts?: readonly number[];
}

/** With `--listen`, the launcher sets these itself. */
const CONFLICTING_VARIABLES = ['RINGWATCH_LISTEN', 'RINGWATCH_ACCESS', 'RINGWATCH_INSECURE'];
const HOST_AND_PORTS = /^(\[.*\]|[^:]*):([\d,]*)$/;
const PORT_MAX = 65_535;
const HOST_NAME = /^(?=.*[a-z])[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/i;

/** @throws an error that names the invalid flag or variable. */
export function parseListenOption(
  { listen, advertise }: { readonly listen?: string; readonly advertise?: string },
  env: NodeJS.ProcessEnv,
): ListenOption | undefined {
  if (listen === undefined && advertise !== undefined) throw new Error('--advertise needs --listen');
  if (listen === undefined) return undefined;
  const conflicting = CONFLICTING_VARIABLES.find((name) => env[name]);
  if (conflicting !== undefined)
    throw new Error(`--listen sets up its own listeners and access rules; unset ${conflicting}`);
  const address = parseHost('--listen', listen);
  if (advertise === undefined) return { address, publicHost: reachableAddress(address) };
  const [, host = advertise, ports] = HOST_AND_PORTS.exec(advertise) ?? [];
  const publicHost = parseHost('--advertise', host);
  if (isWildcard(publicHost)) throw new Error(`--advertise takes one name or address, got ${publicHost}`);
  if (ports === undefined) return { address, publicHost };
  const publicPorts = ports.split(',').map(Number);
  if (publicPorts.some((port) => port < 1 || port > PORT_MAX))
    throw new Error(`--advertise takes ports from 1 to ${PORT_MAX}, separated by commas, got "${ports}"`);
  return { address, publicHost, publicPorts };
}

/** Returns the value of `--advertise`. */
export function formatAdvertise({ publicHost, publicPorts }: ListenOption): string {
  return publicPorts === undefined ? publicHost : formatHostPort(publicHost, publicPorts.join(','));
}

function parseHost(flag: string, text: string): string {
  const host = stripBrackets(text);
  // A certificate cannot name an IPv6 zone.
  if ((isIP(host) !== 0 && !host.includes('%')) || HOST_NAME.test(host)) return toCanonicalHost(host);
  const ports = flag === '--listen' ? ' without a port' : ', and optionally :PORT,PORT';
  throw new Error(`${flag} takes an IP address or a host name${ports}, got ${JSON.stringify(text)}`);
}
