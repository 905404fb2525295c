/**
 * Guards against DNS rebinding and cross-site requests. If `evil.example` resolves to 127.0.0.1, its pages
 * can reach a loopback listener as same-origin. Their requests still carry that host name, so a loopback
 * listener accepts only loopback names, and those of `--allowed-hosts`.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { Fault, isLoopback, stripBrackets, toCanonicalHost } from '@ringwatch/kernel';
import { isHostName } from './config/common-fields.ts';

/** These need no URL parser. */
const USUAL_LOOPBACK = /^(?:127\.0\.0\.1|localhost):[1-5]?\d{1,4}$/;
const SHOWN_LENGTH_MAX = 253;

/**
 * Returns `permission_denied` (`host_not_allowed`) if a listener on `listen` must refuse this `Host` header.
 * A non-loopback listener accepts any name.
 * @param allowedHosts the value of `--allowed-hosts`; undefined if the listener has no such flag.
 */
export function hostRefusal(
  listen: string,
  host: string | undefined,
  allowedHosts?: readonly string[],
): Fault | undefined {
  if (host === undefined || USUAL_LOOPBACK.test(host) || !isLoopback(listen)) return undefined;
  const name = hostnameOf(host);
  const isAllowed = allowedHosts?.some((allowed) => toCanonicalHost(allowed) === name) ?? false;
  if (isAllowed || isLoopback(name)) return undefined;
  const shown = JSON.stringify(name.slice(0, SHOWN_LENGTH_MAX));
  const problem = `a loopback listener does not accept the host name ${shown}`;
  const alternative =
    allowedHosts !== undefined && isHostName(name)
      ? `, or restart ringwatch with RINGWATCH_ALLOWED_HOSTS=${name} (--allowed-hosts of a single process)`
      : '';
  const detail = `${problem}; send 127.0.0.1 or localhost in the Host header${alternative}`;
  return new Fault('permission_denied', detail, { reason: 'host_not_allowed' });
}

/**
 * Returns `permission_denied` (`other_site`) for a cross-site write, judged by `Sec-Fetch-Site`. The foreign
 * page could not read the response, but the write would take effect.
 */
export function siteRefusal(method: string, site: string | string[] | undefined): Fault | undefined {
  // Another port on the same host counts as cross-site, because browsers send it the same credentials.
  const isOther = site === 'cross-site' || site === 'same-site';
  if (!isOther || method === 'GET' || method === 'HEAD') return undefined;
  return new Fault('permission_denied', 'cross-site requests may not make changes', { reason: 'other_site' });
}

/**
 * Returns `permission_denied` (`other_site`) for a write that is authenticated by cookie and has a foreign or
 * missing `Origin`. It backs up {@link siteRefusal}, because not every browser sends `Sec-Fetch-Site`.
 */
export function originRefusal(
  method: string,
  headers: IncomingHttpHeaders,
  allowedOrigins: readonly string[] = [],
): Fault | undefined {
  const { authorization, cookie, origin, host } = headers;
  if (method === 'GET' || method === 'HEAD' || cookie === undefined || authorization !== undefined)
    return undefined;
  const isOurs = origin !== undefined && isAllowedOrigin(origin, host, allowedOrigins);
  return isOurs ? undefined : siteRefusal(method, 'cross-site');
}

/**
 * Returns `permission_denied` (`other_site`) for a write with a foreign `Origin` and no `Sec-Fetch-Site`.
 * Browsers send no `Sec-Fetch-*` headers to a plain-HTTP host other than loopback. A page cannot send a
 * Bearer token to another origin without a preflight, but a browser adds cached Basic credentials itself.
 */
export function foreignOriginRefusal(
  method: string,
  { origin, host, authorization = '', 'sec-fetch-site': site }: IncomingHttpHeaders,
  allowedOrigins: readonly string[] = [],
): Fault | undefined {
  if (origin === undefined || site !== undefined || /^bearer /i.test(authorization)) return undefined;
  return isAllowedOrigin(origin, host, allowedOrigins) ? undefined : siteRefusal(method, 'cross-site');
}

function isAllowedOrigin(origin: string, host: string | undefined, allowed: readonly string[]): boolean {
  return allowed.includes(origin) || (URL.canParse(origin) && new URL(origin).host === host);
}

/** Returns the host name without port and brackets, or an empty string if it is invalid. */
function hostnameOf(host: string): string {
  const url = `http://${host}`;
  return URL.canParse(url) ? stripBrackets(new URL(url).hostname) : '';
}
