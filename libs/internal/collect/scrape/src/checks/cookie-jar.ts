/**
 * Keeps the cookies of one run of a check, by the rules of RFC 6265.
 *
 * Without the Public Suffix List, a parent domain could be shared by many sites, as `co.uk` is. `Domain`
 * therefore counts only if it is the host of the check or of the response, with or without `www.`. Any other
 * cookie returns only to its host.
 */
import { isIP } from 'node:net';

const COOKIES_MAX = 100;
const COOKIE_BYTES_MAX = 4_096;
const NAME_AND_VALUE = /^([!-<>-~][ -<>-~]*)=([\t -~\x80-\xff]*)$/;

interface Cookie {
  readonly pair: string;
  readonly domain: string;
  readonly includesSubdomains: boolean;
  readonly path: string;
  readonly isSecure: boolean;
}

export class CookieJar {
  readonly #cookies = new Map<string, Cookie>();
  readonly #checkedHost: string;

  constructor(checked: URL) {
    this.#checkedHost = checked.hostname;
  }

  /** Applies the `Set-Cookie` headers of a response. A cookie beyond a limit is ignored. */
  store(url: URL, headers: readonly string[], nowMs: number): void {
    const host = url.hostname;
    for (const header of headers) {
      const [pair = '', ...rest] = header.split(';');
      const [, name, value = ''] = NAME_AND_VALUE.exec(pair) ?? [];
      if (name === undefined || pair.length > COOKIE_BYTES_MAX) continue;
      const attributes = new Map(rest.map(parseAttribute));
      const stated = attributes.get('domain')?.replace(/^\./, '').toLowerCase() ?? '';
      if (stated !== '' && !isInDomain(host, stated)) continue;
      const includesSubdomains = this.#isSite(stated, host);
      const domain = includesSubdomains ? stated : host;
      const statedPath = attributes.get('path') ?? '';
      const path = statedPath.startsWith('/') ? statedPath : toDirectory(url.pathname);
      const key = `${name.trim()};${domain};${path}`;
      this.#cookies.delete(key);
      if (hasExpired(attributes, nowMs) || this.#cookies.size >= COOKIES_MAX) continue;
      this.#cookies.set(key, {
        pair: `${name.trim()}=${value.replace(/^[ \t]+/, '')}`,
        domain,
        includesSubdomains,
        path,
        isSecure: attributes.has('secure'),
      });
    }
  }

  /** Returns the `Cookie` header of a request, if it has cookies. */
  headersFor({ hostname, pathname, protocol }: URL): Record<string, string> {
    const pairs = [...this.#cookies.values()]
      .filter(({ domain, includesSubdomains }) =>
        includesSubdomains ? isInDomain(hostname, domain) : hostname === domain,
      )
      .filter(({ path }) => pathname === path || pathname.startsWith(path.endsWith('/') ? path : `${path}/`))
      .filter(({ isSecure }) => !isSecure || protocol === 'https:')
      .sort((a, b) => b.path.length - a.path.length)
      .map(({ pair }) => pair);
    return pairs.length === 0 ? {} : { cookie: pairs.join('; ') };
  }

  #isSite(domain: string, host: string): boolean {
    const names = [domain, `www.${domain}`];
    return /\../.test(domain) && (names.includes(host) || names.includes(this.#checkedHost));
  }
}

function parseAttribute(text: string): [name: string, value: string] {
  const [name = '', ...value] = text.split('=');
  return [name.trim().toLowerCase(), value.join('=').trim()];
}

function isInDomain(host: string, domain: string): boolean {
  return host === domain || (isIP(host) === 0 && host.endsWith(`.${domain}`));
}

function toDirectory(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/';
}

function hasExpired(attributes: ReadonlyMap<string, string>, nowMs: number): boolean {
  const maxAge = attributes.get('max-age') ?? '';
  if (/^-?\d+$/.test(maxAge)) return Number(maxAge) <= 0;
  // `Date.parse` also reads a date from `0` or `-1`, which browsers ignore.
  const expires = attributes.get('expires') ?? '';
  return expires.includes(':') && Date.parse(expires) <= nowMs;
}
