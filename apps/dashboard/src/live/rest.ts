/** The client for the gateway's REST API. */
import { signal } from '@preact/signals';
import type { ClientUse, Cluster } from '@ringwatch/contracts';
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { withBase } from './base-path.ts';
import { observeServerDate } from './server-clock.ts';

/** An error response from the gateway (RFC 9457). Status 0 means that there was no response. */
export class Problem extends Error {
  override readonly name = 'Problem';
  constructor(
    readonly status: number,
    readonly title: string,
    readonly detail: string,
    readonly traceId: string | undefined,
  ) {
    super(`${title}: ${detail}`);
  }
}

/** The reports behind one step. Steps from hourly rollups have no `lastTimestamp`. */
export type StepSamples = Partial<NonNullable<MetricsPage['stepSamples']>[number]>;

/** One page of a metrics query. */
export type MetricsPage = Omit<GatewayResponses['getMetrics'], 'host' | 'stalenessMs'>;

const NOT_FOUND = 404;
const UNAUTHENTICATED = 401;
const SESSION = '/api/v1/session';
const SIGN_IN_MS = 10_000;

/** Returns undefined if no host has this name. @throws {Problem} if the request fails. */
export async function findHost(hostId: string, signal: AbortSignal): Promise<KnownHost | undefined> {
  try {
    return await getJson<KnownHost>(hostPath(hostId), signal);
  } catch (error) {
    if (error instanceof Problem && error.status === NOT_FOUND) return undefined;
    throw error;
  }
}

type Capabilities = GatewayResponses['getLiveCapabilities'];

/** Returns why the gateway has QUIC off, or undefined if it is on. @throws {Problem} */
export async function quicOffReason(signal: AbortSignal): Promise<string | undefined> {
  const { transports } = await getJson<Capabilities>('/api/v1/live/capabilities', signal);
  return transports.find(({ name }) => name === 'webtransport')?.reason;
}

/** Selects a host's reports in [start, end), in Unix seconds. */
export interface MetricsQuery {
  readonly start: number;
  readonly end: number;
  /** The metrics to return. Empty means all. */
  readonly names: readonly string[];
  /** Downsamples to one report per step, timestamped at the step's start. 0 returns raw reports. */
  readonly stepSeconds: number;
}

/** One page of a host's reports, oldest first. @throws {Problem} */
export async function getMetrics(
  hostId: string,
  { start, end, names, stepSeconds }: MetricsQuery,
  signal: AbortSignal,
): Promise<MetricsPage> {
  const query = new URLSearchParams({ host: hostId, start: String(start), end: String(end) });
  if (stepSeconds > 0) {
    query.set('step', String(stepSeconds));
    query.set('layout', 'columns');
  }
  // Hourly rollups serve steps that include their start, and minute rollups steps that include their end.
  if (stepSeconds % 60 === 0 && stepSeconds % 3_600 !== 0) query.set('closed', 'end');
  for (const name of names) query.append('metrics', name);
  const { columns = {}, ...page } = await getJson<MetricsPage>(`/api/v1/metrics?${query.toString()}`, signal);
  const series = Object.entries(columns);
  if (series.length === 0) return page;
  const reports = page.reports.map(({ timestamp }, row) => {
    const metrics: Record<string, number> = Object.create(null);
    for (const [key, values] of series) if (typeof values[row] === 'number') metrics[key] = values[row];
    return { timestamp, metrics };
  });
  return { ...page, reports };
}

/** A metric name and the number of hosts that report it. */
export type KnownName = NamesPage['metrics'][number];

type NamesPage = GatewayResponses['listMetricNames'];

/** Requested page size. Pages with large items are shorter. */
const PAGE_ITEMS = 1_000;
/** Page limit, as a guard against endless pagination. */
const PAGES_MAX = 2_000;

