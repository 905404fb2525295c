/** A client of the brokers' HTTP API, which `/api/v1/openapi.json` describes. */
import { existsSync, readFileSync } from 'node:fs';
import type { AccessDocument } from '@ringwatch/access';
import type { BrokerQueriesOptions } from '@ringwatch/broker-client';
import type { Cluster } from '@ringwatch/contracts';
import type { BrokerResponses } from '@ringwatch/contracts/internal/http';
import { formatHostPort, isWildcard, parseHostPort } from '@ringwatch/kernel';
import { channelCredentials, PlaintextCredentials } from '@ringwatch/tls/grpc';
import { BrokerAddresses } from './broker-addresses.ts';
import { ElectionWait, lacksLeader } from './election-wait.ts';
import { EXIT } from './exit-codes.ts';
import { certificatesIn, send, trustFor, tryParseJson } from './http-request.ts';
import type { Content, Credentials, HttpResponse } from './http-request.ts';
import { decodeText } from '@ringwatch/kernel/text';

export interface GlobalFlags {
  /** One address, or several separated by commas. Without a system, the error of a command that needs one. */
  readonly broker: string | Failure;
  readonly certificates?: string;
  readonly tokenFile?: string;
}

type Link = Pick<BrokerQueriesOptions, 'brokers' | 'credentials'>;

/** The groups that have lost their quorum, with the log position of the responding broker in each. */
export type Recovery = BrokerResponses['planRecovery'];

export type HostStorage = Pick<
  BrokerResponses['getHostStorage'],
  'cluster' | 'identity' | 'settled' | 'retention'
>;

/** The body of a `/readyz` response. */
interface Readiness {
  readonly checks?: Readonly<Record<string, { readonly state: string; readonly detail?: string }>>;
}

/** The partition moves that a change of the members would cause. */
export type MovePlan = BrokerResponses['planLeave'];

export type Status = BrokerResponses['getStatus'];

export type Snapshot = BrokerResponses['saveSnapshot'];

/** An error that the CLI prints for the user, without a stack trace. */
export class Failure extends Error {
  readonly exitCode: number;
  /** The fault reason from the broker's response, if any. */
  readonly reason: string | undefined;

  constructor(message: string, exitCode: number = EXIT.failed, reason?: string) {
    super(message);
    this.exitCode = exitCode;
    this.reason = reason;
  }
}

export interface RulesDocument {
  readonly value: AccessDocument;
  readonly version: string;
}

const RULES = 'config/access/rules';
/** The POST routes that change nothing. */
const READING_FORMS = /^\/prometheus\/api\/v1\/(?!admin\/)|\/preview_delete_series$/;
const TIMEOUT_MS = 15_000;
const CONSUL_OUTAGES = new Set<unknown>(['consul_unreachable', 'consul_timeout', 'consul_no_leader']);
const VIEW_TIMEOUT_MS = 3_000;
/** A stopped broker must not delay a command for long. */
const PROBE_MS = 3_000;
/** A recovery waits for leader elections. */
const RECOVERY_MS = 90_000;
/** The duration of a snapshot depends on the disk. */
const SNAPSHOT_MS = 3_600_000;

export function readTokenFile(path: string | undefined): string | undefined {
  if (path === undefined) return undefined;
  if (!existsSync(path)) throw new Failure(`the token file ${path} does not exist`, EXIT.usage);
  return decodeText(readFileSync(path), { source: path }).trim();
}

export class BrokerApi {
  readonly #addresses: BrokerAddresses;
  readonly #credentials: Credentials;
  readonly #election = new ElectionWait();

