/** `ringwatch dashboards`: imports, lists and deletes saved dashboards. */
import { RINGWATCH } from '@ringwatch/config-store/internal';
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { asLines, EXIT, Failure, plural, showProgress } from '@ringwatch/operator-client';
import type { Command } from 'commander';
import type { CommandContext } from '../command-context.ts';
import { table } from '../cluster-view.ts';
import type { DeletionFlags } from '../confirm.ts';
import { gatewayOf, gatewayOption, requestGateway, type GatewayFlags } from '../query/gateway-flag.ts';
import { deleteDashboards } from './dashboard-deletion.ts';
import { findDashboardFiles } from './dashboard-files.ts';
import {
  DashboardImport,
  dashboardUrl,
  type ImportedDashboard,
  type ImportFlags,
} from './dashboard-import.ts';

const DONE = { create: 'created', replace: 'replaced', unchanged: 'unchanged' };
const PLANNED = { create: 'would create', replace: 'would replace', unchanged: 'unchanged' };

export function addDashboardsCommands(program: Command, context: CommandContext): void {
  const dashboards = program.command('dashboards').description('import, list and delete saved dashboards');
  dashboards
    .command('import <files...>')
    .description('save the Grafana or ringwatch dashboards in JSON files, ConfigMap files or folders')
    .addOption(gatewayOption())
    .option('--key <key>', 'the key in the URL, for a single file; default: derived from the dashboard')
    .option('--replace', 'replace a different saved dashboard that has the same key')
    .option('--dry-run', 'list the changes and the conversion notes, and write nothing')
    .action((files: string[], _: unknown, command: Command) =>
      importDashboards(files, command.optsWithGlobals<GatewayFlags & ImportFlags>(), context),
    );
  dashboards
    .command('list')
    .description('list the saved dashboards')
    .addOption(gatewayOption())
    .action((_: unknown, command: Command) =>
      listDashboards(command.optsWithGlobals<GatewayFlags>(), context),
    );
  dashboards
    .command('delete <keys...>')
    .description('delete saved dashboards, after a preview and a confirmation')
    .addOption(gatewayOption())
    .option('-y, --yes', 'delete without confirmation')
    .option('--dry-run', 'print the preview and delete nothing')
    .action(async (keys: string[], _: unknown, command: Command) => {
      const flags = command.optsWithGlobals<GatewayFlags & DeletionFlags>();
      await deleteDashboards(await gatewayOf(flags, context.api), keys, flags, context.print);
    });
}

async function listDashboards(flags: GatewayFlags, { api, print }: CommandContext): Promise<void> {
  const gateway = await gatewayOf(flags, api);
  const listing = await requestGateway<GatewayResponses['listDashboards']>(gateway, 'GET', 'dashboards');
  const dashboards = listing.dashboards.map((one) => ({ ...one, url: dashboardUrl(gateway, one.key) }));
  const rows = dashboards.map(({ key, title, tags, url }) => [key, title, tags.join(',') || '-', url]);
  print({ dashboards }, table([['KEY', 'TITLE', 'TAGS', 'URL'], ...rows]));
}

async function importDashboards(
  args: readonly string[],
  flags: GatewayFlags & ImportFlags,
  { api, print }: CommandContext,
): Promise<void> {
  const { key, dryRun = false } = flags;
  const files = await findDashboardFiles(args);
  if (key !== undefined && files.length > 1)
    throw new Failure(
      `--key names one dashboard, but found ${files.length} files; name one file`,
      EXIT.usage,
    );
  if (key !== undefined) RINGWATCH.checkKey('dashboards', key);
  const run = new DashboardImport(await gatewayOf(flags, api), flags);
  const { dashboards, errors } = run;
  try {
    for (const [at, file] of files.entries()) {
      showProgress(`file ${at + 1} of ${files.length}`);
      await run.add(file);
    }
  } finally {
    // A run that fails midway still reports the dashboards that it saved.
    const lines = [
      ...dashboards.flatMap((dashboard) => describeImported(dashboard, dryRun)),
      ...(dryRun ? ['dry run: nothing was written'] : []),
    ];
    print({ dryRun, dashboards, errors }, asLines(lines));
    const causes = errors.map(({ file, detail }) => (detail.includes(file) ? detail : `${file}: ${detail}`));
    for (const cause of causes) process.stderr.write(asLines([`error: ${cause}`]));
  }
  if (errors.length > 0)
    throw new Failure(
      `cannot import ${errors.length} of ${plural(errors.length + dashboards.length, 'dashboard')}`,
    );
}

function describeImported(
  { file, key, action, url, panels, notes }: ImportedDashboard,
  dryRun: boolean,
): string[] {
  const verb = (dryRun ? PLANNED : DONE)[action];
  return [
    `${verb} ${key} from ${file}: ${panels.converted} of ${plural(panels.total, 'panel')} converted`,
    ...notes.map(({ place, message }) => `  note: ${place}: ${message}`),
    ...(dryRun ? [] : [`  open ${url}`]),
  ];
}
