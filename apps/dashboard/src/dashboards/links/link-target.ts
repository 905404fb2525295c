/** Resolves the URL of a link against the page. */
import { withBase } from '../../live/base-path.ts';
import { parseRoute, type Route } from '../../route.ts';

export interface LinkTarget {
  readonly href: string;
  /** Present if the target is a dashboard, which opens without a page load. */
  readonly route?: Route | undefined;
}

/** Converts Grafana's `from` and `to`, which are Unix milliseconds or ISO 8601, to Unix seconds. */
export function convertGrafanaTimes(search: string): string {
  const query = new URLSearchParams(search);
  for (const name of ['from', 'to']) {
    const text = query.get(name) ?? '';
    if (/^\d{12,13}$/.test(text)) query.set(name, String(Number(text) / 1_000));
    else if (/^\d{4}-/.test(text) && Date.parse(text) > 0) query.set(name, String(Date.parse(text) / 1_000));
  }
  return query.toString();
}

/**
 * @param href a result of `expandLink`. A path starts at the gateway's root, as in Grafana.
 * @param here the page's URL without a proxy's prefix. A link that has only parameters stays on that page.
 */
export function resolveTarget(href: string, here: URL): LinkTarget {
  if (URL.canParse(href)) return { href };
  const base = /^[?#]/.test(href) ? here : here.origin;
  // `expandLink` parses against an https URL, which accepts a few texts more, such as `https:`.
  if (!URL.canParse(href, base)) return { href };
  const url = new URL(href, base);
  if (url.origin !== here.origin) return { href: url.href };
  url.search = convertGrafanaTimes(url.search);
  if (parseRoute(url.pathname, '').page === 'dashboards') carryTime(here.searchParams, url.searchParams);
  const route = parseRoute(url.pathname, url.search);
  // A page load keeps an invalid time in the URL, where the page reports it.
  const isDashboard = route.page === 'dashboards' && route.refusedTime === undefined;
  url.pathname = withBase(url.pathname);
  return { href: url.href, route: isDashboard ? route : undefined };
}

/** A drill-down stays at the paused range and keeps the comparison, unless the link sets its own. */
function carryTime(source: URLSearchParams, target: URLSearchParams): void {
  const hasOwnTime = ['from', 'to', 'range'].some((name) => target.has(name));
  for (const name of hasOwnTime ? ['compare'] : ['from', 'to', 'compare']) {
    const value = source.get(name);
    if (value !== null && !target.has(name)) target.set(name, value);
  }
}
