/**
 * Derives the target of a check from its URL.
 *
 * 1. The series of a check belong to the agent's host. A check therefore creates no host and keeps no other
 *    host online, an agent with a host scope may write it, and two agents can check the same URL.
 * 2. No label or message has the URL's credentials, query or fragment.
 */
import { Fault } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import {
  identifyTarget,
  parseDurationMs,
  redactUrl,
  storedLabelsOf,
  type Check,
  type Target,
  type TargetDefaults,
} from '../target.ts';

const DEFAULT_JOB = 'checks';
const URL_LENGTH_MAX = 2_000;
const HTTP_SCHEMES = new Set(['http', 'https']);
const PORT_SCHEMES = new Set(['tcp', 'tls']);
const BLACKBOX_SCHEMES = new Set(['icmp', 'ping', 'dns']);
const DURATION_LABELS = new Set(['__scrape_interval__', '__scrape_timeout__']);
const FORMS = 'use http://HOST/PATH, https://HOST/PATH, tcp://HOST:PORT or tls://HOST:PORT';

export const BLACKBOX_REMEDY = 'the agent has no ICMP or DNS checks; scrape a blackbox exporter for them';

export function isBlackboxKind(kind: string): boolean {
  return BLACKBOX_SCHEMES.has(kind.toLowerCase());
}

/** @throws {Fault} `invalid_argument`. */
export function targetOfCheck(text: string, labels: Labels, check: Check, defaults: TargetDefaults): Target {
  const url = parseCheckUrl(text);
  const instance = redactUrl(url.href).replace(/^(\w+:\/\/[^/]+)\/$/, '$1');
  const hasHttpOptions = check.statuses.length > 0 || check.text !== undefined;
  if (hasHttpOptions && !url.protocol.startsWith('http'))
    throw invalid(text, '"status" and "contains" apply only to HTTP; move this check to another group');
  if (labels['host_name'])
    throw invalid(text, "a check belongs to its agent's host; give the label host_name another name");
  const ignored = Object.keys(labels).find((name) => name.startsWith('__') && !DURATION_LABELS.has(name));
  if (ignored !== undefined) throw invalid(text, `the label ${ignored} does not apply to checks; remove it`);
  const durationMs = (name: string, fallback: number): number =>
    labels[name] ? parseDurationMs(instance, name, labels[name]) : fallback;
  const stored = { job: DEFAULT_JOB, instance, ...storedLabelsOf(labels), host_name: defaults.hostId };
  const target = identifyTarget(url, stored, {
    intervalMs: durationMs('__scrape_interval__', defaults.intervalMs),
    timeoutMs: durationMs('__scrape_timeout__', defaults.timeoutMs),
  });
  return { ...target, check };
}

function parseCheckUrl(text: string): URL {
  const [, written = '', authority = '', rest = ''] = /^(\w+):\/\/([^/\\?#]*)(.*)$/s.exec(text) ?? [];
  const scheme = written.toLowerCase();
  if (isBlackboxKind(scheme)) throw invalid(text, BLACKBOX_REMEDY);
  if (!HTTP_SCHEMES.has(scheme) && !PORT_SCHEMES.has(scheme)) throw invalid(text, FORMS);
  if (text.length > URL_LENGTH_MAX)
    throw invalid(text, `the URL has ${text.length} characters (limit ${URL_LENGTH_MAX}); shorten it`);
  // After an unescaped delimiter, the rest of a password would be read as the path.
  if (rest.includes('@'))
    throw invalid(text, 'write @ in a path or query as %40, and percent-encode / ? # \\ in a password');
  // The parser of `http:` also validates and normalizes the host name of the other schemes.
  const web = authority === '' || /\s/.test(text) ? null : URL.parse(`http://${authority}`);
  if (web === null) throw invalid(text, `the URL is malformed; ${FORMS}`);
  if (PORT_SCHEMES.has(scheme)) {
    const port = Number(/:(\d+)$/.exec(authority)?.[1] ?? 0);
    if (port === 0 || authority.includes('@') || (rest !== '' && rest !== '/'))
      throw invalid(text, `expected ${scheme}://HOST:PORT, without credentials or a path`);
    return new URL(`${scheme}://${web.hostname}:${port}`);
  }
  if (!isDecodable(web.username) || !isDecodable(web.password))
    throw invalid(text, 'write % in the credentials as %25');
  const url = new URL(text);
  url.hash = '';
  return url;
}

function isDecodable(text: string): boolean {
  try {
    decodeURIComponent(text);
    return true;
  } catch {
    return false;
  }
}

/** The text may be malformed, so everything between the scheme and the last `@` is hidden. */
function invalid(text: string, problem: string): Fault {
  const [, scheme = '', rest = ''] = /^((?:https?|tcp|tls):\/\/)?(.*)$/is.exec(text) ?? [];
  const isAmbiguous = /[?#].*@/s.test(rest);
  const address = isAmbiguous ? '…' : rest.slice(rest.lastIndexOf('@') + 1).replace(/[?#].*/s, '');
  const shown = JSON.stringify((scheme + address).slice(0, 200));
  return new Fault('invalid_argument', `invalid check ${shown}: ${problem}`, {
    reason: 'scrape_target_invalid',
  });
}
