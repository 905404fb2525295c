/** The arguments and variables of `join.js`. */
import { spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { Fault, toFault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import { JOIN_TOKEN_VARIABLE } from '../join-protocol.ts';
import { readProxyVariables, type ProxyVariables } from './join-route.ts';

export const JOIN_USAGE = `usage: node join.js URL --authority FILE [flags]

Enrols this machine at the ringwatch server of URL, installs the agent and starts it.

  --authority FILE   the certificate of the server's CA
  --token-file FILE  file with the join token (default: the variable ${JOIN_TOKEN_VARIABLE})
  --host-id ID       the id under which this machine reports (default: its host name)
  --label NAME=VALUE label of this machine; repeatable
  --systemd          install and start the service ringwatch-agent; needs root
  --dir DIR          without --systemd, the agent's folder (default: ~/.local/share/ringwatch-agent)
  --no-start         do not start the agent
  --replace          move an agent that has joined another server, or one with other secrets
  --allow-downgrade  replace an installed agent even if it is newer

The join and the agent use the proxy in HTTPS_PROXY, unless NO_PROXY has the server.
Run the command again to upgrade the agent. A machine that has joined needs no valid join token.`;

const PASSWD_HOME_FIELD = 5;

export interface JoinOptions {
  readonly url: URL;
  /** The CA's certificate, PEM. */
  readonly authority: string;
  readonly token: string | undefined;
  readonly hostId: string | undefined;
  /** Each is `NAME=VALUE`. */
  readonly labels: readonly string[];
  readonly proxyVariables: ProxyVariables;
  /** The agent's folder, or undefined for a systemd service. */
  readonly folder: string | undefined;
  /** For a systemd service, the default folders in which the agent may have run in a terminal before. */
  readonly trialFolders: readonly string[];
  readonly starts: boolean;
  readonly replaces: boolean;
  readonly allowsDowngrade: boolean;
}

/** @throws {Fault} `invalid_argument`. */
export function parseJoinOptions(args: readonly string[], env: NodeJS.ProcessEnv): JoinOptions | 'help' {
  const { values, positionals } = readArguments(args);
  if (values.help === true) return 'help';
  const [url = '', ...extra] = positionals;
  // An extra argument may be a token, so it is not shown.
  if (extra.length > 0) throw invalid('the command takes one URL, but got further arguments');
  if (!url.startsWith('https://') || !URL.canParse(url))
    throw invalid("the first argument must be the https:// URL of the server's page");
  if (values.systemd === true && values.dir !== undefined) throw invalid('--systemd does not take --dir');
  const labels = values.label ?? [];
  const wrong = labels.find((pair) => !/^[A-Za-z_]\w*=./.test(pair));
  if (wrong !== undefined) throw invalid(`--label takes NAME=VALUE, got ${JSON.stringify(wrong)}`);
  const ownFolder = defaultFolderOf(homedir(), env['XDG_DATA_HOME']);
  const isService = values.systemd === true;
  return {
    url: new URL(url),
    authority: readAuthority(values.authority),
    token: readToken(values['token-file'], env),
    hostId: values['host-id'],
    labels,
    proxyVariables: readProxyVariables(env),
    folder: isService ? undefined : resolve(values.dir ?? ownFolder),
    trialFolders: isService ? [ownFolder, ...listSudoFolders(env['SUDO_USER'])] : [],
    starts: values['no-start'] !== true,
    replaces: values.replace === true,
    allowsDowngrade: values['allow-downgrade'] === true,
  };
}

function defaultFolderOf(home: string, dataHome?: string): string {
  return join(dataHome || join(home, '.local', 'share'), 'ringwatch-agent');
}

/** Returns the default folder of the user who has opened this root shell. */
function listSudoFolders(user: string | undefined): string[] {
  if (!user) return [];
  const { stdout } = spawnSync('getent', ['passwd', '--', user], { encoding: 'utf8' });
  const home = stdout?.split(':')[PASSWD_HOME_FIELD];
  return home ? [defaultFolderOf(home)] : [];
}

function readArguments(args: readonly string[]) {
  const options = {
    authority: { type: 'string' },
    'token-file': { type: 'string' },
    'host-id': { type: 'string' },
    label: { type: 'string', multiple: true },
    systemd: { type: 'boolean' },
    dir: { type: 'string' },
    'no-start': { type: 'boolean' },
    replace: { type: 'boolean' },
    'allow-downgrade': { type: 'boolean' },
    help: { type: 'boolean', short: 'h' },
  } as const;
  try {
    return parseArgs({ args: [...args], options, allowPositionals: true });
  } catch (error) {
    throw invalid((error as Error).message.replace(/\. To specify a positional.*/s, ''));
  }
}

function readAuthority(path: string | undefined): string {
  if (path === undefined) throw invalid("--authority must name the certificate of the server's CA");
  try {
    return new X509Certificate(readFileSync(path)).toString();
  } catch (error) {
    const { syscall, message } = error as NodeJS.ErrnoException;
    throw invalid(
      `cannot read --authority ${path}: ${syscall === undefined ? 'it has no certificate' : message}`,
    );
  }
}

function readToken(path: string | undefined, env: NodeJS.ProcessEnv): string | undefined {
  if (path === undefined) return env[JOIN_TOKEN_VARIABLE]?.trim() || undefined;
  try {
    return decodeText(readFileSync(path), { source: '--token-file' }).trim();
  } catch (error) {
    // The message of a system error has the path, which may be a misplaced token.
    const { code } = error as NodeJS.ErrnoException;
    throw invalid(`cannot read --token-file: ${error instanceof Fault ? toFault(error).detail : code}`);
  }
}

function invalid(detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason: 'join_usage' });
}