  constructor(urls: string | readonly string[], credentials: Credentials = {}) {
    const anonymous = { certificates: credentials.certificates };
    this.#addresses = new BrokerAddresses([urls].flat(), (url, signal) =>
      send(new URL('/readyz', url), { method: 'GET', signal }, PROBE_MS, anonymous),
    );
    this.#credentials = credentials;
  }

  /** @throws {Failure} for an invalid broker address or a missing token file. */
  static of({ broker, certificates, tokenFile }: GlobalFlags, flag = '--broker'): BrokerApi {
    if (broker instanceof Failure) throw broker;
    const scheme = certificates === undefined ? 'http' : 'https';
    const urls = broker
      .trim()
      .split(/\s*,\s*/)
      .map((address) => {
        const url = address.includes('://') ? address : `${scheme}://${address}`;
        if (URL.canParse(url)) return url;
        throw new Failure(`${flag} ${address || `"${broker}"`} is not host:port or a URL`, EXIT.usage);
      });
    return new BrokerApi([...new Set(urls)], { certificates, token: readTokenFile(tokenFile) });
  }

  /** Returns a client for another server at `host:port`, with the same credentials. */
  at(address: string | undefined): BrokerApi {
    return new BrokerApi(`${new URL(this.#addresses.current).protocol}//${address}`, this.#credentials);
  }

  /** As {@link at}, but falls back to this server: behind a port forward, no other is reachable. */
  preferring(address: string | undefined): BrokerApi {
    return new BrokerApi([this.at(address).#addresses.current, this.#addresses.current], this.#credentials);
  }

  /** The first server that responds, even without a quorum: for operations on one broker's own state. */
  async firstResponding(): Promise<BrokerApi> {
    const url = await this.#addresses.selectResponding().catch(throwUnavailable);
    return new BrokerApi(url, this.#credentials);
  }

  /** A member of the cluster. One that listens on all addresses is reached at this broker's host name. */
  member({ addresses }: Cluster['members'][number]): BrokerApi {
    return this.at(addresses['http'] && this.#replaceWildcard(addresses['http']));
  }

  /** Like {@link member}, except that a single broker may be reachable only at the operator's address. */
  reach(member: Cluster['members'][number], members: Cluster['members']): BrokerApi {
    return members.length === 1 ? this : this.member(member);
  }

  /** A client of each active broker, or of this broker if `members` lists no other. */
  reachActive(members: Cluster['members']): BrokerApi[] {
    if (members.length <= 1) return [this];
    return members.filter(({ state }) => state === 'active').map((member) => this.member(member));
  }

  #replaceWildcard(address: string): string {
    const parsed = parseHostPort(address);
    return parsed !== undefined && isWildcard(parsed.host)
      ? formatHostPort(this.hostname, parsed.port)
      : address;
  }

  get hostname(): string {
    return new URL(this.#addresses.current).hostname;
  }

  /** The address and credentials, for a client of another protocol on the same listener. */
  get endpoint(): {
    readonly url: string;
    readonly token: string | undefined;
    readonly tls: object | undefined;
  } {
    return {
      url: this.#addresses.current,
      token: this.#credentials.token,
      tls: trustFor(new URL(this.#addresses.current), this.#credentials),
    };
  }

  /** The same server, for a request that must not reveal the token. */
  get withoutToken(): BrokerApi {
    return new BrokerApi(this.#addresses.current, { certificates: this.#credentials.certificates });
  }

  /** A request to `/api/v1/PATH`. @returns the parsed response. @throws {Failure} */
  request(method: string, path: string, content?: Content, timeoutMs = TIMEOUT_MS): Promise<unknown> {
    return this.#request(method, path, timeoutMs, content);
  }

  /** As {@link request}, for a binary response. */
  async download(path: string, timeoutMs: number): Promise<Buffer> {
    const response = await this.#send(`/api/v1/${path}`, 'GET', timeoutMs);
    this.#checkStatus(response);
    return response.bytes;
  }

  /** @returns the status and the parsed body, also of an error. @throws {Failure} if nothing responds. */
  async postForm(
    path: string,
    value: URLSearchParams,
    timeoutMs: number,
  ): Promise<{ status: number; body: unknown }> {
    const response = await this.#send(path, 'POST', timeoutMs, { headers: {}, value });
    return { status: response.status, body: tryParseJson(response.text) };
  }

  /** As {@link postForm}, for a GET request. */
  async get(path: string, timeoutMs: number): Promise<{ status: number; body: unknown }> {
    const response = await this.#send(path, 'GET', timeoutMs);
    return { status: response.status, body: tryParseJson(response.text) };
  }

  async cluster(withLoad = false): Promise<Cluster> {
    return (await this.#request('GET', withLoad ? 'cluster?load=true' : 'cluster')) as Cluster;
  }

  /** The view of this very broker, even if it is cut off from its peers. */
  async ownView(): Promise<Cluster> {
    const url = new URL('/api/v1/cluster', this.#addresses.current);
    const { text } = await send(url, { method: 'GET' }, VIEW_TIMEOUT_MS, this.#credentials);
    const view = tryParseJson(text) as Partial<Cluster> | undefined;
    if (view?.members === undefined) throw new Failure(`cannot read the cluster from ${url.host}`);
    return view as Cluster;
  }

  /** The clock of this very broker. */
  async ownClock(): Promise<BrokerResponses['getClock']> {
    const url = new URL('/api/v1/cluster/clock', this.#addresses.current);
    const response = await send(url, { method: 'GET' }, VIEW_TIMEOUT_MS, this.#credentials);
    this.#checkStatus(response);
    return tryParseJson(response.text) as BrokerResponses['getClock'];
  }

  /** The members, for their names. Empty on a failure: a token that may operate need not be able to read. */
  async membersIfReadable(): Promise<Cluster['members']> {
    const cluster = await this.cluster().catch(() => undefined);
    return cluster?.members ?? [];
  }

  /** Returns the gRPC addresses of the active brokers, and credentials for them. */
  async link(): Promise<Link> {
    if (this.#addresses.current.startsWith('https:') && this.#credentials.certificates === undefined)
      throw new Failure('the brokers use TLS: pass an operator certificate with --certificates', EXIT.usage);
    const { members } = await this.cluster();
    const brokers = members
      .filter(({ state }) => state === 'active')
      .map(({ addresses }) => this.#replaceWildcard(addresses['grpc'] ?? ''));
    const { certificates, token } = this.#credentials;
    if (certificates === undefined && token !== undefined)
      return { brokers, credentials: new PlaintextCredentials(() => ({ authorization: `Bearer ${token}` })) };
    return { brokers, credentials: channelCredentials(certificatesIn(this.#credentials)) };
  }

  /** Applies `leave`, `leave?force=true`, `maintenance` or `weight/2` to a member, or undoes the change. */
  async change(id: string, change: string, isUndo = false): Promise<void> {
    const method = isUndo ? 'DELETE' : change.startsWith('leave') ? 'POST' : 'PUT';
    await this.#request(method, `cluster/members/${encodeURIComponent(id)}/${change}`);
  }

  /** Returns the partition moves that a change would cause. */
  async plan(id: string, change: string): Promise<MovePlan> {
    return (await this.#request('GET', `cluster/members/${encodeURIComponent(id)}/${change}`)) as MovePlan;
  }

  /** Returns the storage state of a host. */
  async storageOf(hostId: string): Promise<HostStorage> {
    return (await this.#request('GET', `hosts/${encodeURIComponent(hostId)}/storage`)) as HostStorage;
  }

  /** Returns the retention settings. */
  async settings(): Promise<Pick<Status['settings'], 'rawRetentionMs' | 'historyRetentionMs'>> {
    return ((await this.#request('GET', 'status')) as Status).settings;
  }

  async status(timeoutMs = TIMEOUT_MS): Promise<Status> {
    return (await this.#request('GET', 'status', timeoutMs)) as Status;
  }

  /** The broker's process name and build; undefined if it is unreachable. */
  async identity(): Promise<{ name: string | undefined; build: Status['build'] | undefined }> {
    const status = await this.#request('GET', 'status', PROBE_MS).catch(() => undefined);
    const { name, build } = (status ?? {}) as Partial<Status>;
    return { name, build };
  }

  async planRecovery(): Promise<Recovery> {
    return (await this.#request('GET', 'recovery')) as Recovery;
  }

  /** Recovers from quorum loss. The broker accepts this request only from its own machine. */
  async recover(restartEmpty?: string): Promise<Recovery> {
    const query = restartEmpty === undefined ? '' : `?restartEmpty=${encodeURIComponent(restartEmpty)}`;
    return (await this.#request('POST', `recovery${query}`, RECOVERY_MS)) as Recovery;
  }

  /** Saves a snapshot. The broker accepts this request only from its own machine. */
  async saveSnapshot(): Promise<Snapshot> {
    return (await this.#request('POST', 'snapshots', SNAPSHOT_MS)) as Snapshot;
  }

  async verifySnapshot(name: string): Promise<Snapshot> {
    return (await this.#request('GET', `snapshots/${encodeURIComponent(name)}`, SNAPSHOT_MS)) as Snapshot;
  }

  async raiseVersion(version: number): Promise<void> {
    await this.#request('PUT', `cluster/version/${version}`);
  }

  async lead(partition: string, id: string): Promise<void> {
    await this.#request('PUT', `cluster/partitions/${partition}/leader/${encodeURIComponent(id)}`);
  }

  async pauseMoves(arePaused: boolean): Promise<void> {
    await this.#request(arePaused ? 'PUT' : 'DELETE', 'cluster/moves/paused');
  }

  /** Limits the rate of history copying between brokers. With 0, it uses at most half of their time. */
  async limitCopying(bytesPerSecond: string): Promise<void> {
    await this.#request('PUT', `cluster/moves/rate/${encodeURIComponent(bytesPerSecond)}`);
  }

  /** Returns the broker's status, readiness and metrics, as text. */
  async report(): Promise<object> {
    const read = (path: string): Promise<string> =>
      send(new URL(path, this.#addresses.current), { method: 'GET' }, TIMEOUT_MS, this.#credentials).then(
        ({ text }) => text,
        String,
      );
    const [status, readiness, metrics] = await Promise.all(
      ['/api/v1/status', '/readyz', '/metrics'].map(read),
    );
    return { status, readiness, metrics };
  }

  /** The readiness checks of this very server. The request has no token. @throws if it does not respond. */
  async readiness(timeoutMs = TIMEOUT_MS): Promise<Readiness['checks']> {
    const url = new URL('/readyz', this.#addresses.current);
    const { certificates } = this.#credentials;
    const { text } = await send(url, { method: 'GET' }, timeoutMs, { certificates });
    return (tryParseJson(text) as Readiness | undefined)?.checks;
  }

  /** Reads the access rules and their version from config-sync. Returns undefined if there are none. */
  async accessRules(): Promise<RulesDocument | undefined> {
    try {
      return (await this.#request('GET', RULES)) as RulesDocument;
    } catch (error) {
      if (error instanceof Failure && error.reason === 'document_missing') return undefined;
      throw error;
    }
  }

  /** Writes the access rules, unless they have changed since `version`. */
  async writeAccessRules(value: AccessDocument, version: string | undefined): Promise<void> {
    const headers: Record<string, string> =
      version === undefined ? { 'if-none-match': '*' } : { 'if-match': `"${version}"` };
    await this.#request('PUT', RULES, TIMEOUT_MS, { headers, value });
  }

  async deleteHost(id: string): Promise<void> {
    await this.#request('DELETE', `hosts/${encodeURIComponent(id)}`);
  }

  /** Returns a remedy for a connection error that suggests a TLS mismatch. */
  #hint(code: string): string {
    if (this.#addresses.current.startsWith('http:'))
      return code === 'ECONNRESET' ? '; if the server uses TLS, use https://' : '';
    if (code === 'EPROTO')
      return '; if the server has no TLS, use http://, or unset the RINGWATCH_ variables';
    const isUnknown = this.#credentials.certificates === undefined && /CERT|UNABLE_TO_VERIFY/.test(code);
    return isUnknown ? '; pass an operator certificate with --certificates' : '';
  }

  /**
   * @returns the parsed response, if any. @throws {Failure} with the broker's error message, if it sent one.
   */
  async #request(method: string, path: string, timeoutMs = TIMEOUT_MS, content?: Content): Promise<unknown> {
    const response = await this.#send(`/api/v1/${path}`, method, timeoutMs, content);
    this.#checkStatus(response);
    return tryParseJson(response.text);
  }

  #checkStatus(response: HttpResponse): void {
    const { status } = response;
    if (status < 300) return;
    const body = tryParseJson(response.text);
    const problem = (body ?? {}) as { readonly detail?: string; readonly reason?: string };
    const { detail: message = `${this.#addresses.current} returned HTTP ${status}`, reason } = problem;
    let detail = reason === 'token_missing' ? `${message}: pass --token-file` : message;
    if (CONSUL_OUTAGES.has(reason))
      detail += '; Consul is unavailable, so repeat the command when it is back';
    if (status === 500) detail += `; the log of ${this.#addresses.current} has the details`;
    throw new Failure(detail, status === 503 ? EXIT.unavailable : EXIT.failed, reason);
  }

  #send(path: string, method: string, timeoutMs: number, content?: Content): Promise<HttpResponse> {
    const sendTo = (base: string, signal?: AbortSignal): Promise<HttpResponse> => {
      const url = new URL(path, base);
      // URL parsing removes dot segments, but `.` and `..` are valid host ids.
      const target = {
        method,
        signal,
        path: /\/\.\.?(\/|$)/.test(path) ? path : `${url.pathname}${url.search}`,
      };
      return send(url, target, timeoutMs, this.#credentials, content).catch(
        (cause: NodeJS.ErrnoException) => {
          // The error of a name with several addresses has no message.
          const { message, code = '' } = cause;
          throw new Error(`cannot reach ${base}: ${message || code}${this.#hint(code)}`, { cause });
        },
      );
    };
    const isRead = method === 'GET' || READING_FORMS.test(path);
    const request = (): Promise<HttpResponse> => this.#addresses.request(isRead, sendTo);
    return this.#election.run(request, lacksLeader).catch(throwUnavailable);
  }
}

function throwUnavailable({ message }: Error): never {
  throw new Failure(message, EXIT.unavailable);
}
