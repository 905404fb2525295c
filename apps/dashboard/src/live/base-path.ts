/**
 * The path prefix under which a reverse proxy serves the gateway. Every link, request and socket URL goes
 * through {@link withBase}.
 */

/** `/ringwatch` for a page under `/ringwatch/`. Empty at the root, and in tests without a document. */
const BASE_PATH = typeof document === 'undefined' ? '' : readBasePath();

/** Converts a path of the gateway, such as `/api/v1/hosts`, to the path that the browser must request. */
export function withBase(path: string): string {
  return `${BASE_PATH}${path}`;
}

/** Converts the browser's `location.pathname` to a path of the gateway. */
export function withoutBase(pathname: string): string {
  return pathname.slice(BASE_PATH.length) || '/';
}

/** The icon is in the gateway's root folder, and its relative URL is correct until the first navigation. */
function readBasePath(): string {
  const icon = document.querySelector<HTMLLinkElement>('link[rel="icon"]');
  if (icon === null) return '';
  const url = new URL(icon.href);
  icon.href = url.href; // Browsers resolve a relative icon URL again after each navigation.
  return url.pathname.slice(0, url.pathname.lastIndexOf('/'));
}
