/** Scrape targets, and the rules that derive a target's URL, labels and host from what discovery found. */
import { Fault } from '@ringwatch/kernel';
import {
  canonicalSeriesKey,
  checkHostId,
  LIMITS_CEILING,
  formatSeriesKey,
  type Labels,
} from '@ringwatch/metrics';
import { parseDuration } from '@ringwatch/promql';
import { hostOfSeries } from '@ringwatch/samples';
import type { ExpositionFormat } from './exposition.ts';
import type { HttpSettings } from './http-client.ts';

/** Returns undefined to drop the label set. @throws {Fault} `out_of_range`. */
export type Relabel = (labels: Labels) => Labels | undefined;

export const COUNT_LIMITS = [
  'sample_limit',
  'target_limit',
  'label_limit',
  'label_name_length_limit',
  'label_value_length_limit',
] as const;

/** The settings of a job in `prometheus.yml` that apply to each scrape. */
export interface ScrapePolicy {
  readonly http: HttpSettings;
  readonly honorsLabels: boolean;
  readonly honorsTimestamps: boolean;
  readonly tracksTimestampsStaleness: boolean;
  readonly compresses: boolean;
  readonly prefersText: boolean;
  /** If present, a response of any content type is parsed. */
  readonly fallbackFormat: ExpositionFormat | undefined;
  /** Infinity for no limit. */
  readonly limits: Readonly<Record<(typeof COUNT_LIMITS)[number] | 'body_size_limit', number>>;
  readonly relabel?: Relabel | undefined;
}

export const DROPPED_LISTED_MAX = 100;

/** The targets of a job that relabelling has dropped. */
export interface DroppedTargets {
  readonly scrapePool: string;
  readonly count: number;
  /** The discovered labels of the first {@link DROPPED_LISTED_MAX}. */
  readonly listed: readonly Labels[];
}

/** The settings of a target that the agent tests instead of scraping it. The URL's scheme is its kind. */
export interface Check {
  /** The accepted HTTP statuses. Empty accepts 200 to 299. */
  readonly statuses: readonly number[];
  /** A text that the response body must contain. */
  readonly text: string | undefined;
  /** The PEM file that replaces the default CAs. */
  readonly caFile: string | undefined;
}

export interface Target {
  /** The key of the target's `up` series. Targets with equal ids would write the same series. */
  readonly id: string;
  /** May contain credentials. Log it with {@link redactUrl}. */
  readonly url: string;
  /** The labels that every series gets, including `job` and `instance`. */
  readonly labels: Labels;
  /** The host to which all series of the target belong. */
  readonly hostId: string;
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** Absent for the targets of flags. */
  readonly policy?: ScrapePolicy;
  /** The job of `prometheus.yml`, and the labels before relabelling, without secrets. */
  readonly origin?: { readonly job: string; readonly labels: Labels };
  /** If present, each scrape fails with this message, and sends no request. */
  readonly failure?: string;
  readonly check?: Check;
}

export interface TargetDefaults {
  /** The id of the host that scrapes. It replaces a loopback address in `instance`. */
  readonly hostId: string;
  readonly intervalMs: number;
  readonly timeoutMs: number;
}

/** The current result of one source of targets. */
export interface Discovery<T = Target> {
  readonly targets: readonly T[];
  /** One message for each target or file that could not be used. */
  readonly problems: readonly string[];
  readonly dropped?: DroppedTargets;
  /** Whether it is normal for the source to have no targets at present. */
  readonly mayBeEmpty?: boolean;
}

const DEFAULT_JOB = 'scrape';
const DEFAULT_PATH = '/metrics';
export const PARAM_PREFIX = '__param_';
/** The range of intervals and timeouts. A timer cannot wait for 25 days. */
export const DURATION_MS = { min: 100, max: 24 * 86_400_000 };

/** Host names, as `URL` normalizes them, that mean "this machine" on every machine. */
const LOOPBACK_NAME =
  /^(?:(?:.+\.)?localhost|localhost[46]?(?:\.localdomain6?)?|ip6-(?:localhost|loopback))\.?$/;
const LOOPBACK_ADDRESS = /^(?:127(?:\.\d+){3}|0\.0\.0\.0|\[::1?\]|\[::ffff:7f\w\w:\w+\])$/;

/**
 * Parses `URL` or `JOB=URL`. A URL without a path gets `/metrics`.
 * @throws {Fault} `invalid_argument`.
 */
export function targetOfUrl(text: string, defaults: TargetDefaults): Target {
  const [, job = DEFAULT_JOB, address = ''] = /^(?:([^=/]+)=)?(.*)$/s.exec(text) ?? [];
  const url = /^https?:\/\//i.test(address) ? URL.parse(address) : null;
  if (url === null) {
    // An unescaped character in the password may be the cause, so everything before the host is hidden.
    const shown = redactUrl(text.replace(/\/\/.*@/s, '//'));
    throw invalid(shown, 'expected a URL such as http://localhost:9100/metrics');
  }
  if (/^\w+:\/\/[^/?]*(?:\?|$)/.test(address)) url.pathname = DEFAULT_PATH;
  const instance = `${url.hostname}:${url.port || (url.protocol === 'https:' ? 443 : 80)}`;
  return completeTarget(url, { job, instance }, defaults);
}

