/** The commands for the server of `ringwatch start`: `reload` and `service install`. */
import { realpathSync } from 'node:fs';
import { isBlankFile, isProcessAlive } from '@ringwatch/kernel/system';
import { formatUnit, installUnit, planService, type RunningRecord } from '@ringwatch/launcher';
import { asLines, EXIT, Failure } from '@ringwatch/operator-client';
import { checkReceiversFile } from '@ringwatch/receivers';
import { checkAccepted, loadPrometheusConfig } from '@ringwatch/scrape/prometheus';
import type { Command } from 'commander';
import type { CommandContext } from './command-context.ts';
import { syncRuleFiles } from './launcher/prometheus-setup.ts';
import { findDataFolder, requireRunningSystem } from './local-system.ts';

/** The commands that use `--data` themselves. */
export const FOLDER_COMMANDS = ['reload', 'install', 'export-key'];

export function addServerCommands(program: Command, { print }: CommandContext): void {
  const findFolder = (): string | undefined => findDataFolder(program.opts<{ data?: string }>().data);
  program
    .command('reload')
    .description(
      'check and apply the prometheus.yml, rule files and receivers of a running "ringwatch start"',
    )
    .action(async () => {
      const reloaded = await reload(requireRunningSystem(findFolder()));
      print({ reloaded }, asLines(reloaded));
    });
  program
    .command('service')
    .description('run the system of a data folder as a systemd service')
    .command('install')
    .description("install and start ringwatch.service, which runs the folder's saved settings as its owner")
    .option('--dry-run', 'print the unit, and install nothing')
    .action(({ dryRun = false }: { readonly dryRun?: boolean }) => {
      const data = findFolder();
      if (data === undefined)
        throw new Failure('cannot find a data folder here; run "ringwatch start" first', EXIT.usage);
      const main = realpathSync(process.argv[1] as string);
      const service = planService(data, [process.execPath, main]);
      const unit = formatUnit(service);
      if (dryRun) return print({ unit }, unit);
      const outcome = installUnit(service);
      print({ unit, outcome }, asLines([outcome]));
    });
}

/** Checks the files first, so that a mistake fails this command and changes nothing. */
async function reload(system: RunningRecord): Promise<string[]> {
  const { receiversFile, prometheusConfig, skipsUnsupportedJobs, agent } = system;
  if (!(await isBlankFile(receiversFile))) await checkReceiversFile(receiversFile);
  const lines = [
    'receivers, targets, access rules and certificates take effect by themselves, within seconds',
  ];
  if (prometheusConfig === undefined) return lines;
  checkAccepted(await loadPrometheusConfig(prometheusConfig, 'all', { skipsUnsupportedJobs }));
  const rules = await syncRuleFiles(prometheusConfig, system.configSync, system.credentials);
  if (!isProcessAlive(agent)) throw new Failure('cannot reload the scrape jobs: the agent has stopped');
  process.kill(Number.parseInt(agent, 10), 'SIGHUP');
  return [`reloaded the scrape jobs of ${prometheusConfig}`, `rule_files: ${rules}`, ...lines];
}
