/** Types of `index.mjs` for the specs that use it. */

export interface Services {
  readonly redisUrl?: string;
  readonly consulUrl?: string;
  readonly reasons: readonly string[];
  stop(): Promise<void>;
}

export interface EtcdOptions {
  /** Number of members. Default 3. */
  readonly size?: number;
  /** Default 100. */
  readonly heartbeatMs?: number;
  /** Default 1000. */
  readonly electionMs?: number;
}

/** A real etcd on this machine. */
export interface EtcdCluster {
  readonly reason?: undefined;
  readonly members: readonly Server[];
  stop(): Promise<void>;
}

export interface ServerOptions {
  /** Default: a free one. */
  readonly port?: number;
  /** The caller's data folder, kept by `stop`. Default: a fresh one that `stop` removes. */
  readonly folder?: string;
  /** Redis only: persists data in that folder across restarts. */
  readonly durable?: boolean;
  /** Further arguments of the server. */
  readonly args?: readonly string[];
  /** Consul only: the ACL token for the readiness probe. */
  readonly token?: string;
  /** Redis only: a wrapper command that keeps the server as its own process, such as `strace -D`. */
  readonly under?: readonly string[];
  /** Redis only: an alternative to the installed redis-server. */
  readonly program?: 'valkey-8.0' | 'redis-6.0';
}

export interface SentinelOptions {
  /** Default 1. */
  readonly replicas?: number;
  /** Default 3. */
  readonly sentinels?: number;
  /** Time without a response before a server counts as down. Default 1000. */
  readonly downAfterMs?: number;
  /** Further arguments of every redis-server. */
  readonly args?: readonly string[];
}

export interface ClusterOptions {
  /** Default 3, which is the minimum. */
  readonly primaries?: number;
  /** Replicas per primary. Default 1. */
  readonly replicas?: number;
  /** Time without a response before a node counts as failed. Default 2000. */
  readonly nodeTimeoutMs?: number;
  /** Further arguments of every redis-server. */
  readonly args?: readonly string[];
}

/** A group of servers, primaries first. */
export interface ServerGroup {
  readonly reason?: undefined;
  readonly url: string;
  readonly servers: readonly Server[];
  /** Restarts a killed server on the same port with its data. */
  restart(index: number): Promise<void>;
  stop(): Promise<void>;
}

/** A real server that a test started; it is signalled by its process id. */
export interface Server {
  readonly reason?: undefined;
  readonly url: string;
  readonly port: number;
  readonly pid: number;
  stop(): Promise<void>;
  kill(): Promise<void>;
  pause(): void;
  resume(): void;
}

/** The reason why a server or program is unavailable. */
export interface Missing {
  readonly reason: string;
}

export type Program = { readonly path: string; readonly reason?: undefined } | Missing;

export function startServices(): Promise<Services>;
export function startRedis(options?: ServerOptions): Promise<Server | Missing>;
export function redisTlsSettings(port: number, folder: string): readonly (readonly [string, string])[];
export function startSentinel(lines: readonly string[]): Promise<Server>;
export function startRedisSentinel(options?: SentinelOptions): Promise<ServerGroup | Missing>;
export function startRedisCluster(options?: ClusterOptions): Promise<ServerGroup | Missing>;
/** Runs a command with redis-cli against `port` and returns the output. */
export function askRedis(port: number, ...command: readonly string[]): Promise<string>;
export function startConsul(options?: ServerOptions): Promise<Server | Missing>;
/** Starts three servers with a default-deny ACL policy. */
export function startConsulServers(): Promise<(ServerGroup & { readonly token: string }) | Missing>;
/** A Consul whose default ACL policy is `deny`. */
export interface ConsulWithAcls extends Server {
  /** The management token. */
  readonly token: string;
  /** Creates a token with its own policy; `setRules` replaces the rules of that policy. */
  createToken(rules: string): Promise<{
    readonly token: string;
    readonly setRules: (rules: string) => Promise<void>;
    readonly revoke: () => Promise<void>;
  }>;
}
export function startConsulWithAcls(options?: {
  readonly hasKeyListPolicy?: boolean;
}): Promise<ConsulWithAcls | Missing>;
/** Starts two agents as the data centers `dc1` and `dc2`. */
export function startConsulDataCenters(): Promise<ServerGroup | Missing>;
export function startEtcd(options?: EtcdOptions): Promise<EtcdCluster | Missing>;
/** The server accepts samples at `/api/v1/write`. */
export function startVictoriaMetrics(
  options?: Pick<ServerOptions, 'args' | 'folder'>,
): Promise<Server | Missing>;
export function startBlackboxExporter(options: {
  readonly modules: Readonly<Record<string, object>>;
}): Promise<(Server & { readonly version: string }) | Missing>;

/** A private key, and its certificate with the intermediate certificate, in PEM. */
export interface TlsIdentity {
  readonly key: string;
  readonly cert: string;
}

