/** Reads and validates an inventory, and every file that it names. It writes nothing. */
import { dirname, resolve } from 'node:path';
import { Fault, toFault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import { YamlTree, type LineError } from '@ringwatch/yaml-tree';
import { readInputFile } from './input-file.ts';
import { machinesWith, type Inventory, type Machine } from './inventory.ts';
import { Mapping } from './mapping.ts';
import { readBackup, readConsul, readRedis } from './read-backends.ts';
import { readMachines } from './read-machines.ts';
import { readReceivers, type ReceiverFiles } from './read-receivers.ts';
import { readSettings } from './read-settings.ts';
import { CERTIFICATE_DAYS, NAME } from './value-formats.ts';

const ERRORS_MAX = 20;
const KEYS = [
  'cluster',
  'machines',
  'receivers',
  'redis',
  'config-redis',
  'consul',
  'backup',
  'settings',
  'packages',
  'certificate-days',
];

/** @throws {Fault} `invalid_argument`, with the file and line of each error. */
export async function readInventory(path: string): Promise<Inventory> {
  const tree = new YamlTree(decodeText(readInputFile(path), { source: path }));
  const [entry = { line: 1, node: undefined }, second] = tree.roots;
  if (second !== undefined) tree.fail(second.line, 'a second YAML document starts here; merge the documents');
  const root = new Mapping(tree, entry, '', dirname(resolve(path)));
  if (tree.errors.length > 0) throw toInventoryFault(path, tree.errors);
  const inventory = await readRoot(root);
  if (tree.errors.length > 0) throw toInventoryFault(path, tree.errors);
  return inventory;
}

async function readRoot(root: Mapping): Promise<Inventory> {
  root.allowOnly(KEYS);
  const machines = readMachines(root, readSettings(root.child('settings')));
  // After an error, a missing app is probably only a consequence.
  if (root.tree.errors.length === 0) checkApps(root, machines);
  const redis = root.child('redis');
  const configRedis = root.child('config-redis');
  const consul = root.child('consul');
  const backup = root.child('backup');
  const receivers = await readReceiversKey(root);
  const days = root.optional('certificate-days', CERTIFICATE_DAYS);
  const inventory = {
    cluster: root.required('cluster', NAME),
    machines,
    redis: redis && readRedis(redis),
    configRedis: configRedis && readRedis(configRedis),
    consul: consul && readConsul(consul),
    backup: backup && readBackup(backup, machines),
    receivers: receivers?.files,
    certificateDays: days === undefined ? undefined : Number(days),
    packages: resolve(root.folder, root.optional('packages') ?? '.'),
  };
  return { ...inventory, warnings: listWarnings(inventory, receivers) };
}

function checkApps(root: Mapping, machines: readonly Machine[]): void {
  for (const app of ['broker', 'gateway', 'config-sync'] as const)
    if (machinesWith({ machines }, app).length === 0)
      root.fail('machines', `no machine runs ${app}; add it to the apps of a machine`);
  const count = machinesWith({ machines }, 'config-sync').length;
  if (count > 1 && !root.fields.has('consul'))
    root.fail(
      'machines',
      `${count} machines run config-sync, each with its own store; keep one, or add consul`,
    );
}

async function readReceiversKey(root: Mapping): Promise<ReceiverFiles | undefined> {
  const entry = root.fields.get('receivers');
  if (entry !== undefined && root.tree.describe(entry).kind === 'list') {
    root.fail('receivers', 'expected the path of a receivers file; move this list into receivers.yml');
    return undefined;
  }
  const path = root.optional('receivers');
  try {
    return path === undefined ? undefined : await readReceivers(resolve(root.folder, path));
  } catch (error) {
    root.fail('receivers', toFault(error).detail);
    return undefined;
  }
}

function listWarnings(
  { machines, redis, configRedis }: Omit<Inventory, 'warnings'>,
  receivers: ReceiverFiles | undefined,
): string[] {
  const warnings = [...(receivers?.hints ?? [])];
  if (receivers === undefined)
    warnings.push('the cluster notifies nobody; set "receivers" to the path of a receivers file');
  else if (!receivers.choosesInhibitions)
    warnings.push('one failure may send several messages; set built_in_inhibitions in the receivers file');
  if (machinesWith({ machines }, 'broker').length === 2)
    warnings.push('two brokers lose their quorum when either fails; run one broker, or at least three');
  if (redis?.address.mode === 'cluster' && configRedis === undefined)
    warnings.push('the configuration has no copy in Redis; add "config-redis" with the values of "redis"');
  return warnings;
}

function toInventoryFault(path: string, errors: readonly LineError[]): Fault {
  const lines = errors
    .toSorted((a, b) => a.line - b.line)
    .map(({ line, message }) => `${path}:${line}: ${message}`);
  const distinct = [...new Set(lines)];
  const rest = distinct.length > ERRORS_MAX ? [`and ${distinct.length - ERRORS_MAX} more errors`] : [];
  return new Fault('invalid_argument', [...distinct.slice(0, ERRORS_MAX), ...rest].join('\n'));
}
