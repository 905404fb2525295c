/** What brokers answer over HTTP (their `/api/v1/openapi.json`). */
import { existsSync, readFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import type { AccessDocument } from '@ringwatch/access';
import type { BrokerQueriesOptions } from '@ringwatch/broker-client';
import type { ClusterPlan } from '@ringwatch/cluster';
import type { Cluster } from '@ringwatch/contracts';
import { systemClock } from '@ringwatch/kernel/system';
import type { Build } from '@ringwatch/service/internal';
import { Certificates, clientOptions, ROLES } from '@ringwatch/tls';
import { channelCredentials } from '@ringwatch/tls/grpc';
import { EXIT } from './exit-codes.ts';
import { decodeText } from '@ringwatch/kernel/internal/text';

export interface GlobalFlags {
  readonly broker: string;
  readonly certificates?: string;
  readonly tokenFile?: string;
}

/** What lets the command in. */
export interface Keys {
  /** Folder of an operator's certificate, for what brokers answer over gRPC. */
  readonly certificates?: string | undefined;
  /** For HTTP. */
  readonly token?: string | undefined;
}

type Link = Pick<BrokerQueriesOptions, 'brokers' | 'credentials'>;

/** What too few brokers are left to decide for, and how far the one that was asked has it. */
export interface Recovery {
  /** Ids of brokers that nothing is heard of. */
  readonly gone: readonly string[];
  /** Something has no leader, and it is too early to say who is gone. */
  readonly isOpen: boolean;
  readonly isClusterStuck: boolean;
  readonly partitions: readonly {
    readonly partition: number;
    readonly term: number;
    readonly lastIndex: number;
    /** Unix milliseconds. */
    readonly lastMs: number;
  }[];
}

export interface HostPlaces {
  /** Where its new reports go. */
  readonly cluster: string;
  /** Who that is, once it was reached. */
  readonly identity: { readonly server: string; readonly data: string } | null;
  /** Up to where of the log all that have some are settled; null: not since its route changed. */
  readonly settled: { readonly log: string; readonly index: number; readonly appliedIndex: number } | null;
}

/** Of `/readyz`. */
interface Readiness {
  readonly checks?: Readonly<Record<string, { readonly state: string; readonly detail?: string }>>;
}

interface Status {
  readonly build?: Build;
  readonly settings: { readonly rawRetentionMs: number; readonly historyRetentionMs: number };
}

export interface Snapshot {
  readonly name: string;
  /** On the broker's disk. */
  readonly folder: string;
  readonly bytes: number;
  /** It lacks history that is dated up to this, Unix seconds. */
  readonly lostUntil?: number;
}

export { EXIT };

/** Why the command has not done what was asked, in words for whom types it. */
export class Failure extends Error {
  readonly exitCode: number;
  /** What the broker calls it, where it said so. */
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
const TIMEOUT_MS = 15_000;
/** A stopped broker must not delay the list of members for long. */
const BUILD_MS = 3_000;
/** Leaders are waited for. */
const RECOVERY_MS = 60_000;
/** It takes as long as the disk. */
const SNAPSHOT_MS = 3_600_000;

export class BrokerApi {
  readonly #url: string;

  /** @param url of any broker: `http://host:port`. */
  readonly #keys: Keys;

  constructor(url: string, keys: Keys = {}) {
    this.#url = url;
    this.#keys = keys;
  }

  /** @throws {Failure} for a broker that is no address, and a file that is not there. */
  static of({ broker, certificates, tokenFile }: GlobalFlags, flag = '--broker'): BrokerApi {
    const scheme = certificates === undefined ? 'http' : 'https';
    const url = broker.includes('://') ? broker : `${scheme}://${broker}`;
    if (!URL.canParse(url)) throw new Failure(`${flag} ${broker} is no address`, EXIT.usage);
    if (tokenFile !== undefined && !existsSync(tokenFile)) throw new Failure(`no ${tokenFile}`, EXIT.usage);
    const token =
      tokenFile === undefined ? undefined : decodeText(readFileSync(tokenFile), { source: tokenFile }).trim();
    return new BrokerApi(url, { certificates, token });
  }

  /** Another broker of the cluster, `host:port`, by the same keys. */
  at(address: string | undefined): BrokerApi {
    return new BrokerApi(`${new URL(this.#url).protocol}//${address}`, this.#keys);
  }

  /** A member of the cluster. One that listens on all addresses is reached at this broker's host name. */
  member({ addresses }: Cluster['members'][number]): BrokerApi {
    return this.at(addresses['http']?.replace(/^(0\.0\.0\.0|\[::\]):/, `${this.hostname}:`));
  }

  get hostname(): string {
    return new URL(this.#url).hostname;
  }

  /** The same server, for a request that must not reveal the token. */
  get withoutToken(): BrokerApi {
    return new BrokerApi(this.#url, { certificates: this.#keys.certificates });
  }

  /** A request to `/api/v1/PATH`. @returns the parsed response. @throws {Failure} */
  request(method: string, path: string, content?: Content): Promise<unknown> {
    return this.#ask(method, path, TIMEOUT_MS, content);
  }

  /** @returns the status and the parsed body, also of an error. @throws {Failure} if nothing responds. */
  async postForm(
    path: string,
    value: URLSearchParams,
    timeoutMs: number,
  ): Promise<{ status: number; body: unknown }> {
    const response = await this.#send(new URL(path, this.#url), 'POST', timeoutMs, { headers: {}, value });
    return { status: response.status, body: parsed(response.text) };
  }

  async cluster(): Promise<Cluster> {
    return (await this.#ask('GET', 'cluster')) as Cluster;
  }

  /** How the brokers that take reports and answer queries are reached over gRPC. */
  async link(): Promise<Link> {
    if (this.#url.startsWith('https:') && this.#keys.certificates === undefined)
      throw new Failure("these brokers have certificates: name an operator's by --certificates", EXIT.usage);
    const { members } = await this.cluster();
    const { hostname } = new URL(this.#url);
    const brokers = members
      .filter(({ state }) => state === 'active')
      .map(({ addresses }) => addresses['grpc'] ?? '')
      .map((address) => address.replace(/^(0\.0\.0\.0|\[::\]):/, `${hostname}:`)); // It listens on all.
    return { brokers, credentials: channelCredentials(certificatesIn(this.#keys)) };
  }

  /**
   * @param change what is to become of a member: `leave`, `leave?force=true`, `maintenance`, or `weight/2`.
   */
  async change(id: string, change: string, isOver = false): Promise<void> {
    const method = isOver ? 'DELETE' : change.startsWith('leave') ? 'POST' : 'PUT';
    await this.#ask(method, `cluster/members/${encodeURIComponent(id)}/${change}`);
  }

  /** What a change would move. */
  async plan(id: string, change: string): Promise<ClusterPlan> {
    return (await this.#ask('GET', `cluster/members/${encodeURIComponent(id)}/${change}`)) as ClusterPlan;
  }

  /** Which storage clusters have the reports of a host. */
  async placesOf(hostId: string): Promise<HostPlaces> {
    return (await this.#ask('GET', `hosts/${encodeURIComponent(hostId)}/storage`)) as HostPlaces;
  }

  /** What says how long reports live. */
  async settings(): Promise<Status['settings']> {
    return ((await this.#ask('GET', 'status')) as Status).settings;
  }

  /** The broker's version and commit; undefined if it is unreachable or too old to report them. */
  async build(): Promise<Build | undefined> {
    const status = await this.#ask('GET', 'status', BUILD_MS).catch(() => undefined);
    return (status as Status | undefined)?.build;
  }

  async planRecovery(): Promise<Recovery> {
    return (await this.#ask('GET', 'recovery')) as Recovery;
  }

  /** Only the broker's own machine may ask for it. */
  async recover(): Promise<Recovery> {
    return (await this.#ask('POST', 'recovery', RECOVERY_MS)) as Recovery;
  }

  /** Only the broker's own machine may ask for it. */
  async saveSnapshot(): Promise<Snapshot> {
    return (await this.#ask('POST', 'snapshots', SNAPSHOT_MS)) as Snapshot;
  }

  async verifySnapshot(name: string): Promise<Snapshot> {
    return (await this.#ask('GET', `snapshots/${encodeURIComponent(name)}`, SNAPSHOT_MS)) as Snapshot;
  }

  async raiseVersion(version: number): Promise<void> {
    await this.#ask('PUT', `cluster/version/${version}`);
  }

  async lead(partition: string, id: string): Promise<void> {
    await this.#ask('PUT', `cluster/partitions/${partition}/leader/${encodeURIComponent(id)}`);
  }

  async pauseMoves(arePaused: boolean): Promise<void> {
    await this.#ask(arePaused ? 'PUT' : 'DELETE', 'cluster/moves/paused');
  }

  /** How fast brokers copy history from each other; 0: as they see fit. */
  async limitCopying(bytesPerSecond: string): Promise<void> {
    await this.#ask('PUT', `cluster/moves/rate/${encodeURIComponent(bytesPerSecond)}`);
  }

  /** What the broker says of itself: its state, its readiness and its metrics. */
  async report(): Promise<object> {
    const read = (path: string): Promise<string> =>
      send(new URL(path, this.#url), 'GET', TIMEOUT_MS, this.#keys).then(({ text }) => text, String);
    const [status, readiness, metrics] = await Promise.all(
      ['/api/v1/status', '/readyz', '/metrics'].map(read),
    );
    return { status, readiness, metrics };
  }

  /** What it says of itself that is not well. */
  async complaints(): Promise<readonly string[]> {
    const { text: said } = await send(new URL('/readyz', this.#url), 'GET', TIMEOUT_MS, this.#keys);
    const { checks = {} } = (parsed(said) ?? {}) as Readiness;
    return Object.values(checks).flatMap(({ state, detail = state }) => (state === 'ok' ? [] : [detail]));
  }

  /** Access rules in the configuration, and their version, where this is a config-sync; undefined: none. */
  async accessRules(): Promise<RulesDocument | undefined> {
    try {
      return (await this.#ask('GET', RULES)) as RulesDocument;
    } catch (error) {
      if (error instanceof Failure && error.reason === 'document_missing') return undefined;
      throw error;
    }
  }

  /** Unless someone else has changed them since `version`. */
  async writeAccessRules(value: AccessDocument, version: string | undefined): Promise<void> {
    const headers: Record<string, string> =
      version === undefined ? { 'if-none-match': '*' } : { 'if-match': `"${version}"` };
    await this.#ask('PUT', RULES, TIMEOUT_MS, { headers, value });
  }

  async deleteHost(id: string): Promise<void> {
    await this.#ask('DELETE', `hosts/${encodeURIComponent(id)}`);
  }

  /** What may be missing where TLS does not come about. */
  #hint(message: string): string {
    if (this.#url.startsWith('http:')) return message.includes('hang up') ? '; does it want https:// ?' : '';
    const isUnknown = this.#keys.certificates === undefined && message.includes('certificate');
    return isUnknown ? "; name an operator's by --certificates" : '';
  }

  /** @returns what it answers, if anything. @throws {Failure} in the broker's own words, where it has any. */
  async #ask(method: string, path: string, timeoutMs = TIMEOUT_MS, content?: Content): Promise<unknown> {
    const answer = await this.#send(new URL(`/api/v1/${path}`, this.#url), method, timeoutMs, content);
    const { status } = answer;
    const said = parsed(answer.text);
    if (status < 300) return said;
    const told = (said ?? {}) as { readonly detail?: string; readonly reason?: string };
    const { detail: said401 = `${this.#url} answers ${status}`, reason } = told;
    const detail = reason === 'token_missing' ? `${said401}: --token-file` : said401;
    throw new Failure(detail, status === 503 ? EXIT.unavailable : EXIT.failed, reason);
  }

  #send(url: URL, method: string, timeoutMs: number, content?: Content): Promise<Answer> {
    return send(url, method, timeoutMs, this.#keys, content).catch(({ message }: Error) => {
      throw new Failure(
        `nothing answers at ${this.#url}: ${message}${this.#hint(message)}`,
        EXIT.unavailable,
      );
    });
  }
}

/** A request body. `URLSearchParams` are sent as a form, and any other value as JSON. */
interface Content {
  readonly headers: Readonly<Record<string, string>>;
  readonly value: unknown;
}

interface Answer {
  readonly status: number;
  readonly text: string;
}

function certificatesIn({ certificates: folder }: Keys): Certificates | undefined {
  return folder === undefined
    ? undefined
    : Certificates.open(folder, { clock: systemClock, readsOnce: true });
}

/** `fetch` waits for five minutes at most. */
function send(url: URL, method: string, timeoutMs: number, keys: Keys, content?: Content): Promise<Answer> {
  const { request } = url.protocol === 'https:' ? https : http;
  return new Promise((resolve, reject) => {
    const signal = AbortSignal.timeout(timeoutMs);
    const { token } = keys;
    const certificates = url.protocol === 'https:' ? certificatesIn(keys) : undefined;
    const trust = certificates && clientOptions(certificates, { roles: ROLES });
    const form = content?.value instanceof URLSearchParams ? content.value.toString() : undefined;
    const type = form === undefined ? 'application/json' : 'application/x-www-form-urlencoded';
    const headers = {
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
      ...(content && { ...content.headers, 'content-type': type }),
    };
    const call = request(url, { ...trust, method, signal, headers }, (response) => {
      text(response).then((said) => resolve({ status: response.statusCode ?? 0, text: said }), reject);
    });
    call.on('error', (error) => reject(signal.aborted ? new Error(`not in ${timeoutMs / 1_000} s`) : error));
    call.end(form ?? (content && JSON.stringify(content.value)));
  });
}

function parsed(said: string): unknown {
  try {
    return JSON.parse(said);
  } catch {
    return undefined;
  }
}
