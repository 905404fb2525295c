/**
 * The formats of the values that end up in file names, unit files and the scripts' tables. None of them
 * allows white space, quotes, `$`, `%` or a leading `-`, so these values need no escaping.
 */
import { isIP, SocketAddress } from 'node:net';
import { isWildcard, stripBrackets } from '@ringwatch/kernel';

export interface ValueFormat {
  readonly accepts: (text: string) => boolean;
  /** Completes the sentence "expected …". */
  readonly expected: string;
}

const HOST_NAME = /^(\*\.)?[a-z\d]([a-z\d-]{0,62})(\.[a-z\d][a-z\d-]{0,62}){0,8}$/i;
/** The units' sandbox hides these folders, or replaces them with temporary ones. */
const HIDDEN_FOLDERS = ['/home', '/root', '/run', '/tmp', '/var/tmp', '/proc', '/sys', '/dev'];

export function matching(pattern: RegExp, expected: string): ValueFormat {
  return { accepts: (text) => pattern.test(text), expected };
}

/** The names of tokens and certificates add a prefix of up to 8 characters, and have at most 63. */
export const NAME = matching(
  /^[a-z\d][\w.-]{0,54}$/i,
  'a name of up to 55 ASCII letters, digits, ".", "_" and "-" that starts with a letter or digit',
);

export const SSH_TARGET = matching(
  /^(\w[\w.-]{0,63}@)?[\w:][\w.:-]{0,252}$/,
  'HOST or USER@HOST; put other options in ~/.ssh/config',
);

export const ADDRESS: ValueFormat = {
  accepts: (text) => (isAddress(text) ? !isWildcard(text) : isMachineName(text)),
  expected: 'a host name or an IP address of the machine, without a scheme, a port or a wildcard',
};

export const LISTEN_ADDRESS: ValueFormat = {
  accepts: isAddress,
  expected: 'an IP address of the machine, 0.0.0.0 or "::", without a port',
};

export const CERTIFICATE_NAME: ValueFormat = {
  accepts: (text) => isAddress(text) || HOST_NAME.test(text),
  expected: 'a host name or an IP address, without a scheme or a port',
};

/** The upper limit is five years, which the CA has left after each run. */
export const CERTIFICATE_DAYS: ValueFormat = {
  accepts: (text) => /^\d+$/.test(text) && Number(text) >= 7 && Number(text) <= 1_825,
  expected: 'a number of days from 7 to 1825, without a unit',
};

export const FOLDER: ValueFormat = {
  accepts: (text) =>
    /^(\/\w[\w.@+-]{0,254}){1,16}\/?$/.test(text) &&
    !HIDDEN_FOLDERS.some((folder) => `${text}/`.startsWith(`${folder}/`)),
  expected: `an absolute path of letters, digits and "._@+-", outside ${HIDDEN_FOLDERS.join(', ')}`,
};

export const HTTP_URL: ValueFormat = {
  accepts: (text) => /^https?:\/\/[\w.:[\]-]+(\/[\w./-]*)?$/.test(text) && URL.canParse(text),
  expected: 'http://HOST:PORT or https://HOST:PORT, without a login',
};

/** Returns the one spelling of an IP address or a host name. */
export function toCanonicalName(text: string): string {
  const name = stripBrackets(text);
  if (isIP(name) !== 6) return name.toLowerCase();
  return new SocketAddress({ address: name, family: 'ipv6' }).address;
}

/** Certificates cannot hold the zone of a link-local address. */
function isAddress(text: string): boolean {
  return isIP(stripBrackets(text)) !== 0 && !text.includes('%');
}

/** A name that ends in a number is a mistyped IPv4 address. */
function isMachineName(text: string): boolean {
  return HOST_NAME.test(text) && !text.startsWith('*') && !/(^|\.)\d+$/.test(text);
}
