/** The files of an installed agent: its program, its configuration and its credentials. */
import { X509Certificate } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readFileSync, realpathSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { decodeText } from '@ringwatch/kernel/text';
import { replaceFile } from '@ringwatch/kernel/system';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
const NODE_FILE = 'node';

export interface AgentPaths {
  /** The folder of `main.js`. */
  readonly program: string;
  readonly config: string;
  readonly token: string;
  readonly authority: string;
  /** The file with the proxy's URL, which may have a password. */
  readonly proxy: string;
  readonly data: string;
}

export function pathsIn(folder: string): AgentPaths {
  return {
    program: join(folder, 'package'),
    config: join(folder, 'agent.yaml'),
    token: join(folder, 'agent.token'),
    authority: join(folder, 'ca.pem'),
    proxy: join(folder, 'proxy.url'),
    data: join(folder, 'data'),
  };
}

export function readIfPresent(path: string): string | undefined {
  return existsSync(path) ? decodeText(readFileSync(path), { source: path }) : undefined;
}

/** Only the owner can read the file. */
export async function writePrivate(path: string, text: string): Promise<void> {
  mkdirSync(dirname(path), { recursive: true });
  await replaceFile(path, text);
}

/**
 * Copies the credentials and flags of an agent in one of `folders` to `paths`, unless these already have a
 * configuration. A machine thereby keeps its id when its agent becomes a service.
 * @param authority the CA of the server. An agent of another server is ignored.
 * @returns the agent's former folder.
 */
export async function adoptAgent(
  folders: readonly string[],
  paths: AgentPaths,
  authority: string,
): Promise<string | undefined> {
  if (existsSync(paths.config)) return undefined;
  for (const folder of folders) {
    const former = pathsIn(folder);
    const token = readIfPresent(former.token);
    const config = readIfPresent(former.config);
    const trusted = readIfPresent(former.authority) ?? '';
    if (token === undefined || config === undefined || !trustsKey(trusted, authority)) continue;
    await writePrivate(paths.token, token);
    await writePrivate(paths.authority, trusted);
    await writePrivate(paths.config, config);
    return folder;
  }
  return undefined;
}

/** Returns whether a PEM bundle has the key of `authority`. A reissued certificate has the same key. */
export function trustsKey(bundle: string | undefined, authority: string): boolean {
  return findSameKey(bundle ?? '', authority) !== undefined;
}

/** Writes `authority` to the bundle at `path`, in place of an earlier certificate of the same key. */
export async function updateAuthority(path: string, authority: string): Promise<void> {
  const bundle = readIfPresent(path) ?? '';
  const earlier = findSameKey(bundle, authority);
  const text = earlier === undefined ? authority : bundle.replace(earlier, () => authority.trimEnd());
  if (text !== bundle) await writePrivate(path, text);
}

function findSameKey(bundle: string, authority: string): string | undefined {
  const { publicKey } = new X509Certificate(authority);
  return bundle.match(CERTIFICATE)?.find((text) => {
    try {
      return new X509Certificate(text).publicKey.equals(publicKey);
    } catch {
      return false;
    }
  });
}

/** Returns the version of the agent in `installed` if it is newer than that of the package in `source`. */
export function findNewerVersion(installed: string, source: string): string | undefined {
  const version = readVersion(installed);
  const offered = readVersion(source);
  if (version === undefined || offered === undefined) return undefined;
  return version.localeCompare(offered, 'en', { numeric: true }) > 0 ? version : undefined;
}

/** Returns undefined for a missing or damaged program, which a join repairs. */
function readVersion(program: string): string | undefined {
  if (!existsSync(join(program, 'main.js'))) return undefined;
  try {
    const { version } = JSON.parse(readFileSync(join(program, 'package.json'), 'utf8')) as {
      version: string;
    };
    return /^\d+\.\d+\.\d+/.exec(version)?.[0];
  } catch {
    return undefined;
  }
}

/** Returns the path of the Node program that was installed with the agent, if any. */
export function findNodeCopy(program: string): string | undefined {
  const copy = join(program, NODE_FILE);
  return existsSync(copy) ? copy : undefined;
}

/**
 * Replaces the installed program with the package that is running.
 * @param node a Node program to install with it.
 * @returns the path of that program's copy.
 */
export function installProgram(source: string, destination: string, node?: string): string | undefined {
  const isInstalled = existsSync(destination) && realpathSync(source) === realpathSync(destination);
  if (isInstalled && node === undefined) return findNodeCopy(destination);
  const next = `${destination}.next`;
  rmSync(next, { recursive: true, force: true });
  cpSync(source, next, { recursive: true });
  if (node !== undefined) cpSync(node, join(next, NODE_FILE));
  rmSync(destination, { recursive: true, force: true });
  renameSync(next, destination);
  return findNodeCopy(destination);
}
