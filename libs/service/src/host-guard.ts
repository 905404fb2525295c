/**
 * Guards against DNS rebinding and cross-site requests. If `evil.example` resolves to 127.0.0.1, its pages
 * can reach a loopback listener as same-origin. Their requests still carry that host name, so a loopback
 * listener accepts only loopback names.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { Fault } from '@ringwatch/kernel';
import { isLoopback } from './start-process.ts';

/**
 * Returns `permission_denied` (`host_not_allowed`) if a listener on `listen` must refuse this `Host` header.
 * A non-loopback listener accepts any name.
 */
export function hostRefusal(listen: string, host: string | undefined): Fault | undefined {
  if (host === undefined || !isLoopback(listen) || isLoopback(hostnameOf(host))) return undefined;
  return new Fault('permission_denied', 'this host name is not allowed', { reason: 'host_not_allowed' });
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
  if (origin !== undefined && allowedOrigins.includes(origin)) return undefined;
  const isOurs = origin !== undefined && URL.canParse(origin) && new URL(origin).host === host;
  return isOurs ? undefined : siteRefusal(method, 'cross-site');
}

/** Returns the host name without port and brackets, or an empty string if it is invalid. */
function hostnameOf(host: string): string {
  const url = `http://${host}`;
  return URL.canParse(url) ? new URL(url).hostname.replace(/^\[|\]$/g, '') : '';
}
