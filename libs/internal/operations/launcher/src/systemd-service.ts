/** `ringwatch service install`: the systemd unit that runs a data folder with its saved settings. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { quoteShell } from '@ringwatch/kernel/text';
import { EXIT, Failure } from '@ringwatch/operator-client';
import { readLastStart } from './folder/last-start.ts';
import { readRunningRecord } from './folder/running-record.ts';

const UNIT = 'ringwatch.service';
const UNIT_FILE = `/etc/systemd/system/${UNIT}`;
const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

export interface Service {
  /** An absolute path. */
  readonly data: string;
  /** The words that run `ringwatch`. */
  readonly program: readonly [node: string, main: string];
  /** The owner of the data folder. */
  readonly uid: number;
}

/** @throws {Failure} unless a start has saved the folder's settings. */
export function planService(data: string, program: Service['program']): Service {
  const last = readLastStart(data);
  if (last === undefined)
    throw refusal(`${data} has no successful start of this release; run "ringwatch start" first`);
  if (last.unsaved.length > 0)
    throw refusal(
      `the last start of ${data} had settings that are not saved (${last.unsaved.join(', ')}); ` +
        'repeat that start, which saves them',
    );
  return { data, program, uid: statSync(data).uid };
}

export function formatUnit({ data, program, uid }: Service): string {
  const formatCommand = (name: string): string => [...program, name, '--data', data].map(quoteWord).join(' ');
  return `${formatHeading(data)}
[Unit]
Description=ringwatch on one machine
Wants=network-online.target
After=network-online.target
RequiresMountsFor=${quote(data)}
StartLimitIntervalSec=0

[Service]
ExecStart=${formatCommand('start')}
ExecReload=${formatCommand('reload')}
Environment=${quote(`PATH=${dirname(program[0])}:${SYSTEM_PATH}`)}
User=${uid}
UMask=0077
LimitNOFILE=65536
IOAccounting=yes
NoNewPrivileges=true
ProtectSystem=full
ReadWritePaths=${quote(data)}
Restart=on-failure
RestartSec=5
RestartPreventExitStatus=${EXIT.usage}
# The launcher stops the apps in order.
KillMode=mixed
TimeoutStopSec=90

[Install]
WantedBy=multi-user.target
`;
}

/** @returns the state of the service, with the next step. @throws {Failure} */
export function installUnit(service: Service): string {
  const { data, program } = service;
  const command = [...program, 'service', 'install', '--data', data].map(quoteShell).join(' ');
  if (!existsSync('/run/systemd/system')) throw refusal('this machine does not run systemd');
  if (process.geteuid?.() !== 0) throw refusal(`that needs root; run:\n  sudo ${command}`);
  if (existsSync(UNIT_FILE) && !readFileSync(UNIT_FILE, 'utf8').startsWith(`${formatHeading(data)}\n`))
    throw refusal(`${UNIT_FILE} was written by hand or for another data folder; remove it first`);
  writeFileSync(UNIT_FILE, formatUnit(service));
  runSystemctl('daemon-reload');
  runSystemctl('enable', '--quiet', UNIT);
  const isActive = runSystemctl('show', '--property=ActiveState', '--value', UNIT).trim() === 'active';
  if (!isActive && readRunningRecord(data) !== undefined)
    return `installed ${UNIT}; stop the running "ringwatch start", and run: sudo systemctl start ringwatch`;
  runSystemctl('restart', UNIT);
  return `installed and started ${UNIT_FILE}; "journalctl -u ringwatch" shows its addresses`;
}

function formatHeading(data: string): string {
  return `# Written by "ringwatch service install" for ${JSON.stringify(data)}`;
}

/** systemd expands "%" also within quotes. */
function quote(text: string): string {
  return JSON.stringify(text).replaceAll('%', '%%');
}

/** In a command, systemd also expands "$". */
function quoteWord(word: string): string {
  return quote(word).replaceAll('$', () => '$$');
}

function runSystemctl(...args: string[]): string {
  try {
    return execFileSync('systemctl', args, { env: { PATH: SYSTEM_PATH }, encoding: 'utf8', stdio: 'pipe' });
  } catch (error) {
    throw refusal((error as Error).message.trim());
  }
}

function refusal(cause: string): Failure {
  return new Failure(`cannot install the service: ${cause}`);
}
