/**
 * A process was removed if it has a certificate and is not in the inventory. Its steps are therefore reported
 * by every run, until the operator deletes the certificate.
 */
import { Fault } from '@ringwatch/kernel';
import { quoteShell } from '@ringwatch/kernel/text';
import { machinesWith, type Inventory } from './inventory/inventory.ts';
import type { OutputFolder } from './output-folder.ts';
import { certificateFolderOf, listHolders, type Holder } from './secrets/certificates.ts';
import { backupNameOf, listSubjects } from './secrets/secrets.ts';
import { ACCESS_FILE, tokenFileOf } from './secrets/tokens.ts';

export interface Removal {
  /** Such as `broker m3`. */
  readonly process: string;
  readonly steps: readonly string[];
}

const BACKUP_PREFIX = backupNameOf('');

/** @throws {Fault} `invalid_argument` if no broker remains, so that an empty cluster would form. */
export function checkBrokerRemains(folder: OutputFolder, inventory: Inventory): void {
  const earlier = listHolders(folder).flatMap(({ role, name }) => (role === 'broker' ? [name] : []));
  if (earlier.length === 0 || machinesWith(inventory, 'broker').some(({ name }) => earlier.includes(name)))
    return;
  const cause = `the inventory has none of the brokers ${earlier.join(', ')}, so a new cluster would form`;
  const remedy =
    'add the new brokers before you remove the old ones, or choose another --out for a new cluster';
  throw new Fault('invalid_argument', `cannot replace all brokers at once: ${cause}; ${remedy}`);
}

export function listRemovals(folder: OutputFolder, inventory: Inventory): Removal[] {
  const current = new Set(listSubjects(inventory).map(certificateFolderOf));
  const isProcess = ({ role, name }: Holder): boolean =>
    role !== 'operator' || name.startsWith(BACKUP_PREFIX);
  return listHolders(folder)
    .filter((holder) => isProcess(holder) && !current.has(certificateFolderOf(holder)))
    .map((holder) => describeRemoval(folder, holder, inventory));
}

function describeRemoval(folder: OutputFolder, holder: Holder, { consul }: Inventory): Removal {
  const { role, name } = holder;
  const isBackup = role === 'operator';
  const program = isBackup ? 'backup' : role;
  const machine = isBackup ? name.slice(BACKUP_PREFIX.length) : name;
  const token = `${program}-${machine}`;
  const pathOf = (path: string): string => quoteShell(folder.resolve(path));
  const secrets = [certificateFolderOf(holder)];
  const steps: string[] = [];
  if (role === 'broker') steps.push(`before you push, hand over its partitions: ringwatch leave ${name}`);
  if (role === 'config-sync' && consul === undefined)
    steps.push(
      `before you push, stop config-sync on ${machine}, and copy its configuration in ` +
        '/var/lib/ringwatch/config-sync to the same path on the new machine',
    );
  const unit = isBackup ? 'ringwatch-backup.timer' : `ringwatch-${program}`;
  const uninstall = `systemctl disable --now ${unit}; rm -r /etc/ringwatch/${program}*`;
  steps.push(`on ${machine}, unless you only renamed it: ${uninstall}`);
  if (role === 'agent')
    steps.push(`silence its alert, or end it and delete its history: ringwatch hosts delete ${name}`);
  if (role === 'gateway' || role === 'config-sync')
    steps.push(`end its alert: ringwatch forget-host ringwatch-system/${role}/${name}`);
  if (folder.has(tokenFileOf(token))) {
    steps.push(
      `revoke its token, then deploy and push: ringwatch access revoke ${token} -f ${pathOf(ACCESS_FILE)}`,
    );
    secrets.push(tokenFileOf(token));
  }
  steps.push(`end this reminder: rm -r ${secrets.map(pathOf).join(' ')}`);
  return { process: `${program} ${machine}`, steps };
}
