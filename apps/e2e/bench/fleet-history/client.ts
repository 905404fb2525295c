/** Sends requests as a browser does, but past the result caches. An incomplete response is an error. */
import type { RangeRequest } from '@ringwatch/dashboards';
import type { Server } from '../../../../tools/services/index.mjs';
import type { History } from './history.ts';

/** `fetch` itself waits 300 s for a response. */
export const QUERY_TIMEOUT_MS = 280_000;
const PAGES_MAX = 20;

export interface Endpoint {
  readonly url: string;
  /** The base URL of the Prometheus API. */
  readonly prometheusUrl: string;
}

/** A server that ringwatch is compared with. */
export type Peer = Server & Endpoint;

/** Sends the requests of a page or a chart, and resolves after the last response. */
export type Page = (endpoint: Endpoint, signal?: AbortSignal) => Promise<unknown>;

interface Completeness {
  readonly partial?: boolean;
  readonly missing?: readonly string[];
  readonly warnings?: readonly string[];
}

interface QueryResponse {
  readonly data: { readonly result: readonly { readonly value?: readonly [number, string] }[] };
}

async function get<T>(url: string, signal: AbortSignal | null = null): Promise<T> {
  const response = await fetch(url, { headers: { 'cache-control': 'no-store' }, signal });
  const text = await response.text();
  if (!response.ok) throw new Error(`${url} failed with status ${response.status}: ${text}`);
  const body = JSON.parse(text) as T & Completeness;
  const problems = [...(body.missing ?? []), ...(body.warnings ?? [])];
  if (body.partial === true || problems.length > 0)
    throw new Error(`${url} has a partial response: ${problems.join('; ')}`);
  return body;
}

function formatParameters(parameters: object): string {
  const pairs = Object.entries(parameters).map(([name, value]) => [name, String(value)]);
  return new URLSearchParams(pairs).toString();
}

export async function queryRange(
  { prometheusUrl }: Endpoint,
  request: RangeRequest,
  signal?: AbortSignal,
): Promise<void> {
  const url = `${prometheusUrl}/api/v1/query_range?${formatParameters(request)}`;
  const { data } = await get<QueryResponse>(url, signal);
  if (data.result.length === 0) throw new Error(`${url} returned no series`);
}

/** @param path `/api/v1/top` with its parameters. @returns the ids of the ranked hosts. */
export async function queryRanking({ url }: Endpoint, path: string): Promise<string[]> {
  const { hosts } = await get<{ hosts: { hostId: string }[] }>(url + path);
  if (hosts.length === 0) throw new Error(`${url + path} returned no hosts`);
  return hosts.map(({ hostId }) => hostId);
}

/** Reads all pages of a host's reports. */
export async function queryReports(
  { url }: Endpoint,
  query: { readonly host: string; readonly start: number; readonly end: number; readonly step: number },
): Promise<void> {
  let { start } = query;
  for (let pages = 0; pages < PAGES_MAX; pages++) {
    const address = `${url}/api/v1/metrics?${formatParameters({ ...query, start })}`;
    const { reports, nextStart } = await get<{ reports: unknown[]; nextStart?: number }>(address);
    if (pages === 0 && reports.length === 0) throw new Error(`${address} returned no reports`);
    if (nextStart === undefined) return;
    start = nextStart;
  }
  throw new Error(`the reports of ${query.host} have more than ${PAGES_MAX} pages`);
}

/** Returns the number of reports of all hosts that a server finds. */
export async function countStoredReports(endpoint: Endpoint, { start, end }: History): Promise<number> {
  const request = { query: `sum(count_over_time(load1[${end - start + 1}s]))`, time: end };
  const { data } = await get<QueryResponse>(
    `${endpoint.prometheusUrl}/api/v1/query?${formatParameters(request)}`,
  );
  return Number(data.result[0]?.value?.[1] ?? 0);
}
