/** Installs the agent as the service of the package's unit, with the paths that `ringwatch deploy` uses. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import type { AgentPaths } from './agent-files.ts';

export const SERVICE = 'ringwatch-agent';
const UNIT = `${SERVICE}.service`;

/** The PATH of a root shell may lack the folders of useradd and runuser. */
const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

export const SERVICE_PATHS: AgentPaths = {
  program: '/opt/ringwatch-agent',
  config: '/etc/ringwatch/agent.yaml',
  token: '/etc/ringwatch/agent/agent.token',
  authority: '/etc/ringwatch/agent/ca.pem',
  proxy: '/etc/ringwatch/agent/proxy.url',
  data: '/var/lib/ringwatch/agent',
};

/**
 * Creates the service's user. Call it before the host id is taken.
 * @throws {Fault} `failed_precondition`.
 */
export function prepareService(): void {
  if (process.getuid?.() !== 0)
    throw refusal('--systemd needs root; run the command in a root shell, as from "sudo -i"');
  if (!existsSync('/run/systemd/system')) throw refusal('this machine does not run systemd; omit --systemd');
  if (!succeeds('id', SERVICE))
    run('useradd', '--system', '--user-group', '--no-create-home', '--shell', '/usr/sbin/nologin', SERVICE);
}

export function canServiceRun(node: string): boolean {
  return succeeds('runuser', '-u', SERVICE, '--', node, '--version');
}

/** The service can read its files, but cannot change them. */
export function installService(node: string, starts: boolean): void {
  const { program, config, token, authority, proxy } = SERVICE_PATHS;
  const privatePaths = [dirname(token), config, token, authority, proxy].filter((path) => existsSync(path));
  run('chmod', '-R', 'u=rwX,go=rX', program);
  if (!canServiceRun(node))
    throw refusal(`the user ${SERVICE} cannot run ${node}; install Node.js 26 or later for all users`);
  run('chmod', '755', dirname(config));
  run('chown', `root:${SERVICE}`, ...privatePaths);
  run('chmod', 'u=rwX,g=rX,o=', ...privatePaths);
  const unit = readFileSync(join(program, 'systemd', UNIT), 'utf8');
  writeFileSync(join('/etc/systemd/system', UNIT), withCommand(unit, [node, join(program, 'main.js')]));
  run('systemctl', 'daemon-reload');
  run('systemctl', 'enable', '--quiet', UNIT);
  if (starts) run('systemctl', 'restart', UNIT);
}

/** Replaces the unit's command, which expects a global npm installation. */
export function withCommand(unit: string, command: readonly string[]): string {
  // systemd expands "%" also within quotes.
  const words = command.map((word) => JSON.stringify(word).replaceAll('%', '%%'));
  return unit.replace(
    /^(?:# env finds .*\n)?ExecStart=.*?(?= --config)/m,
    () => `ExecStart=${words.join(' ')}`,
  );
}

function succeeds(...command: [string, ...string[]]): boolean {
  try {
    run(...command);
    return true;
  } catch {
    return false;
  }
}

function run(...[program, ...args]: [string, ...string[]]): void {
  try {
    execFileSync(program, args, { env: { PATH: SYSTEM_PATH }, stdio: ['ignore', 'ignore', 'pipe'] });
  } catch (error) {
    throw refusal(`cannot install the service: ${(error as Error).message.trim()}`);
  }
}

function refusal(detail: string): Fault {
  return new Fault('failed_precondition', detail, { reason: 'service_not_installed' });
}
