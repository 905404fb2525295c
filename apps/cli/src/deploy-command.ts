/** `ringwatch deploy`: writes the files of every machine of an inventory. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { DeployResult, Inventory } from '@ringwatch/deployment';
import { quoteShell } from '@ringwatch/kernel/text';
import { Failure, plural } from '@ringwatch/operator-client';
import { BUILD } from '@ringwatch/service';
import type { Command } from 'commander';
import type { CommandContext } from './command-context.ts';

const NAMES_SHOWN_MAX = 20;

interface Report extends DeployResult {
  readonly out: string;
  /** The machines whose folders this run has changed. */
  readonly changed: readonly string[];
}

export function addDeployCommand(program: Command, { print }: CommandContext): void {
  program
    .command('deploy <inventory>')
    .description(
      'write the configuration, secrets and systemd units of each machine; it contacts none of them',
    )
    .option('--out <folder>', 'output folder; a later run keeps its secrets', 'deployment')
    .action(async (path: string, { out }: { readonly out: string }) => {
      // Loaded on demand, because the X.509 library is larger than the rest of the CLI.
      const { deploy, readInventory } = await import('@ringwatch/deployment');
      const inventory = await readInventory(path);
      const touched = new Set<string | undefined>();
      const onChange = (file: string): void => void touched.add(/^machines\/([^/]+)/.exec(file)?.[1]);
      const options = { out, packageRoot: findPackageRoot(), version: BUILD.version, onChange };
      const result = await deploy(inventory, options).catch(explainDiskError);
      const changed = inventory.machines.map(({ name }) => name).filter((name) => touched.has(name));
      const report = { ...result, out, changed };
      for (const warning of result.warnings) process.stderr.write(`ringwatch: warning: ${warning}\n`);
      print(report, formatReport(inventory, report));
    });
}

/** This code runs from `apps/cli/bundle/chunks` or from `apps/cli/src`, in a package or in a clone. */
function findPackageRoot(): string {
  const isSource = import.meta.url.endsWith('.ts');
  return fileURLToPath(new URL(isSource ? '../../../' : '../../../../', import.meta.url));
}

function explainDiskError(error: NodeJS.ErrnoException): never {
  if (error.syscall === undefined) throw error;
  throw new Failure(`cannot write the deployment: ${error.message}; correct the cause, and run this again`);
}

export function formatReport(
  inventory: Inventory,
  { out, changed, deleted, removals, dashboardUrl, certificatesExpire }: Report,
): string {
  const names = changed.length > NAMES_SHOWN_MAX ? plural(changed.length, 'machine') : changed.join(', ');
  const script = (path: string): string => quoteShell(join(out, path));
  const lines = [
    `${out} has the files of ${plural(inventory.machines.length, 'machine')}; changed: ${names || 'none'}`,
    ...deleted.map((path) => `deleted ${join(out, path)}, which the inventory does not need`),
    ...removals.flatMap(({ process, steps }) => [
      '',
      `${process} is no longer in the inventory:`,
      ...steps.map((step, i) => `  ${i + 1}. ${step}`),
    ]),
    '',
    ...(inventory.redis ? [`Redis users:    bash ${script('redis/apply.sh')} OPTIONS_OF_REDIS_CLI`] : []),
    ...(inventory.configRedis
      ? [`Config Redis:   bash ${script('config-redis/apply.sh')} OPTIONS_OF_REDIS_CLI`]
      : []),
    ...(inventory.consul ? [`Consul tokens:  bash ${script('consul/apply.sh')}`] : []),
    `Install:        bash ${script('push.sh')}`,
    `Use the CLI:    source ${script('workstation.env')}`,
    `Dashboard:      ${dashboardUrl}`,
    `Back up:        ${join(out, 'secrets')}`,
    `Renew:          deploy and push before the certificates expire on ${certificatesExpire.slice(0, 10)}`,
  ];
  return `${lines.join('\n')}\n`;
}
