import { stripBrackets } from '@ringwatch/kernel';
import { quoteShell } from '@ringwatch/kernel/text';
import { JOIN_PATHS, JOIN_TOKEN_VARIABLE } from '../join-protocol.ts';
import { PACKAGE_FOLDER } from './agent-package.ts';
import { toPackageId } from './package-files.ts';

/** The package's `join.sh` reads this variable. */
const RUNTIME_VARIABLE = 'RINGWATCH_JOIN_RUNTIME';

/** The server's Node program, for machines without a suitable one. */
export interface OfferedRuntime {
  /** The output of `uname -s` and `uname -m`, joined by a hyphen. */
  readonly platform: string;
  /** SHA-256 in hex. */
  readonly checksum: string;
}

export interface JoinCommandParts {
  /** The gateway's URL, without a trailing slash. */
  readonly url: string;
  /** Both are SHA-256 digests in hex. */
  readonly fingerprint: string;
  readonly checksum: string;
  readonly runtime: OfferedRuntime | undefined;
  readonly token: string;
}

/**
 * Returns a POSIX shell command, to which the user may append flags. curl cannot verify the server yet, so
 * the command verifies both downloads before it unpacks one. The token is in no process's arguments.
 */
export function formatJoinCommand({ url, fingerprint, checksum, runtime, token }: JoinCommandParts): string {
  const download = (path: string, file: string): string => `-o "$d/${file}" ${quoteShell(url + path)}`;
  const { host, hostname } = new URL(url);
  // The expansion removes the proxy's credentials.
  const proxyRemedy =
    `check the credentials and allow ${host} in the proxy \${p##*@}, ` +
    `or add ${stripBrackets(hostname)} to NO_PROXY`;
  const refusal = 'not joined: this server has another CA or agent package; get a new command from it';
  const offer = runtime === undefined ? '' : quoteShell(`${runtime.platform}:${runtime.checksum}`);
  return [
    'd=$(mktemp -d) && p=${https_proxy:-${HTTPS_PROXY:-${all_proxy:-${ALL_PROXY:-}}}} &&',
    `{ curl -fsSk --connect-timeout 10 ${download(JOIN_PATHS.authority, 'ca.crt')} \\`,
    `  ${download(`${JOIN_PATHS.package}?id=${toPackageId(checksum)}`, 'agent.tgz')} ||`,
    `  ! echo "not joined: the download failed\${p:+; ${proxyRemedy}}"; } &&`,
    `{ printf '%s  %s\\n' ${fingerprint} "$d/ca.crt" \\`,
    `  ${checksum} "$d/agent.tgz" | sha256sum -c ||`,
    `  ! echo '${refusal}'; } &&`,
    `tar -C "$d" -xzf "$d/agent.tgz" &&`,
    `${RUNTIME_VARIABLE}=${offer} \\`,
    `${JOIN_TOKEN_VARIABLE}=${token} \\`,
    `  sh "$d/${PACKAGE_FOLDER}/join.sh" ${quoteShell(url)} --authority "$d/ca.crt"`,
  ].join('\n');
}

/** Returns the token of a saved join command. */
export function extractJoinToken(command: string): string | undefined {
  return new RegExp(String.raw`^${JOIN_TOKEN_VARIABLE}=(\S+)`, 'm').exec(command)?.[1];
}