/** All metrics that hosts report, by name. @throws {Problem} */
export async function knownMetricNames(signal: AbortSignal): Promise<readonly KnownName[]> {
  const names: KnownName[] = [];
  const pages = pagesOf<NamesPage>('/api/v1/metric-names', new URLSearchParams(), signal);
  for await (const { metrics } of pages) names.push(...metrics);
  return names;
}

/** A host's report as of a time in the past. */
export type PastReport = LatestPage['reports'][number];

type LatestPage = GatewayResponses['getLatest'];

/**
 * Returns each host's last two reports as of `at` (Unix seconds), newest first, and any gaps.
 * @throws {Problem}
 */
export async function latestAt(
  at: number,
  names: readonly string[],
  signal: AbortSignal,
): Promise<Pick<LatestPage, 'reports' | 'missing'>> {
  const query = new URLSearchParams({ at: String(at), count: '2' });
  for (const name of names) query.append('metrics', name);
  const reports: PastReport[] = [];
  const missing = new Set<string>();
  for await (const page of pagesOf<LatestPage>('/api/v1/latest', query, signal)) {
    reports.push(...page.reports);
    for (const what of page.missing) missing.add(what);
  }
  return { reports, missing: [...missing] };
}

/** A host that the brokers know. */
export type KnownHost = Omit<GatewayResponses['getHost'], 'latestTimestamp'>;

/** Returns the number of listed hosts. @throws {Problem} */
export async function countHosts(signal: AbortSignal): Promise<number> {
  return (await getJson<GatewayResponses['listHosts']>('/api/v1/hosts?limit=1', signal)).total;
}

/** Returns all listed hosts, including those that have only samples. @throws {Problem} */
export async function knownHosts(
  signal: AbortSignal,
  filter: Partial<Pick<KnownHost, 'source' | 'kind' | 'status'>> & { retired?: 'true' } = {},
): Promise<readonly KnownHost[]> {
  const hosts: KnownHost[] = [];
  const pages = pagesOf<GatewayResponses['listHosts']>('/api/v1/hosts', new URLSearchParams(filter), signal);
  for await (const page of pages) hosts.push(...page.hosts);
  return hosts;
}

/** Returns true if any host has only imported series. @throws {Problem} */
export async function hasSampleHosts(signal: AbortSignal): Promise<boolean> {
  const page = await getJson<GatewayResponses['listHosts']>('/api/v1/hosts?source=samples&limit=1', signal);
  return page.hosts.length > 0;
}

/** A broker's ingest addresses, each as `host:port`. */
export interface BrokerAddresses {
  readonly grpc: string | undefined;
  readonly http: string | undefined;
}

/** Returns the addresses of the broker that the gateway queries, where known. @throws {Problem} */
export async function brokerAddresses(signal: AbortSignal): Promise<BrokerAddresses> {
  const { brokers } = await getJson<GatewayResponses['getStatus']>('/api/v1/status', signal);
  return { grpc: Object.keys(brokers.queries)[0], http: brokers.httpAddress ?? undefined };
}

/** Returns the brokers and their partitions, as known to one broker. @throws {Problem} */
export function getCluster(signal: AbortSignal, withLoad = false): Promise<Cluster> {
  return getJson<Cluster>(`/api/v1/cluster${withLoad ? '?load=true' : ''}`, signal);
}

/** Returns limit usage, highest first. Other clients' usage requires `operate`. @throws {Problem} */
export async function getLimits(signal: AbortSignal): Promise<readonly ClientUse[]> {
  return (await getJson<GatewayResponses['getLimits']>('/api/v1/limits', signal)).uses;
}

/** The authenticated client and its rights, such as `operate` or `read:*`. */
export type Viewer = Pick<GatewayResponses['getStatus'], 'client' | 'rights'>;

/** @throws {Problem} */
export function getViewer(signal: AbortSignal): Promise<Viewer> {
  return getJson<Viewer>('/api/v1/status', signal);
}

/** True once a request has failed with 401, or the viewer has chosen to sign in. */
export const isSignedOut = signal(false);

