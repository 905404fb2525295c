/** The syntax of link templates, and the check that a link cannot run a script. */

const BASE = 'https://base.invalid/';

/** `$name`, `[[name]]` or `${name.path:format}`. A path may contain `["any text"]`. */
export const REFERENCE = /\$(\w+)|\[\[(\w+)\]\]|\$\{((?:[^{}:"]|"[^"{}]*")+)(?::([^{}]*))?\}/g;

/** Returns whether a browser would read `url` as an http, https or relative URL. */
export function isSafeUrl(url: string): boolean {
  // The parser ignores the same spaces and control characters as a browser.
  if (!URL.canParse(url, BASE)) return false;
  return ['http:', 'https:'].includes(new URL(url, BASE).protocol);
}

/** Returns whether the text around the references of `template` allows a safe URL. */
export function isSafeTemplate(template: string): boolean {
  return isSafeUrl(template.replaceAll(REFERENCE, '1')) || /^(https?|\$\{?\w+\}?):\/\//i.test(template);
}
