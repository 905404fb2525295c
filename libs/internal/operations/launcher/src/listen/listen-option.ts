/** The flags `--listen` and `--advertise` of the launcher. */
import { isIP } from 'node:net';
import { isWildcard, stripBrackets, toCanonicalHost } from '@ringwatch/kernel';
import { reachableAddress } from '@ringwatch/kernel/system';

export interface ListenOption {
  /** The address to bind: an IP address, a wildcard or a host name. */
  readonly address: string;
  /** The name or address at which other machines reach this machine. */
  readonly publicHost: string;
}

/** With `--listen`, the launcher sets these itself. */
const CONFLICTING_VARIABLES = ['RINGWATCH_LISTEN', 'RINGWATCH_ACCESS', 'RINGWATCH_INSECURE'];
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
  const publicHost =
    advertise === undefined ? reachableAddress(address) : parseHost('--advertise', advertise);
  if (isWildcard(publicHost)) throw new Error(`--advertise takes one name or address, got ${publicHost}`);
  return { address, publicHost };
}

function parseHost(flag: string, text: string): string {
  const host = stripBrackets(text);
  // A certificate cannot name an IPv6 zone.
  if ((isIP(host) !== 0 && !host.includes('%')) || HOST_NAME.test(host)) return toCanonicalHost(host);
  throw new Error(`${flag} takes an IP address or a host name without a port, got ${JSON.stringify(text)}`);
}
