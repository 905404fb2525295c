/** A validated inventory, with the contents of the files that it names. See docs/operations/deploy.md. */
import type { RedisAddress } from '@ringwatch/redis-client';

/** In the order in which a machine starts them. */
export const APPS = ['config-sync', 'broker', 'gateway', 'agent'] as const;
export type App = (typeof APPS)[number];

/** File contents by relative path. */
export type Files = ReadonlyMap<string, string | Buffer>;

export type SettingValue = string | readonly string[] | ReadonlyMap<string, string>;
/** The keys of a process's configuration file. */
export type Settings = ReadonlyMap<string, SettingValue>;

export interface Machine {
  readonly name: string;
  /** The host name or IP address at which other machines reach it, in its canonical form. */
  readonly address: string;
  /** The address that its servers bind. */
  readonly listen: string;
  /** Further host names and IP addresses for its certificates. */
  readonly names: readonly string[];
  readonly zone: string | undefined;
  /** The destination argument of `ssh`. */
  readonly ssh: string;
  /** The patterns of the hosts for which its agent may report. */
  readonly hosts: readonly string[];
  /** The apps that it runs, each with the operator's settings. */
  readonly apps: ReadonlyMap<App, Settings>;
}

export interface Redis {
  readonly address: RedisAddress;
  readonly ca: Buffer | undefined;
  readonly client: { readonly certificate: Buffer; readonly key: Buffer } | undefined;
}

export interface Consul {
  readonly urls: readonly string[];
  readonly ca: Buffer | undefined;
}

export interface Backup {
  readonly machine: string;
  readonly destination: string;
  readonly keep: string | undefined;
  readonly s3Endpoint: string | undefined;
  readonly s3Region: string | undefined;
  readonly credentials: Buffer | undefined;
  /** Set if the job gets its keys from a role. */
  readonly credentialSource: string | undefined;
}

export interface Inventory {
  readonly cluster: string;
  readonly machines: readonly Machine[];
  readonly redis: Redis | undefined;
  /** The Redis for the copy of the configuration, if one is named. */
  readonly configRedis: Redis | undefined;
  readonly consul: Consul | undefined;
  /** `receivers.yml` and the files that it names. */
  readonly receivers: Files | undefined;
  readonly backup: Backup | undefined;
  /** The lifetime of the certificates, if the inventory sets one. */
  readonly certificateDays: number | undefined;
  /** The absolute path of the folder with the tarballs. */
  readonly packages: string;
  /** Choices that are valid, but probably unintended. */
  readonly warnings: readonly string[];
}

export function machinesWith({ machines }: Pick<Inventory, 'machines'>, app: App): Machine[] {
  return machines.filter(({ apps }) => apps.has(app));
}
