/** The parts that the kinds of discovery in `prometheus.yml` share. */
import type { IncomingMessage } from 'node:http';
import { sleep, toFault, type Clock } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import { httpGet, readBody, requestFault, type HttpSettings } from '../http-client.ts';
import type { Discovery } from '../target.ts';

export interface SourceState<T = Labels> extends Discovery<T> {
  /** The files or Consul services that have never been read, or {@link WHOLE_SOURCE}. */
  readonly unanswered?: readonly string[];
}

export const WHOLE_SOURCE = '';

export interface DiscoveryContext {
  readonly clock: Clock;
  /** Ends the discovery. */
  readonly signal: AbortSignal;
  /** Receives the labels of all targets, before relabelling. */
  readonly onChange: (found: SourceState) => void;
}

export const RESPONSE_BYTES_MAX = 64 * 1024 * 1024;
const TIMEOUT_MS = 60_000;

/** Calls `refresh` at an interval. A failure keeps the previous targets. */
export async function pollTargets(
  { clock, signal, onChange }: DiscoveryContext,
  source: string,
  refreshMs: number,
  refresh: () => Promise<readonly Labels[]>,
): Promise<void> {
  let last: Omit<SourceState, 'problems'> = { targets: [], unanswered: [WHOLE_SOURCE] };
  while (!signal.aborted) {
    const problems: string[] = [];
    try {
      last = { targets: await refresh() };
    } catch (error) {
      problems.push(`cannot discover targets in ${source}: ${toFault(error).detail}`);
    }
    onChange({ ...last, problems });
    await sleep(clock, refreshMs, signal);
  }
}

/** The caller must expect a response of another shape than `T`. */
export function getJson<T>(
  url: string,
  http: HttpSettings,
  { clock, signal }: Omit<DiscoveryContext, 'onChange'>,
  onHeaders?: (headers: IncomingMessage['headers']) => void,
): Promise<T> {
  const headers = { accept: 'application/json', 'accept-encoding': 'gzip' };
  return httpGet({ url, http, headers, timeoutMs: TIMEOUT_MS, clock, signal }, async (response) => {
    checkStatus(response);
    onHeaders?.(response.headers);
    const body = await readBody(response, RESPONSE_BYTES_MAX);
    try {
      return JSON.parse(body.toString()) as T;
    } catch {
      throw requestFault('the response is not JSON; check the URL');
    }
  });
}

export function checkStatus({ statusCode }: IncomingMessage): void {
  if (statusCode === 200) return;
  const remedy = statusCode === 401 || statusCode === 403 ? '; check the credentials and their rights' : '';
  throw requestFault(`the server responded with HTTP status ${statusCode}${remedy}`);
}

export type LabelValues = Readonly<Record<string, string | number | boolean | null | undefined>>;

/** Prefixes the names, and replaces the characters that a classic label name cannot have. */
export function metaLabels(prefix: string, values: LabelValues | null | undefined): Labels {
  return Object.fromEntries(
    Object.entries(values ?? {}).map(([name, value]) => [
      `__meta_${prefix}_${name.replaceAll(/\W/gu, '_')}`,
      String(value ?? ''),
    ]),
  );
}