/** Exchanges the token for a session cookie. @throws {Problem} */
export async function signIn(token: string): Promise<void> {
  const headers = { accept: 'application/json', 'content-type': 'application/json' };
  const init = { method: 'POST', headers, body: JSON.stringify({ token }) };
  await request(SESSION, { ...init, signal: AbortSignal.timeout(SIGN_IN_MS) });
}

/** Returns the URL that starts an OIDC sign-in, and why the last one failed. @throws {Problem} */
export function getOidcSignIn(): Promise<GatewayResponses['getOidcSignIn']> {
  return getJson(`${SESSION}/oidc`, AbortSignal.timeout(SIGN_IN_MS));
}

/** @throws {Problem} */
export async function signOut(): Promise<void> {
  await request(SESSION, { method: 'DELETE', signal: AbortSignal.timeout(SIGN_IN_MS) });
}

/** Deletes a host with all its reports. @throws {Problem} */
export async function deleteHost(hostId: string, signal: AbortSignal): Promise<void> {
  await request(hostPath(hostId), { method: 'DELETE', signal });
}

/** Retires a host, which keeps its history. @throws {Problem} */
export async function retireHost(hostId: string, signal: AbortSignal): Promise<void> {
  await request(`/api/v1/host/retirement?id=${encodeURIComponent(hostId)}`, { method: 'PUT', signal });
}

/** The id is a query parameter, because browsers and proxies rewrite segments such as `..` or `a%2Fb`. */
function hostPath(hostId: string): string {
  return `/api/v1/host?id=${encodeURIComponent(hostId)}`;
}

/** Yields all pages of a list. */
async function* pagesOf<Page extends { readonly nextAfter?: string }>(
  path: string,
  query: URLSearchParams,
  signal: AbortSignal,
): AsyncGenerator<Page> {
  query.set('limit', String(PAGE_ITEMS));
  for (let pages = 0; pages < PAGES_MAX; pages++) {
    const page = await getJson<Page>(`${path}?${query.toString()}`, signal);
    yield page;
    if (page.nextAfter === undefined) return;
    query.set('after', page.nextAfter);
  }
  throw new Error(`${path} has more than ${PAGES_MAX} pages`);
}

/** @throws {Problem} */
export async function getJson<T>(path: string, signal: AbortSignal): Promise<T> {
  return (await (await request(path, { signal })).json()) as T;
}

/** The maximum age lets the viewers of a page share one execution of each query. */
const MAX_AGE_SECONDS = 1;

let unsharedUntilMs = 0;

/** Keeps the next requests from getting a result that is older than this call. */
export function skipSharedResults(): void {
  unsharedUntilMs = performance.now() + MAX_AGE_SECONDS * 1_000;
}

/** Sends a request to the gateway. @throws {Problem} unless the response is successful. */
export async function request(path: string, init: RequestInit & { signal: AbortSignal }): Promise<Response> {
  const startedMs = performance.now();
  const maxAge = startedMs < unsharedUntilMs ? 0 : MAX_AGE_SECONDS;
  const headers = { accept: 'application/json', 'cache-control': `max-age=${maxAge}` };
  let response: Response;
  try {
    response = await fetch(withBase(path), { headers, ...init });
  } catch (error) {
    if (init.signal.aborted) throw error;
    throw new Problem(0, 'The gateway is not responding', String(error), undefined);
  }
  observeServerDate(response.headers.get('date'), performance.now() - startedMs);
  if (response.ok) return response;
  if (response.status === UNAUTHENTICATED) isSignedOut.value = true;
  throw await problemOf(response);
}

async function problemOf(response: Response): Promise<Problem> {
  const body = (await response.json().catch(() => ({}))) as Partial<
    Record<'title' | 'detail' | 'traceId' | 'error', string>
  >;
  // The Prometheus API reports its message as `error`.
  const { title = `HTTP ${response.status}`, detail = body.error ?? response.statusText, traceId } = body;
  return new Problem(response.status, title, detail, traceId);
}
