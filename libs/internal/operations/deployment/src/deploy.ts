/** Writes the deployment of an inventory. It contacts no machine. */
import { rmSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { MOUNT_ENTRY } from '@ringwatch/kernel/system';
import { acquireFileLock } from '@ringwatch/kernel/system';
import type { Files, Inventory } from './inventory/inventory.ts';
import { OutputFolder } from './output-folder.ts';
import { dashboardUrlOf } from './output/addresses.ts';
import { createMachineFolder } from './output/machine-files.ts';
import { Release } from './output/release.ts';
import { createWorkstationFiles } from './output/workstation-files.ts';
import { checkBrokerRemains, listRemovals, type Removal } from './removals.ts';
import { Issuer } from './secrets/certificates.ts';
import { ensureSecrets, type Secrets } from './secrets/secrets.ts';

export interface DeployOptions {
  /** The output folder. */
  readonly out: string;
  /** The folder of the package `ringwatch`, or of a clone, which has the units and the scripts. */
  readonly packageRoot: string;
  /** The version in the names of the tarballs. */
  readonly version: string;
  /** Called after each change, with the path relative to the output folder. */
  readonly onChange?: (path: string) => void;
}

export interface DeployResult {
  readonly dashboardUrl: string;
  /** When the first certificate expires, in ISO 8601. */
  readonly certificatesExpire: string;
  /** The derived files and folders that the inventory no longer needs. */
  readonly deleted: readonly string[];
  readonly removals: readonly Removal[];
  readonly warnings: readonly string[];
}

/** While this file exists, push.sh refuses to run. */
const INCOMPLETE = 'incomplete';
const DERIVED_FOLDERS = ['machines', 'packages', 'redis', 'config-redis', 'consul'];

/** @throws {Fault} if a tarball is missing, or the output folder does not fit the inventory. */
export async function deploy(inventory: Inventory, options: DeployOptions): Promise<DeployResult> {
  const release = new Release(options.packageRoot, options.version);
  const tarballs = release.readTarballs(inventory);
  const folder = new OutputFolder(resolve(options.out), options.onChange ?? (() => undefined));
  claim(folder);
  const unlock = acquireFileLock(folder.resolve('secrets/deploy.lock'));
  try {
    checkBrokerRemains(folder, inventory);
    const issuer = await Issuer.open(folder, inventory.cluster);
    folder.write('.gitignore', '*\n');
    writeFileSync(folder.resolve(INCOMPLETE), '', { mode: 0o600 });
    const secrets = await ensureSecrets(folder, inventory, issuer);
    const written = writeDerivedFiles(folder, { inventory, secrets, release, tarballs });
    const deleted = DERIVED_FOLDERS.flatMap((path) => folder.prune(path, written));
    rmSync(folder.resolve(INCOMPLETE));
    return {
      dashboardUrl: dashboardUrlOf(inventory),
      certificatesExpire: new Date(secrets.certificatesExpireMs).toISOString(),
      deleted,
      removals: listRemovals(folder, inventory),
      warnings: [...inventory.warnings, ...secrets.warnings],
    };
  } finally {
    unlock();
  }
}

/** A run deletes files, so it accepts only an empty folder or an earlier deployment. */
function claim(folder: OutputFolder): void {
  const isEmpty = folder.list('.').every((name) => name === 'secrets' || name === MOUNT_ENTRY);
  if (!isEmpty && !folder.has('secrets/authority')) {
    const cause = `${folder.root} is not empty, and has no secrets/authority of an earlier run`;
    const remedy = 'restore its folder "secrets", or choose another --out';
    throw new Fault('invalid_argument', `cannot write the deployment: ${cause}; ${remedy}`);
  }
  folder.createFolder('secrets');
}

interface Sources {
  readonly inventory: Inventory;
  readonly secrets: Secrets;
  readonly release: Release;
  readonly tarballs: Files;
}

/** @returns the paths of all derived files. */
function writeDerivedFiles(
  folder: OutputFolder,
  { inventory, secrets, release, tarballs }: Sources,
): string[] {
  const paths: string[] = [];
  const writeAll = (prefix: string, files: Files): void => {
    for (const [name, content] of files) {
      folder.write(prefix + name, content);
      paths.push(prefix + name);
    }
  };
  writeAll('packages/', tarballs);
  writeAll('', createWorkstationFiles(inventory, secrets, release, folder));
  for (const machine of inventory.machines) {
    const own = createMachineFolder(inventory, secrets, release, machine);
    writeAll(`machines/${machine.name}/`, own.files);
    for (const tarball of own.tarballs) {
      const path = `machines/${machine.name}/packages/${tarball}`;
      folder.link(path, `packages/${tarball}`);
      paths.push(path);
    }
  }
  return paths;
}