/**
 * Builds a target from `host:port` and labels in Prometheus' conventions. Labels that start with `__`
 * configure the request, and are not stored.
 * @throws {Fault} `invalid_argument`.
 */
export function targetOfAddress(address: string, labels: Labels, defaults: TargetDefaults): Target {
  const url = urlOf(address, labels);
  const durationMs = (name: string, fallback: number): number =>
    labels[name] ? parseDurationMs(address, name, labels[name]) : fallback;
  return completeTarget(
    url,
    { job: DEFAULT_JOB, instance: withHost(address), ...storedLabelsOf(labels) },
    {
      hostId: defaults.hostId,
      intervalMs: durationMs('__scrape_interval__', defaults.intervalMs),
      timeoutMs: durationMs('__scrape_timeout__', defaults.timeoutMs),
    },
  );
}

/** @throws {Fault} `invalid_argument`. */
export function urlOf(address: string, labels: Labels): URL {
  const scheme = labels['__scheme__']?.toLowerCase() || 'http';
  if (scheme !== 'http' && scheme !== 'https')
    throw invalid(address, `__scheme__ is ${JSON.stringify(scheme)}; use http or https`);
  const hostPort = withHost(address);
  const url = /[\s/\\?#@]|:$/.test(hostPort) ? null : URL.parse(`${scheme}://${hostPort}`);
  if (url === null) {
    const remedy = 'set the scheme and the path with the labels __scheme__ and __metrics_path__';
    throw invalid(redactUrl(address), `expected host:port; ${remedy}`);
  }
  url.pathname = labels['__metrics_path__'] || DEFAULT_PATH;
  for (const [name, value] of Object.entries(labels))
    if (name.startsWith(PARAM_PREFIX)) url.searchParams.set(name.slice(PARAM_PREFIX.length), value);
  return url;
}

export function storedLabelsOf(labels: Labels): Labels {
  return Object.fromEntries(
    Object.entries(labels).filter(([name, value]) => value !== '' && !name.startsWith('__')),
  );
}

function withHost(address: string): string {
  return /^:\d+$/.test(address) ? `localhost${address}` : address;
}

/** Returns the labels that assign the target at `port` to the host `hostId`. */
export function labelsOfHost(hostId: string, port: number | string): Labels {
  const instance = port === '' ? hostId : `${hostId}:${port}`;
  // A host id that contains a colon cannot be recovered from `instance`.
  return hostOf({ instance }) === hostId ? { instance } : { instance, host_name: hostId };
}

/** Removes the credentials and the query, which may contain secrets. */
export function redactUrl(url: string): string {
  return url.replace(/(^|\/\/)[^/]*@/, '$1').replace(/\?.*/s, '');
}

function completeTarget(url: URL, given: Labels, defaults: TargetDefaults): Target {
  const { instance = '', ...others } = given;
  const port = /:(\d+)$/.exec(instance)?.[1] ?? '';
  const labels = isLoopback(instance) ? { ...labelsOfHost(defaults.hostId, port), ...others } : given;
  return identifyTarget(url, labels, defaults);
}

/** Derives the id and the host of a target from its final labels. @throws {Fault} `invalid_argument`. */
export function identifyTarget(
  url: URL,
  labels: Labels,
  { intervalMs, timeoutMs }: Omit<TargetDefaults, 'hostId'>,
): Target {
  const hostId = hostOf(labels);
  try {
    const fault = checkHostId(hostId, LIMITS_CEILING);
    if (fault !== undefined) throw fault;
    const id = canonicalSeriesKey(formatSeriesKey('up', labels));

    return { id, url: url.href, labels, hostId, intervalMs, timeoutMs: Math.min(timeoutMs, intervalMs) };
  } catch (error) {
    throw error instanceof Fault ? invalid(redactUrl(url.href), error.detail) : error;
  }
}

function hostOf(labels: Labels): string {
  return hostOfSeries((name) => labels[name]);
}

function isLoopback(instance: string): boolean {
  const hostname = URL.parse(`http://${instance}`)?.hostname ?? '';
  return LOOPBACK_NAME.test(hostname) || LOOPBACK_ADDRESS.test(hostname);
}

export function parseDurationMs(address: string, name: string, text: string): number {
  const totalMs = parseDuration(text) ?? 0;
  if (totalMs >= DURATION_MS.min && totalMs <= DURATION_MS.max) return totalMs;
  throw invalid(address, `${name} is ${JSON.stringify(text)}; use a duration from 100ms to 24d, such as 30s`);
}

function invalid(target: string, problem: string): Fault {
  return new Fault('invalid_argument', `invalid scrape target ${JSON.stringify(target)}: ${problem}`, {
    reason: 'scrape_target_invalid',
  });
}
