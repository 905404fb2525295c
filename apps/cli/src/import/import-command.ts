import { asLines, EXIT, plural } from '@ringwatch/operator-client';
import type { Command } from 'commander';
import type { CommandContext } from '../command-context.ts';
import { appendTo } from '../query/gateway-flag.ts';
import type { Imported, ImportFlags } from './import-prometheus.ts';

export function addImportCommand(program: Command, { api, print }: CommandContext): void {
  program
    .command('import')
    .description('copy the history of another system')
    .command('prometheus <url>')
    .description('copy the samples of a running Prometheus; repeat the command to resume it')
    .option('--since <time>', 'the start: an age such as 90d, or a time', '400d')
    .option(
      '--until <time>',
      'the end; default: when its HA pair began to write, or ringwatch to scrape a prometheus.yml, or now',
    )
    .option('--match <selector>', 'copy only the matching series')
    .option('--keep-label <name>', 'add this external label to the series; repeatable', appendTo)
    .option('--keep-bounds', 'keep the spelling of le and quantile, instead of that of the live series')
    .option('--rate <samples>', 'maximum samples per second')
    .option('--source-token-file <file>', 'file with a bearer token for Prometheus')
    .action(async (url: string, flags: ImportFlags) => {
      const { importPrometheus } = await import('./import-prometheus.ts');
      const imported = await importPrometheus(api(), url, flags);
      print(imported, textOf(imported));
      if (imported.refused > 0) process.exitCode = EXIT.failed;
    });
}

function textOf({ since, until, written, rolledUp, refused, nativeHistograms }: Imported): string {
  const lines = [`imported ${since} to ${until}`, `${plural(written, 'sample')} stored`];
  if (written + rolledUp + refused === 0)
    lines.push('the source has no such samples; check --match and --since');
  if (rolledUp > 0) lines.push(`${plural(rolledUp, 'sample')} stored as hourly rollups`);
  if (refused > 0)
    lines.push(`${plural(refused, 'sample')} refused; correct the cause and repeat the command`);
  if (nativeHistograms.length > 0) lines.push(`native histograms skipped: ${nativeHistograms.join(', ')}`);
  return asLines(lines);
}