export interface TestAuthority {
  readonly caFile: string;
  /** With negative `days`, the certificate has expired. `names` is OpenSSL's `subjectAltName`. */
  issue(days: number, names?: string): TlsIdentity;
  /**
   * Returns one certificate, by default a CA's. A name keeps its key, so a second call renews or cross-signs it.
   * @param signer an earlier name, such as `root` or `intermediate`, or `name` itself
   */
  certify(
    name: string,
    signer: string,
    days: number,
    options?: { readonly extension?: string; readonly rsaBits?: number },
  ): TlsIdentity;
  remove(): void;
}

export interface WebServer {
  readonly address: string;
  readonly url: string;
  /** Replaces the certificate. */
  present(identity: TlsIdentity): void;
  stop(): Promise<void>;
  /** Listens on the same port again. */
  restart(): Promise<void>;
}

export function createTestAuthority(options?: {
  readonly rootDays?: number;
  readonly intermediateDays?: number;
}): TestAuthority;
/** Serves HTTPS if there is an `identity`. */
export function startWebServer(
  handler: import('node:http').RequestListener,
  identity?: TlsIdentity,
): Promise<WebServer>;
export function startNodeExporter(
  options?: Pick<ServerOptions, 'args'>,
): Promise<(Server & { readonly version: string }) | Missing>;
/** The server accepts samples at `/api/v1/write`. */
export function startPrometheus(options?: {
  readonly folder?: string;
  readonly files?: Readonly<Record<string, string>>;
  readonly configuration?: string;
  readonly args?: readonly string[];
}): Promise<Server | Missing>;
/** An S3 server. `url` is its endpoint. */
export interface SeaweedFs extends Server {
  /** The name of a bucket that exists. */
  readonly bucket: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** A file with both keys. */
  readonly credentialsFile: string;
  createBucket(name: string): Promise<void>;
  /** Kills the server if it runs, and starts it on the same port with its data. */
  restart(): Promise<void>;
}
export function startSeaweedFs(
  options?: Pick<ServerOptions, 'port' | 'folder'>,
): Promise<SeaweedFs | Missing>;
export interface Kubernetes {
  readonly reason?: undefined;
  readonly url: string;
  readonly caFile: string;
  readonly tokenFile: string;
  call(method: string, path: string, body?: object): Promise<string>;
  kill(): Promise<void>;
  /** Starts the killed server, which then accepts only `token`, and writes that to `tokenFile`. */
  start(token: string): Promise<void>;
  stop(): Promise<void>;
}
export function startKubernetes(): Promise<Kubernetes | Missing>;
export function startVmagent(options: {
  /** The text of a prometheus.yml. */
  readonly configuration: string;
  readonly flags: readonly string[];
}): Promise<Server | Missing>;
export function startVmalert(options: {
  readonly datasourceUrl: string;
  /** Rule groups, as in a rule file. */
  readonly groups: readonly object[];
}): Promise<Server | Missing>;
export function startAlertmanager(options: {
  readonly webhookUrl: string;
  /** Replaces sections of its configuration. */
  readonly settings?: object;
}): Promise<Server | Missing>;
export interface PrometheusPrograms {
  readonly reason?: undefined;
  readonly paths: Readonly<Record<'prometheus' | 'promtool' | 'victoria-metrics' | 'vmalert', string>>;
  /** A line to print. */
  readonly versions: string;
}
export function ensurePrometheusPrograms(): Promise<PrometheusPrograms | Missing>;
export function ensureChromium(): Promise<Program>;
export function ensureStrace(): Promise<Program>;
export function ensureGxx(): Promise<Program>;
export function ensureWasmCompiler(): Promise<
  | { readonly compiler: string; readonly linker: string; readonly reason?: undefined }
  | { readonly reason: string }
>;
export function ensureDeploymentTools(): Promise<Record<'systemdAnalyze' | 'kubectl' | 'compose', Program>>;
export function ensureHelm(): Promise<Program>;
export function ensureKubectl(): Promise<Program>;
export function ensureKubernetes(): Promise<Program>;
export function ensureEtcd(): Promise<Program>;
export function ensureRedis(): Promise<Program>;
export function ensureConsul(): Promise<Program>;
export function freePort(): Promise<number>;

/** A server's URL, or the reason why there is none. */
export type TestServer =
  | { readonly available: true; readonly url: string }
  | { readonly available: false; readonly reason: string };

/**
 * The shared server of that kind for this run.
 * @throws in CI when there is none, so that a suite cannot pass by not running.
 */
export function testServer(kind: 'redis' | 'consul'): TestServer;

export interface ReadmeOptions {
  /** Text to substitute before an example runs, such as an address or a folder. */
  readonly replace?: Readonly<Record<string, string>>;
  /** The examples to run, counted from 0. Default: all. */
  readonly only?: readonly number[];
}

/**
 * Runs each `ts` code block of a README as a module, from a Vitest spec. A line of the form
 * `EXPRESSION; // => VALUE` is a claim, and is checked with `toEqual`.
 * @returns the number of claims that were checked.
 */
export function runReadmeExamples(readme: URL, options?: ReadmeOptions): Promise<number>;

/** Returns the `ts` code blocks of a README, with each claim rewritten to `checkClaim(EXPRESSION, VALUE)`. */
export function readReadmeExamples(readme: URL | string, replace?: ReadmeOptions['replace']): string[];
