/** Types of `index.mjs` for the specs that use it. */

export interface Services {
  readonly redisUrl?: string;
  readonly consulUrl?: string;
  readonly reasons: readonly string[];
  stop(): Promise<void>;
}

export interface EtcdOptions {
  /** Members. Default 3. */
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
  /** Redis only: keeps data over a restart in that folder. */
  readonly durable?: boolean;
  /** Further arguments of the server. */
  readonly args?: readonly string[];
  /** Consul only: with which it is asked whether it is ready. */
  readonly token?: string;
  /** Redis only: another server than that of this machine. */
  readonly program?: 'valkey-8.0' | 'redis-6.0';
}

export interface SentinelOptions {
  /** Default 1. */
  readonly replicas?: number;
  /** Default 3. */
  readonly sentinels?: number;
  /** How long a server may be silent. Default 1000. */
  readonly downAfterMs?: number;
  /** Further arguments of every redis-server. */
  readonly args?: readonly string[];
}

export interface ClusterOptions {
  /** Default 3, the least there can be. */
  readonly primaries?: number;
  /** Of each. Default 1. */
  readonly replicas?: number;
  /** How long a node may be silent. Default 2000. */
  readonly nodeTimeoutMs?: number;
  /** Further arguments of every redis-server. */
  readonly args?: readonly string[];
}

/** Servers that belong together, the primaries first. */
export interface ServerGroup {
  readonly reason?: undefined;
  readonly url: string;
  readonly servers: readonly Server[];
  /** Starts a server that was killed where it was, with what it had on disk. */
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

/** Why a server or a program cannot be had. */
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
/** What redis-cli prints for a command to the server on `port`. */
export function askRedis(port: number, ...command: readonly string[]): Promise<string>;
export function startConsul(options?: ServerOptions): Promise<Server | Missing>;
/** Three servers that allow nothing without the token. */
export function startConsulServers(): Promise<(ServerGroup & { readonly token: string }) | Missing>;
/** A Consul whose default ACL policy is `deny`. */
export interface ConsulWithAcls extends Server {
  /** May do everything. */
  readonly token: string;
  /** Creates a token with its own policy; `setRules` replaces the rules of that policy. */
  createToken(
    rules: string,
  ): Promise<{ readonly token: string; readonly setRules: (rules: string) => Promise<void> }>;
}
export function startConsulWithAcls(): Promise<ConsulWithAcls | Missing>;
/** Two agents, each a data center of its own: `dc1` and `dc2`. */
export function startConsulDataCenters(): Promise<ServerGroup | Missing>;
export function startEtcd(options?: EtcdOptions): Promise<EtcdCluster | Missing>;
/** Takes samples at `/api/v1/write`. */
export function startVictoriaMetrics(): Promise<Server | Missing>;
/** Takes samples at `/api/v1/write`. */
export function startPrometheus(): Promise<Server | Missing>;
export function ensureChromium(): Promise<Program>;
export function ensureStrace(): Promise<Program>;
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
