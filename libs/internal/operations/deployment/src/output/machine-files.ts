/** The folder of one machine, which scripts/install.sh installs. */
import type { Files, Inventory, Machine } from '../inventory/inventory.ts';
import type { Secrets } from '../secrets/secrets.ts';
import { urlOf } from './addresses.ts';
import { createAppFiles } from './app-files.ts';
import { createBackupFiles } from './backup-files.ts';
import type { Program } from './process-folder.ts';
import { toLines } from './quote.ts';
import type { Release } from './release.ts';

export interface MachineFolder {
  readonly files: Files;
  readonly tarballs: readonly string[];
}

interface Installation {
  readonly program: Program;
  readonly files: Files;
  readonly readyUrl: string | undefined;
  /** A folder outside the unit's state directory. */
  readonly writable: string | undefined;
}

export function createMachineFolder(
  inventory: Inventory,
  secrets: Secrets,
  release: Release,
  machine: Machine,
): MachineFolder {
  const installations = listInstallations(inventory, secrets, machine);
  const rows = installations.map(({ program, readyUrl = '-', writable = '-' }) =>
    [program, release.tarballOf(program), readyUrl, writable].join(' '),
  );
  const files = new Map<string, string | Buffer>([
    ...installations.flatMap((one) => [...one.files, ...release.createUnits(one.program, one.writable)]),
    ['processes.txt', toLines(rows)],
    ['install.sh', release.readScript('install.sh')],
    ['wait-ready.sh', release.readScript('wait-ready.sh')],
  ]);
  return { files, tarballs: installations.map(({ program }) => release.tarballOf(program)) };
}

function listInstallations(inventory: Inventory, secrets: Secrets, machine: Machine): Installation[] {
  const installations = Array.from(machine.apps, ([app, settings]): Installation => ({
    program: app,
    files: createAppFiles(inventory, secrets, machine, app),
    readyUrl: `${urlOf(machine, app)}/readyz`,
    writable: settings.get('data-dir') as string | undefined,
  }));
  const { backup } = inventory;
  if (backup?.machine === machine.name)
    installations.push({
      program: 'backup',
      files: createBackupFiles(inventory, secrets, backup),
      readyUrl: undefined,
      writable: backup.destination.startsWith('/') ? backup.destination : undefined,
    });
  return installations;
}
