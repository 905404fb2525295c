/** The machines of machines.sh, for specs. Each has a real systemd and journal, and the user `user`. */
import { execFile, execFileSync, spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { quoteShell } from '@ringwatch/kernel/text';
import { until } from '../until.ts';
import { userEnvironment } from './installed-package.ts';

const SECONDS_MAX = 3_600;
const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;
/** The workstation shares its function `ssh`, and lives until its input closes. */
const WORKSTATION = `
  declare -p folder npm_config_cache npm_config_registry > ../ssh.next
  declare -f ssh >> ../ssh.next
  mv ../ssh.next ../ssh.sh
  cat`;
/** The journal leaves the shared kernel's log and auditing alone. */
const PREPARATION = String.raw`set -e
  cd /etc/systemd
  rm system/service.d/log.conf
  printf '[Journal]\nStorage=volatile\nReadKMsg=no\nAudit=\n' > journald.conf
  printf '[Unit]\nDefaultDependencies=no\n[Service]\nType=notify\nStandardOutput=null\nExecStart=%s\n' \
    /lib/systemd/systemd-journald > system/systemd-journald.service
  systemctl daemon-reload
  systemctl start systemd-journald
  useradd --create-home --base-dir /srv --skel /var/empty --shell /bin/bash user`;
/** The system bus and systemd-timedated, which a distribution provides. */
const SYSTEM_BUS = String.raw`set -e
  cd /etc/systemd/system
  unit() { name=$1; shift; printf '%s\n' '[Unit]' DefaultDependencies=no "$@" > "$name"; }
  unit dbus.socket '[Socket]' ListenStream=/run/dbus/system_bus_socket
  unit dbus.service Requires=dbus.socket '[Service]' \
    'ExecStart=/usr/bin/dbus-daemon --system --address=systemd: --nofork --nopidfile --systemd-activation'
  unit dbus-org.freedesktop.timedate1.service '[Service]' BusName=org.freedesktop.timedate1 \
    ExecStart=/lib/systemd/systemd-timedated CapabilityBoundingSet=
  systemctl daemon-reload
  systemctl start dbus.socket dbus.service`;

export const CAN_BUILD_MACHINES = process.getuid?.() === 0 && existsSync('/lib/systemd/systemd');

/** A command in a pseudo-terminal. */
export interface Terminal {
  output(): string;
  /** Presses Ctrl-C, and waits for the command's exit. */
  interrupt(): Promise<void>;
}

export class Machine {
  readonly name: string;
  readonly address: string;

  /** @param entry the arguments of nsenter that run Bash on the workstation, with the function `ssh`. */
  constructor(
    number: number,
    private readonly entry: (script: string) => string[],
  ) {
    this.name = `machine-${number}`;
    this.address = `10.0.0.${number}`;
  }

  /** Resolves with the output of a script that runs as root. @throws with the output if it fails. */
  asRoot(script: string): Promise<string> {
    return new Promise((resolve, reject) => {
      const args = this.#argumentsOf(`exec 2>&1\n${script}`);
      execFile('nsenter', args, { maxBuffer: OUTPUT_BYTES_MAX }, (error, stdout, stderr) => {
        if (error === null) resolve(stdout);
        else reject(new Error(`a script on ${this.name} exited with ${error.code}:\n${stdout}${stderr}`));
      });
    });
  }

  asUser(script: string): Promise<string> {
    return this.asRoot(asUser(script));
  }

  /** Starts D-Bus, through which users other than root read the state of systemd. */
  async startSystemBus(): Promise<void> {
    await this.asRoot(SYSTEM_BUS);
  }

  /** Runs a script as the user. */
  openTerminal(script: string): Terminal {
    const command = asUser(`script --quiet --flush --command ${quoteShell(script)} /dev/null`);
    const child = spawn('nsenter', this.#argumentsOf(command));
    const closed = once(child, 'close');
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
    child.stdin.on('error', () => undefined);
    return {
      output: () => stripVTControlCharacters(output).replaceAll('\r', ''),
      interrupt: async () => {
        child.stdin.write('\u0003');
        await closed;
      },
    };
  }

  #argumentsOf(script: string): string[] {
    return this.entry(`ssh root@${this.address} ${quoteShell(script)}`);
  }
}

function asUser(script: string): string {
  return `runuser -u user -- bash -c ${quoteShell(`cd; ${script}`)}`;
}

export class Machines {
  private constructor(
    private readonly folder: string,
    private readonly harness: ChildProcessWithoutNullStreams,
    private readonly workstationPid: number,
  ) {}

  /**
   * @param npmCache a folder that all machines mount under the same path.
   */
  static async start(folder: string, npmCache: string): Promise<Machines> {
    mkdirSync(join(folder, 'workstation'));
    writeFileSync(join(folder, 'trial.sh'), WORKSTATION);
    const args = [join(import.meta.dirname, 'machines.sh'), folder, process.execPath, String(SECONDS_MAX)];
    const env = { ...userEnvironment(), npm_config_cache: npmCache };
    const harness = spawn('bash', args, { cwd: folder, env });
    let output = '';
    for (const stream of [harness.stdout, harness.stderr]) stream.on('data', (chunk) => (output += chunk));
    await until('the machines', () => {
      if (harness.exitCode !== null) throw new Error(`cannot build the machines:\n${output}`);
      return existsSync(join(folder, 'ssh.sh'));
    });
    // The script runs unshare, whose child is the workstation's first process.
    return new Machines(folder, harness, readChildPid(readChildPid(harness.pid as number)));
  }

  /** Prepares the machine 10.0.0.NUMBER. */
  async open(number: number): Promise<Machine> {
    const namespaces = ['--target', String(this.workstationPid), '--mount', '--pid', '--net'];
    const source = `source ${quoteShell(join(this.folder, 'ssh.sh'))}`;
    const machine = new Machine(number, (script) => [...namespaces, 'bash', '-c', `${source}; ${script}`]);
    await machine.asRoot(PREPARATION);
    await machine.asRoot(`hostname ${machine.name}`);
    return machine;
  }

  /** Returns the path of a script that runs `program` in the workstation's network. */
  onWorkstation(program: string): string {
    const path = join(this.folder, 'on-workstation');
    const command = `nsenter --target ${this.workstationPid} --net ${quoteShell(program)} "$@"`;
    writeFileSync(path, `#!/bin/sh\nexport no_proxy='*'\nexec ${command}\n`, { mode: 0o755 });
    return path;
  }

  async stop(): Promise<void> {
    if (this.harness.exitCode !== null) return;
    const exited = once(this.harness, 'exit');
    this.harness.stdin.end();
    await exited;
  }
}

function readChildPid(pid: number): number {
  return Number(execFileSync('pgrep', ['--parent', String(pid)], { encoding: 'utf8' }));
}
