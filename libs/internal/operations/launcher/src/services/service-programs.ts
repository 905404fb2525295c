/** Finds the programs of Redis and Consul: on PATH, or in a checkout also as its tests do. */
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { delimiter, dirname, resolve } from 'node:path';

const PROGRAMS = {
  redis: {
    commands: ['redis-server', 'valkey-server'],
    remedy: 'Install Redis 6.2 or later, or Valkey: "apt install redis-server" or "dnf install valkey".',
  },
  consul: {
    commands: ['consul'],
    remedy: 'Install Consul from https://developer.hashicorp.com/consul/install.',
  },
};

type Service = keyof typeof PROGRAMS;

/** Absolute paths. */
export interface ServicePrograms {
  readonly redis: string;
  readonly consul: string;
  /** The folder of a downloaded `redis-cli`, which is not on the user's PATH. */
  readonly redisCliFolder: string | undefined;
}

interface Lookup {
  readonly path?: string;
  readonly downloadFolder?: string;
  readonly reason?: string;
}

/**
 * @param bundle the URL of the folder of the CLI's bundle.
 * @throws an error that says how to install each missing program.
 */
export async function findServicePrograms(bundle: URL, searchPath: string): Promise<ServicePrograms> {
  const redis = await findService('redis', bundle, searchPath);
  const consul = await findService('consul', bundle, searchPath);
  if (redis.path !== undefined && consul.path !== undefined)
    return { redis: redis.path, consul: consul.path, redisCliFolder: redis.downloadFolder };
  const reasons = [redis, consul].flatMap(({ reason }) => reason ?? []);
  throw new Error(['cannot start the servers of --with-services:', ...reasons].join('\n  '));
}

async function findService(service: Service, bundle: URL, searchPath: string): Promise<Lookup> {
  const { commands, remedy } = PROGRAMS[service];
  const folders = searchPath.split(delimiter).filter((folder) => folder !== '');
  const candidates = commands.flatMap((command) => folders.map((folder) => resolve(folder, command)));
  const path = candidates.find(isProgram);
  if (path !== undefined) return { path };
  // The installed package has no `tools` folder, and downloads nothing.
  const tool = new URL('../../../tools/services/find-program.mjs', bundle);
  if (!existsSync(tool)) return { reason: `${commands[0]} is not on PATH. ${remedy}` };
  const { findProgram } = (await import(tool.href)) as { findProgram: (name: string) => Promise<Lookup> };
  const current = service === 'redis' ? await findProgram('redis-current') : undefined;
  const download = current?.path === undefined ? await findProgram(service) : current;
  if (download.path === undefined) return { reason: `${download.reason}.\n    ${remedy}` };
  return { path: download.path, downloadFolder: dirname(download.path) };
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
